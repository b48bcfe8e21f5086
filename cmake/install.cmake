# SPDX-License-Identifier: Apache-2.0
# What `cmake --install` installs; packaging/package.py packs the same files. docs/DEPLOYING.md lists them.
install(TARGETS ottla RUNTIME DESTINATION bin)
install(DIRECTORY config DESTINATION share/ottla)
install(FILES LICENSE README.md CHANGELOG.md DESTINATION share/doc/ottla)
install(DIRECTORY docs DESTINATION share/doc/ottla)

# The remaining files depend on the prefix, which `cmake --install --prefix` can still change, or on the program's help.
get_property(kafka_tools GLOBAL PROPERTY OTTLA_KAFKA_TOOLS)
install(CODE "
    set(OTTLA_SOURCE [[${PROJECT_SOURCE_DIR}]])
    set(OTTLA_PROGRAM [[$<TARGET_FILE:ottla>]])
    set(OTTLA_PYTHON [[${Python3_EXECUTABLE}]])
    set(OTTLA_KAFKA_TOOLS [[${kafka_tools}]])
    include([[${CMAKE_CURRENT_LIST_DIR}/install_generated.cmake]])")
