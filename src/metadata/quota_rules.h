// SPDX-License-Identifier: Apache-2.0
// QuotaRules: which of the client quotas in a metadata image is about a request. Of those that match, the first of
//
//   user and client id    user, any client id    user
//   any user, client id   any user, any client   any user
//   client id             any client id
//
// acts, and it says who shares it: whoever agrees in the parts that it names, by name or as "any". So `any user` is a
// limit for each user with all of its clients (KIP-55, KIP-546). A client without an id is nobody's client: quotas on
// client ids are not about it.
// pure
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace ottla::metadata {

enum class QuotaType : uint8_t { produced_bytes, consumed_bytes, mutations, request_time };

struct QuotaShare {
    /// Empty: whoever it is.
    std::string user;
    std::string client_id;
    /// A second: bytes, partitions, or hundredths of a second.
    double limit = 0;
};

class QuotaRules {
public:
    QuotaRules() = default;
    explicit QuotaRules(const MetadataImage& image) { follow(image); }

    /// The quotas of this image act from now on. Only the rules of entities that have changed are made again.
    void follow(const MetadataImage& image);

    /// Nothing: there is no limit.
    [[nodiscard]] std::optional<QuotaShare> find(QuotaType type,
                                                 std::string_view user,
                                                 std::string_view client_id) const;

private:
    /// One side of a rule: not named, any, or a name.
    struct Side {
        enum class Kind : uint8_t { absent, any, named };
        Kind kind = Kind::absent;
        std::string name;
        auto operator<=>(const Side&) const = default;
    };
    using Limits = std::map<std::pair<Side, Side>, double>;
    static Side side_of(const QuotaEntity& entity, std::string_view type);
    void replace(const QuotaEntity& entity, const Quotas& quotas);

    std::array<Limits, 4> limits_;  // by type
    decltype(MetadataImage::client_quotas) followed_;
};

/// New connections a second that an address may make (KIP-612); nothing: there is no limit.
std::optional<double> connection_rate(const MetadataImage& image, const std::string& address);

}  // namespace ottla::metadata
