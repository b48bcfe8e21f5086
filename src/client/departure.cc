// SPDX-License-Identifier: Apache-2.0
#include "client/departure.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "client/trash.h"
#include "protocol/metadata.h"

namespace ottla::client {
namespace {

using departure::Kind;
using departure::Place;
using Listing = protocol::DescribeLogDirsResponse;

class DepartureReader {
public:
    explicit DepartureReader(departure::Places leaving) : leaving_(std::move(leaving)) {
        for (const Place& place : leaving_) brokers_.insert(place.broker);
    }

    [[nodiscard]] const std::set<int32_t>& brokers() const { return brokers_; }

    void add_logs(int32_t broker, const Result<Listing>& listing) {
        if (!listing) return note_timeout(broker, listing.error());
        for (const auto& directory : listing->results) {
            const Place place{broker, directory.log_dir};
            for (const auto& topic : directory.topics) {
                for (const auto& log : topic.partitions) {
                    const auto [found, is_new] =
                        logs_.try_emplace({topic.name, log.partition_index, broker}, place);
                    // A log that is moving is in two directories.
                    if (!is_new && is_leaving(place)) found->second = place;
                }
            }
        }
    }

    void add_trash(int32_t broker, const Result<Listing>& listing) {
        if (listing) add_directories(broker, *listing);
        if (const Status known = check_has_trash(listing); !known) {
            survey_.holdings.unknown[{broker}] = known.error().detail;
            return note_timeout(broker, known.error());
        }
        std::map<Uuid, std::string> paths;
        for (const auto& directory : listing->results)
            paths.emplace(directory.ottla_directory_id, directory.log_dir);
        for (const auto& listed : listing->ottla_trash) add_kept_topic(broker, listed, paths);
    }

    void add_assignments(int32_t broker, const protocol::MetadataResponse& metadata) {
        const auto unknown = survey_.holdings.unknown.lower_bound({broker});
        const bool lists_all =
            unknown == survey_.holdings.unknown.end() || unknown->first.broker != broker;
        for (const auto& listed : metadata.topics) {
            departure::Topic topic{.name = listed.name.value_or(""), .id = listed.topic_id};
            for (const auto& partition : listed.partitions) {
                if (std::ranges::count(partition.replica_nodes, broker) == 0) continue;
                auto log = logs_.extract({topic.name, partition.partition_index, broker});
                // It was created or undeleted after the listing, perhaps in a directory that leaves.
                if (!log && lists_all && !leaving_.contains({broker}))
                    unsettle(fmt::format("broker {} has not opened the log of {}-{}", broker,
                                         topic.name, partition.partition_index));
                topic.copies.push_back(
                    {log ? std::move(log.mapped()) : Place{broker}, partition.partition_index});
            }
            if (topic.copies.empty()) continue;
            const auto [found, is_new] = live_.try_emplace(topic.name, topic);
            if (!is_new) std::ranges::move(topic.copies, std::back_inserter(found->second.copies));
        }
    }

    DepartureSurvey finish() && {
        for (const auto& [log, place] : logs_) {
            if (!is_leaving(place) || survey_.holdings.unknown.contains({place.broker})) continue;
            unsettle(
                fmt::format("{} has a log of {}-{}, which is being removed, or belongs to a "
                            "topic that you may not describe",
                            departure::to_string({place}), std::get<0>(log), std::get<1>(log)));
        }
        for (auto& [name, topic] : live_) survey_.holdings.topics.push_back(std::move(topic));
        for (auto& [id, topic] : kept_) {
            const bool is_affected = std::ranges::any_of(
                topic.copies, [this](const auto& copy) { return is_leaving(copy.place); });
            // The copies that stay may be those that are not listed yet.
            if (is_affected && busy_.contains(id))
                unsettle(fmt::format("the brokers are setting the logs of {} aside", topic.name));
            survey_.holdings.topics.push_back(std::move(topic));
        }
        return std::move(survey_);
    }

private:
    [[nodiscard]] bool is_leaving(const Place& place) const {
        return leaving_.contains({place.broker}) || leaving_.contains(place);
    }

    void unsettle(std::string what) {
        if (survey_.unsettled++ == 0) survey_.first_unsettled = std::move(what);
    }

    /// A slow broker is not down.
    void note_timeout(int32_t broker, const Error& why) {
        if (brokers_.contains(broker) && why.code == ErrorCode::request_timed_out)
            unsettle(fmt::format("broker {} is not fenced, but does not respond: {}", broker,
                                 why.detail));
    }

