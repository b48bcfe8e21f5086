// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/sandbox_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include "app/cli/cli.h"
#include "app/cli/line_reader.h"
#include "app/sandbox/operation.h"
#include "io/backend.h"

namespace ottla::app::sandbox {
namespace {

Task<Result<Response>> respond_to(std::string line,
                                  Supervisor& supervisor,
                                  const Options& options,
                                  Ports ports) {
    CO_TRY(const Request request, parse_request(line, options));
    // The runtime's clock has stood still while the thread waited for the line. A timer updates it.
    (void)co_await ports.runtime.sleep_for(std::chrono::milliseconds(1));
    Operation operation(supervisor, ports, request.timeout);
    Result<Response> response = co_await operation.run(request);
    co_await operation.close();
    co_return response;
}

/// Returns at the end of the input, or when nobody reads the output.
Task<Status> serve(Supervisor& supervisor, const Options& options, Ports ports) {
    Operation start(supervisor, ports, options.timeout);
    const Status prepared = co_await start.prepare(options);
    co_await start.close();
    if (!prepared) {
        co_return fail(ErrorCode::io_error,
                       "the sandbox did not start: " + error_text(prepared.error()));
    }
    supervisor.report_failures();
    const Layout& layout = supervisor.layout();
    std::vector<int32_t> pids;
    pids.reserve(layout.nodes.size());
    for (const NodeLayout& node : layout.nodes) pids.push_back(supervisor.node(node.id).pid);
    CO_TRY(bool has_reader,
           try_print(output_is_terminal() ? ready_text(layout, pids) : ready_line(layout, pids)));

    LineReader input("-", false, kMaxLineBytes);
    CO_TRY_STATUS(input.open());
    while (has_reader) {
        const auto line = input.next();
        Result<Response> response = fail(ErrorCode::invalid_argument,
                                         fmt::format("a line has at most {} bytes", kMaxLineBytes));
        if (line) {
            if (!*line) break;
            if (without_blanks(**line).empty()) continue;
            response = co_await respond_to(**line, supervisor, options, ports);
        } else if (line.error().code != ErrorCode::message_too_large) {
            // A background job cannot read its terminal, and runs until it gets a signal.
            while (input_is_terminal()) ::pause();
            co_return std::unexpected(line.error());
        }
        CO_TRY(has_reader, try_print(response_line(response)));
    }
    co_return Status();
}

Task<int> run_sandbox(Supervisor& supervisor, const Options& options, Ports ports) {
    Status done = supervisor.open();
    if (done) done = co_await serve(supervisor, options, ports);
    supervisor.end(done ? 0 : complain(done.error()));
}

}  // namespace

int sandbox_command(Arguments arguments) {
    const Result<Options> options = read_options(arguments);
    if (!options) return complain(options.error());
    Supervisor supervisor(*options);
    io::Backend backend({.shards = 1});
    return backend.run(run_sandbox(supervisor, *options, backend.ports(ShardIndex{0})));
}

}  // namespace ottla::app::sandbox
