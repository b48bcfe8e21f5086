// SPDX-License-Identifier: Apache-2.0
// ottla doctor: takes the steps of a client, first to each bootstrap server and then to each
// advertised address, and checks the brokers that it reaches. It adds what
// `ottla cluster health` finds, and changes nothing.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "app/cli/diagnosis.h"
#include "app/cli/doctor_checks.h"
#include "app/cli/requests.h"
#include "app/cli/take_survey.h"
#include "base/ip_address.h"
#include "base/numbers.h"
#include "client/administration.h"
#include "client/configs.h"
#include "health/backup.h"
#include "health/cluster.h"

namespace ottla::app {
namespace doctor_verb {
namespace {

using State = Finding::State;

constexpr Duration kMaxStepTimeout = std::chrono::seconds(5);

bool is_local_only(const std::string& host) {
    return host == "localhost" || host == "::1" || host == "0.0.0.0" ||
           (host.starts_with("127.") && parse_ip_address(host));
}

class Doctor final : public Command {
public:
    std::optional<std::string> cluster_id;

    Task<Status> run(Session session) override {
        session.timeout = std::min(session.timeout, kMaxStepTimeout);
        for (const Endpoint& endpoint : session.options->bootstrap)
            co_await check_bootstrap(session, endpoint);
        if (entry_) {
            client::Client client(*session.ports, {*entry_}, session.options->connection);
            co_await check_cluster(
                {client, session.format, session.timeout, session.options, session.ports});
            co_await client.close();
        }
        print(render_findings(findings_, session.format));
        const size_t problems = count_findings(findings_, State::problem);
        if (problems == 0) co_return Status();
        co_return fail(ErrorCode::policy_violation,
                       fmt::format("found {} problem{}", problems, problems == 1 ? "" : "s"));
    }

private:
    static Target target_at(const Session& session, Endpoint endpoint) {
        return {*session.ports, std::move(endpoint), session.options->connection, session.timeout};
    }

    void add(State state, std::string check, std::string detail, std::string fix = "") {
        findings_.push_back({state, std::move(check), std::move(detail), std::move(fix)});
    }

    Task<> check_certificate(Target target) {
        if (!target.options.tls || !certificates_seen_.insert(target.endpoint).second) co_return;
        const auto validity = co_await certificate_validity(target);
        if (!validity) co_return;
        const int64_t left_ms = validity->until.value() - target.ports.runtime.wall_time().value();
        findings_.push_back(certificate_finding(
            {to_string(target.endpoint), left_ms / 1000, validity->lifetime_seconds()}));
    }

    Task<> check_bootstrap(Session session, Endpoint endpoint) {
        const Target target = target_at(session, endpoint);
        const auto metadata = co_await try_bootstrap(target);
        if (!metadata) {
            failed_bootstraps_[endpoint] = findings_.size();
            findings_.push_back(co_await diagnose(target, metadata.error()));
            co_return;
        }
        const std::string id = metadata->cluster_id.value_or("");
        if (!cluster_id) cluster_id = id;
        if (id != *cluster_id) {
            add(State::problem, "cluster",
                fmt::format("{} belongs to cluster {}, not to {}", to_string(endpoint), id,
                            *cluster_id),
                "list only brokers of one cluster in --bootstrap-server; if this node should "
                "belong to it, compare its cluster.id and controller.quorum.voters with the "
                "others'");
            co_return;
        }
        add(State::ok, "connection", fmt::format("{} serves cluster {}", to_string(endpoint), id));
        co_await check_certificate(target);
        if (!entry_) entry_ = endpoint;
    }

