// SPDX-License-Identifier: Apache-2.0
// WakeSignal: whether anything has happened in the store lately (docs/adr/0341). A listing costs twelve times as much
// as a read, so an idle broker only reads the object `.ottla/wake`, and lists the store again when that changes.
//
// Invariant: the signal only shortens waits. Every listing also has a timer, and no write relies on the signal.
#pragma once

#include <optional>

#include "remote/backup/backup_store.h"

namespace ottla::backup {

class WakeSignal {
public:
    explicit WakeSignal(remote::BackupStore& store) : store_(store) {}

    /// Returns whether the object has changed, or cannot be read. The broker is then awake for `span`.
    Task<bool> poll(Duration span);
    /// Keeps all brokers awake for at least half of `span`. If that fails, `poll` tries again.
    Task<> wake_all(Duration span);
    [[nodiscard]] bool is_awake() const { return store_.runtime().now() < awake_until_; }

private:
    Task<> write_if_owed();

    remote::BackupStore& store_;
    std::optional<Buffer> content_;
    Instant awake_until_;
    std::optional<Instant> written_at_;
    bool owes_write_ = false;
};

}  // namespace ottla::backup
