# Shortens g++'s unity build with precompiled headers and a choice of optimisation for each library.
# The `dev` preset uses neither, so it still reports a missing #include.

# CMake would mark everything in the header as a system header, which turns off the warnings for our own headers and macros.
set(CMAKE_PCH_PROLOGUE "")

# holdfast_precompile(name OPTIONS flag... HEADERS header... FOR library...)
#
# Compiles the headers once for all of the libraries. g++ needs the same -O and -f options for a precompiled header and its users
# (GCC manual, "Using Precompiled Headers"), so both get them here.
function(holdfast_precompile name)
  cmake_parse_arguments(GROUP "" "" "OPTIONS;HEADERS;FOR" ${ARGN})
  set(group precompiled_${name})
  file(CONFIGURE OUTPUT ${group}.cc CONTENT "")
  add_library(${group} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${group}.cc)
  target_include_directories(${group} PRIVATE ${CMAKE_SOURCE_DIR}/src)
  set_property(TARGET ${group} PROPERTY CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/remove_old_pch.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
  # Without the brackets, CMake writes absolute paths, and a second clone finds nothing in the compiler cache.
  list(TRANSFORM GROUP_HEADERS REPLACE ".+" "<\\0>")
  target_precompile_headers(${group} PRIVATE ${GROUP_HEADERS})
  foreach(library ${GROUP_FOR})
    target_precompile_headers(${library} REUSE_FROM ${group})
  endforeach()
  foreach(target ${group} ${GROUP_FOR})
    # ccache needs -fpch-preprocess. The parameter delays g++'s first garbage collection until it has allocated 1 GiB.
    target_compile_options(${target} PRIVATE ${GROUP_OPTIONS} -fpch-preprocess --param=ggc-min-heapsize=1048576)
    target_link_libraries(${target} PRIVATE Boost::json fmt::fmt)  # Their macros must be the same too.
  endforeach()
endfunction()

set(common_headers algorithm array atomic charconv chrono condition_variable deque filesystem functional future map memory mutex optional
  set span sstream string thread unordered_map variant vector boost/json.hpp fmt/format.h
  base/bytes.h base/clock.h base/file.h base/hash.h base/note.h base/result.h)
set(ledger_headers ${common_headers} agreement/agreement.h ledger/ledger.h)
# Each request and each imported row calls many small functions. Under -fPIC, g++ otherwise inlines none that is exported.
set(for_speed -fno-semantic-interposition)

holdfast_precompile(storage OPTIONS ${for_speed} HEADERS ${common_headers} storage/store.h vault/vault.h
  FOR base storage storage_local storage_journal storage_rocksdb storage_rados_library vault evidence evidence_formats escrow sealed fetch
      trustee_loops workload_filter)
holdfast_precompile(ledger OPTIONS ${for_speed} HEADERS ${ledger_headers}
  FOR agreement ledger findings disclosure written sealed_formats trustee_modules verify report importer_table importer_postgres ingest mirror)
holdfast_precompile(server OPTIONS ${for_speed}
  HEADERS ${ledger_headers} boost/asio/co_spawn.hpp boost/asio/steady_timer.hpp trustee/loops/await.h trustee/state.h trustee/trustee.h
  FOR trustee server server_lifecycle workload workload_client)

# No read or deposit spends time in these libraries, and g++ optimises for size in less time than for speed.
holdfast_precompile(tools OPTIONS -Os HEADERS ${common_headers} agreement/agreement.h
  FOR workdir typegen importer_deferred importer_draft importer_observe analysis page config pki openid keys pkcs11 provenance witness witness_rounds
      workload_cluster workload_databases workload_manifests workload_https workload_image workload_review workload_sandbox workdir_store doctor log_copy succession mirror_stores watch)
holdfast_precompile(cli OPTIONS -Os HEADERS ${ledger_headers} cli/frame/command.h FOR cli cli_commands cli_evidence cli_frame)
