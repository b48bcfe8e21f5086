// SPDX-License-Identifier: Apache-2.0
// ChangeNote: collects what a request has changed, and names its client as the author (contracts/change_authors.h).
// Construct it before the request goes to the controller.
#pragma once

#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

#include "contracts/change_authors.h"
#include "features/administration/administration.h"
#include "server/context.h"

namespace ottla::server {

class ChangeNote {
public:
    explicit ChangeNote(const Context& context) : context_(context) {
        change_.from = context.image().end;
    }

    /// It keeps the first subjects in sorted order, because those get events of their own.
    void add(std::string subject) {
        change_.subjects.insert(std::move(subject));
        if (change_.subjects.size() > kMaxSubjects)
            change_.subjects.erase(std::prev(change_.subjects.end()));
    }
    Task<> send() {
        if (change_.subjects.empty()) co_return;
        change_.to = context_.image().end;
        change_.author = context_.session.identity + " from " + context_.session.peer.host;
        if (!context_.client_id().empty())
            change_.author.append(" with ").append(context_.client_id());
        co_await context_.feature().authors().note_author(std::move(change_));
    }

private:
    static constexpr size_t kMaxSubjects = 1000;

    FeatureContext<broker::Administration> context_;
    broker::AuthoredChange change_;
};

}  // namespace ottla::server
