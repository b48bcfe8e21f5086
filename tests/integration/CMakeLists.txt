# Real clients against the real binary; Debian packages only (kcat, python3).
find_package(Python3 COMPONENTS Interpreter REQUIRED)
if(OTTLA_HARDENING AND OTTLA_USER_FLAGS MATCHES " -O[^0]" AND NOT OTTLA_SANITIZE)
    set(hardening hardening)
endif()
foreach(name ${hardening} extreme_requests extreme_settings large_decisions unread_log
        records_commands apply doctor help group_types kafka_tools moves share_delivery telemetry
        kafka_format long_absence schema_tools
        command_input client_properties queues decommission
        kcat groups crash disk_full log_dirs wire cli admin_commands cluster_commands group_commands txn_commands kafka_names operator_log backpressure
        start partitions inspect dynamic_quorum docs configuration secure_cluster mounts data_path tailing service metrics console
        agreement restore remote_part registry rest
        resources refused_calls stay_up
        health runbooks listeners placement free_ports)
    add_test(NAME integration_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
    # ctest lists a file as skipped if it passed without some of its tests.
    set_tests_properties(integration_${name} PROPERTIES LABELS integration TIMEOUT 300
        SKIP_REGULAR_EXPRESSION "\nOK \\(skipped="
        ENVIRONMENT "OTTLA=$<TARGET_FILE:ottla>;PYTHONDONTWRITEBYTECODE=1")
endforeach()
set_tests_properties(integration_extreme_requests PROPERTIES TIMEOUT 900)
