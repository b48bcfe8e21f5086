// SPDX-License-Identifier: Apache-2.0
// Tokens: reads a .proto file with libprotobuf's tokenizer. After the first error it keeps that
// error and acts as if the file had ended, so a parser only checks `status` once. pure
#pragma once

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::schemas::protobuf {

class Tokens final : private google::protobuf::io::ErrorCollector {
public:
    explicit Tokens(std::string_view text);

    [[nodiscard]] const Status& status() const { return status_; }
    /// Empty at the end. A string has its quotes.
    [[nodiscard]] std::string_view peek();
    [[nodiscard]] bool is_at_string() {
        return peek().starts_with('"') || peek().starts_with('\'');
    }

    bool accept(std::string_view token);
    void expect(std::string_view token);
    std::string identifier();
    /// Identifiers that are joined, and perhaps preceded, by dots.
    std::string dotted_name();
    /// A number or a name as it is spelled, perhaps negative.
    std::string word();
    /// Adjacent strings are joined.
    std::string string();
    int32_t integer();

    void reject(std::string_view problem);
    void reject_token(std::string_view expected);

private:
    using Tokenizer = google::protobuf::io::Tokenizer;

    std::string take();
    void reject_at(int line, int column, std::string_view problem);
    /// Only the tokenizer's own errors may be ignored: it goes on after them, and they quote no input.
    void on_tokenizer_error(int line, int column, std::string_view problem);
#if GOOGLE_PROTOBUF_VERSION < 4022000
    void AddError(int line, int column, const std::string& problem) override {
        on_tokenizer_error(line, column, problem);
    }
#else
    void RecordError(int line, int column, absl::string_view problem) override {
        on_tokenizer_error(line, column, std::string(problem));
    }
#endif

    Status status_;
    size_t count_ = 0;
    google::protobuf::io::ArrayInputStream input_;
    Tokenizer tokenizer_;
};

}  // namespace ottla::schemas::protobuf
