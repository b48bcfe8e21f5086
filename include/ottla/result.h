// SPDX-License-Identifier: Apache-2.0
// Errors as values. `code` is for machines and, up to 136, Kafka's own wire code (Errors.java of 4.4);
// codes from 1000 never leave the process: `wire_code` turns what is left of them into
// unknown_server_error or the closest Kafka code. `detail` is one sentence for a person.
// Expected failures travel as Result/Status; a programmer's error is a CHECK (check.h).
// pure
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <new>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "ottla/check.h"

namespace ottla {

enum class ErrorCode : int16_t {
    unknown_server_error = -1,
    none = 0,
    offset_out_of_range = 1,
    corrupt_message = 2,
    unknown_topic_or_partition = 3,
    invalid_fetch_size = 4,
    leader_not_available = 5,
    not_leader_or_follower = 6,
    request_timed_out = 7,
    broker_not_available = 8,
    replica_not_available = 9,
    message_too_large = 10,
    stale_controller_epoch = 11,
    offset_metadata_too_large = 12,
    network_exception = 13,
    coordinator_load_in_progress = 14,
    coordinator_not_available = 15,
    not_coordinator = 16,
    invalid_topic_exception = 17,
    record_list_too_large = 18,
    not_enough_replicas = 19,
    not_enough_replicas_after_append = 20,
    invalid_required_acks = 21,
    illegal_generation = 22,
    inconsistent_group_protocol = 23,
    invalid_group_id = 24,
    unknown_member_id = 25,
    invalid_session_timeout = 26,
    rebalance_in_progress = 27,
    invalid_commit_offset_size = 28,
    topic_authorization_failed = 29,
    group_authorization_failed = 30,
    cluster_authorization_failed = 31,
    invalid_timestamp = 32,
    unsupported_sasl_mechanism = 33,
    illegal_sasl_state = 34,
    unsupported_version = 35,
    topic_already_exists = 36,
    invalid_partitions = 37,
    invalid_replication_factor = 38,
    invalid_replica_assignment = 39,
    invalid_config = 40,
    not_controller = 41,
    invalid_request = 42,
    unsupported_for_message_format = 43,
    policy_violation = 44,
    out_of_order_sequence_number = 45,
    duplicate_sequence_number = 46,
    invalid_producer_epoch = 47,
    invalid_txn_state = 48,
    invalid_producer_id_mapping = 49,
    invalid_transaction_timeout = 50,
    concurrent_transactions = 51,
    transaction_coordinator_fenced = 52,
    transactional_id_authorization_failed = 53,
    security_disabled = 54,
    operation_not_attempted = 55,
    kafka_storage_error = 56,
    log_dir_not_found = 57,
    sasl_authentication_failed = 58,
    unknown_producer_id = 59,
    reassignment_in_progress = 60,
    delegation_token_auth_disabled = 61,
    delegation_token_not_found = 62,
    delegation_token_owner_mismatch = 63,
    delegation_token_request_not_allowed = 64,
    delegation_token_authorization_failed = 65,
    delegation_token_expired = 66,
    invalid_principal_type = 67,
    non_empty_group = 68,
    group_id_not_found = 69,
    fetch_session_id_not_found = 70,
    invalid_fetch_session_epoch = 71,
    listener_not_found = 72,
    topic_deletion_disabled = 73,
    fenced_leader_epoch = 74,
    unknown_leader_epoch = 75,
    unsupported_compression_type = 76,
    stale_broker_epoch = 77,
    offset_not_available = 78,
    member_id_required = 79,
    preferred_leader_not_available = 80,
    group_max_size_reached = 81,
    fenced_instance_id = 82,
    eligible_leaders_not_available = 83,
    election_not_needed = 84,
    no_reassignment_in_progress = 85,
    group_subscribed_to_topic = 86,
    invalid_record = 87,
    unstable_offset_commit = 88,
    throttling_quota_exceeded = 89,
    producer_fenced = 90,
    resource_not_found = 91,
    duplicate_resource = 92,
    unacceptable_credential = 93,
    inconsistent_voter_set = 94,
    invalid_update_version = 95,
    feature_update_failed = 96,
    principal_deserialization_failure = 97,
    snapshot_not_found = 98,
    position_out_of_range = 99,
    unknown_topic_id = 100,
    duplicate_broker_registration = 101,
    broker_id_not_registered = 102,
    inconsistent_topic_id = 103,
    inconsistent_cluster_id = 104,
    transactional_id_not_found = 105,
    fetch_session_topic_id_error = 106,
    ineligible_replica = 107,
    new_leader_elected = 108,
    offset_moved_to_tiered_storage = 109,
    fenced_member_epoch = 110,
    unreleased_instance_id = 111,
    unsupported_assignor = 112,
    stale_member_epoch = 113,
    mismatched_endpoint_type = 114,
    unsupported_endpoint_type = 115,
    unknown_controller_id = 116,
    unknown_subscription_id = 117,
    telemetry_too_large = 118,
    invalid_registration = 119,
    transaction_abortable = 120,
    invalid_record_state = 121,
    share_session_not_found = 122,
    invalid_share_session_epoch = 123,
    fenced_state_epoch = 124,
    invalid_voter_key = 125,
    duplicate_voter = 126,
    voter_not_found = 127,
    invalid_regular_expression = 128,
    rebootstrap_required = 129,
    streams_invalid_topology = 130,
    streams_invalid_topology_epoch = 131,
    streams_topology_fenced = 132,
    share_session_limit_reached = 133,
    group_deletion_failed = 134,
    streams_topology_description_update_failed = 135,
    controller_id_not_registered = 136,

