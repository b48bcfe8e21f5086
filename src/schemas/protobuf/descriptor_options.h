// SPDX-License-Identifier: Apache-2.0
// Converts options between text and descriptors. As in Confluent's registry, the standard options and
// those of confluent/meta.proto survive, and other custom options do not. pure
#pragma once

#include <google/protobuf/descriptor.pb.h>

#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace pb = google::protobuf;

/// `source` is a FileOptions, a FieldOptions or the like.
Options read_options(const pb::Message& source);
void write_options(const Options& options, pb::Message& target);

}  // namespace ottla::schemas::protobuf