    void add_directories(int32_t broker, const Listing& listing) {
        departure::Holdings& holdings = survey_.holdings;
        bool takes_replicas = listing.results.empty();
        for (const auto& directory : listing.results) {
            const Place place{broker, directory.log_dir};
            takes_replicas =
                takes_replicas || (!directory.is_cordoned && !directory.ottla_is_only_for_metadata);
            if (directory.is_cordoned) holdings.retiring.insert(place);
            if (directory.ottla_has_metadata_log) holdings.metadata_logs.insert(place);
            if (directory.error_code != 0) {
                holdings.unknown[place] = "it is offline";
            } else if (listing.ottla_has_trash && directory.ottla_directory_id.is_zero() &&
                       leaving_.contains(place)) {
                holdings.unknown[place] = "its version does not say which directory has them";
            }
        }
        if (!takes_replicas) holdings.retiring.insert(Place{broker});
    }

    void add_kept_topic(int32_t broker,
                        const Listing::OttlaTrashTopic& listed,
                        const std::map<Uuid, std::string>& paths) {
        if (listed.is_busy) busy_.insert(listed.topic_id);
        if (listed.is_busy && brokers_.contains(broker))
            unsettle(fmt::format("broker {} is setting the logs of {} aside", broker, listed.name));
        const bool is_deleted = listed.state == std::to_underlying(TrashState::deleted);
        if (!is_deleted && listed.state != std::to_underlying(TrashState::unexplained)) return;
        departure::Topic& topic = kept_[listed.topic_id];
        if (topic.kind != Kind::deleted) {
            topic.kind = is_deleted ? Kind::deleted : Kind::set_aside;
            topic.name = listed.name;
            topic.id = listed.topic_id;
            topic.partitions = listed.partitions;
            topic.expires_ms = listed.expires_ms;
        }
        for (const auto& log : listed.logs) {
            const auto path = paths.find(log.directory);
            Place place{broker, path == paths.end() ? "" : path->second};
            const bool may_leave_unseen =
                path == paths.end() && brokers_.contains(broker) && !leaving_.contains({broker});
            if (may_leave_unseen || survey_.holdings.unknown.contains(place)) continue;
            if (log.is_moving) {
                survey_.moving_logs += leaving_.contains(place) ? 1 : 0;
                place.log_dir.clear();
            }
            topic.copies.push_back({std::move(place), log.partition, is_deleted && log.is_complete,
                                    log.last_epoch, log.end_offset});
        }
    }

    departure::Places leaving_;
    std::set<int32_t> brokers_;
    /// The open logs of `brokers_`, by topic, partition and broker, until an assignment explains them.
    std::map<std::tuple<std::string, int32_t, int32_t>, Place> logs_;
    std::map<std::string, departure::Topic> live_;
    std::map<Uuid, departure::Topic> kept_;
    std::set<Uuid> busy_;
    DepartureSurvey survey_;
};

}  // namespace

/// In this order, a topic that is deleted meanwhile is in the first round or the second, and one
/// that is undeleted is in the second or the third. A running broker is asked for its own
/// assignments, because another one may not have learned of the undelete yet.
Task<Result<DepartureSurvey>> survey_departure(Client& client,
                                               departure::Places leaving,
                                               Duration timeout) {
    const auto deadline = [&client, timeout] { return client.runtime().now() + timeout; };
    DepartureReader reader(std::move(leaving));
    CO_TRY(const auto logs, co_await list_log_dirs(client, {}, reader.brokers(), deadline()));
    for (const auto& [broker, listing] : logs) reader.add_logs(broker, listing);
    CO_TRY(const auto trash, co_await list_trash(client, {}, deadline()));
    for (const auto& [broker, listing] : trash) reader.add_trash(broker, listing);
    CO_TRY(const auto live, co_await client.brokers(deadline()));
    for (const int32_t broker : reader.brokers()) {
        const auto listing = trash.find(broker);
        const bool is_running = listing != trash.end() && listing->second.has_value() &&
                                std::ranges::count(live, BrokerId{broker}) != 0;
        auto connecting =
            is_running ? client.broker(BrokerId{broker}, deadline()) : client.any(deadline());
        CO_TRY(Connection* const connection, co_await std::move(connecting));
        protocol::MetadataRequest request;
        request.allow_auto_topic_creation = false;
        CO_TRY(const auto metadata, co_await connection->call(std::move(request), deadline()));
        reader.add_assignments(broker, metadata);
    }
    co_return std::move(reader).finish();
}

}  // namespace ottla::client
