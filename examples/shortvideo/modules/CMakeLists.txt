# The operator's closed code, as WebAssembly for the trustee and built for this machine to compare with.
set(sdk ${CMAKE_SOURCE_DIR}/sdk/guest)
set(wasm_flags --target=wasm32-wasi -O3 -msimd128 -Wall -Wextra -I${sdk} -Wl,--strip-all)
find_program(HOLDFAST_WASM_CC NAMES clang REQUIRED)
find_program(HOLDFAST_WASM_CXX NAMES clang++ REQUIRED)
add_custom_target(shortvideo_modules ALL)

# holdfast_module(ranker ranker.cc): bin/modules/ranker.wasm
function(holdfast_module name source)
  set(out ${CMAKE_BINARY_DIR}/bin/modules/${name}.wasm)
  file(GLOB headers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.h ${sdk}/*)
  set(compile ${HOLDFAST_WASM_CC} -std=c11)
  if(source MATCHES "\\.cc$")
    set(compile ${HOLDFAST_WASM_CXX} -std=c++20 -fno-exceptions)
  endif()
  add_custom_command(OUTPUT ${out}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/bin/modules
    COMMAND ${compile} ${wasm_flags} ${ARGN} ${CMAKE_CURRENT_SOURCE_DIR}/${source} -o ${out}
    DEPENDS ${source} ${headers} VERBATIM)
  add_custom_target(module_${name} DEPENDS ${out})
  add_dependencies(shortvideo_modules module_${name})
endfunction()

foreach(name trainer ranker)
  holdfast_module(${name} ${name}.cc)
  add_executable(shortvideo_${name} ${name}.cc)
  target_include_directories(shortvideo_${name} PRIVATE ${sdk})
  target_compile_options(shortvideo_${name} PRIVATE -O3 -march=native)
endforeach()

# A ranker with other plans; which of them is told at build time.
set(plans email behind socket descriptors memory spin recursion flood trap)
foreach(plan ${plans})
  string(TOUPPER ${plan} upper)
  holdfast_module(hostile-${plan} hostile.c -DTRY_${upper})
endforeach()

add_executable(shortvideo_quality quality.cc)
target_compile_options(shortvideo_quality PRIVATE -O2)
target_link_libraries(shortvideo_quality PRIVATE shortvideo sealed_formats)

add_executable(shortvideo_modules_test admission_test.cc)
target_link_libraries(shortvideo_modules_test PRIVATE sealed_formats GTest::gmock GTest::gtest_main)
target_compile_definitions(shortvideo_modules_test PRIVATE MODULES="${CMAKE_BINARY_DIR}/bin/modules")
holdfast_use_precompiled(tests shortvideo_modules_test)
add_dependencies(shortvideo_modules_test shortvideo_modules)
add_test(NAME shortvideo_modules COMMAND shortvideo_modules_test)
# The sanitizers make training slow and tell nothing new of floats.
if(NOT HOLDFAST_SANITIZE)
  add_test(NAME shortvideo_quality COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/quality_test.py)
  set_tests_properties(shortvideo_quality PROPERTIES TIMEOUT 300 LABELS more
    ENVIRONMENT "SHORTVIDEO_PROGRAMS=${CMAKE_CURRENT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endif()
