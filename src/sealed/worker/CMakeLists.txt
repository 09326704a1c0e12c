# The worker is a program of its own, so that no other ever loads SpiderMonkey; it shares sealed/ring's headers with the
# trustee's side and nothing else. Never built with sanitizers: they would need system calls and memory that it gives up.
file(GLOB worker_sources CONFIGURE_DEPENDS *.cc)
list(FILTER worker_sources EXCLUDE REGEX "/hostile.*\\.cc$")

function(holdfast_worker name)
  add_executable(${name} ${ARGN})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/src)
  # g++ takes SpiderMonkey's roots, which lie on the stack, for dangling.
  target_compile_options(${name} PRIVATE -fno-sanitize=all -fno-rtti -Wno-invalid-offsetof -Wno-dangling-pointer)
  # libseccomp's macros omit a member and mix signed with unsigned, which clang reports.
  target_compile_options(${name} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:-Wno-missing-field-initializers;-Wno-sign-conversion>")
  target_link_options(${name} PRIVATE -fno-sanitize=all -Wl,--as-needed -Wl,-z,relro,-z,now)
  target_link_libraries(${name} PRIVATE PkgConfig::mozjs PkgConfig::seccomp PkgConfig::sodium Threads::Threads)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endfunction()

holdfast_worker(holdfast-sealed-worker ${worker_sources})
set_target_properties(holdfast-sealed-worker PROPERTIES INSTALL_RPATH $ORIGIN/../../lib/holdfast BUILD_WITH_INSTALL_RPATH ON)

# For tests alone, and never installed: workers that turn on the trustee when told to, the second without seccomp.
set(unfiltered_sources ${worker_sources})
list(FILTER unfiltered_sources EXCLUDE REGEX "/seccomp\\.cc$")
holdfast_worker(hostile_worker EXCLUDE_FROM_ALL ${worker_sources} hostile.cc)
holdfast_worker(unfiltered_worker EXCLUDE_FROM_ALL ${unfiltered_sources} hostile.cc hostile_unfiltered.cc)
foreach(name hostile_worker unfiltered_worker)
  target_compile_definitions(${name} PRIVATE HOLDFAST_HOSTILE)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endforeach()

# What the room's tests run: a module for each thing that one can do wrong.
set(probe ${CMAKE_CURRENT_BINARY_DIR}/probe.wasm)
add_custom_command(OUTPUT ${probe}
  COMMAND clang --target=wasm32-wasi -O2 -Wall -Wno-infinite-recursion -o ${probe} ${CMAKE_SOURCE_DIR}/src/sealed/testing/probe.c -Wl,--strip-all
  DEPENDS ${CMAKE_SOURCE_DIR}/src/sealed/testing/probe.c VERBATIM)
add_custom_target(sealed_test_modules DEPENDS ${probe})
set_target_properties(sealed_test_modules PROPERTIES PROBE ${probe})
if(TARGET sealed_test)
  add_dependencies(sealed_test sealed_test_modules holdfast-sealed-worker hostile_worker unfiltered_worker)
  target_compile_definitions(sealed_test PRIVATE HOLDFAST_PROBE_WASM="${probe}"
    HOLDFAST_SEALED_WORKER="$<TARGET_FILE:holdfast-sealed-worker>"
    HOLDFAST_HOSTILE_WORKER="$<TARGET_FILE:hostile_worker>" HOLDFAST_UNFILTERED_WORKER="$<TARGET_FILE:unfiltered_worker>")
endif()
