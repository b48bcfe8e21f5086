// SPDX-License-Identifier: Apache-2.0
// A start that finds a journal, hurt or made up: the first bytes choose what the group's header
// says, the rest is what it holds, with its checksum made right. A directory is replayed and
// recovered on a simulated disk: it starts, or says by name why not, and touches nothing outside.
#include "base/crc32c.h"
#include "base/endian.h"
#include "storage/directory/log_directory.h"
#include "storage/journal/journal_format.h"
#include "storage/journal/pending_format.h"
#include "storage/journal/shared_format.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/fuzz/stored.h"
#include "tests/sim/machine.h"

namespace ottla {
namespace {

using namespace storage;

const std::string kDirectory = "/data/logs";
constexpr size_t kChoices = 4;
constexpr uint64_t kMostEvents = 1'000'000;

MetaProperties meta() {
    return {.cluster_id = "cluster", .node_id = BrokerId{1}, .directory_id = Uuid{{1, 2, 3}}};
}

/// One group, as it lies in the file. The first bytes are small numbers, mostly those that a journal has.
std::string journal(std::span<const std::byte> input) {
    const auto choice = [input](size_t at) { return std::to_integer<uint32_t>(input[at]); };
    std::string group(kGroupHeaderBytes, '\0');
    group += as_text(input.subspan(kChoices));
    const GroupHeader header{.journal_id = 7,
                             .file_sequence = choice(0),
                             .sequence = choice(1),
                             .oldest_needed = choice(2),
                             .directory_id = meta().directory_id,
                             .files = choice(3)};
    (void)seal_group(std::as_writable_bytes(std::span(group)), header);
    group.resize(round_up_to_block(group.size()));
    return group;
}

/// The same entries as the next group in a pending file, and then as they are.
std::string pending(std::span<const std::byte> input) {
    const std::span<const std::byte> entries = input.subspan(kChoices);
    const PendingHeader header{.journal_id = 7, .group = std::to_integer<uint64_t>(input[1]) + 1};
    std::string piece(encode_pending_header(header, {}).text());
    piece += as_text(entries);
    const std::span<std::byte> bytes = std::as_writable_bytes(std::span(piece));
    store_be(bytes.data() + 12, static_cast<uint32_t>(entries.size()));
    store_be(bytes.data() + 8, crc32c(0, bytes.subspan(12)));
    piece.resize(round_up_to_block(piece.size()));
    return piece.append(as_text(entries));
}

/// The same piece in a shared commit, with what follows it or without.
void read_shared(std::span<const std::byte> input) {
    const Buffer pieces = Buffer::copy_of(pending(input));
    const size_t size =
        input.size() % 4 == 0 ? pieces.size() : kPendingHeaderBytes + input.size() - kChoices;
    Chain file(encode_shared_file_header(0, kJournalBlockBytes));
    file.append(
        encode_shared_commit({0, 1, std::to_integer<uint64_t>(input[2])}, pieces.slice(0, size)));
    file.append(Buffer::copy_of(input));
    if (const auto contents = parse_shared_file(file.flatten()))
        (void)find_shared_pieces(contents->pieces, 7, 1);
}

Task<Status> put(FileSystem& files, std::string path, std::string text) {
    co_return co_await replace_file(files, path, Buffer::copy_of(text));
}

Task<Status> prepare(Ports ports, std::string journal_bytes) {
    CO_TRY_STATUS(co_await ports.files.make_directory(kDirectory));
    CO_TRY_STATUS(co_await ports.files.make_directory(join_path(kDirectory, kHiddenGuardFolder)));
    CO_TRY_STATUS(
        co_await put(ports.files, join_path(kDirectory, kMetaPropertiesFile), to_text(meta())));
    const std::string name = std::string(kHiddenPrefix) + journal_file_name(ShardIndex{0}, 0);
    co_return co_await put(ports.files, join_path(kDirectory, name), std::move(journal_bytes));
}

Task<Status> start(Ports ports) {
    CO_TRY(const auto directory, co_await LogDirectory::open(ports, kDirectory, StorageSettings{}));
    co_return co_await directory->recover();
}

}  // namespace

void fuzz_journal(std::span<const std::byte> input) {
    if (input.size() < kChoices) return;
    read_shared(input);
    sim::Bench bench(1);
    bench.disk().prepare_directory("/data");
    CHECK(bench.run(prepare(bench.process.ports(0), journal(input))).has_value(), "there is room");
    if (input.size() % 2 == 1) {
        const std::string path =
            StateLocation::hidden(kDirectory).path(pending_file_name(ShardIndex{0}));
        CHECK(bench.run(put(bench.files(), path, pending(input))).has_value(),
              "the disk has space");
    }
    const auto started =
        sim::try_run(bench.world, bench.runtime(), start(bench.process.ports(0)), kMostEvents);
    CHECK(started.has_value(), "a start comes to its end");
    CHECK(*started || !started->error().detail.empty(), "what is wrong is said");
    const auto outside = bench.run(bench.files().list("/data"));
    CHECK(outside && outside->size() == 1, "nothing outside the directory was touched");
    bench.process.kill();
}

}  // namespace ottla
