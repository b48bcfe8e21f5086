// SPDX-License-Identifier: Apache-2.0
#include "raft/quorum_state.h"

#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/json.h"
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

std::string voters_json(const VoterSet& voters) {
    std::string text = "[";
    for (const Voter& voter : voters.voters) {
        if (text.size() > 1) text += ',';
        text += fmt::format("{{\"voterId\":{}}}", voter.key.id.value());
    }
    return text + "]";
}

}  // namespace

std::string to_json(const QuorumState& state, int16_t kraft_version, const VoterSet& voters) {
    std::string ours = state.is_catching_up ? "\"ottlaCatchingUp\":true," : "";
    if (state.founded_at != WallTime{0}) {
        ours += fmt::format("\"ottlaFoundedAt\":{},", state.founded_at.value());
    }
    if (kraft_version == 0) {
        return fmt::format(
            "{{\"clusterId\":\"\",\"leaderId\":{},\"leaderEpoch\":{},\"votedId\":{},"
            "\"appliedOffset\":0,\"currentVoters\":{},{}\"data_version\":0}}",
            state.leader.value(), state.epoch.value(), state.voted.id.value(), voters_json(voters),
            ours);
    }
    return fmt::format(
        "{{\"leaderId\":{},\"leaderEpoch\":{},\"votedId\":{},\"votedDirectoryId\":\"{}\","
        "{}\"data_version\":1}}",
        state.leader.value(), state.epoch.value(), state.voted.id.value(),
        to_string(state.voted.directory), ours);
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
