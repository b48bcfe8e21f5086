// SPDX-License-Identifier: Apache-2.0
#include "raft/history_file.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "base/crc32c.h"
#include "base/json.h"
#include "base/json_writer.h"

namespace ottla::raft {

std::string to_text(const HistoryFile& history) {
    JsonWriter out;
    out.open('{').key("version").number(1);
    out.key("committedEpoch").number(history.committed.epoch.value());
    out.key("committedEnd").number(history.committed.end.value());
    out.key("lineage").text(history.lineage.to_text()).key("recoveryVoters").open('[');
    for (const Voter& voter : history.recovery_voters.voters) {
        const VoterEndpoint& at = voter.endpoints.front();
        out.open('{').key("id").number(voter.key.id.value()).key("listener").text(at.listener);
        out.key("host").text(at.host).key("port").number(at.port).close('}');
    }
    const std::string line = out.close(']').close('}').take();
    return fmt::format("{}\n{:08x}\n", line, crc32c(0, as_bytes(line)));
}

Result<HistoryFile> parse_history_file(std::string_view text) {
    const Json json = Json::parse(text.substr(0, text.find('\n'))).value_or(Json());
    HistoryFile history;
    history.committed = {
        LeaderEpoch{static_cast<int32_t>(json.integer("committedEpoch").value_or(0))},
        Offset{json.integer("committedEnd").value_or(0)}};
    history.lineage = Lineage::parse(json.text("lineage").value_or("")).value_or(Lineage());
    if (const Json* const voters = json.find("recoveryVoters")) {
        for (const Json& one : voters->items()) {
            Voter& voter = history.recovery_voters.voters.emplace_back();
            voter.key.id = BrokerId{static_cast<int32_t>(one.integer("id").value_or(0))};
            voter.endpoints = {{one.text("listener").value_or(""), one.text("host").value_or(""),
                                static_cast<uint16_t>(one.integer("port").value_or(0))}};
        }
    }
    // This checks the version, every field and the checksum.
    if (to_text(history) == text && history.committed.end >= Offset{0}) return history;
    return fail(ErrorCode::corrupt, "it is corrupt, or of a newer version");
}

}  // namespace ottla::raft
