// SPDX-License-Identifier: Apache-2.0
// ObjectStore: the remote tier, a bucket or a folder. Each data shard has its own instance, and calls it on its own thread.
//
// THE CONTRACT
//  1. An object appears whole or not at all, and is readable once `put` has succeeded.
//  2. A `put` that failed may have happened, or may happen later, even after a `remove`. So a key is never reused for
//     other content. A `remove` that failed may also have happened.
//  3. Lists are in no order, and may miss what is changing.
//  4. Stored bytes may be corrupt; only checksums find that.
//  5. A call is one attempt, and the caller retries. Its deadline limits stalls: progress moves it.
//
// Keys are relative to the configured prefix. For `get` alone, one that begins with '/' is relative to the bucket.
// Errors: not_found (the object, never the bucket or the folder itself),
// invalid_config (wrong bucket, region, credentials or clock: the operator must act), throttling_quota_exceeded (slow
// down), request_timed_out and io_error (unavailable), cancelled. Their details contain no secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla {

/// The content of an object that is being written. A store may read it more than once, each time from 0 to its end.
class ObjectBody {
public:
    [[nodiscard]] virtual uint64_t size() const = 0;
    /// At least one byte from `position`, which is 0 or the end of the previous read. An error fails the `put`.
    virtual Task<Result<Buffer>> read(uint64_t position) = 0;

protected:
    ~ObjectBody() = default;
};

struct ObjectRange {
    uint64_t position = 0;
    size_t max_bytes = 0;  ///< at least 1
};

struct ObjectInfo {
    std::string key;
    uint64_t size = 0;
    WallTime modified;
};

struct ObjectPage {
    std::vector<ObjectInfo> objects;  ///< may be empty although more follow
    std::string next;                 ///< empty on the last page
};

/// How long a call with so many bytes may show no progress. Buffers on the way hide that of a few MiB.
Duration stall_timeout(uint64_t bytes);

class ObjectStore {
public:
    virtual ~ObjectStore() = default;

    /// `body` is not used after the call has returned.
    virtual Task<Status> put(std::string key, ObjectBody& body, Instant deadline) = 0;
    /// Fewer bytes only at the end of the object, and none behind it. The result's block is no larger than needed.
    virtual Task<Result<Buffer>> get(std::string key, ObjectRange range, Instant deadline) = 0;
    /// The objects at any depth below `folder`, which is empty or ends with '/'. `page` is empty or a `next`.
    virtual Task<Result<ObjectPage>> list(std::string folder,
                                          std::string page,
                                          Instant deadline) = 0;
    /// At most 1,000 keys. A missing object is no error.
    virtual Task<Status> remove(std::vector<std::string> keys, Instant deadline) = 0;
    /// Pending and later calls fail at once with `cancelled`.
    virtual void close() = 0;

    Task<Status> put_bytes(std::string key, Buffer bytes, Instant deadline);
};

}  // namespace ottla
