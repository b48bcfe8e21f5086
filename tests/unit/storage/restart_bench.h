// SPDX-License-Identifier: Apache-2.0
// What tests of a start need: a journal that forgets quickly, so that a log is known by its catalogue and its
// files only.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

using Values = std::vector<std::string>;

inline void append_durably(StoreBench& bench, Log& log, const Values& values) {
    for (const std::string& value : values) ASSERT_TRUE(bench.append(log, value));
    bench.wait_until_durable(log);
}

inline void checkpoint(StoreBench& bench) {
    ASSERT_TRUE(bench.bench.run(bench.store->checkpoint()));
}

/// Every group in a file of its own, so that the journal forgets at once what is synced.
inline StorageSettings forgetful_settings() {
    StorageSettings settings = StoreBench::small_settings();
    settings.flush_delay = std::chrono::milliseconds(0);
    settings.journal_first_file_bytes = 8UZ * 1024;
    settings.journal_file_bytes = 8UZ * 1024;
    return settings;
}

/// The journal has other things to say by now.
inline void forget(StoreBench& bench) {
    Log& other = bench.create("other");
    for (int i = 0; i < 12; ++i) {
        checkpoint(bench);
        append_durably(bench, other, {"something"});
    }
}

/// Does the log know the leader epoch of each of its batches?
inline Task<bool> knows_epochs(Log& log) {
    for (Offset at = log.log_start(); at < log.log_end();) {
        auto slice = log.read(at, 64UZ * 1024, log.log_end(), true);
        if (!slice) slice = co_await log.read_cold(at, 64UZ * 1024, log.log_end(), true);
        if (!slice || slice->next <= at) co_return false;
        const Buffer bytes = slice->bytes.flatten();
        BatchCursor cursor(bytes.span());
        while (cursor.next() == BatchStep::batch) {
            const Offset offset = std::max(cursor.batch().base_offset(), log.log_start());
            if (log.epoch_at(offset) != cursor.batch().leader_epoch()) co_return false;
        }
        at = slice->next;
    }
    co_return true;
}

/// A log with so many index entries that most are in their files.
inline void fill_index(StoreBench& bench, Log& log) {
    for (int i = 0; i < 300; ++i) ASSERT_TRUE(bench.append(log, std::string(200, 'x')));
    bench.wait_until_durable(log);
    forget(bench);
}

}  // namespace ottla::storage::test
