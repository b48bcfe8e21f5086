// SPDX-License-Identifier: Apache-2.0
#include "schemas/comparison.h"

#include <fmt/format.h>

#include <string>

#include "base/printable.h"

namespace ottla::schemas {

namespace {

constexpr size_t kMaxComparisonSteps = 20'000'000;
constexpr size_t kMaxComparisonDepth = 500;
/// A pair stays in memory, so it costs more than other steps.
constexpr size_t kStepsPerPair = 20;

}  // namespace

Result<std::vector<Incompatibility>> Comparison::run(const Schema& reader, const Schema& writer) {
    root_ = reader.format() == Format::avro ? "" : "#";
    if (reader.format() == writer.format()) {
        reader.check_reads(writer, *this);
    } else {
        report("SCHEMA_TYPE_CHANGED",
               "has a different schema type: {0} in {reader} and {1} in {writer}",
               format_name(reader.format()), format_name(writer.format()));
    }
    if (steps_ <= kMaxComparisonSteps) return std::move(reasons_);
    return fail(ErrorCode::message_too_large,
                fmt::format("comparing the schemas takes more than {} steps or {} levels",
                            kMaxComparisonSteps, kMaxComparisonDepth));
}

bool Comparison::step(size_t count) {
    if (trials_ > 0 && failures_ > 0) return false;
    steps_ += count;
    return steps_ <= kMaxComparisonSteps;
}

void Comparison::report(std::string_view kind,
                        const char* predicate,
                        std::string_view first,
                        std::string_view second) {
    ++failures_;
    if (trials_ > 0 || reasons_.size() == kMaxReasons) return;
    const bool new_reads = direction_ == Direction::backward;
    std::string field = field_.as_field();
    std::string description = field.empty() ? "The record " : fmt::format("The field '{}' ", field);
    description +=
        fmt::format(fmt::runtime(predicate), printable(first, 200), printable(second, 200),
                    fmt::arg("reader", new_reads ? "the new schema" : "the old schema"),
                    fmt::arg("writer", new_reads ? "the old schema" : "the new schema"));
    step(description.size());
    reasons_.push_back({std::string(kind), std::string(root_) + path_.as_pointer(),
                        std::move(field), std::move(description)});
}

bool Comparison::enter(const Pair& pair) {
    if (!step(depth_ < kMaxComparisonDepth ? kStepsPerPair : kMaxComparisonSteps)) return false;
    Verdict& verdict = verdicts_[pair];
    if (verdict == Verdict::compatible) return false;
    if (verdict == Verdict::reported || (verdict == Verdict::failed_in_trial && trials_ > 0)) {
        ++failures_;
        return false;
    }
    verdict = Verdict::compatible;
    ++depth_;
    return true;
}

void Comparison::leave(const Pair& pair, size_t assumed, bool is_compatible) {
    --depth_;
    if (is_compatible) return compatible_.push_back(pair);
    verdicts_[pair] = trials_ > 0 ? Verdict::failed_in_trial : Verdict::reported;
    // The pairs inside this one may have passed only because it counted as compatible.
    for (; trials_ > 0 && compatible_.size() > assumed; compatible_.pop_back())
        verdicts_.erase(compatible_.back());
}

}  // namespace ottla::schemas
