// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/layout.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/numbers.h"
#include "base/uuid.h"

namespace ottla::remote {

namespace {

constexpr size_t kVersionDigits = 10;

std::string_view last_name_of(std::string_view key) { return key.substr(key.rfind('/') + 1); }

std::string version_text(const BackupVersion& version) {
    return fmt::format("{:010}-{:010}-{:020}", version.generation, version.leader_epoch,
                       version.serial);
}

template <class T>
T number_at(std::string_view name, size_t position, size_t digits) {
    return whole_number<T>(name.substr(std::min(position, name.size()), digits)).value_or(0);
}

std::string named_key(std::string_view folder, const BackupName& name, std::string_view suffix) {
    return fmt::format("{}{:010}-{:020}-{:020}-{:020}.{}", folder, name.generation, name.serial,
                       name.time.value(), name.writer, suffix);
}

}  // namespace

std::string point_key(const BackupName& name) { return named_key(kPointsFolder, name, "point"); }
std::string hold_key(const BackupName& name) { return named_key(kPointsFolder, name, "held"); }
std::string report_key(const BackupName& name) { return named_key(kReportsFolder, name, "report"); }
std::string pack_key(const BackupName& name, std::string_view suffix) {
    return named_key(kPacksFolder, name, suffix);
}

std::string_view key_suffix(std::string_view key) { return key.substr(key.rfind('.') + 1); }

std::optional<BackupName> backup_name(std::string_view key) {
    const std::string_view text = last_name_of(key);
    const auto field = [text](size_t index) {
        constexpr size_t kDigits = 20;
        return number_at<uint64_t>(text, kVersionDigits + 1 + (index * (kDigits + 1)), kDigits);
    };
    const BackupName name{number_at<uint32_t>(text, 0, kVersionDigits), field(0),
                          WallTime{static_cast<int64_t>(field(1))}, field(2)};
    if (text != named_key("", name, key_suffix(text))) return std::nullopt;
    return name;
}

std::optional<Uuid> topic_of_key(std::string_view key) {
    const bool is_head_or_part = key.starts_with(kPartitionsFolder) && version_of(key);
    if (is_head_or_part) key.remove_prefix(std::string_view(kPartitionsFolder).size());
    auto id = parse_uuid(is_head_or_part ? key.substr(0, key.find('/')) : key_suffix(key));
    if (!id || !(is_head_or_part || key.starts_with(kPacksFolder))) return std::nullopt;
    return id;
}

std::string owner_key(const StoreOwner& owner) {
    return fmt::format("{}{:010}-{}", kOwnerFolder, owner.generation, to_string(owner.id));
}

std::optional<StoreOwner> newest_owner(const std::vector<ObjectInfo>& objects) {
    std::optional<StoreOwner> newest;
    for (const ObjectInfo& object : objects) {
        const std::string_view name = last_name_of(object.key);
        const StoreOwner owner{number_at<uint32_t>(name, 0, kVersionDigits),
                               parse_uuid(name.substr(name.find('-') + 1)).value_or(Uuid())};
        if (owner_key(owner) == object.key && (!newest || owner > *newest)) newest = owner;
    }
    return newest;
}

std::string backup_folder(const Uuid& topic_id, PartitionIndex index) {
    return fmt::format("{}{}/{}/", kPartitionsFolder, to_string(topic_id), index.value());
}

std::string head_key(std::string_view folder, const BackupVersion& version) {
    return fmt::format("{}{}.head", folder, version_text(version));
}

std::string part_key(std::string_view folder, const BackupVersion& version) {
    return fmt::format("{}{}.part", folder, version_text(version));
}

std::optional<BackupVersion> version_of(std::string_view key) {
    const std::string_view name = last_name_of(key);
    const BackupVersion version{
        number_at<uint32_t>(name, 0, kVersionDigits),
        number_at<uint32_t>(name, kVersionDigits + 1, kVersionDigits),
        number_at<uint64_t>(name, 2 * (kVersionDigits + 1), 2 * kVersionDigits)};
    if (name != part_key("", version) && name != head_key("", version)) return std::nullopt;
    return version;
}

const ObjectInfo* newest_head(const std::vector<ObjectInfo>& objects) {
    const ObjectInfo* newest = nullptr;
    for (const ObjectInfo& object : objects) {
        if (!object.key.ends_with(".head") || !version_of(object.key)) continue;
        if (newest == nullptr || object.key > newest->key) newest = &object;
    }
    return newest;
}

}  // namespace ottla::remote
