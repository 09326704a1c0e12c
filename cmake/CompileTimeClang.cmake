# Shortens clang's unoptimised builds with precompiled headers whose inline functions and templates are compiled only once.
# A library's declared dependencies choose its header, so a change to `plan.h` leaves storage, the vault and the log alone.

# CMake would mark everything in the header as a system header, which turns off the warnings for our own headers and macros.
set(CMAKE_PCH_PROLOGUE "")

add_library(optimised_templates OBJECT ${CMAKE_CURRENT_LIST_DIR}/optimised_templates.cc)
target_compile_options(optimised_templates PRIVATE -O2)

# holdfast_precompile(name HEADERS header... FOR target...)
function(holdfast_precompile name)
  cmake_parse_arguments(GROUP "" "" "HEADERS;FOR" ${ARGN})
  set(group precompiled_${name})
  file(CONFIGURE OUTPUT ${group}.cc CONTENT "")
  add_library(${group} STATIC EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${group}.cc)
  target_include_directories(${group} PRIVATE ${CMAKE_SOURCE_DIR}/src)
  set_property(TARGET ${group} PROPERTY CXX_COMPILER_LAUNCHER
    ${CMAKE_SOURCE_DIR}/cmake/precompile_clang.sh ${CMAKE_SOURCE_DIR} ${CMAKE_CXX_COMPILER_LAUNCHER})
  list(TRANSFORM GROUP_HEADERS REPLACE ".+" "<\\0>")
  target_precompile_headers(${group} PRIVATE ${GROUP_HEADERS})
  # The empty file's object receives the code of the header. The linker drops the functions that a program does not use.
  target_compile_options(${group} PRIVATE -fpch-codegen -ffunction-sections -fdata-sections "SHELL:-Xclang -fno-pch-timestamp")
  set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/${group}.cc PROPERTIES COMPILE_OPTIONS "-Xclang;-building-pch-with-obj")
  target_link_options(${group} INTERFACE LINKER:--gc-sections LINKER:--exclude-libs,lib${group}.a)
  target_link_libraries(${group} PUBLIC Boost::json fmt::fmt INTERFACE $<TARGET_OBJECTS:optimised_templates>)
  add_dependencies(${group} optimised_templates)
  holdfast_use_precompiled(${name} ${GROUP_FOR})
endfunction()

set(common_headers algorithm array atomic charconv chrono condition_variable deque filesystem fstream functional future map memory mutex
  optional set span sstream string thread unordered_map variant vector boost/json.hpp fmt/format.h
  base/bytes.h base/clock.h base/file.h base/hash.h base/note.h base/secret.h ../cmake/common_templates.h)
set(plan_headers ${common_headers} agreement/agreement.h ledger/ledger.h)

set(server_libraries trustee server server_lifecycle workload workload_client)
set(cli_libraries cli cli_commands cli_evidence cli_frame)
get_property(libraries GLOBAL PROPERTY HOLDFAST_ROOMS)
list(REMOVE_ITEM libraries ${server_libraries} ${cli_libraries})
foreach(library ${libraries})
  get_property(uses GLOBAL PROPERTY HOLDFAST_ROOM_${library}_USES)
  if(library STREQUAL agreement OR agreement IN_LIST uses)
    list(APPEND plan_libraries ${library})
  else()
    list(APPEND common_libraries ${library})
  endif()
endforeach()
get_property(tests GLOBAL PROPERTY HOLDFAST_UNIT_TESTS)

holdfast_precompile(common HEADERS ${common_headers} FOR ${common_libraries})
holdfast_precompile(plan HEADERS ${plan_headers} FOR ${plan_libraries})
holdfast_precompile(server
  HEADERS ${plan_headers} boost/asio/co_spawn.hpp boost/asio/steady_timer.hpp trustee/held.h trustee/impl.h trustee/trustee.h
  FOR ${server_libraries})
holdfast_precompile(cli HEADERS ${plan_headers} cli/frame/client.h cli/frame/command.h workdir/config/config.h FOR holdfast ${cli_libraries})
holdfast_precompile(tests HEADERS ${plan_headers} random gmock/gmock.h gtest/gtest.h FOR ${tests})
target_link_libraries(precompiled_tests PRIVATE GTest::gmock)  # Its macros must be those of the tests.
foreach(test ${tests})
  target_compile_options(${test} PRIVATE -Wno-sign-conversion)  # Tests count with plain ints.
endforeach()

# The tests start the program tens of thousands of times.
add_library(optimised_options OBJECT ${CMAKE_CURRENT_LIST_DIR}/optimised_options.cc)
target_compile_options(optimised_options PRIVATE -O2)
target_link_libraries(optimised_options PRIVATE CLI11::CLI11)
target_link_libraries(cli INTERFACE $<TARGET_OBJECTS:optimised_options>)
add_dependencies(cli optimised_options)
if(NOT HOLDFAST_FUZZ AND NOT HOLDFAST_SANITIZE)
  # The loader searches 76 libraries in order, and these define most of the symbols that it looks for.
  target_link_options(cli INTERFACE -no-pie LINKER:--icf=safe -lc -lstdc++ -lrocksdb -lcrypto -lprotobuf)
endif()