    Task<> check_cluster(Session session) {
        const auto known = co_await session.client.brokers(session.deadline());
        const auto cluster = co_await survey_cluster(session);
        if (!known || !cluster) {
            add(State::problem, "cluster", error_text(known ? cluster.error() : known.error()),
                "see the broker's log");
            co_return;
        }
        for (const auto* view : cluster->survey.views()) {
            if (std::ranges::count(view->ottla_conditions, "disk", &health::Condition::kind) > 0)
                with_disk_conditions_.insert(view->ottla_node_id);
            if (std::ranges::count(view->ottla_conditions, "remote storage",
                                   &health::Condition::kind) == 0)
                without_store_conditions_.insert(view->ottla_node_id);
        }
        const health::Quorum* const quorum = cluster->known_quorum();
        for (const auto& broker : cluster->survey.cluster.brokers) {
            const Endpoint endpoint{broker.host, static_cast<uint16_t>(broker.port)};
            if (!broker.is_fenced ||
                (quorum != nullptr && health::is_following(*quorum, broker.broker_id))) {
                const bool is_reachable =
                    co_await check_advertised(session, broker.broker_id, endpoint);
                if (!is_reachable) continue;
            }
            if (broker.is_fenced) {
                const bool is_voter =
                    quorum != nullptr &&
                    std::ranges::count(health::lagging_voters(*quorum), broker.broker_id) > 0;
                add_fenced(broker.broker_id, endpoint, is_voter);
            } else {
                co_await check_broker(session, broker.broker_id, endpoint);
            }
        }
        add_health(*cluster);
        if (quorum != nullptr) {
            co_await check_clock(session);
        } else {
            add(State::unknown, "clock", "the active controller has not told its time");
        }
    }

    /// If the broker has failed as a bootstrap server, this explains that finding.
    void add_fenced(int32_t broker, const Endpoint& endpoint, bool is_voter) {
        if (is_voter) ++reported_voters_;
        std::string detail = fmt::format("broker {} is down or fenced{}", broker,
                                         is_voter ? ", and the quorum lacks it as a voter" : "");
        std::string fix = "start it, or see its log; `ottla cluster health` shows what is affected";
        const auto failed = failed_bootstraps_.find(endpoint);
        if (failed == failed_bootstraps_.end())
            return add(State::warning, "cluster", std::move(detail), std::move(fix));
        Finding& finding = findings_[failed->second];
        finding.detail = fmt::format("{}: {}", detail, finding.detail);
        finding.fix = std::move(fix);
    }

    /// Whether the steps of a client have found the cause of a failed check already.
    [[nodiscard]] bool is_explained(const health::Check& check,
                                    const health::Quorum* quorum) const {
        if (check.what == "brokers") return check.verdict == health::Verdict::weak;
        if (check.what == "voters")
            return quorum != nullptr && health::lagging_voters(*quorum).size() == reported_voters_;
        return check.what == "addresses" && std::ranges::any_of(findings_, [](const Finding& one) {
                   return one.check == "advertised" && one.state == State::problem;
               });
    }

    void add_health(const health::ClusterState& cluster) {
        for (const auto* view : cluster.survey.views()) {
            for (const std::string& problem : view->ottla_problems) {
                add(State::problem, "advertised",
                    fmt::format("node {}: {}", view->ottla_node_id, problem),
                    "correct the listeners or the address that this names");
            }
        }
        const health::Assessment assessment = health::assess(cluster);
        for (const health::Check& check : assessment.checks) {
            const bool is_unreported =
                !check.title.empty() && !is_explained(check, cluster.known_quorum());
            if (is_unreported || check.what == health::kBackupCheck ||
                check.verdict == health::Verdict::unknown)
                findings_.push_back(finding_of(check));
        }
        for (const health::Condition& condition : assessment.conditions)
            findings_.push_back(finding_of(condition));
    }

    static std::string advertising_fix(int32_t broker) {
        return fmt::format(
            "set advertised.listeners of broker {} to a host and port at which its clients reach "
            "it",
            broker);
    }

    Task<bool> check_advertised(Session session, int32_t broker, Endpoint endpoint) {
        const std::string advertises =
            fmt::format("broker {} advertises {}", broker, to_string(endpoint));
        const Target target = target_at(session, endpoint);
        const auto metadata = co_await try_bootstrap(target);
        if (!metadata) {
            const Finding cause = co_await diagnose(target, metadata.error());
            const bool is_of_certificate = cause.check == "certificate";
            add(State::problem, "advertised", fmt::format("{}, but {}", advertises, cause.detail),
                is_of_certificate
                    ? cause.fix
                    : advertising_fix(broker) + "; if the address is right: " + cause.fix);
            co_return false;
        }
        if (metadata->cluster_id != cluster_id) {
            add(State::problem, "advertised",
                fmt::format("{}, which leads to another cluster, {}", advertises,
                            metadata->cluster_id.value_or("")),
                advertising_fix(broker));
            co_return false;
        }
        co_await check_certificate(target);
        co_return true;
    }

