// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_trash.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "client/consumer.h"
#include "client/producer.h"
#include "client/trash.h"
#include "protocol/delete_topics.h"
#include "tests/sim/rare_branches.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

/// A request that timed out may take effect at any time, so each step looks at the committed metadata.
class Undeleter final : public WorkloadClient {
public:
    Undeleter(ClusterWorld& world, Process& process, uint32_t number)
        : WorkloadClient(world, process), number_(number) {
        runtime_.spawn(run());
    }

private:
    static constexpr int32_t kPartitions = 2;
    static constexpr int kRounds = 8;

    [[nodiscard]] const metadata::MetadataImage& image() const { return world_.electable.image(); }
    std::string new_name() { return fmt::format("kept-{}-{}", number_, ++names_); }
    [[nodiscard]] Instant after_seconds(int seconds) const {
        return runtime_.now() + std::chrono::seconds(seconds);
    }

    Task<> run() {
        while (goes_on() && (rounds_ < kRounds || !is_verified_)) {
            const Status done = co_await step();
            if (!done) {
                expect_retriable(done.error(), "undeleter of " + name_);
                client_.forget(name_);
            }
            co_await back_off();
        }
        --world_.clients_running;
    }

    Task<Status> step() {
        if (id_.is_zero() || world_.created_on_lost_disk.contains(id_))
            co_return co_await start_over();
        const metadata::TopicPtr topic = image().topic(id_);
        if (!topic) co_return co_await undelete();
        name_ = topic->name;
        if (!is_verified_) co_return co_await verify();
        ++rounds_;
        is_verified_ = false;
        CO_TRY_STATUS(co_await write());
        protocol::DeleteTopicsRequest request{.topics = {{std::nullopt, id_}}, .timeout_ms = 1000};
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        CO_TRY_STATUS(check(response.responses.at(0).error_code));
        if (random_.below(3) == 0)
            CO_TRY_STATUS(co_await create(name_));  // As a running producer does.
        if (random_.below(2) == 0) co_return Status();
        co_return co_await runtime_.sleep_for(std::chrono::milliseconds(random_.below(6000)));
    }

    Task<Status> create(std::string name) {
        protocol::CreateTopicsRequest request{
            .topics = {{std::move(name), kPartitions, world_.replicas()}}};
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        co_return check_created(response.topics.at(0).error_code);
    }

    Task<Status> start_over() {
        if (!std::exchange(id_, {}).is_zero() || name_.empty()) name_ = new_name();
        acknowledged_.clear();
        CO_TRY_STATUS(co_await create(name_));
        if (const metadata::TopicPtr topic = image().topic(name_)) id_ = topic->id;
        co_return Status();
    }

    Task<Status> write() {
        client::Producer producer(client_, {});
        for (uint64_t left = random_.between(1, 20); left > 0; --left) {
            const auto partition = static_cast<int32_t>(random_.below(kPartitions));
            const std::string value = fmt::format("{:x>{}}", ++values_, random_.between(1, 5000));
            co_await back_off();
            CO_TRY(
                const Offset offset,
                co_await producer.append(name_, partition, {{.value = value}}, after_seconds(3)));
            if (!has_its_name()) break;
            acknowledged_.emplace(std::pair(partition, offset), value);
        }
        co_return Status();
    }

    [[nodiscard]] bool has_its_name() const {
        const metadata::TopicPtr named = image().topic(name_);
        return !named || named->id == id_;
    }

    [[nodiscard]] bool may_be_lost() const {
        return world_.rare_branches.contains(kTrashGivesWay.name) ||
               world_.rare_branches.contains(kNoSpaceForTrash.name) ||
               std::ranges::any_of(
                   world_.nodes, [](const auto& node) { return !node->lost_directories.empty(); });
    }

    Task<Status> undelete() {
        is_verified_ = false;
        CO_TRY(const auto survey, co_await client::survey_trash(client_, id_, after_seconds(3)));
        if (!survey.topics.contains(id_)) co_return fail(ErrorCode::unknown_topic_id);
        client::UndeleteOptions options{
            .name = image().topic(name_) || random_.below(4) == 0 ? new_name() : name_};
        const auto result = co_await client::undelete_topic(client_, survey.topics.at(id_),
                                                            std::move(options), deadline());
        if (result) world_.rare_branches.insert(kUndelete.name);
        if (result || result.error().code == ErrorCode::topic_already_exists) co_return Status();
        if (result.error().code != ErrorCode::eligible_leaders_not_available)
            co_return std::unexpected(result.error());
        // Otherwise it tries again, and the run fails if that does not end with the faults.
        if (survey.gaps.empty() && may_be_lost()) co_return co_await start_over();
        co_return fail(ErrorCode::replica_not_available, result.error().detail);
    }

    Task<Status> verify() {
        client::Consumer consumer(client_, name_);
        consumer.assign({{0, Offset{0}}, {1, Offset{0}}});
        auto unread = acknowledged_;
        for (const Instant end = after_seconds(20); !unread.empty();) {
            if (runtime_.now() > end)
                co_return fail(ErrorCode::request_timed_out, "acknowledged records are missing");
            CO_TRY(const auto records, co_await consumer.poll(std::chrono::milliseconds(200)));
            for (const client::ConsumedRecord& record : records) {
                const auto wanted = unread.extract({record.partition, record.offset});
                if (wanted && wanted.mapped() != record.value && has_its_name()) {
                    world_.history.fail(fmt::format(
                        "{}-{}: offset {} has another record after the undelete (invariant 3)",
                        name_, record.partition, record.offset.value()));
                }
            }
        }
        is_verified_ = true;
        co_return Status();
    }

    const uint32_t number_;
    Uuid id_;
    std::string name_;
    std::map<std::pair<int32_t, Offset>, std::string> acknowledged_;
    bool is_verified_ = false;
    int rounds_ = 0;
    int names_ = 0;
    int values_ = 0;
};

}  // namespace

void start_undeleter(ClusterWorld& world, uint32_t number) {
    ++world.clients_running;
    const std::string name = fmt::format("undeleter-{}", number);
    world.world.add_machine(name).add_process(name, 1).start([&world, number](Process& process) {
        return std::make_unique<Undeleter>(world, process, number);
    });
}

}  // namespace ottla::sim
