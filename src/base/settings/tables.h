// SPDX-License-Identifier: Apache-2.0
// The rows behind ottla/settings.h, one file for each subject. Names, types, bounds and defaults are Kafka 4.4's, except
// for `ottla.*`, `schema.*`, `confluent.*` and `admin.listener`. A row with a description has an effect; one without is accepted and reported only.
// A setting that code reads has a typed key in the header of its subject.
// pure
#pragma once

#include "ottla/settings.h"

namespace ottla::setting {

using enum SettingType;

inline constexpr std::optional<std::string_view> kUnset = std::nullopt;
inline constexpr Update kDynamic = Update::cluster_wide;
inline constexpr Update kPerBroker = Update::per_broker;
inline constexpr Update kStatic = Update::read_only;

std::span<const Setting> access_rows();
std::span<const Setting> admin_rows();
std::span<const Setting> balancer_rows();
std::span<const Setting> groups_rows();
std::span<const Setting> logs_rows();
std::span<const Setting> network_rows();
std::span<const Setting> oauth_rows();
std::span<const Setting> object_store_rows();
std::span<const Setting> process_rows();
std::span<const Setting> quorum_rows();
std::span<const Setting> quotas_rows();
std::span<const Setting> registry_rows();
std::span<const Setting> remote_storage_rows();
std::span<const Setting> replication_rows();
std::span<const Setting> requests_rows();
std::span<const Setting> sasl_rows();
std::span<const Setting> share_delivery_rows();
std::span<const Setting> share_groups_rows();
std::span<const Setting> tls_rows();
std::span<const Setting> transactions_rows();

struct Subject {
    std::string_view title;
    std::span<const Setting> (*rows)();
};
/// In the order of docs/CONFIG.md.
inline constexpr Subject kSubjects[] = {
    {"The node and its process", process_rows},
    {"Listeners and connections", network_rows},
    {"The console, metrics and the server log", admin_rows},
    {"Topics and requests", requests_rows},
    {"Logs and their directories", logs_rows},
    {"Replication and leadership", replication_rows},
    {"The balancer", balancer_rows},
    {"The metadata quorum", quorum_rows},
    {"Groups and committed offsets", groups_rows},
    {"Transactions and idempotent producers", transactions_rows},
    {"Quotas", quotas_rows},
    {"TLS", tls_rows},
    {"SASL", sasl_rows},
    {"OAuth bearer tokens", oauth_rows},
    {"Authorization and audit", access_rows},
    {"Share and streams groups", share_groups_rows},
    {"Delivery to share groups", share_delivery_rows},
    {"Tiered storage", remote_storage_rows},
    {"The remote store", object_store_rows},
    {"The schema registry and records over HTTP", registry_rows},
};

std::span<const Setting> topic();
std::span<const TopicSynonyms> synonyms();

}  // namespace ottla::setting