    Task<> check_broker(Session session, int32_t broker, Endpoint endpoint) {
        const std::string advertises =
            fmt::format("broker {} advertises {}", broker, to_string(endpoint));
        const auto configs = co_await client::describe_configs(
            session.client, client::ConfigOf::broker, std::to_string(broker), session.deadline());
        // A broker refuses to describe the settings of another one.
        if (!configs && configs.error().code == ErrorCode::invalid_request) {
            add(State::problem, "advertised", advertises + ", which leads to another broker",
                advertising_fix(broker));
            co_return;
        }
        if (is_local_only(endpoint.host) && !is_local_only(entry_->host)) {
            add(State::warning, "advertised",
                advertises + ", which works only on the broker's machine", advertising_fix(broker));
        } else {
            add(State::ok, "advertised", advertises + ", and is reachable there");
        }
        const int64_t replicas = co_await check_disks(session, broker);
        if (!configs) {
            add(State::unknown, "file limit", error_text(configs.error()));
            co_return;
        }
        for (const client::ConfigEntry& entry : *configs) {
            const int64_t limit = whole_number<int64_t>(entry.value.value_or("")).value_or(0);
            if (entry.name == "ottla.open.files" && limit > 0)
                findings_.push_back(judge_file_limit(broker, limit, replicas));
            if (entry.name == "remote.log.storage.system.enable" && entry.value == "true" &&
                without_store_conditions_.contains(broker))
                add(State::ok, "remote storage",
                    fmt::format("broker {} reports no failure of its store", broker));
        }
    }

    /// Returns the number of replicas.
    Task<int64_t> check_disks(Session session, int32_t broker) {
        const auto directories = co_await describe_log_dirs(session, broker, nullptr);
        if (!directories) {
            add(State::unknown, "disk", error_text(directories.error()));
            co_return 0;
        }
        int64_t replicas = 0;
        for (const auto& directory : *directories) {
            for (const auto& topic : directory.topics) replicas += std::ssize(topic.partitions);
            if (with_disk_conditions_.contains(broker)) continue;
            if (directory.error_code != 0) {
                add(State::problem, "disk",
                    fmt::format("broker {}: {} is offline", broker, directory.log_dir),
                    "see the broker's log. If the disk is only full, free some space. Otherwise "
                    "repair or replace the disk, and restart the broker");
            } else if (directory.total_bytes > 0) {
                findings_.push_back(judge_disk(broker, directory.log_dir, directory.total_bytes,
                                               directory.usable_bytes));
            }
        }
        co_return replicas;
    }

    /// The active controller reports its own time as the time of its last fetch.
    Task<> check_clock(Session session) {
        Runtime& runtime = session.client.runtime();
        client::Administration administration(session.client);
        const int64_t sent = runtime.wall_time().value();
        const auto quorum = co_await administration.quorum(session.deadline());
        if (!quorum) co_return add(State::unknown, "clock", error_text(quorum.error()));
        for (const auto& voter : quorum->state.current_voters) {
            if (voter.replica_id != quorum->state.leader_id || voter.last_fetch_timestamp < 0)
                continue;
            findings_.push_back(judge_clock(voter.replica_id, voter.last_fetch_timestamp, sent,
                                            runtime.wall_time().value()));
        }
    }

    std::vector<Finding> findings_;
    std::map<Endpoint, size_t> failed_bootstraps_;  ///< indexes of their findings
    std::optional<Endpoint> entry_;                 ///< the first bootstrap server that works
    std::set<Endpoint> certificates_seen_;
    /// These brokers have judged their disks themselves, and know their own reserve.
    std::set<int32_t> with_disk_conditions_;
    std::set<int32_t> without_store_conditions_;
    size_t reported_voters_ = 0;
};

Result<std::unique_ptr<Command>> read_doctor(Arguments& arguments) {
    auto doctor = std::make_unique<Doctor>();
    TRY(doctor->cluster_id, arguments.option("--cluster-id"));
    return doctor;
}

}  // namespace
}  // namespace doctor_verb

int doctor_command(Arguments arguments) {
    return run_parsed(std::move(arguments), doctor_verb::read_doctor);
}

}  // namespace ottla::app
