// SPDX-License-Identifier: Apache-2.0
#include "io/folder_store.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "io/detached_threads.h"
#include "io/object_folder.h"

namespace ottla::io {

namespace {

struct FolderThreads {
    DetachedThreads reads{{.name = "ottla-tier-get", .max_threads = 4}};
    DetachedThreads writes{{.name = "ottla-tier-put", .max_threads = 3}};
};

class FolderStore final : public ObjectStore {
public:
    FolderStore(IoHome& shard,
                std::shared_ptr<ObjectFolder> folder,
                std::shared_ptr<FolderThreads> threads)
        : bell_(shard), folder_(std::move(folder)), threads_(std::move(threads)) {}

    Task<Status> put(std::string key, ObjectBody& body, Instant deadline) override {
        auto upload = std::make_shared<ObjectFolder::Upload>();
        CO_TRY(upload->path, folder_->path_of(key));
        upload->temporary_path =
            fmt::format("{}.{:016x}.tmp", upload->path, bell_.runtime().random());
        Status written = co_await write(upload, body, deadline);
        if (upload->descriptor >= 0)
            (void)threads_->writes.post([unfinished = std::move(upload)] { return Status(); });
        co_return written;
    }

    Task<Result<Buffer>> get(std::string key, ObjectRange range, Instant deadline) override {
        const auto bytes = std::make_shared<Buffer>();
        auto call = [files = folder_, key, range, bytes] {
            return files->read(key, range, *bytes);
        };
        CO_TRY_STATUS(co_await threads_->reads.run(bell_, std::move(call), deadline));
        co_return std::move(*bytes);
    }

    Task<Result<ObjectPage>> list(std::string folder, std::string page, Instant deadline) override {
        const auto found = std::make_shared<ObjectPage>();
        auto call = [files = folder_, folder, page, found] {
            return files->list(folder, page, *found);
        };
        CO_TRY_STATUS(co_await threads_->reads.run(bell_, std::move(call), deadline));
        co_return std::move(*found);
    }

    Task<Status> remove(std::vector<std::string> keys, Instant deadline) override {
        auto call = [files = folder_, all = std::move(keys)] { return files->remove(all); };
        return threads_->writes.run(bell_, std::move(call), deadline);
    }

    void close() override { bell_.close(); }

private:
    Task<Status> write(std::shared_ptr<ObjectFolder::Upload> upload,
                       ObjectBody& body,
                       Instant deadline) {
        for (uint64_t position = 0;;) {
            const Instant began = bell_.runtime().now();
            Buffer piece;
            if (position < body.size()) {
                CO_TRY(piece, co_await body.read(position));
            }
            position += piece.size();
            const bool is_last = position >= body.size();
            auto call = [files = folder_, upload, piece, is_last] {
                return files->append(*upload, piece, is_last);
            };
            CO_TRY_STATUS(co_await threads_->writes.run(bell_, std::move(call), deadline));
            if (is_last) co_return Status();
            if (deadline != kNever) deadline = deadline + (bell_.runtime().now() - began);
        }
    }

    Doorbell bell_;
    const std::shared_ptr<ObjectFolder> folder_;
    const std::shared_ptr<FolderThreads> threads_;
};

}  // namespace

std::vector<std::unique_ptr<ObjectStore>> make_folder_stores(const std::vector<IoHome*>& shards,
                                                             const std::string& root,
                                                             const std::string& prefix) {
    const auto folder = std::make_shared<ObjectFolder>(root, prefix);
    const auto threads = std::make_shared<FolderThreads>();
    std::vector<std::unique_ptr<ObjectStore>> stores;
    stores.reserve(shards.size());
    for (IoHome* shard : shards)
        stores.push_back(std::make_unique<FolderStore>(*shard, folder, threads));
    return stores;
}

}  // namespace ottla::io
