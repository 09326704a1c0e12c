# The data of the short-video example: made up here, nothing is downloaded.
add_library(shortvideo STATIC views.cc views_text.cc)
# Generating the data takes longer than optimising this code, so the quick build does that too.
target_compile_options(shortvideo PRIVATE -O2)
target_include_directories(shortvideo PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

add_executable(shortvideo_views generate_views.cc)
target_link_libraries(shortvideo_views PRIVATE shortvideo)
set_target_properties(shortvideo_views PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(shortvideo_test views_test.cc)
target_link_libraries(shortvideo_test PRIVATE shortvideo GTest::gmock GTest::gtest_main)
holdfast_use_precompiled(tests shortvideo_test)
add_test(NAME shortvideo COMMAND shortvideo_test)
add_test(NAME shortvideo_people COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/people_test.py)
set_tests_properties(shortvideo shortvideo_people PROPERTIES TIMEOUT 120)
add_subdirectory(modules)
