// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/directory_context.h"

#include <utility>

namespace ottla::storage {

DirectoryContext::DirectoryContext(ShardResources shard,
                                   ServedDirectory served,
                                   DirectoryListener& listener,
                                   DirectWrites& direct_writes)
    : shard_(std::move(shard)),
      served_(std::move(served)),
      listener_(listener),
      syncs_(files(), served_.sync_state, settings().faults, this),
      journal_(runtime(),
               files(),
               {served_.path, served_.directory_id, syncs_, shard_.shared_writers},
               settings(),
               listener,
               direct_writes),
      open_files_(settings().open_files),
      sync_ended_(runtime()),
      capacity_changed_(runtime()),
      leaving_(runtime()),
      gate_(runtime()),
      shedding_(runtime()) {
    files().observe(*this);
}

Task<Status> DirectoryContext::close() {
    CHECK(gate_.is_closed() && gate_.inside() == 0, "the background tasks end before the journal");
    const Status closed = co_await journal_.close();
    co_await shedding_.close();
    open_files_.close_idle();
    co_return closed;
}

void DirectoryContext::fail_with(const Error& why) {
    if (error_) return;
    error_ = Error{ErrorCode::kafka_storage_error, why.detail};
    listener_.on_failure(*error_);
}

Task<Status> DirectoryContext::sync_entries() {
    // A running sync may have missed the caller's change.
    const uint64_t needed = syncs_started_ + 1;
    while (syncs_ended_ < needed && !error_) {
        if (syncs_started_ != syncs_ended_) {
            CO_TRY_STATUS(co_await sync_ended_.wait());
            continue;
        }
        ++syncs_started_;
        const Status synced = co_await syncs_.sync_folder(path());
        if (!synced) fail_with(synced.error());
        ++syncs_ended_;
        CHECK(syncs_ended_ == syncs_started_, "one shared sync runs at a time");
        sync_ended_.notify_all();
    }
    if (error_) co_return std::unexpected(*error_);
    co_return Status();
}

void DirectoryContext::on_shortage() {
    if (shedding_.inside() == 0) runtime().spawn(shed_files());
}

Task<> DirectoryContext::shed_files() {
    const Gate::Pass pass = shedding_.enter();
    if (pass) co_await open_files_.shed(runtime(), syncs_);
}

Task<bool> DirectoryContext::rest(Duration span) {
    if (is_ending()) co_return false;
    auto sleep = runtime().sleep_for(span);
    auto leaving = leaving_.wait();
    co_await when_any(sleep, leaving);
    co_return !is_ending();
}

Task<bool> DirectoryContext::rest(Duration span, Event& sooner) {
    if (is_ending()) co_return false;
    auto sleep = runtime().sleep_for(span);
    auto leaving = leaving_.wait();
    auto early = sooner.wait();
    co_await when_any(sleep, leaving, early);
    co_return !is_ending();
}

void DirectoryContext::report(const Damage& damage) {
    switch (damage.kind) {
        case Damage::Kind::batch: ++damage_counts_.batches; break;
        case Damage::Kind::index: ++damage_counts_.indexes; break;
        case Damage::Kind::state: ++damage_counts_.states; break;
        case Damage::Kind::file: ++damage_counts_.files; break;
    }
    if (observer() != nullptr) observer()->damage_found(damage);
}

}  // namespace ottla::storage
