// SPDX-License-Identifier: Apache-2.0
// CredentialChain: finds and renews the AWS credentials of one shard. The first source that is configured decides: its
// failure never falls through to another identity. Credentials stay in use while their renewal runs or fails.
#pragma once

#include <string>
#include <string_view>

#include "base/http_client.h"
#include "ottla/file.h"
#include "ottla/sync.h"
#include "remote/store/credential_formats.h"

namespace ottla::remote {

class CredentialChain {
public:
    /// The arguments outlive it.
    CredentialChain(Runtime& runtime, FileSystem& files, HttpClient& http, const S3Config& config)
        : runtime_(runtime), files_(files), http_(http), config_(config), renewed_(runtime) {}

    Task<Result<AwsCredentials>> get(Instant deadline);
    /// The store has rejected the credentials, so they are renewed soon.
    void expire();
    /// Where the credentials came from, for messages.
    [[nodiscard]] std::string_view source_name() const;

private:
    using Found = Result<FoundCredentials>;

    Task<> renew(Instant deadline);
    Task<Found> search(Instant deadline);
    /// not_found if the source is not configured.
    Task<Found> load(CredentialSource source, Instant deadline);
    Task<Found> load_profile();
    Task<Found> load_web_identity(Instant deadline);
    Task<Found> load_container(Instant deadline);
    Task<Found> load_instance(Instant deadline);
    Task<Result<std::string>> read_text(std::string path);
    Task<Result<std::string>> fetch(HttpRequest request, Instant deadline);
    [[nodiscard]] std::string variable(const char* name) const;

    Runtime& runtime_;
    FileSystem& files_;
    HttpClient& http_;
    const S3Config& config_;
    Found current_ = fail(ErrorCode::not_found);
    CredentialSource source_ = CredentialSource::settings;
    Instant last_renewal_;
    Instant next_renewal_;
    bool is_renewing_ = false;
    uint64_t failed_renewals_ = 0;
    Event renewed_;
};

}  // namespace ottla::remote
