// SPDX-License-Identifier: Apache-2.0
// What a command says before brokers or log directories leave: its view of base/departure.h.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "app/cli/cli.h"
#include "base/departure.h"

namespace ottla::app {

class DepartureReport {
public:
    DepartureReport(Session session, departure::Places leaving)
        : session_(session), leaving_(std::move(leaving)) {}

    /// These count as leaving too, also while they are down.
    void add_retiring(int32_t broker) { retiring_.insert(departure::Place{broker}); }
    /// The verdict of this moment, for a plan.
    Task<Result<departure::Verdict>> look();
    /// Waits until no log of a leaving place is being removed, set aside or moved by its broker.
    /// Fails if that makes no progress for the session's timeout.
    Task<Result<departure::Verdict>> settle();

    /// Prints its sentences, each only once.
    void show(const departure::Verdict& verdict);
    /// The same, with the operator's choices.
    void warn(const departure::Verdict& verdict);
    /// The same as `show`, but fails with the operator's choices if something is lost.
    Status conclude(const departure::Verdict& verdict, bool accepts_loss);

    /// Of the last verdict. Nothing if the quorum did not respond.
    [[nodiscard]] std::optional<bool> is_quorum_dynamic() const { return is_quorum_dynamic_; }

private:
    Task<Result<departure::Verdict>> judge(bool waits);
    void say_once(const std::string& line);
    [[nodiscard]] std::string metadata_advice(const departure::Place& place) const;

    Session session_;
    departure::Places leaving_;
    departure::Places retiring_;
    std::vector<int32_t> voters_;
    std::optional<bool> is_quorum_dynamic_;
    std::set<std::string> shown_;
};

}  // namespace ottla::app
