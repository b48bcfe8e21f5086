// SPDX-License-Identifier: Apache-2.0
// ottla user list|set|remove: names and passwords for SCRAM
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/line_reader.h"
#include "app/cli/usage.h"
#include "base/java_text.h"
#include "client/access.h"

namespace ottla::app {

namespace user_verbs {
namespace {

using security::ScramMechanism;

class List final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        client::Users users(session.client);
        CO_TRY(const auto listed, co_await users.list(names, session.deadline()));
        Rows rows{.columns = {"user", "mechanism", "iterations"}, .rows = {}};
        for (const client::UserCredential& one : listed) {
            rows.rows.push_back({one.user, std::string(security::name_of(one.mechanism)),
                                 int64_t{one.iterations}});
        }
        print(render(rows, session.format));
        co_return Status{};
    }
};

/// Without a password: removes.
class Change final : public Command {
public:
    std::string name;
    std::optional<std::string> password;
    std::vector<ScramMechanism> mechanisms;
    int32_t iterations = security::kLeastIterations;

    Task<Status> run(Session session) override {
        client::Users users(session.client);
        bool done = false;
        for (const ScramMechanism mechanism : mechanisms) {
            auto changing = password ? users.set({name, mechanism, iterations}, *password, session.deadline())
                                     : users.remove(name, mechanism, session.deadline());
            const Status changed = co_await std::move(changing);
            // Of two mechanisms a user may have had one.
            const bool was_missing =
                !changed && changed.error().code == ErrorCode::resource_not_found;
            done = done || changed;
            const bool is_last = mechanism == mechanisms.back();
            if (!changed && (!was_missing || (is_last && !done))) co_return changed;
        }
        co_return Status{};
    }
};

/// On the command line others of the machine could read it.
Result<std::string> read_password() {
    LineReader reader("-", false, size_t{1} << 20U);
    TRY_STATUS(reader.open());
    const auto first = reader.next();
    if (!first) return usage_error("the password: " + first.error().detail);
    std::string line = first->value_or("");
    line.resize(std::min(line.find('\r'), line.size()));
    auto decoded = decode_text_file(line);
    if (!decoded) return fail(ErrorCode::invalid_argument, "standard input: " + decoded.error().detail);
    const std::string& password = *decoded;
    if (!password.empty()) return password;
    return fail(ErrorCode::invalid_argument, "no password on standard input");
}

Result<std::unique_ptr<Command>> read_user_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    std::vector<std::string> names;
    while (auto word = arguments.word()) names.push_back(*std::move(word));
    if (verb == "list") {
        auto list = std::make_unique<List>();
        list->names = std::move(names);
        return list;
    }
    if ((verb != "set" && verb != "remove") || names.size() != 1) {
        return fail(ErrorCode::invalid_argument, std::string(kUserUsage));
    }
    auto change = std::make_unique<Change>();
    change->name = names.front();
    change->mechanisms = {ScramMechanism::sha256, ScramMechanism::sha512};
    TRY(const auto mechanism, arguments.option("--mechanism"));
    if (mechanism) {
        const auto named = security::scram_mechanism_named(*mechanism);
        if (!named) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("--mechanism {}: must be {} or {}", *mechanism,
                                    security::kScramSha256, security::kScramSha512));
        }
        change->mechanisms = {*named};
    }
    if (verb == "remove") return change;
    TRY(const auto iterations,
        arguments.number("--iterations", security::kLeastIterations, security::kMostIterations));
    if (iterations) change->iterations = static_cast<int32_t>(*iterations);
    TRY(change->password, read_password());
    return change;
}

}  // namespace
}  // namespace user_verbs

int user_command(Arguments arguments) {
    return run_parsed(std::move(arguments), user_verbs::read_user_command);
}

}  // namespace ottla::app
