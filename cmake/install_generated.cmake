# SPDX-License-Identifier: Apache-2.0
# Runs at install time (install.cmake). Files are generated in a temporary folder and then installed, so that DESTDIR
# and install_manifest.txt work as usual, and `sudo cmake --install` leaves no folder of root's in the build tree.
set(prefix "${CMAKE_INSTALL_PREFIX}")
cmake_path(ABSOLUTE_PATH prefix)
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE stage OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND "${OTTLA_PYTHON}" -B "${OTTLA_SOURCE}/packaging/help_files.py" "${OTTLA_PROGRAM}" "${stage}"
    ${OTTLA_KAFKA_TOOLS} COMMAND_ERROR_IS_FATAL ANY)

set(config_folder "${prefix}/etc/ottla")
set(zsh_folder site-functions)
if(prefix STREQUAL "/usr")
    set(config_folder /etc/ottla)
    if(EXISTS /etc/debian_version)
        set(zsh_folder vendor-completions)
    endif()
endif()
file(INSTALL "${stage}/ottla.1" DESTINATION "${prefix}/share/man/man1")
file(INSTALL "${stage}/ottla.bash" DESTINATION "${prefix}/share/bash-completion/completions" RENAME ottla)
file(INSTALL "${stage}/_ottla" DESTINATION "${prefix}/share/zsh/${zsh_folder}")
file(INSTALL "${stage}/ottla.fish" DESTINATION "${prefix}/share/fish/vendor_completions.d")

# Not in bin, where they would collide with Apache Kafka's own tools.
foreach(tool ${OTTLA_KAFKA_TOOLS})
    foreach(name ${tool} ${tool}.sh)
        file(CREATE_LINK ../../../bin/ottla "${stage}/${name}" SYMBOLIC)
        file(INSTALL "${stage}/${name}" DESTINATION "${prefix}/lib/ottla/bin")
    endforeach()
endforeach()

configure_file("${OTTLA_SOURCE}/packaging/ottla.service.in" "${stage}/ottla.service" @ONLY)
file(INSTALL "${stage}/ottla.service" DESTINATION "${prefix}/lib/systemd/system")

# The service's configuration is the example with an absolute data directory. An existing one is kept.
if(NOT EXISTS "$ENV{DESTDIR}${config_folder}/server.properties")
    file(READ "${OTTLA_SOURCE}/config/server.properties" settings)
    string(REPLACE "log.dirs=./ottla-data" "log.dirs=/var/lib/ottla/data" settings "${settings}")
    string(REPLACE "ottla start config/server.properties" "systemctl restart ottla" settings "${settings}")
    string(REPLACE "docs/CONFIG.md. A KAFKA_* variable of\n#" "${prefix}/share/doc/ottla/docs/CONFIG.md.\n# A KAFKA_* variable of"
        settings "${settings}")
    file(WRITE "${stage}/server.properties" "${settings}")
    file(INSTALL "${stage}/server.properties" DESTINATION "${config_folder}")
endif()
file(REMOVE_RECURSE "${stage}")
