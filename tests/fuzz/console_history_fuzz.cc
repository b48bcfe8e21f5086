// SPDX-License-Identifier: Apache-2.0
// .ottla-console-history: the input is the whole file, and then the part behind a correct version and checksum.
#include <array>
#include <string>

#include "base/endian.h"
#include "features/console/history/history_file.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/fuzz/stored.h"

namespace ottla {

void fuzz_console_history(std::span<const std::byte> input) {
    namespace history = console::history;
    (void)history::decode_history(Buffer::copy_of(input));
    std::array<std::byte, 6> header{};
    store_be<int16_t>(header.data(), 1);
    store_be(header.data() + 2, crc32c(0, input));
    const std::string file = std::string(as_text(header)).append(as_text(input));
    auto saved = history::decode_history(Buffer::copy_of(std::string_view(file)));
    if (!saved) return;
    const Buffer written = history::encode_history(*saved);
    const auto again = history::decode_history(written);
    CHECK(again && history::encode_history(*again) == written, "what was read comes back");
    const WallTime now{1'700'000'000'000};
    for (auto& [name, series] : saved->node) series.add(now, 1, history::Summary::mean);
    history::TopSeries topics(history::kMaxTopics, history::Summary::mean, 0);
    topics.restore(std::move(saved->topics));
    topics.add(now, {{"orders", {1, 2}}});
}

}  // namespace ottla
