ottla_tests(codec_test.cc fill.cc frame_test.cc inspect_test.cc messages_test.cc)
ottla_tests(record_frames_test.cc)
ottla_tests(wire_test.cc)

add_test(NAME protocol_language COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/language_test.py)
set_tests_properties(protocol_language PROPERTIES LABELS unit ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
