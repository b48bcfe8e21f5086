// SPDX-License-Identifier: Apache-2.0
#include "io/vector_registers.h"

namespace ottla::io {

#if defined(__x86_64__)

namespace {

[[gnu::target("avx")]] void clear_avx_registers() { __builtin_ia32_vzeroall(); }

/// A 128-bit instruction clears the whole register, and does not lower the CPU's frequency.
[[gnu::target("avx512f,avx512vl")]] void clear_avx512_registers() {
    asm volatile(
        ".irp n,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n"
        "vpxord %%xmm\\n, %%xmm\\n, %%xmm\\n\n"
        ".endr"
        :
        :
        : "xmm16", "xmm17", "xmm18", "xmm19", "xmm20", "xmm21", "xmm22", "xmm23", "xmm24", "xmm25",
          "xmm26", "xmm27", "xmm28", "xmm29", "xmm30", "xmm31");
}

}  // namespace

void clear_vector_registers() {
    if (__builtin_cpu_supports("avx")) clear_avx_registers();
    if (__builtin_cpu_supports("avx512vl")) clear_avx512_registers();
}

#else

void clear_vector_registers() {}

#endif

}  // namespace ottla::io
