# Real clients against the real binary; Debian packages only (kcat, python3).
find_package(Python3 COMPONENTS Interpreter REQUIRED)
file(GLOB names RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *_test.py)
list(TRANSFORM names REPLACE "_test.py$" "")
if(NOT OTTLA_HARDENING OR NOT OTTLA_USER_FLAGS MATCHES " -O[^0]" OR OTTLA_SANITIZE)
    list(REMOVE_ITEM names hardening)
endif()
# Plain `./dev test` leaves these out.
set(long_tests agreement backpressure console_history continuous_backup departure disk_procedures erase extreme_requests large_decisions large_records
    long_absence mirror_groups mirror_switch partitions read_cost redrive refused_calls resources restore_findings restore_guards restore_input restore_rights
    runbooks slow_disk slow_links stay_up weak_evidence)
foreach(name ${names})
    set(length short)
    if(name IN_LIST long_tests)
        set(length long)
    endif()
    add_test(NAME integration_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
    # ctest lists a file as skipped if it passed without some of its tests.
    set_tests_properties(integration_${name} PROPERTIES LABELS "integration;${length}" TIMEOUT 300
        SKIP_REGULAR_EXPRESSION "\nOK \\(skipped="
        ENVIRONMENT "OTTLA=$<TARGET_FILE:ottla>;${python_environment}")
endforeach()
set_tests_properties(integration_extreme_requests integration_large_records integration_mirror_groups
    integration_restore_findings PROPERTIES TIMEOUT 900)
# Its nodes judge the disk by their own commits, which another test's writes would prolong.
set_tests_properties(integration_slow_disk PROPERTIES RUN_SERIAL TRUE)
