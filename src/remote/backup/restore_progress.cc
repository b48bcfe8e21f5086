// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/restore_progress.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/numbers.h"

namespace ottla::remote {

namespace {

constexpr const char* kRestoresFolder = ".ottla/restores/";
constexpr std::array<const char*, 5> kRestoreMarkNames = {"brokers-", "restored-", "forced-",
                                                          "voter-", "reclaimed-"};

std::string folder_of_restore(const StoreOwner& restore) {
    return kRestoresFolder + owner_key(restore).substr(std::string_view(kOwnerFolder).size()) + '/';
}

std::string prefix_of_mark(const StoreOwner& restore, RestoreMark mark) {
    return folder_of_restore(restore) + kRestoreMarkNames.at(std::to_underlying(mark));
}

std::set<int32_t> numbers_of_mark(const StoreOwner& restore,
                                  RestoreMark mark,
                                  const std::vector<ObjectInfo>& marks) {
    const std::string prefix = prefix_of_mark(restore, mark);
    std::set<int32_t> numbers;
    for (const ObjectInfo& object : marks) {
        if (!object.key.starts_with(prefix)) continue;
        if (const auto number = whole_number<int32_t>(object.key.substr(prefix.size())))
            numbers.insert(*number);
    }
    return numbers;
}

}  // namespace

std::string restore_mark_key(const StoreOwner& restore, RestoreMark mark, int32_t number) {
    return prefix_of_mark(restore, mark) + std::to_string(number);
}

Task<Result<std::set<int32_t>>> read_restore_marks(BackupStore& store,
                                                   StoreOwner restore,
                                                   RestoreMark mark) {
    CO_TRY(const auto marks, co_await store.list(folder_of_restore(restore)));
    co_return numbers_of_mark(restore, mark, marks);
}

bool is_provisional(const StoreOwner& restore, const std::vector<ObjectInfo>& marks) {
    const std::set<int32_t> brokers = numbers_of_mark(restore, RestoreMark::brokers, marks);
    return !brokers.empty() && numbers_of_mark(restore, RestoreMark::forced, marks).empty() &&
           2 * std::ssize(numbers_of_mark(restore, RestoreMark::restored, marks)) <=
               *brokers.begin();
}

Task<Result<std::optional<LaterOwners>>> find_later_owners(BackupStore& store, Uuid id) {
    CO_TRY(const auto objects, co_await store.list(kOwnerFolder));
    std::set<StoreOwner> owners;
    for (const ObjectInfo& object : objects) {
        if (const auto owner = newest_owner({object})) owners.insert(*owner);
    }
    std::optional<LaterOwners> found;
    for (const StoreOwner& owner : owners) {
        if (found) found->later.push_back(owner);
        if (owner.id == id) found = LaterOwners{owner, {}};
    }
    co_return found;
}

Task<Status> undo_restores(BackupStore& store, std::vector<StoreOwner> restores) {
    std::vector<std::string> keys(restores.size());
    std::ranges::transform(restores, keys.begin(), &owner_key);
    CO_TRY_STATUS(co_await store.remove(std::exchange(keys, {})));
    for (const StoreOwner& restore : restores) {
        CO_TRY(const auto marks, co_await store.list(folder_of_restore(restore)));
        for (const ObjectInfo& mark : marks) keys.push_back(mark.key);
    }
    co_return co_await store.remove(std::move(keys));
}

Task<Result<bool>> undo_provisional_restores(BackupStore& store, Uuid id) {
    CO_TRY(const auto owners, co_await find_later_owners(store, id));
    if (!owners || owners->later.empty()) co_return false;
    CO_TRY(const auto marks, co_await store.list(kRestoresFolder));
    const auto may_be_undone = [&marks](const StoreOwner& one) {
        return is_provisional(one, marks);
    };
    if (!std::ranges::all_of(owners->later, may_be_undone)) co_return false;
    CO_TRY(const PointList list, co_await store.list_points());
    if (!list.points.empty() && list.points.rbegin()->first.generation > owners->own.generation)
        co_return false;
    CO_TRY_STATUS(co_await undo_restores(store, owners->later));
    co_return true;
}

}  // namespace ottla::remote
