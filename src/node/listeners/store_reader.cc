// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/store_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/listener_settings.h"
#include "config/tls_settings.h"
#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

/// The limit that a start applies.
constexpr uint64_t kMaxStoreBytes = 16ULL * 1024 * 1024;

}  // namespace

StoreReader::StoreReader(FileSystem& files, broker::ProvidedValues provided)
    : files_(files), provided_(std::move(provided)) {
    std::erase_if(provided_, [](const auto& one) {
        const auto is_named = [&one](TextKey key) {
            return one.first == key.name ||
                   (one.first.starts_with("listener.name.") && one.first.ends_with(key.name));
        };
        return std::ranges::none_of(broker::kStoreSettings, is_named);
    });
}

Task<Result<std::string>> StoreReader::resolve(const broker::ProvidedValue& value) const {
    broker::KeyFiles contents;
    for (const std::string& path : value.files()) {
        CO_TRY(const Buffer content, co_await storage::read_file(files_, path, kMaxStoreBytes));
        contents.emplace(path, content.text());
    }
    co_return value.compute(contents);
}

Task<> StoreReader::refresh() {
    // The values change together, because a key must not meet the certificate of another one.
    std::map<std::string, std::string> values = values_;
    std::map<std::string, std::string> failures;
    for (const auto& [name, provided] : provided_) {
        Result<std::string> value = co_await resolve(*provided);
        if (value) {
            values[name] = *std::move(value);
        } else {
            failures[name] = value.error().detail;
        }
    }
    values_ = std::move(values);
    failures_ = std::move(failures);
}

std::vector<std::string> StoreReader::failures(std::string_view listener) const {
    std::vector<std::string> found;
    for (const auto& [name, why] : failures_) {
        if (!name.starts_with("listener.name.") || name.starts_with(listener_prefix(listener)))
            found.push_back(fmt::format("{}: {}", name, why));
    }
    return found;
}

Task<StoreInput> StoreReader::read(Settings settings, std::string listener) const {
    for (const auto& [name, value] : values_) {
        // These settings take any text.
        (void)settings.set(name, value, Settings::Source::command_line);
    }
    StoreInput input{.settings = std::move(settings), .provider_errors = failures(listener)};
    for (const std::string& path : broker::store_files(input.settings, listener)) {
        Result<Buffer> content = co_await storage::read_file(files_, path, kMaxStoreBytes);
        if (content) input.files.emplace(path, *std::move(content));
    }
    co_return input;
}

}  // namespace ottla::node
