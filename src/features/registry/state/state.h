// SPDX-License-Identifier: Apache-2.0
// State: the subjects, versions, ids, configs and modes that the records of `_schemas` add up to. A copy is cheap, and
// the original must not change afterwards (snapshot_set.h).
//
// Invariants: within a context, all versions with one id have one content. The highest id of a context never falls. pure
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/endian.h"
#include "features/registry/state/content.h"
#include "features/registry/state/snapshot_set.h"
#include "features/registry/state/subject.h"
#include "ottla/types.h"

namespace ottla::registry {

/// A subject and a version number.
using VersionKey = std::pair<std::string_view, int64_t>;

struct Version {
    std::string subject;
    int32_t number = 0;
    int32_t id = 0;
    bool is_deleted = false;
    std::shared_ptr<const Content> content{};
    Guid guid{};
    WallTime timestamp{};
    /// Of its record; kNoOffset while that is not written.
    Offset offset = kNoOffset;

    [[nodiscard]] VersionKey key() const { return {subject, number}; }
};
using VersionPtr = std::shared_ptr<const Version>;

/// Which versions count, with regard to soft deletes.
enum class Visibility : uint8_t { live, all, deleted };

inline bool is_visible(const Version& version, Visibility visibility) {
    return visibility == Visibility::all ||
           version.is_deleted == (visibility == Visibility::deleted);
}

/// A subject, and how many versions it has.
struct SubjectInfo {
    std::string name;
    int32_t live = 0;
    int32_t deleted = 0;

    [[nodiscard]] bool has(Visibility visibility) const {
        return (live > 0 && visibility != Visibility::deleted) ||
               (deleted > 0 && visibility != Visibility::live);
    }
};

enum class OptionKind : uint8_t { config, mode };

/// The config or the mode of a subject or a context.
struct Options {
    /// The JSON of each member, so that those without an effect here are kept too.
    std::map<std::string, std::string, std::less<>> members;

    /// Both are empty if it is absent.
    [[nodiscard]] std::string_view json(std::string_view name) const;
    [[nodiscard]] std::string text(std::string_view name) const;
    [[nodiscard]] size_t memory_size() const;
    void write(JsonWriter& out) const;
};

class State {
    struct GuidUse {
        Guid guid;
        int32_t id;
        /// In how many contexts.
        int32_t count;
    };
    struct Referrer {
        std::string subject;
        int32_t number;
        VersionPtr from;
    };
    struct ScopeOptions {
        OptionKind kind;
        std::string scope;
        std::shared_ptr<const Options> options;
    };
    struct ContextInfo {
        std::string name;
        int32_t max_id = 0;
        bool exists = false;
    };
    using Spelling = std::pair<std::string, std::string>;
    using Text = std::string_view;
    /// The id, the context, whether it is deleted, the subject and the number.
    using IdKey = std::tuple<int64_t, Text, int, Text, int32_t>;

    static VersionKey subject_key(const VersionPtr& v) { return v->key(); }
    static Text name_key(const SubjectInfo& subject) { return subject.name; }
    static IdKey id_key(const VersionPtr& v) {
        return {v->id, context_of(v->subject), v->is_deleted, v->subject, v->number};
    }
    static std::pair<Guid, int64_t> guid_key(const GuidUse& use) { return {use.guid, use.id}; }
    static std::tuple<Text, int64_t, Text, int32_t> referrer_key(const Referrer& r) {
        return {r.subject, r.number, r.from->subject, r.from->number};
    }
    static std::pair<OptionKind, Text> options_key(const ScopeOptions& o) {
        return {o.kind, o.scope};
    }
    static Text context_key(const ContextInfo& context) { return context.name; }
    static std::pair<Text, Text> spelling_key(const Spelling& spelling) { return spelling; }
    static uint64_t id_rank(const IdKey& key) {
        return static_cast<uint64_t>(std::get<0>(key) - INT32_MIN);
    }
    static uint64_t guid_rank(const std::pair<Guid, int64_t>& key) {
        return load_be<uint64_t>(reinterpret_cast<const std::byte*>(key.first.data()));
    }

