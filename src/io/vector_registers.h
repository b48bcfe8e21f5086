// SPDX-License-Identifier: Apache-2.0
// memcpy leaves what it copied in the vector registers, and a new thread inherits them. A core file has the
// registers of every thread even if it has no memory, so a thread could keep a password there for its whole life.
#pragma once

namespace ottla::io {

/// For a thread that starts or goes idle. Does nothing on a CPU without AVX.
void clear_vector_registers();

}  // namespace ottla::io
