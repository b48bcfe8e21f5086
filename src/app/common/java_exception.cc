// SPDX-License-Identifier: Apache-2.0
#include "app/common/java_exception.h"

#include <fmt/format.h>

#include "app/common/error_text.h"
#include "base/java_text.h"

namespace ottla::app {
namespace {

/// The others are the code's name in PascalCase, followed by "Exception".
constexpr std::pair<ErrorCode, std::string_view> kIrregularExceptions[] = {
    {ErrorCode::unknown_server_error, "errors.UnknownServerException"},
    {ErrorCode::corrupt_message, "errors.CorruptRecordException"},
    {ErrorCode::request_timed_out, "errors.TimeoutException"},
    {ErrorCode::connection_refused, "errors.TimeoutException"},
    {ErrorCode::message_too_large, "errors.RecordTooLargeException"},
    {ErrorCode::stale_controller_epoch, "errors.ControllerMovedException"},
    {ErrorCode::network_exception, "errors.NetworkException"},
    {ErrorCode::invalid_topic_exception, "errors.InvalidTopicException"},
    {ErrorCode::record_list_too_large, "errors.RecordBatchTooLargeException"},
    {ErrorCode::topic_authorization_failed, "errors.TopicAuthorizationException"},
    {ErrorCode::group_authorization_failed, "errors.GroupAuthorizationException"},
    {ErrorCode::cluster_authorization_failed, "errors.ClusterAuthorizationException"},
    {ErrorCode::topic_already_exists, "errors.TopicExistsException"},
    {ErrorCode::invalid_config, "errors.InvalidConfigurationException"},
    {ErrorCode::out_of_order_sequence_number, "errors.OutOfOrderSequenceException"},
    {ErrorCode::duplicate_sequence_number, "errors.DuplicateSequenceException"},
    {ErrorCode::invalid_producer_id_mapping, "errors.InvalidPidMappingException"},
    {ErrorCode::invalid_transaction_timeout, "errors.InvalidTxnTimeoutException"},
    {ErrorCode::transactional_id_authorization_failed,
     "errors.TransactionalIdAuthorizationException"},
    {ErrorCode::kafka_storage_error, "errors.KafkaStorageException"},
    {ErrorCode::sasl_authentication_failed, "errors.SaslAuthenticationException"},
    {ErrorCode::delegation_token_auth_disabled, "errors.DelegationTokenDisabledException"},
    {ErrorCode::delegation_token_request_not_allowed,
     "errors.UnsupportedByAuthenticationException"},
    {ErrorCode::delegation_token_authorization_failed,
     "errors.DelegationTokenAuthorizationException"},
    {ErrorCode::non_empty_group, "errors.GroupNotEmptyException"},
    {ErrorCode::principal_deserialization_failure, "errors.PrincipalDeserializationException"},
    {ErrorCode::fetch_session_topic_id_error, "errors.FetchSessionTopicIdException"},
    {ErrorCode::offset_metadata_too_large, "errors.OffsetMetadataTooLarge"},
    {ErrorCode::invalid_regular_expression, "errors.InvalidRegularExpression"},
    {ErrorCode::invalid_record, "InvalidRecordException"},
};

std::optional<std::string> exception_class(ErrorCode code) {
    for (const auto& [known, name] : kIrregularExceptions) {
        if (known == code) return std::string(name);
    }
    if (wire_code(code) != static_cast<int16_t>(code)) return std::nullopt;
    const std::string_view upper = name_of(code);
    std::string name = ascii_lower(upper);
    for (size_t i = 0; i < name.size(); ++i) {
        if (i == 0 || name[i - 1] == '_') name[i] = upper[i];
    }
    std::erase(name, '_');
    return "errors." + name + "Exception";
}

}  // namespace

std::string broker_message(const Error& error) {
    const std::string text = error_text(error);
    const std::string code = fmt::format("{}: ", name_of(error.code));
    const size_t at = text.find(code);
    return text.substr(at == std::string::npos ? 0 : at + code.size());
}

std::optional<std::string> as_java_exception(const Error& error) {
    const auto name = exception_class(error.code);
    if (!name) return std::nullopt;
    // Scripts match the whole of this one message. The others keep their subject.
    const bool is_verbatim = error.code == ErrorCode::topic_already_exists;
    return fmt::format("org.apache.kafka.common.{}: {}", *name,
                       is_verbatim ? broker_message(error) : error_text(error));
}

}  // namespace ottla::app
