// SPDX-License-Identifier: Apache-2.0
#include "ottla/result.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <type_traits>

namespace ottla {
namespace {

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(!std::is_convertible_v<int*, Result<std::unique_ptr<int>>>);

TEST(Result, AssignmentsDestroyEachValueOnce) {
    const auto shared = std::make_shared<int>(1);
    {
        Result<std::shared_ptr<int>> first = shared;
        Result<std::shared_ptr<int>> second = first;
        EXPECT_EQ(shared.use_count(), 3);
        first = fail(ErrorCode::io_error, "the disk failed");
        EXPECT_EQ(shared.use_count(), 2);
        EXPECT_EQ(first.error().detail, "the disk failed");
        first = std::move(second);
        first = *first;
        EXPECT_EQ(shared.use_count(), 2);
        EXPECT_EQ(first, shared);
    }
    EXPECT_EQ(shared.use_count(), 1);
}

TEST(Result, ConversionsKeepTheValueOrTheError) {
    Result<bool> flag = false;
    const Result<bool> copy = flag;
    flag = true;
    EXPECT_FALSE(copy.value());
    const Result<std::optional<int>> wider = Result<int>(7);
    EXPECT_EQ(wider.value(), 7);
    const Result<int64_t> failed = Result<int>(fail(ErrorCode::corrupt));
    EXPECT_EQ(failed.error().code, ErrorCode::corrupt);
    EXPECT_EQ(failed.value_or(3), 3);
}

TEST(Result, TryReturnsTheFirstErrorAndLeavesItsSourceAlone) {
    const auto size_of = [](const Status& status, Result<std::string>& text) -> Result<size_t> {
        TRY_STATUS(status);
        TRY(const std::string value, text);
        return value.size();
    };
    Result<std::string> text = "four";
    EXPECT_EQ(size_of({}, text), 4U);
    text = fail(ErrorCode::malformed, "not text");
    EXPECT_EQ(size_of(fail(ErrorCode::locked), text).error().code, ErrorCode::locked);
    EXPECT_EQ(size_of({}, text).error(), Error(ErrorCode::malformed, "not text"));
    EXPECT_EQ(text.error().detail, "not text");
}

}  // namespace
}  // namespace ottla