    // Inside this process only.
    cancelled = 1000,
    end_of_stream = 1001,
    would_block = 1002,
    no_space = 1003,
    not_found = 1004,
    already_exists = 1005,
    io_error = 1006,
    locked = 1007,
    corrupt = 1008,
    invalid_argument = 1009,
    connection_refused = 1010,
    connection_reset = 1011,
    malformed = 1012,
};

/// The field's name in Kafka's spelling: "NOT_LEADER_OR_FOLLOWER"; inner codes likewise.
std::string_view name_of(ErrorCode code);
/// What a client is told: codes below 1000 as they are, corrupt -> corrupt_message,
/// io_error and no_space -> kafka_storage_error, anything else inner -> unknown_server_error.
int16_t wire_code(ErrorCode code);

/// Its members are out of line: inlined into every TRY, they were a large part of the program.
struct [[nodiscard]] Error {
    Error() noexcept = default;
    explicit Error(ErrorCode error_code) noexcept : code(error_code) {}
    Error(ErrorCode error_code, std::string text) noexcept;
    Error(const Error& other);
    Error(Error&& other) noexcept;
    Error& operator=(const Error& other);
    Error& operator=(Error&& other) noexcept;
    ~Error();

    ErrorCode code = ErrorCode::unknown_server_error;
    std::string detail;
    bool operator==(const Error&) const = default;
};

template <class T>
class Result;

namespace detail {

/// An error that TRY moves from one Result into the next, without a temporary in between.
struct PropagatedError {
    Error* error;
};
inline PropagatedError propagate(Error&& error) noexcept { return {&error}; }
template <class E>
std::unexpected<E> propagate(E error) {
    return std::unexpected(std::move(error));
}

template <class T>
inline constexpr bool kIsResult = false;
template <class T>
inline constexpr bool kIsResult<Result<T>> = true;

// These use the compiler's built-in traits, because the library's instantiate several classes each.
template <class U>
concept Failure = __is_same(__remove_cvref(U), std::unexpected<Error>) ||
                  __is_same(__remove_cvref(U), PropagatedError);
template <class T, class U>
concept ConstructibleFrom = __is_constructible(T, U);
/// A Result converts to bool, but is never the value of a Result<bool>.
template <class U, class T>
concept ValueFor =
    !Failure<U> && !__is_same(__remove_cvref(U), Result<T>) &&
    !(__is_same(T, bool) && kIsResult<__remove_cvref(U)>) && __is_constructible(T, U);

}  // namespace detail

/// A value or an Error: the part of std::expected<T, Error> that we use. The program has hundreds of
/// these types, and the standard one takes several times as long to compile.
template <class T>
class [[nodiscard]] Result {
public:
    using value_type = T;

    Result() : value_() {}
    template <detail::ValueFor<T> U = T>
    explicit(!__is_convertible(U, T)) Result(U&& value)
        : value_(static_cast<T>(std::forward<U>(value))) {}
    Result(const std::unexpected<Error>& failure) : error_(failure.error()), has_value_(false) {}
    Result(std::unexpected<Error>&& failure) noexcept
        : error_(std::move(failure.error())), has_value_(false) {}
    Result(detail::PropagatedError failure) noexcept
        : error_(std::move(*failure.error)), has_value_(false) {}
    template <class U>
        requires(!__is_same(T, U) && detail::ConstructibleFrom<T, U> &&
                 !detail::ConstructibleFrom<T, Result<U>>)
    explicit(!__is_convertible(U, T)) Result(Result<U> other) : has_value_(other.has_value()) {
        if (has_value_)
            ::new (&value_) T(static_cast<T>(*std::move(other)));
        else
            ::new (&error_) Error(std::move(other).error());
    }
    Result(const Result& other)
        requires detail::ConstructibleFrom<T, const T&>
        : has_value_(other.has_value_) {
        if (has_value_)
            ::new (&value_) T(other.value_);
        else
            ::new (&error_) Error(other.error_);
    }
    Result(Result&& other) noexcept : has_value_(other.has_value_) {
        if (has_value_)
            ::new (&value_) T(std::move(other.value_));
        else
            ::new (&error_) Error(std::move(other.error_));
    }
    Result& operator=(Result other) noexcept {
        this->~Result();
        return *::new (this) Result(std::move(other));
    }
    ~Result() {
        if (has_value_)
            value_.~T();
        else
            error_.~Error();
    }

    [[nodiscard]] bool has_value() const noexcept { return has_value_; }
    explicit operator bool() const noexcept { return has_value_; }

