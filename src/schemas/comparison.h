// SPDX-License-Identifier: Apache-2.0
// Comparison: the state of one compatibility check, for every format. It collects the reasons, ends
// recursion, compares each pair of types once, and bounds the steps and the depth. Once a bound is
// reached the whole check fails, so a verdict never rests on work that was skipped. pure
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "schemas/path.h"
#include "schemas/schema.h"

namespace ottla::schemas {

class Comparison {
public:
    Comparison(Direction direction, Policy policy) : direction_(direction), policy_(policy) {}

    Result<std::vector<Incompatibility>> run(const Schema& reader, const Schema& writer);

    /// The position in the schema, and the one in a record.
    Path& path() { return path_; }
    Path& field() { return field_; }
    /// The policy does not reach into the branches of a union.
    [[nodiscard]] bool is_lenient() const { return policy_ == Policy::lenient && trials_ == 0; }

    /// False if the caller should stop: the steps are used up, or the current trial has failed.
    bool step(size_t count = 1);
    /// A step that compares or looks up `text`.
    bool step(std::string_view text) { return step(1 + text.size() / 64); }

    /// `predicate` completes a sentence about the current field. It may use {reader}, {writer},
    /// {0} and {1}.
    void report(std::string_view kind,
                const char* predicate,
                std::string_view first = {},
                std::string_view second = {});

    /// Whether `check` reports nothing.
    bool passes(const auto& check) {
        const size_t before = failures_;
        check();
        return failures_ == before;
    }

    /// The same, but what it reports does not count.
    bool trial(const auto& check) {
        const size_t before = std::exchange(failures_, 0);
        ++trials_;
        check();
        --trials_;
        return std::exchange(failures_, before) == 0;
    }

    /// Gives the last reason the field and the description of the first one that `check` finds.
    /// That leads from a union to the change inside one of its branches.
    void refine(const auto& check) {
        const size_t count = reasons_.size();
        if (trials_ > 0 || count == kMaxReasons) return;
        check();
        if (reasons_.size() == count) return;
        reasons_[count - 1].field = std::move(reasons_[count].field);
        reasons_[count - 1].description = std::move(reasons_[count].description);
        reasons_.resize(count);
    }

    /// Runs `check` for two types that contain others, unless its result is known. A pair that is
    /// being compared counts as compatible.
    void visit(const void* reader, const void* writer, const auto& check) {
        const Pair pair{reader, writer};
        const size_t assumed = compatible_.size();
        if (enter(pair)) leave(pair, assumed, passes(check));
    }

private:
    static constexpr size_t kMaxReasons = 100;

    using Pair = std::pair<const void*, const void*>;
    struct PairHash {
        size_t operator()(const Pair& pair) const {
            const std::hash<const void*> hash;
            return hash(pair.first) * 1'000'003 + hash(pair.second);
        }
    };
    enum class Verdict : uint8_t { unknown, compatible, failed_in_trial, reported };

    bool enter(const Pair& pair);
    void leave(const Pair& pair, size_t assumed, bool is_compatible);

    Direction direction_;
    Policy policy_;
    std::string_view root_;
    Path path_;
    Path field_;
    size_t steps_ = 0;
    size_t depth_ = 0;
    size_t trials_ = 0;
    size_t failures_ = 0;
    std::unordered_map<Pair, Verdict, PairHash> verdicts_;
    std::vector<Pair> compatible_;  // In the order in which they were found.
    std::vector<Incompatibility> reasons_;
};

}  // namespace ottla::schemas
