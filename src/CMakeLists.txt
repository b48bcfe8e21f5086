# SPDX-License-Identifier: Apache-2.0
# Modules from the ground up; tests/tidy/layers.py says which may include which. Every folder of features/ is one.
file(GLOB features RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS features/*)
foreach(module base protocol records storage raft metadata controller replication security audit client peers remote health
        schemas config shard coordinator server http web ${features} node io app)
    add_subdirectory(${module})
endforeach()
