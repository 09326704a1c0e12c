# What no room's own test can show: the built program over real sockets, its crashes, and the papers beside the code.
# levels.py selects by these labels: `pytest` suites are divided by quick.txt, and any other suite is in `make test` unless it has `more`.
find_program(HOLDFAST_PYTHON NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

# holdfast_pytest(name path [ON_DISK]): in memory, if not told otherwise. The bound is for what hangs: a slow disk and
# others' work beside it make none fail.
function(holdfast_pytest name path)
  set(place ${CMAKE_CURRENT_SOURCE_DIR}/in_memory.sh)
  if(ON_DISK IN_LIST ARGN)
    set(place)
  endif()
  if(HOLDFAST_FUZZ)
    list(APPEND place ${CMAKE_CURRENT_SOURCE_DIR}/sanitized.sh)
  endif()
  add_test(NAME ${name} COMMAND ${place} ${HOLDFAST_PYTHON} -m pytest -q -p no:cacheprovider
    ${CMAKE_CURRENT_SOURCE_DIR}/${path})
  set_tests_properties(${name} PROPERTIES LABELS pytest TIMEOUT 3600 ENVIRONMENT "${environment}")
endfunction()

set(environment HOLDFAST_BINARY=$<TARGET_FILE:holdfast> PYTHONDONTWRITEBYTECODE=1)
if(HOLDFAST_QUICK)
  list(APPEND environment HOLDFAST_QUICK_BUILD=1)
endif()

if(HOLDFAST_FUZZ)
  # The code that faces the network runs again in the sanitized program: the server, the trustee, pki, the gateway and the mirror.
  foreach(test network/hostile_requests network/hostile_tls network/certificates operations/enrolment reads/disclosure writes/deposit
               writes/write_stream files/files workloads/workload_gateway imports/mirror custody/succession)
    string(REPLACE / /test_ file ${test})
    get_filename_component(name ${test} NAME)
    holdfast_pytest(e2e_${name} e2e/${file}.py)
  endforeach()
  set_property(TEST e2e_mirror e2e_succession APPEND PROPERTY LABELS full)
  set_tests_properties(e2e_workload_gateway e2e_write_stream e2e_enrolment PROPERTIES COST 200)
  return()
endif()

if(NOT HOLDFAST_SANITIZE)
  list(APPEND environment HOLDFAST_FAULTY_FS=$<TARGET_FILE:faulty_fs>)
endif()
holdfast_pytest(schema schema/test_agreement_schema.py)
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} e2e/*/test_*.py console/test_*.py)
foreach(file ${files})
  get_filename_component(stem ${file} NAME_WE)
  string(REPLACE "test_" "" stem ${stem})
  string(REGEX MATCH "^[^/]+" folder ${file})
  holdfast_pytest(${folder}_${stem} ${file})
endforeach()
# With HOLDFAST_FULL=1, it runs 200 seeds of each test on two engines.
set_tests_properties(e2e_mirror_random PROPERTIES TIMEOUT 14400)
# tests/e2e/softhsm.py expects it in the folder tests of the build that it tests.
add_library(token_shim SHARED fault/token_shim.cc)
target_compile_features(token_shim PRIVATE cxx_std_20)
target_include_directories(token_shim SYSTEM PRIVATE ${p11kit_INCLUDE_DIRS})
target_link_libraries(token_shim PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(token_shim PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
holdfast_pytest(released released)
holdfast_pytest(description node)
holdfast_pytest(clients sdk)
# console/test_verdicts.py runs this program, and expects it in the folder tests of the build that it tests.
add_executable(write_evidence_cases console/write_evidence_cases.cc)
target_link_libraries(write_evidence_cases PRIVATE verify Boost::json fmt::fmt)
target_compile_options(write_evidence_cases PRIVATE -O0)
holdfast_use_precompiled(plan write_evidence_cases)
set_target_properties(write_evidence_cases PROPERTIES EXCLUDE_FROM_ALL ON RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(more_tests write_evidence_cases)
holdfast_pytest(fault_crash fault/test_crash.py)
set_property(TEST fault_crash APPEND PROPERTY ENVIRONMENT TMPDIR=/var/tmp)  # the whole server on a disk
# The preloaded library replaces malloc, as the sanitizers do: it goes with the plain builds only.
if(NOT HOLDFAST_SANITIZE)
  add_library(faulty_fs SHARED fault/faulty_fs.cc)
  target_compile_features(faulty_fs PRIVATE cxx_std_20)
  target_link_libraries(faulty_fs PRIVATE ${CMAKE_DL_LIBS})
  # With this seed, 48 runs include every kind of fault.
  add_test(NAME fault_campaign
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/in_memory.sh ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/fault/campaign.py
      --runs 48 --seed 1 --keep ${CMAKE_BINARY_DIR}/findings)
  # One run for each step of a handover.
  add_test(NAME fault_handover
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/in_memory.sh ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/fault/handover.py --runs 5 --seed 1)
  holdfast_pytest(fault_life fault/life)
  holdfast_pytest(fault_memory fault/test_memory.py)
  holdfast_pytest(fault_first_start fault/test_first_start.py)
  holdfast_pytest(fault_clock fault/test_clock.py)
  holdfast_pytest(fault_social fault/test_social_faults.py)
  holdfast_pytest(fault_files fault/test_file_faults.py)
  holdfast_pytest(fault_copies fault/test_copy_faults.py)
  set_tests_properties(fault_campaign PROPERTIES TIMEOUT 7200 PROCESSORS 2 COST 300)
  set_tests_properties(fault_campaign fault_handover PROPERTIES LABELS more ENVIRONMENT "${environment}")
  set_property(TEST fault_campaign fault_handover fault_first_start fault_clock fault_files APPEND PROPERTY LABELS full)
  add_subdirectory(negative)
endif()
if(HOLDFAST_HARDEN)
  # One test, since its files share a package that takes long to make, and one changes what is installed while the other sees it.
  holdfast_pytest(package packaging ON_DISK)
  set_tests_properties(package PROPERTIES COST 200)
endif()
# Campaigns and long tours wait for `make test-full`.
set_property(TEST e2e_two_worlds e2e_flood e2e_demo_tour e2e_demo_app_files e2e_demo_app_social APPEND PROPERTY LABELS full)
# The long ones begin first, so that no core is idle at the end.
set_tests_properties(clients e2e_rados PROPERTIES COST 200)
set_tests_properties(released PROPERTIES COST 100)
add_test(NAME demo_succession COMMAND ${CMAKE_SOURCE_DIR}/examples/succession/demo.sh ${CMAKE_BINARY_DIR})
set_tests_properties(demo_succession PROPERTIES LABELS more)
holdfast_pytest(checks test_checks.py)
add_test(NAME includes COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/includes.py)
add_test(NAME error_codes COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/error_codes.py)
add_test(NAME links COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/links.py)
