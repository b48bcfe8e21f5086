// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/directory_sync.h"

#include <utility>

#include "storage/segment/atomic_file.h"

namespace ottla::storage {
namespace {

Status status_of(const Result<size_t>& result) {
    return result ? Status() : std::unexpected(result.error());
}

bool has_code(const Status& status, ErrorCode code) {
    return !status && status.error().code == code;
}

}  // namespace

void SyncState::note_failure(const std::string& detail) {
    Phase expected = Phase::intact;
    if (!phase_.compare_exchange_strong(expected, Phase::failing)) return;
    detail_ = detail;
    phase_ = Phase::failed;
}

std::optional<Error> SyncState::failure() const {
    const Phase phase = phase_;
    if (phase == Phase::intact) return std::nullopt;
    return Error{ErrorCode::io_error, phase == Phase::failed ? detail_ : "a sync has failed"};
}

Status DirectorySync::check_intact() {
    const std::optional<Error> failure = state_->failure();
    if (!failure) return {};
    if (listener_ != nullptr) listener_->on_sync_failure(*failure);
    return std::unexpected(*failure);
}

Status DirectorySync::conclude(const Status& result) {
    // A cancelled sync has not begun.
    if (!result && !has_code(result, ErrorCode::cancelled))
        state_->note_failure(result.error().detail);
    TRY_STATUS(check_intact());
    return result;
}

Result<Intact> DirectorySync::prove_intact() {
    TRY_STATUS(check_intact());
    return Intact();
}

Task<Status> DirectorySync::sync_file(File& file, SyncBy by) {
    auto syncing = by == SyncBy::syncfs ? file.check() : file.sync();
    const Result<size_t> synced = co_await syncing;
    co_return conclude(status_of(synced));
}

Task<Status> DirectorySync::sync_file(std::string path, SyncBy by) {
    if (by == SyncBy::syncfs) {
        const Status checked = co_await files_.check(path);
        co_return conclude(has_code(checked, ErrorCode::not_found) ? Status() : checked);
    }
    const OpenOptions options{.write = true};
    const auto file = co_await files_.open(path, options);
    if (!file && file.error().code == ErrorCode::not_found) co_return check_intact();
    // The caller has given up its note that the file is dirty, so this is as final as a failed sync.
    if (!file) co_return conclude(std::unexpected(file.error()));
    co_return co_await sync_file(**file);
}

Task<Status> DirectorySync::sync_folder(std::string path) {
    const Status synced = co_await files_.sync_directory(path);
    if (has_code(synced, ErrorCode::not_found)) co_return synced;
    co_return conclude(synced);
}

Task<Status> DirectorySync::sync_tree(std::string path) {
    const Status synced = co_await files_.sync_all(path);
    co_return conclude(synced);
}

Task<Status> DirectorySync::resize_and_sync(File& file, uint64_t size) {
    CO_TRY_STATUS(co_await resize_anew(file, size));
    co_return co_await sync_file(file);
}

Task<Status> DirectorySync::write_synced(File& file, uint64_t position, Chain bytes, Scope scope) {
    const FileOp::WriteMode mode{.then_sync = true,
                                 .syncs_only_itself = scope == Scope::these_bytes};
    Result<size_t> written = co_await file.write(position, std::move(bytes), mode);
    if (!written && faults_.planted("retry-failed-sync")) written = co_await file.sync();
    // The port reports no_space only if the write was refused, before any sync.
    if (!written && written.error().code == ErrorCode::no_space) co_return status_of(written);
    co_return conclude(status_of(written));
}

Task<Status> DirectorySync::write_file(std::string path, Buffer content) {
    const OpenOptions options{.write = true, .create = true, .truncate = true};
    CO_TRY(const std::unique_ptr<File> file, co_await files_.open(path, options));
    Chain bytes(content);
    co_return co_await write_synced(*file, 0, std::move(bytes), Scope::whole_file);
}

Task<Status> DirectorySync::replace_file(std::string path, Buffer content) {
    const std::string temporary = path + ".tmp";
    CO_TRY_STATUS(co_await write_file(temporary, content));
    CO_TRY_STATUS(co_await files_.rename(temporary, path));
    co_return co_await sync_folder(parent_path(path));
}

}  // namespace ottla::storage
