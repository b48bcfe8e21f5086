// SPDX-License-Identifier: Apache-2.0
// SourceRegistry: the HTTP client of the source's schema registry. It logs in, renews OAuth tokens, tries
// the other URLs, and obeys throttling. It only reads. Make one call at a time.
#pragma once

#include <string>
#include <vector>

#include "base/web_request.h"
#include "features/mirroring/source.h"
#include "shard/services.h"

namespace ottla::mirroring {

/// Whether the registry itself, and not the issuer of its tokens, has responded with that status.
bool has_status(const Error& error, int status);

class SourceRegistry {
public:
    /// `urls` are separated by commas.
    SourceRegistry(const broker::Services& services, const std::string& urls, const Source& source);

    /// The body of a response with status 200.
    Task<Result<std::string>> get(std::string target);
    /// The one in use.
    [[nodiscard]] const std::string& url() const { return urls_.front(); }
    void stop();
    [[nodiscard]] bool is_stopped() const { return is_stopped_; }

private:
    [[nodiscard]] WebRequest request_for(const std::string& target) const;
    /// It keeps a token that is still valid if the issuer fails.
    Task<Status> renew_token();
    Task<Result<std::string>> get_once(std::string target);

    const broker::Services& services_;
    /// The first is in use.
    std::vector<std::string> urls_;
    const Source& source_;
    const client::MirrorLogin& login_;
    /// From the issuer.
    std::string token_;
    Instant requested_at_;
    Instant renew_at_;
    Instant expires_at_;
    Event stopped_;
    bool is_stopped_ = false;
};

}  // namespace ottla::mirroring
