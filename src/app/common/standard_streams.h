// SPDX-License-Identifier: Apache-2.0
// Where a command says things: its output on standard output, complaints on standard error.
//
// A command whose output nobody takes has nothing left to do, so a failed write ends the process here,
// as SIGPIPE ends other programs: quietly and with 0 when the reader has left (`ottla ... | head -1`),
// with the error's name and 1 otherwise (a full disk). Whatever a command promises is done and
// acknowledged before it prints. What cannot be written on standard error is lost without harm.
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::app {

/// First of all: a standard stream that the caller closed must not become the number of a socket or of
/// a file of ours, where messages would then go; and a reader that leaves is an error like others.
void hold_standard_streams();
/// With a message and exit code 1, instead of an abort.
void exit_when_out_of_memory();

/// `print` is seen at once, `print_later` with the next `print` or at the end. At a terminal, and
/// always on standard error, control characters other than line breaks and tabs are escaped.
void print(std::string_view text);
void print_later(std::string_view text);
void print_error(std::string_view text);
/// `print` for a command that has to clean up before it ends. False when the reader has left.
Result<bool> try_print(std::string_view text);

/// Whether a person's terminal takes the output, and obeys what control characters in it say.
bool output_is_terminal();
bool input_is_terminal();
/// Writes `question` to standard error, and reads one line of standard input.
std::string prompt(std::string_view question);

}  // namespace ottla::app
