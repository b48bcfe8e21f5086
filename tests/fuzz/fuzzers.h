// SPDX-License-Identifier: Apache-2.0
// Every fuzzer by name: what a parser does with bytes from anybody. Each takes any input, returns,
// and aborts (CHECK, sanitizer) if something that must hold does not. pure
#pragma once

#include <cstddef>
#include <span>

namespace ottla {

/// tests/fuzz/record_batch_fuzz.cc: the first byte chooses the rules, the rest is a records field.
void fuzz_record_batch(std::span<const std::byte> input);

/// tests/fuzz/protocol_frame_fuzz.cc: two bytes choose the cuts, the rest is a stream of frames.
void fuzz_protocol_frame(std::span<const std::byte> input);
/// tests/fuzz/protocol_message_fuzz.cc: three bytes choose message and version, the rest is a body.
void fuzz_protocol_message(std::span<const std::byte> input);

// What a start reads. The files that have no fuzzer of their own are chosen by the first byte.
void fuzz_directory_files(std::span<const std::byte> input);
void fuzz_segment_files(std::span<const std::byte> input);
void fuzz_catalogue(std::span<const std::byte> input);
void fuzz_journal(std::span<const std::byte> input);
void fuzz_remote_objects(std::span<const std::byte> input);
void fuzz_console_history(std::span<const std::byte> input);
void fuzz_metadata_snapshot(std::span<const std::byte> input);

void fuzz_credentials(std::span<const std::byte> input);
void fuzz_command_input(std::span<const std::byte> input);
void fuzz_configuration(std::span<const std::byte> input);
void fuzz_http_request(std::span<const std::byte> input);
void fuzz_registry(std::span<const std::byte> input);
void fuzz_rest_records(std::span<const std::byte> input);
void fuzz_image(std::span<const std::byte> input);
void fuzz_json_request(std::span<const std::byte> input);
void fuzz_mirroring(std::span<const std::byte> input);
void fuzz_otlp(std::span<const std::byte> input);
void fuzz_schemas(std::span<const std::byte> input);

}  // namespace ottla