    SnapshotSet<VersionPtr, subject_key> by_subject_;
    SnapshotSet<SubjectInfo, name_key> subjects_;
    SnapshotSet<VersionPtr, id_key, id_rank> by_id_;
    SnapshotSet<GuidUse, guid_key, guid_rank> by_guid_;
    SnapshotSet<Referrer, referrer_key> referrers_;
    SnapshotSet<ScopeOptions, options_key> options_;
    SnapshotSet<ContextInfo, context_key> contexts_;
    SnapshotSet<Spelling, spelling_key> spellings_;
    size_t bytes_ = 0;
    uint64_t generation_ = 0;

    [[nodiscard]] ContextInfo context_info(Text name) const;
    void put_context(ContextInfo context);
    void count_version(const Version& version, int32_t change);
    void count_guid(const Version& version, int32_t change);

public:
    /// An empty state for reading the topic again. It keeps the highest ids.
    [[nodiscard]] State emptied() const;
    /// Offsets identify versions only within one generation.
    [[nodiscard]] uint64_t generation() const { return generation_; }
    [[nodiscard]] size_t version_count() const { return by_subject_.size(); }
    /// With the deleted ones, whose highest ids are kept.
    [[nodiscard]] size_t context_count() const { return contexts_.size(); }
    /// An estimate.
    [[nodiscard]] size_t memory_size() const { return bytes_; }

    /// Those with a version, in ascending order from this name on.
    [[nodiscard]] auto subjects_from(Text name) const { return subjects_.from(name); }
    /// In ascending order, with the deleted ones.
    [[nodiscard]] auto versions(Text subject) const {
        return by_subject_.range({subject, 0}, {subject, INT64_MAX});
    }
    /// The same for this subject and all later ones.
    [[nodiscard]] auto versions_from(Text subject) const { return by_subject_.from({subject, 0}); }
    /// Those of a subject, or of a whole context.
    [[nodiscard]] std::vector<VersionPtr> versions_in(Text scope) const;
    /// kLatestVersion is the latest live one. Like the next four, null if there is none.
    [[nodiscard]] const Version* find(Text subject, int32_t number, Visibility visibility) const;
    [[nodiscard]] const Version* latest(Text subject,
                                        Visibility visibility,
                                        int64_t number_end = INT64_MAX) const;
    /// A live one if possible.
    [[nodiscard]] const Version* find_id(Text context, int32_t id) const;
    [[nodiscard]] const Version* find_id_in(Text subject, int32_t id, Visibility visibility) const;
    [[nodiscard]] const Options* options(OptionKind kind, Text scope) const;
    /// The subjects of a context that have their own.
    [[nodiscard]] std::vector<std::string> subjects_with(OptionKind kind, Text context) const;
    /// Those of the subject, else of its context, else the global ones, else null.
    [[nodiscard]] const Options* options_in_effect(OptionKind kind, Text scope) const;
    /// The subject that its config names as `alias`, or itself.
    [[nodiscard]] std::string resolve_alias(std::string subject) const;

    /// The versions with that id, the live ones first.
    [[nodiscard]] auto holders(Text context, int32_t id) const {
        return by_id_.range({id, context, 0, "", 0}, {id, context, 2, "", 0});
    }
    /// One version for each context that has the id, the default context first.
    [[nodiscard]] std::vector<const Version*> in_all_contexts(int32_t id) const;
    /// One version for each id and context with that guid.
    [[nodiscard]] std::vector<const Version*> with_guid(const Guid& guid) const;
    /// Their `from` refers to `version`, and may be deleted.
    [[nodiscard]] auto referrers(const Version& version) const {
        return referrers_.range({version.subject, version.number, "", 0},
                                {version.subject, int64_t{version.number} + 1, "", 0});
    }
    /// Sorted, so the default context is the first.
    [[nodiscard]] std::vector<Text> contexts() const;
    [[nodiscard]] bool has_context(Text name) const {
        return name == kDefaultContext || context_info(name).exists;
    }
    [[nodiscard]] int32_t max_id(Text context) const { return context_info(context).max_id; }
    /// The other bytes in which records of the topic spell this key.
    [[nodiscard]] std::vector<std::string> spellings(Text key) const;

    /// False, and nothing changes, if its id names another schema.
    bool put(Version version);
    void erase(Text subject, int32_t number);
    void set_options(OptionKind kind, const std::string& scope, std::optional<Options> values);
    void set_context(Text name, bool exists);
    void raise_max_id(Text context, int32_t id);
    void set_spelling(Text key, Text spelling, bool is_used);
};
using StatePtr = std::shared_ptr<const State>;

}  // namespace ottla::registry
