// SPDX-License-Identifier: Apache-2.0
// The metrics of a PushTelemetry request. What is accepted must be safe to put into a scrape.
#include "features/telemetry/otlp.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_otlp(std::span<const std::byte> input) {
    constexpr size_t kMaxBytes = 4096;
    const std::string all[] = {"*"};
    const auto metrics =
        telemetry::parse_otlp(as_text(input), all, {{"client_id", "own"}}, kMaxBytes);
    if (!metrics) return;
    CHECK(metrics->bytes <= kMaxBytes, "a push is bounded");
    for (const broker::ClientSeries& series : metrics->series) {
        CHECK(series.name.find_first_of("\n {\"") == std::string::npos, "a name is one word");
        CHECK(!series.labels.contains('\n'), "a series is one line");
        CHECK(series.labels.contains("client_id=\"own\""), "a client cannot pass for another");
    }
}

}  // namespace ottla
