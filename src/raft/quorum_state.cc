// SPDX-License-Identifier: Apache-2.0
#include "raft/quorum_state.h"

#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/json.h"
#include "base/json_writer.h"
#include "base/uuid.h"

namespace ottla::raft {
namespace {

struct Fields {
    std::optional<int32_t> leader;
    std::optional<int32_t> epoch;
    std::optional<int32_t> voted;
    std::optional<Uuid> voted_directory;
    std::optional<int32_t> version;
    bool is_catching_up = false;
    int64_t founded_at = 0;
};

bool read_object(std::string_view text, Fields& fields) {
    const Result<Json> json = Json::parse(text);
    if (!json) return false;
    const auto int32_at = [&json](std::string_view key) -> std::optional<int32_t> {
        const std::optional<int64_t> number = json->integer(key);
        if (!number || !std::in_range<int32_t>(*number)) return std::nullopt;
        return static_cast<int32_t>(*number);
    };
    fields.leader = int32_at("leaderId");
    fields.epoch = int32_at("leaderEpoch");
    fields.voted = int32_at("votedId");
    fields.version = int32_at("data_version");
    fields.is_catching_up = json->find("ottlaCatchingUp") != nullptr;
    fields.founded_at = json->integer("ottlaFoundedAt").value_or(0);
    fields.voted_directory = parse_uuid(json->text("votedDirectoryId").value_or(""));
    return (fields.voted_directory || json->find("votedDirectoryId") == nullptr) &&
           (json->integer("ottlaFoundedAt") || json->find("ottlaFoundedAt") == nullptr);
}

}  // namespace

std::string to_json(const QuorumState& state, int16_t kraft_version, const VoterSet& voters) {
    const bool is_static = kraft_version == 0;
    JsonWriter out;
    out.open('{');
    if (is_static) out.key("clusterId").text("");
    out.key("leaderId").number(state.leader.value()).key("leaderEpoch").number(state.epoch.value());
    out.key("votedId").number(state.voted.id.value());
    if (is_static) {
        out.key("appliedOffset").number(0).key("currentVoters").open('[');
        for (const Voter& voter : voters.voters)
            out.open('{').key("voterId").number(voter.key.id.value()).close('}');
        out.close(']');
    } else {
        out.key("votedDirectoryId").text(to_string(state.voted.directory));
    }
    if (state.is_catching_up) out.key("ottlaCatchingUp").flag(true);
    if (state.founded_at != WallTime{0}) out.key("ottlaFoundedAt").number(state.founded_at.value());
    return out.key("data_version").number(is_static ? 0 : 1).close('}').take();
}

Result<QuorumState> parse_quorum_state(std::string_view json) {
    Fields fields;
    const bool complete = read_object(json, fields) && fields.leader && fields.epoch &&
                          fields.voted && fields.version;
    if (!complete)
        return fail(ErrorCode::corrupt, "quorum-state is not valid JSON in Kafka's format");
    if (*fields.version < 0 || *fields.version > 1) {
        return fail(ErrorCode::corrupt,
                    fmt::format("quorum-state has data_version {}; this version reads 0 and 1",
                                *fields.version));
    }
    if (*fields.epoch < 0 || *fields.epoch == std::numeric_limits<int32_t>::max()) {
        return fail(ErrorCode::corrupt,
                    fmt::format("quorum-state has the invalid epoch {}", *fields.epoch));
    }
    if (*fields.leader < kNoBroker.value() || *fields.voted < kNoBroker.value()) {
        return fail(ErrorCode::corrupt, "quorum-state has an invalid leader id or voted id");
    }
    QuorumState state;
    state.epoch = LeaderEpoch{*fields.epoch};
    state.leader = BrokerId{*fields.leader};
    state.voted = {BrokerId{*fields.voted}, fields.voted_directory.value_or(Uuid{})};
    state.is_catching_up = fields.is_catching_up;
    state.founded_at = WallTime{fields.founded_at};
    return state;
}

}  // namespace ottla::raft
