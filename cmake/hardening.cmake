# SPDX-License-Identifier: Apache-2.0
# What Debian's hardening=+all gives a server. Each protection is left to the user's flags if they mention it.
include(CheckCXXCompilerFlag)

option(OTTLA_HARDENING "Stack protector, fortified calls, a position-independent program and full RELRO" ON)
if(NOT OTTLA_HARDENING OR OTTLA_SANITIZE)
    return()
endif()

# ottla_harden(pattern [COMPILE flag...] [LINK flag...])
function(ottla_harden pattern)
    cmake_parse_arguments(ARG "" "" "COMPILE;LINK" ${ARGN})
    if(NOT OTTLA_USER_FLAGS MATCHES "${pattern}")
        target_compile_options(ottla_flags INTERFACE ${ARG_COMPILE})
        target_link_options(ottla_flags INTERFACE ${ARG_LINK})
    endif()
endfunction()

ottla_harden("stack-protector" COMPILE -fstack-protector-strong)
ottla_harden(" -f?(no-)?(pie|PIE|pic|PIC)" COMPILE -fPIE LINK -pie)
ottla_harden("norelro" LINK LINKER:-z,relro)
ottla_harden("-z[, ]lazy" LINK LINKER:-z,now)
if(OTTLA_USER_FLAGS MATCHES " -O[^0]")
    ottla_harden("_FORTIFY_SOURCE" COMPILE -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
check_cxx_compiler_flag(-fstack-clash-protection OTTLA_HAS_STACK_CLASH_PROTECTION)
if(OTTLA_HAS_STACK_CLASH_PROTECTION)
    ottla_harden("stack-clash-protection" COMPILE -fstack-clash-protection)
endif()
