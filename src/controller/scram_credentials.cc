// SPDX-License-Identifier: Apache-2.0
#include "controller/scram_credentials.h"

#include <fmt/format.h>

#include <map>

#include "security/scram.h"

namespace ottla::controller {

namespace {

using protocol::AlterUserScramCredentialsRequest;
using protocol::AlterUserScramCredentialsResponse;
using protocol::MetadataRecord;
using security::ScramMechanism;

std::string_view text_of(const Buffer& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::unexpected<Error> unacceptable(std::string why) {
    return fail(ErrorCode::unacceptable_credential, std::move(why));
}

Status check(const std::string& user, int8_t mechanism) {
    if (user.empty()) return unacceptable("Username must not be empty");
    const bool known = mechanism == static_cast<int8_t>(ScramMechanism::sha256) ||
                       mechanism == static_cast<int8_t>(ScramMechanism::sha512);
    if (known) return {};
    return fail(ErrorCode::unsupported_sasl_mechanism, "Unknown SCRAM mechanism");
}

MetadataRecord record_of(const std::string& user,
                         ScramMechanism mechanism,
                         const security::ScramCredential& credential) {
    protocol::UserScramCredentialRecord record;
    record.name = user;
    record.mechanism = static_cast<int8_t>(mechanism);
    record.salt = Buffer::copy_of(credential.salt);
    record.stored_key = Buffer::copy_of(credential.stored_key);
    record.server_key = Buffer::copy_of(credential.server_key);
    record.iterations = credential.iterations;
    return record;
}

Result<MetadataRecord> change(const metadata::MetadataImage& image,
                              const AlterUserScramCredentialsRequest::ScramCredentialDeletion& asked) {
    TRY_STATUS(check(asked.name, asked.mechanism));
    if (!image.scram_credentials.contains(metadata::ScramUser{asked.name, asked.mechanism})) {
        return fail(ErrorCode::resource_not_found,
                    fmt::format("Cannot delete the SCRAM credential of user {}: the user has none "
                                "for this mechanism",
                                asked.name));
    }
    return MetadataRecord{protocol::RemoveUserScramCredentialRecord{asked.name, asked.mechanism}};
}

Result<MetadataRecord> change(const metadata::MetadataImage&,
                              const AlterUserScramCredentialsRequest::ScramCredentialUpsertion& asked) {
    TRY_STATUS(check(asked.name, asked.mechanism));
    if (asked.iterations < security::kLeastIterations) return unacceptable("Too few iterations");
    if (asked.iterations > security::kMostIterations) return unacceptable("Too many iterations");
    if (asked.salted_password.empty()) return unacceptable("The salted password must not be empty");
    const auto mechanism = static_cast<ScramMechanism>(asked.mechanism);
    return record_of(asked.name, mechanism,
                     security::credential_of(mechanism, text_of(asked.salted_password),
                                             std::string(text_of(asked.salt)), asked.iterations));
}

}  // namespace

Decision<AlterUserScramCredentialsResponse> alter_scram_credentials(
    const metadata::MetadataImage& image, const AlterUserScramCredentialsRequest& request) {
    std::map<std::string, Result<MetadataRecord>> changes;
    const auto take = [&](const auto& asked) {
        const auto [at, fresh] = changes.try_emplace(asked.name, MetadataRecord{});
        at->second = fresh ? change(image, asked)
                           : fail(ErrorCode::duplicate_resource,
                                  fmt::format("The credentials of user {} cannot be altered twice "
                                              "in the same request",
                                              asked.name));
    };
    for (const auto& asked : request.deletions) take(asked);
    for (const auto& asked : request.upsertions) take(asked);
    Decision<AlterUserScramCredentialsResponse> decision;
    for (auto& [user, made] : changes) {
        auto& told = decision.response.results.emplace_back();
        told.user = user;
        if (made) {
            decision.records.push_back(*std::move(made));
        } else {
            told.error_code = wire_code(made.error().code);
            told.error_message = made.error().detail;
        }
    }
    return decision;
}

Result<std::vector<FirstUser>> parse_first_users(std::string_view text) {
    std::vector<FirstUser> users;
    while (!text.empty()) {
        const size_t end = std::min(text.find(';'), text.size());
        const std::string_view one = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        const size_t colon = one.find(':');
        if (colon == std::string_view::npos || colon == 0 || colon + 1 == one.size()) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("ottla.first.users: entry {} must have the form NAME:PASSWORD, "
                                    "with ';' between entries",
                                    users.size() + 1));
        }
        users.push_back({std::string(one.substr(0, colon)), std::string(one.substr(colon + 1))});
    }
    return users;
}

std::vector<MetadataRecord> credentials_of(const FirstUser& user, const Uuid& salt) {
    const std::string bytes(reinterpret_cast<const char*>(salt.bytes.data()), salt.bytes.size());
    std::vector<MetadataRecord> records;
    for (const ScramMechanism mechanism : {ScramMechanism::sha256, ScramMechanism::sha512}) {
        const std::string own_salt =
            security::make_salt(bytes + std::string(security::name_of(mechanism)));
        records.push_back(record_of(user.name, mechanism,
                                    security::make_credential(mechanism, user.password, own_salt,
                                                              security::kLeastIterations)));
    }
    return records;
}

}  // namespace ottla::controller
