// SPDX-License-Identifier: Apache-2.0
// ottla audit verify: checks the hash chain of an audit log (audit/chain.h), in a file with its
// rotated files or on standard input. It needs no broker.
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/line_reader.h"
#include "app/cli/usage.h"
#include "app/common/text_file.h"
#include "audit/file_sink.h"
#include "io/backend.h"
#include "ottla/settings.h"

namespace ottla::app {

namespace {

constexpr uint64_t kMostFaultsShown = 20;

class Verification {
public:
    explicit Verification(audit::VerifyOptions options) : verifier_(std::move(options)) {}

    /// "-" is standard input.
    void read(const std::string& path) {
        const std::string name = path == "-" ? "standard input" : path;
        LineReader reader(path, false, size_t{1} << 20U);
        if (!reader.open()) return fault(name + ": cannot be read");
        reader.keep_all_bytes();
        for (auto line = reader.next(); !line || *line; line = reader.next()) {
            const Status checked = line ? verifier_.check(**line) : std::unexpected(line.error());
            if (!checked)
                fault(fmt::format("{}:{}: {}", name, reader.line_number(), checked.error().detail));
            if (!line) return;
        }
    }

    /// The exit code.
    int conclude() {
        if (const Status whole = verifier_.finish(); !whole) fault(whole.error().detail);
        if (faults_ != 0) {
            return complain(
                {ErrorCode::malformed,
                 fmt::format("the audit log failed verification; problems found: {}", faults_)});
        }
        for (const auto& [node, chain] : verifier_.nodes()) {
            print(fmt::format("node {}: seq {} to {} intact, {} duplicates, last hash {}\n", node,
                              chain.first, chain.last, chain.duplicates,
                              chain.recent_hashes.back()));
        }
        return 0;
    }

private:
    void fault(const std::string& what) {
        if (++faults_ <= kMostFaultsShown) print_error(what + "\n");
    }

    audit::Verifier verifier_;
    uint64_t faults_ = 0;
};

Result<audit::VerifyOptions> take_verify_options(Arguments& arguments) {
    audit::VerifyOptions options{.partial = arguments.flag("--partial")};
    TRY(const auto expected, arguments.options("--expect"));
    options.expected.insert(expected.begin(), expected.end());
    TRY(const auto key_file, arguments.option("--key-file"));
    if (key_file) {
        TRY(const std::string key, read_text_file(*key_file));
        options.key = plain_value(*find_broker_setting("ottla.audit.key"), key);
    }
    return options;
}

Task<int> verify_files(Ports ports, std::string path, Verification& verification) {
    auto paths = co_await audit::rotated_files(ports.files, path);
    if (!paths) co_return complain(paths.error());
    paths->push_back(path);
    for (const std::string& one : *paths) verification.read(one);
    co_return verification.conclude();
}

}  // namespace

int audit_command(Arguments arguments) {
    auto options = take_verify_options(arguments);
    if (!options) return complain(options.error());
    const std::optional<std::string> verb = arguments.word();
    const std::optional<std::string> path = arguments.word();
    if (const Status finished = arguments.finish(); !finished) return complain(finished.error());
    if (verb != "verify") return complain({ErrorCode::invalid_argument, std::string(kAuditUsage)});
    Verification verification(*std::move(options));
    if (!path) {
        verification.read("-");
        return verification.conclude();
    }
    io::Backend backend({.shards = 1});
    return backend.run(verify_files(backend.ports(ShardIndex{0}), *path, verification));
}

}  // namespace ottla::app
