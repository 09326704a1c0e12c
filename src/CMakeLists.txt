# The rooms, from the bottom up. Arrows point down only; see docs/internals/architecture.md.
add_custom_target(unit_tests)
# What `make test-more` needs besides `all`.
add_custom_target(more_tests)
# tests/negative links a copy of each of these, with a bug in it, before the room: here too they are objects of their
# own.
set_source_files_properties(disclosure/form.cc disclosure/inspect.cc disclosure/token.cc evidence/checkpoints.cc
  evidence/committer.cc ledger/subjects/choices.cc ledger/rules.cc ledger/limits/spending.cc storage/journal/journal.cc
  trustee/read/exit.cc vault/keys/cipher.cc
  vault/keys/key_tree_shred.cc vault/records/reading.cc vault/lifecycle/sweep.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION
  ON)
set_source_files_properties(agreement/checks/channels.cc ledger/subjects/disclosed.cc
  ledger/governance/staff_rights.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_source_files_properties(audit/verify/auditor.cc mirror/server_report.cc mirror/erasure/erasures.cc
  trustee/workloads/snapshots.cc workload/sandbox/pod.cc workload/snapshots/saver.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# The kernel's header does not go with the C library's, a report's flow is not an agreement's, and Google's headers
# define
# names of everybody's.
set_source_files_properties(base/priority.cc disclosure/phone.cc audit/page/report_page.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON)
set_source_files_properties(base/priority.cc disclosure/phone.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
holdfast_room(base LIBS Boost::json OpenSSL::Crypto PkgConfig::sodium PkgConfig::utf8proc fmt::fmt)
holdfast_room(storage USES base LIBS fmt::fmt)
# What engines on this machine's own disk share, and no part of the port.
holdfast_room(storage_local DIR storage/local USES storage base LIBS fmt::fmt)
holdfast_room(storage_journal DIR storage/journal USES storage_local storage base)
if(TEST storage_journal)
  # It writes past the page cache, where a disk is stricter than memory.
  set_property(TEST storage_journal APPEND PROPERTY ENVIRONMENT TMPDIR=/var/tmp)
endif()
# The engine of one machine, held against the suite that every engine must pass.
holdfast_room(storage_rocksdb DIR storage/rocksdb SHARDS 4
  USES storage_journal storage_local storage base
  LIBS PkgConfig::rocksdb fmt::fmt
  SUITES storage/conformance_test.cc storage/conformance_log_test.cc storage/conformance_shared_test.cc
    storage/conformance_copy_test.cc)
# The engine of a Ceph cluster is a library that is loaded when it is asked for; this asks.
holdfast_room(storage_rados_library DIR storage/rados/library USES storage base LIBS ${CMAKE_DL_LIBS})
holdfast_room(agreement FOLDERS syntax sections checks rules signing USES base LIBS yaml-cpp Boost::json fmt::fmt)
# Of every room that knows flow kinds and forms: where a new one was not thought of, the border might let it through.
target_compile_options(agreement PUBLIC -Werror=switch)
# The messages between the server and its gateways and mirrors.
holdfast_room(protocol USES agreement base LIBS Boost::json)
holdfast_room(analysis USES agreement base LIBS Boost::json fmt::fmt TESTS_USE disclosure)
# Types for application code, from a compiled agreement.
holdfast_room(typegen DIR analysis/typegen USES agreement base LIBS fmt::fmt)
holdfast_room(evidence_formats DIR evidence/formats USES base LIBS Boost::json)
# What is said of a module and its source, and who signed it.
holdfast_room(provenance DIR sealed/provenance USES evidence_formats base LIBS Boost::json fmt::fmt)
holdfast_room(ledger FOLDERS limits subjects governance modules USES agreement provenance evidence_formats base)
# What needs a party's attention.
holdfast_room(findings DIR ledger/findings
  USES ledger agreement base
  LIBS Boost::json fmt::fmt
  TESTS_USE provenance evidence_formats)
holdfast_room(vault FOLDERS keys records index files lifecycle
  USES storage base
  LIBS OpenSSL::Crypto Boost::json PkgConfig::zstd
  TESTS_USE storage_rocksdb)
holdfast_room(pkcs11 DIR keys/pkcs11 USES base LIBS PkgConfig::p11kit fmt::fmt Threads::Threads)
# The server's root keys and log key, in files or in a token.
holdfast_room(keys USES pkcs11 vault storage base LIBS fmt::fmt Threads::Threads)
holdfast_room(disclosure
  USES agreement base
  LIBS OpenSSL::Crypto PkgConfig::utf8proc PkgConfig::idn2 PkgConfig::icu phonenumber Boost::json fmt::fmt)
# How people, spreadsheets and databases write values: read alike out of a file and out of a text that is held.
holdfast_room(written DIR disclosure/written USES disclosure agreement base LIBS PkgConfig::absl_time Boost::json fmt::fmt)
# Parses incoming JSON, NDJSON and CSV into records.
holdfast_room(ingest DIR importer/ingest USES disclosure vault agreement base LIBS Boost::json csv)
holdfast_headers(sealed_ring DIR sealed/ring)
# What sealed modules are made of and speak, without the engine that runs them.
holdfast_room(sealed_formats DIR sealed/formats
  USES sealed_ring evidence_formats disclosure agreement base
  LIBS Boost::json fmt::fmt)
holdfast_room(evidence FOLDERS subjects
  USES evidence_formats storage base
  LIBS PkgConfig::zstd
  TESTS_USE storage_rocksdb)
# Encrypted, incremental copies of a store, for keyholders and for a successor.
holdfast_room(escrow
  USES agreement evidence vault storage base
  LIBS PkgConfig::sodium PkgConfig::gfshare Boost::json fmt::fmt
  TESTS_USE storage_rocksdb)
# Its workers live under limits that no sanitizer fits in.
holdfast_room(sealed PLAIN USES sealed_ring base)
# What the trustee does with modules before and between their runs, and with what they make.
holdfast_room(trustee_modules DIR trustee/modules
  USES sealed sealed_ring sealed_formats agreement disclosure vault storage base
  LIBS Boost::json fmt::fmt)
# The server's configuration file, which the command line reads too.
holdfast_room(config DIR workdir/config USES sealed sealed_ring agreement base LIBS Boost::url fmt::fmt)
holdfast_room(fetch USES base LIBS CURL::libcurl OpenSSL::SSL OpenSSL::Crypto Boost::json fmt::fmt)
# Signing people in at somebody else's; what is done with who they are is not its concern.
holdfast_room(openid DIR server/openid USES fetch base LIBS PkgConfig::cjose Boost::json Boost::url OpenSSL::Crypto)
holdfast_room(verify DIR audit/verify
  USES ledger agreement evidence_formats fetch base
  LIBS Threads::Threads Boost::json fmt::fmt)
holdfast_room(report DIR audit/report
  USES findings analysis verify ledger agreement provenance evidence_formats base
  LIBS Boost::json fmt::fmt)
holdfast_room(page DIR audit/page
  USES findings analysis report verify ledger agreement evidence_formats base
  LIBS Boost::json fmt::fmt)
include(${CMAKE_CURRENT_SOURCE_DIR}/audit/page/files.cmake)
# A table's rows on their way to an import.
holdfast_room(importer_table DIR importer/table
  USES written disclosure agreement base
  LIBS PkgConfig::icu Boost::json csv PkgConfig::zip PkgConfig::expat ZLIB::ZLIB fmt::fmt)
# Rows that wait until the people whom they reference are stored.
holdfast_room(importer_deferred DIR importer/deferred
  USES importer_table base
  LIBS OpenSSL::Crypto Boost::json fmt::fmt)
# A live database as the source of an import, a draft or a mirror.
holdfast_room(importer_postgres DIR importer/postgres
  USES importer_table written disclosure agreement base
  LIBS PkgConfig::pq PkgConfig::sodium fmt::fmt)
holdfast_room(importer_mysql DIR importer/mysql
  USES importer_postgres base
  LIBS PkgConfig::mariadb Boost::url fmt::fmt)
holdfast_room(importer_sql DIR importer/sql USES importer_mysql importer_postgres base LIBS Boost::json fmt::fmt)
# Proposes an agreement for existing tables.
holdfast_room(importer_draft DIR importer/draft
  USES importer_sql importer_mysql importer_postgres importer_table written disclosure agreement base
  LIBS PkgConfig::utf8proc Boost::json fmt::fmt)
holdfast_room(importer_observe DIR importer/observe USES importer_draft importer_sql importer_mysql base
  LIBS Boost::headers fmt::fmt)
# Confined workloads: the gateway's parsers and counters, images, and the sandbox.
holdfast_room(workload_filter DIR workload/filter USES base)
holdfast_room(workload_manifests DIR workload/manifests USES provenance base LIBS yaml-cpp Boost::json fmt::fmt)
holdfast_room(workload_databases DIR workload/databases USES provenance base LIBS ZLIB::ZLIB Boost::json fmt::fmt)
holdfast_headers(workload_host DIR workload/host USES protocol base)
holdfast_room(workload_image DIR workload/image
  USES provenance base
  LIBS Boost::json ZLIB::ZLIB PkgConfig::zstd fmt::fmt)
if(NOT HOLDFAST_FUZZ)
  # holdfast_program(sealed_worker DIR sealed/worker USES sealed_ring sealed_formats)
  add_subdirectory(sealed/worker)
  # g++ does not see that Asio's coroutine frames come from Asio's own allocator.
  add_compile_options(-Wno-mismatched-new-delete)
  if(RADOS_LIBRARY AND RADOS_INCLUDE)
    holdfast_room(storage_rados PLAIN DIR storage/rados
      USES storage_rados_library storage base
      LIBS rados PkgConfig::sodium Boost::json fmt::fmt
      TESTS_USE storage_rocksdb
      SUITES storage/conformance_test.cc storage/conformance_log_test.cc storage/conformance_shared_test.cc
        storage/conformance_copy_test.cc)
    include(${CMAKE_CURRENT_SOURCE_DIR}/storage/rados/library.cmake)
  endif()
else()
  # No fuzzer links the libraries below, and without optimisation they compile in much less time.
  add_compile_options(-O0 -fno-sanitize-coverage=${HOLDFAST_COVERAGE})
endif()
holdfast_room(trustee_loops DIR trustee/loops
  USES sealed sealed_ring evidence evidence_formats vault storage base
  LIBS Boost::headers Threads::Threads)
holdfast_room(trustee_backup DIR trustee/backup USES storage base LIBS Boost::json fmt::fmt)
# The backup that leaves the machine.
holdfast_room(trustee_place DIR trustee/place USES escrow evidence evidence_formats storage base LIBS Boost::url fmt::fmt)
holdfast_room(trustee FOLDERS read write files rights governance jobs upkeep workloads custody
  USES protocol findings escrow ingest workload_manifests trustee_backup trustee_place trustee_loops trustee_modules sealed sealed_ring sealed_formats
    provenance analysis agreement ledger written disclosure vault evidence evidence_formats storage base
  LIBS Boost::headers Boost::json PkgConfig::zip fmt::fmt Threads::Threads)
# An app's uploads, in folders and S3 buckets.
holdfast_room(mirror_stores DIR mirror/stores USES fetch base LIBS PkgConfig::expat OpenSSL::Crypto Boost::url fmt::fmt)
# Follows an app's database. It uses the server's row parser to compare values.
holdfast_room(mirror FOLDERS source residue state sync erasure rights postgres mysql
  USES protocol mirror_stores importer_draft importer_sql importer_mysql importer_postgres importer_table written ingest fetch agreement base
  LIBS PkgConfig::icu Boost::headers ZLIB::ZLIB PkgConfig::sqlite PkgConfig::utf8proc PkgConfig::sodium Boost::json fmt::fmt Threads::Threads)
# The certificate authority and invitations, for the server and the command line.
holdfast_room(pki DIR workdir/pki USES config agreement base LIBS OpenSSL::Crypto Boost::json fmt::fmt)
holdfast_room(server FOLDERS http routes files console cluster
  USES protocol findings pki config openid fetch trustee trustee_loops trustee_modules sealed analysis agreement vault evidence
    evidence_formats storage base
  LIBS PkgConfig::archive Boost::headers Boost::json Boost::url OpenSSL::SSL ZLIB::ZLIB prometheus-cpp::core
    spdlog::spdlog fmt::fmt Threads::Threads)
if(TARGET server)
  if(Boost_VERSION VERSION_GREATER_EQUAL 1.83)
    # In Boost 1.83, Beast's field.hpp uses std::uint32_t without including <cstdint>.
    target_compile_options(server PRIVATE "SHELL:-include cstdint")
  endif()
  include(${CMAKE_CURRENT_SOURCE_DIR}/server/openapi.cmake)
  include(${CMAKE_CURRENT_SOURCE_DIR}/server/console/console.cmake)
endif()
# Has a server's checkpoints cosigned by them.
holdfast_room(witness_rounds DIR audit/witness/rounds
  USES evidence evidence_formats fetch base
  LIBS Threads::Threads
  TESTS_USE witness storage)
# What strangers run, who see to it that a log shows one history: small, so that an overseer can read it.
holdfast_room(witness DIR audit/witness
  USES ledger agreement evidence_formats base
  LIBS Boost::headers Threads::Threads)
holdfast_room(workload_sandbox DIR workload/sandbox
  USES workload_image workload_host provenance base
  LIBS Boost::json fmt::fmt Threads::Threads)
holdfast_room(workload_review DIR workload/review
  USES workload_image protocol provenance base
  LIBS PkgConfig::archive Boost::headers Boost::json fmt::fmt Threads::Threads)
holdfast_room(workload_cluster DIR workload/cluster
  USES workload_manifests workload_image workload_host provenance base
  LIBS Boost::json fmt::fmt Threads::Threads)
holdfast_room(workload_https DIR workload/https
  USES workload_sandbox workload_host agreement base
  LIBS OpenSSL::Crypto fmt::fmt)
holdfast_room(workload_load DIR workload/load
  USES workload_image workload_databases workload_filter workload_host provenance base
  LIBS PkgConfig::archive Boost::json fmt::fmt)
holdfast_room(workload FOLDERS gateway snapshots exec
  USES workload_https workload_cluster workload_manifests workload_sandbox workload_image workload_host workload_filter
    workload_databases workload_load protocol ledger evidence_formats agreement provenance base
  LIBS Boost::headers Boost::json OpenSSL::SSL OpenSSL::Crypto fmt::fmt Threads::Threads)
# An installation's directory, the client for its server, and its store.
holdfast_room(workdir DIR workdir USES pki config fetch vault agreement base LIBS Boost::json fmt::fmt)
holdfast_room(workdir_store DIR workdir/store
  USES workdir config vault evidence storage_rados_library storage_rocksdb storage_local storage base
  LIBS fmt::fmt)
# The gateway's calls to the server, its settings, and the workload file.
holdfast_room(workload_client DIR workload/client FOLDERS compose
  USES workload workload_cluster workload_databases workload_manifests workload_sandbox workload_image workload_host workload_review workdir config fetch
    protocol agreement mirror importer_sql importer_mysql importer_postgres provenance base
  LIBS PkgConfig::archive Boost::headers Boost::json fmt::fmt)
# A server's start, elections and retirement.
holdfast_room(server_lifecycle DIR server/lifecycle
  USES server trustee trustee_place workdir_store storage_rocksdb workdir config witness_rounds keys pkcs11 escrow sealed vault evidence
    evidence_formats storage base
  LIBS PkgConfig::systemd OpenSSL::SSL Boost::headers Boost::json fmt::fmt Threads::Threads)
holdfast_room(doctor DIR server/doctor
  USES workdir_store workdir pki server trustee report keys pkcs11 config fetch sealed sealed_ring ledger vault evidence
    evidence_formats agreement trustee_backup storage_rocksdb storage_local storage base
  LIBS OpenSSL::SSL Boost::headers Boost::json fmt::fmt)
# The overseer's monitor.
holdfast_room(watch DIR audit/watch
  USES findings analysis report verify fetch ledger agreement evidence_formats base
  LIBS Boost::json fmt::fmt Threads::Threads)
# Checked copies of a log.
holdfast_room(log_copy DIR audit/log_copy USES verify ledger agreement evidence_formats base LIBS fmt::fmt)
# What keyholders and a successor do: fetching a copy, rehearsing a recovery, and taking over.
holdfast_room(succession
  USES provenance workload_host log_copy workdir_store workdir trustee trustee_place escrow verify keys pkcs11 pki config fetch ledger vault
    server openid workload_https evidence evidence_formats agreement storage_rocksdb storage base
  LIBS Boost::headers Boost::json Boost::url OpenSSL::SSL OpenSSL::Crypto fmt::fmt)
holdfast_room(importer_upload DIR importer/upload USES importer_table workdir fetch ledger base LIBS fmt::fmt Threads::Threads)
holdfast_room(dev
  USES workload_client workload workload_databases workload_sandbox workload_image mirror importer_draft importer_table
    importer_observe importer_sql protocol workdir config sealed_formats provenance analysis disclosure agreement base
  LIBS Boost::json fmt::fmt Threads::Threads)
holdfast_room(cli_frame DIR cli/frame USES pki workdir config fetch base LIBS CLI11::CLI11 Boost::json fmt::fmt)
holdfast_room(cli_evidence DIR cli/evidence
  USES cli_frame workdir log_copy verify ledger agreement evidence_formats base
  LIBS CLI11::CLI11 fmt::fmt)
holdfast_room(cli_commands DIR cli/commands FOLDERS agreement dev modules workloads data orders audit admin custody
  USES protocol dev importer_upload findings watch succession doctor log_copy workdir_store escrow ingest mirror pki keys pkcs11 typegen workload
    workload_client workload_load workload_review workload_cluster workload_databases workload_manifests workload_sandbox workload_image workload_host workload_filter
    config witness witness_rounds cli_frame cli_evidence importer_deferred importer_draft importer_postgres
    importer_sql importer_mysql importer_observe
    importer_table workdir page report sealed_formats provenance sealed sealed_ring server server_lifecycle trustee
    trustee_backup trustee_modules trustee_place verify fetch ledger vault evidence evidence_formats analysis disclosure agreement
    storage_rados_library storage_rocksdb storage_local storage base
  LIBS CLI11::CLI11 PkgConfig::systemd OpenSSL::SSL OpenSSL::Crypto Boost::headers Boost::json Boost::url spdlog::spdlog
    fmt::fmt Threads::Threads)
holdfast_room(cli USES cli_commands cli_frame importer_postgres base LIBS CLI11::CLI11 Boost::json fmt::fmt)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/cli/main.cc)
  add_executable(holdfast cli/main.cc)
  target_link_libraries(holdfast PRIVATE cli)
  # The linker keeps the first copy of an inline function, so the request path comes before the libraries that are built
  # for size.
  foreach(library server trustee vault evidence ledger disclosure)
    target_link_options(holdfast PRIVATE "LINKER:--whole-archive,$<TARGET_FILE:${library}>,--no-whole-archive")
  endforeach()
  set_target_properties(holdfast PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  # An installation has GCC's runtime libraries there. A path that CMake rewrote at installation would be padded with
  # colons until then, and the loader would search the working directory.
  set_target_properties(holdfast PROPERTIES INSTALL_RPATH $ORIGIN/../lib/holdfast BUILD_WITH_INSTALL_RPATH ON)
  # Each start hashes the program's file, and debug information is four fifths of it. Function names stay in the
  # program.
  if(HOLDFAST_HARDEN)
    add_custom_command(TARGET holdfast POST_BUILD
      COMMAND ${CMAKE_OBJCOPY} --only-keep-debug $<TARGET_FILE:holdfast> ${CMAKE_BINARY_DIR}/holdfast.debug
      COMMAND ${CMAKE_OBJCOPY} --strip-debug $<TARGET_FILE:holdfast> VERBATIM)
  elseif(HOLDFAST_FUZZ)
    # The sanitizers add 40 MB of relocations, which each start of a position-independent program would apply.
    target_link_options(holdfast PRIVATE -no-pie LINKER:--compress-debug-sections=zlib)
  elseif(HOLDFAST_QUICK AND NOT HOLDFAST_SANITIZE)
    # The names of unoptimised functions are half of the file. The `dev` preset is for debugging, and a sanitizer needs
    # the names for its reports and suppressions.
    target_link_options(holdfast PRIVATE LINKER:--strip-all)
  endif()
endif()
if(HOLDFAST_FUZZ)
  # These libraries parse nothing from the network, and their tests take longest under sanitizers. There, they wait for
  # `make test-full`.
  set_property(TEST analysis evidence report storage_rocksdb_0 storage_rocksdb_1 storage_rocksdb_2 storage_rocksdb_3
    APPEND PROPERTY LABELS full)
endif()
if(HOLDFAST_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT HOLDFAST_SANITIZE)
  include(CompileTime)
elseif(HOLDFAST_QUICK)
  include(CompileTimeClang)
endif()
