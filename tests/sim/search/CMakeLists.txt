# The exhaustive search of the replication protocol: see search_main.cc.
ottla_executable(ottla_search cluster_model.cc controller_states.cc handover_search.cc leader_states.cc
    search_main.cc)
set_target_properties(ottla_search PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_include_directories(ottla_search PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(ottla_search PRIVATE -O2)
ottla_link_all(ottla_search)

add_test(NAME search COMMAND ottla_search)
add_test(NAME search_handover COMMAND ottla_search --model handover)
set_tests_properties(search search_handover PROPERTIES LABELS search TIMEOUT 1500)
if(NOT OTTLA_PLANTED_BUGS)
    return()
endif()
foreach(bug forget-uncertain-proposal take-isr-from-response apply-min-isr-first shrink-isr-unconfirmed
        join-isr-early elect-outside-isr)
    add_test(NAME search_finds_${bug} COMMAND ottla_search --bug ${bug})
    set_tests_properties(search_finds_${bug} PROPERTIES LABELS search TIMEOUT 1500)
endforeach()
foreach(bug acknowledge-during-handover elect-before-handover hand-over-committed-only hold-outlasts-controller
        release-hold-early)
    add_test(NAME search_finds_${bug} COMMAND ottla_search --model handover --bug ${bug})
    set_tests_properties(search_finds_${bug} PROPERTIES LABELS search TIMEOUT 1500)
endforeach()
