# What measures Holdfast: see README.md. None of it is a test; figures depend on the machine.
add_executable(holdfast_load load.cc load_connection.cc)
target_include_directories(holdfast_load PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(holdfast_load PRIVATE Boost::json CLI11::CLI11 OpenSSL::SSL)
set_target_properties(holdfast_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# The rooms by themselves.
add_executable(holdfast_append append.cc)
target_link_libraries(holdfast_append PRIVATE evidence storage_rocksdb storage evidence_formats base Boost::json CLI11::CLI11)
set_target_properties(holdfast_append PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(holdfast_ledger ledger.cc)
target_link_libraries(holdfast_ledger PRIVATE ledger agreement evidence storage_rocksdb storage evidence_formats base Boost::json CLI11::CLI11)
set_target_properties(holdfast_ledger PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(holdfast_timing timing.cc)
target_link_libraries(holdfast_timing PRIVATE vault base CLI11::CLI11 fmt::fmt)
set_target_properties(holdfast_timing PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(vault_bench ${CMAKE_SOURCE_DIR}/src/vault/vault_bench.cc)
target_link_libraries(vault_bench PRIVATE vault storage_rocksdb storage base benchmark::benchmark_main)
set_target_properties(vault_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(rolling_bench ${CMAKE_SOURCE_DIR}/src/ledger/limits/rolling_bench.cc)
target_link_libraries(rolling_bench PRIVATE ledger agreement base benchmark::benchmark_main)
set_target_properties(rolling_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(decision_bench ${CMAKE_SOURCE_DIR}/src/ledger/decision_bench.cc)
target_link_libraries(decision_bench PRIVATE ledger agreement evidence_formats base benchmark::benchmark_main)
target_compile_definitions(decision_bench PRIVATE HOLDFAST_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
set_target_properties(decision_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(analysis_bench ${CMAKE_SOURCE_DIR}/src/analysis/analysis_bench.cc)
target_link_libraries(analysis_bench PRIVATE analysis agreement base benchmark::benchmark_main fmt::fmt)
set_target_properties(analysis_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

add_executable(sealed_bench ${CMAKE_SOURCE_DIR}/src/sealed/pool_bench.cc)
target_link_libraries(sealed_bench PRIVATE sealed sealed_ring base benchmark::benchmark_main)
add_dependencies(sealed_bench sealed_test_modules holdfast-sealed-worker)
target_compile_definitions(sealed_bench PRIVATE HOLDFAST_PROBE_WASM="$<TARGET_PROPERTY:sealed_test_modules,PROBE>"
  HOLDFAST_SEALED_WORKER="$<TARGET_FILE:holdfast-sealed-worker>")
set_target_properties(sealed_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# Sealed modules beside the same code compiled for this machine.
set(bench_modules)
foreach(name kernel feed)
  set(module ${CMAKE_BINARY_DIR}/bin/modules/bench-${name}.wasm)
  add_custom_command(OUTPUT ${module}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/bin/modules
    COMMAND clang++ --target=wasm32-wasi -std=c++20 -O3 -msimd128 -fno-exceptions -fconstexpr-steps=10000000
      -I${CMAKE_SOURCE_DIR} -I${CMAKE_SOURCE_DIR}/sdk/guest -I${CMAKE_SOURCE_DIR}/examples/shortvideo/modules
      -Wl,--strip-all ${CMAKE_CURRENT_SOURCE_DIR}/sealed_${name}.cc -o ${module}
    DEPENDS sealed_${name}.cc sealed_kernel.h ${CMAKE_SOURCE_DIR}/examples/shortvideo/modules/vector.h VERBATIM)
  list(APPEND bench_modules ${module})
endforeach()
add_custom_target(bench_modules ALL DEPENDS ${bench_modules})
add_executable(holdfast_sealed sealed.cc)
target_include_directories(holdfast_sealed PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/examples/shortvideo/modules)
target_compile_options(holdfast_sealed PRIVATE -O3 -march=native)
target_link_libraries(holdfast_sealed PRIVATE shortvideo sealed sealed_formats sealed_ring disclosure agreement base
  Boost::json CLI11::CLI11)
add_dependencies(holdfast_sealed bench_modules holdfast-sealed-worker shortvideo_modules shortvideo_trainer)
set_target_properties(holdfast_sealed PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