    T* operator->() noexcept {
        DCHECK(has_value_, "the result has a value");
        return &value_;
    }
    const T* operator->() const noexcept {
        DCHECK(has_value_, "the result has a value");
        return &value_;
    }
    T& operator*() & noexcept { return *operator->(); }
    const T& operator*() const& noexcept { return *operator->(); }
    T&& operator*() && noexcept { return std::move(*operator->()); }

    /// Like `*`, but checked in every build.
    template <class Self>
    decltype(auto) value(this Self&& self) {
        CHECK(self.has_value(), self.error().detail.c_str());
        return *std::forward<Self>(self);
    }
    template <class Self, class U = T>
    T value_or(this Self&& self, U&& otherwise) {
        if (self.has_value()) return *std::forward<Self>(self);
        return static_cast<T>(std::forward<U>(otherwise));
    }

    Error& error() & noexcept {
        DCHECK(!has_value_, "the result is an error");
        return error_;
    }
    const Error& error() const& noexcept {
        DCHECK(!has_value_, "the result is an error");
        return error_;
    }
    Error&& error() && noexcept { return std::move(error()); }

    /// Compares with another Result, a failure or a value.
    template <class U>
    bool operator==(const U& other) const {
        if constexpr (detail::kIsResult<U>) {
            return other ? *this == *other : !has_value_ && error_ == other.error();
        } else if constexpr (detail::Failure<U>) {
            return !has_value_ && error_ == other.error();
        } else {
            return has_value_ && std::equal_to<>()(value_, other);
        }
    }

private:
    union {
        T value_;
        Error error_;
    };
    bool has_value_ = true;
};

template <>
class [[nodiscard]] Result<void> {
public:
    using value_type = void;

    Result() noexcept {}
    Result(const std::unexpected<Error>& failure) : error_(failure.error()), has_value_(false) {}
    Result(std::unexpected<Error>&& failure) noexcept
        : error_(std::move(failure.error())), has_value_(false) {}
    Result(detail::PropagatedError failure) noexcept
        : error_(std::move(*failure.error)), has_value_(false) {}
    Result(const Result& other) : has_value_(other.has_value_) {
        if (!has_value_) ::new (&error_) Error(other.error_);
    }
    Result(Result&& other) noexcept : has_value_(other.has_value_) {
        if (!has_value_) ::new (&error_) Error(std::move(other.error_));
    }
    Result& operator=(Result other) noexcept {
        this->~Result();
        return *::new (this) Result(std::move(other));
    }
    ~Result() {
        if (!has_value_) error_.~Error();
    }

    [[nodiscard]] bool has_value() const noexcept { return has_value_; }
    explicit operator bool() const noexcept { return has_value_; }
    void operator*() const noexcept { DCHECK(has_value_, "the status is a success"); }
    void value() const { CHECK(has_value_, error_.detail.c_str()); }

    Error& error() & noexcept {
        DCHECK(!has_value_, "the status is an error");
        return error_;
    }
    const Error& error() const& noexcept {
        DCHECK(!has_value_, "the status is an error");
        return error_;
    }
    Error&& error() && noexcept { return std::move(error()); }

    bool operator==(const Result& other) const {
        return has_value_ == other.has_value_ && (has_value_ || error_ == other.error_);
    }

private:
    union {
        Error error_;
    };
    bool has_value_ = true;
};

using Status = Result<void>;

[[gnu::cold]] std::unexpected<Error> fail(ErrorCode code, std::string detail = {});

}  // namespace ottla

#define OTTLA_CAT2(a, b) a##b
#define OTTLA_CAT(a, b) OTTLA_CAT2(a, b)
#define OTTLA_TRY_IMPL(ret, tmp, decl, expr)                    \
    auto tmp = (expr);                                          \
    if (!tmp) [[unlikely]]                                      \
        ret ::ottla::detail::propagate(std::move(tmp).error()); \
    decl = *std::move(tmp)
#define OTTLA_CHECK_IMPL(ret, tmp, expr)                            \
    do {                                                            \
        auto tmp = (expr);                                          \
        if (!tmp) [[unlikely]]                                      \
            ret ::ottla::detail::propagate(std::move(tmp).error()); \
    } while (false)

/// TRY(auto x, f()); binds the value or returns the error. TRY_STATUS(f()); for a Status.
/// CO_TRY(auto x, co_await f()); and CO_TRY_STATUS are the same inside a coroutine.
#define TRY(decl, ...) OTTLA_TRY_IMPL(return, OTTLA_CAT(try_, __LINE__), decl, (__VA_ARGS__))
#define TRY_STATUS(...) OTTLA_CHECK_IMPL(return, OTTLA_CAT(try_, __LINE__), (__VA_ARGS__))
#define CO_TRY(decl, ...) OTTLA_TRY_IMPL(co_return, OTTLA_CAT(try_, __LINE__), decl, (__VA_ARGS__))
#define CO_TRY_STATUS(...) OTTLA_CHECK_IMPL(co_return, OTTLA_CAT(try_, __LINE__), (__VA_ARGS__))
