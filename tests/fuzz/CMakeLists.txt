# A fuzzer is a function over hostile bytes, fuzz_NAME(bytes) in NAME_fuzz.cc, that CHECKs what must
# hold. ottla_unit replays corpus/NAME through it; with OTTLA_FUZZ it also becomes the libFuzzer
# program fuzz_NAME (`./dev fuzz NAME`), of the modules that are named, else of all.
# A crash that was found joins the corpus.
function(ottla_fuzzer name)
    ottla_tests(${name}_fuzz.cc)
    if(OTTLA_FUZZ)
        ottla_executable(fuzz_${name} ${name}_fuzz.cc fuzz_main.cc)
        target_include_directories(fuzz_${name} PRIVATE ${CMAKE_SOURCE_DIR})
        target_compile_definitions(fuzz_${name} PRIVATE OTTLA_FUZZ_FUNCTION=fuzz_${name})
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        list(TRANSFORM ARGN PREPEND ottla_)
        target_link_libraries(fuzz_${name} PRIVATE ${ARGN})
        if(NOT ARGN)
            ottla_link_all(fuzz_${name})
        endif()
    endif()
endfunction()

ottla_fuzzer(protocol_frame base protocol)
ottla_fuzzer(protocol_message base protocol)
ottla_fuzzer(record_batch base records)
# What a start reads.
ottla_fuzzer(directory_files base protocol records storage raft)
ottla_fuzzer(segment_files base records storage)
ottla_fuzzer(catalogue base records storage)
ottla_fuzzer(journal base records storage machines)
ottla_fuzzer(remote_objects)
ottla_fuzzer(console_history)
ottla_fuzzer(metadata_snapshot base protocol records storage metadata raft)

# What strangers and mounted files say about who somebody is.
ottla_fuzzer(credentials base security)
ottla_fuzzer(configuration base security)
ottla_fuzzer(http_request base http)
ottla_fuzzer(registry)
ottla_fuzzer(rest_records)
ottla_fuzzer(image)
ottla_fuzzer(otlp)
ottla_fuzzer(mirroring)
ottla_fuzzer(json_request base protocol)
ottla_fuzzer(schemas base schemas)

# What users give to commands.
ottla_fuzzer(command_input)
if(OTTLA_FUZZ)
    foreach(target fuzz_command_input fuzz_image)
        target_link_libraries(${target} PRIVATE ottla_app ottla_app_commands ottla_app_libraries)
    endforeach()
endif()

ottla_tests(corpus_test.cc)
ottla_tests(seeds_test.cc)
set_source_files_properties(corpus_test.cc seeds_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")
