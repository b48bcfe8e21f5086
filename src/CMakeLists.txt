# SPDX-License-Identifier: Apache-2.0
# Order is the order of DESIGN 3: a module may only include what stands above it (tests/tidy holds that).
add_custom_target(ottla_generated)  # what generate.py writes; protocol/ hangs its commands here
foreach(module base protocol records storage raft metadata controller coordinator replication
        security audit client peers broker server admin node io app)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${module}/CMakeLists.txt)
        add_subdirectory(${module})
    endif()
endforeach()
