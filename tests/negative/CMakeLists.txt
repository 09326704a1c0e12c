# Programs with one bug each, which the tests must find: the true source with a patch, so that it holds no switches.
find_program(HOLDFAST_PATCH NAMES patch REQUIRED)

add_custom_target(mutants)
add_library(negative_main OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/src/cli/main.cc)
target_link_libraries(negative_main PRIVATE cli)
holdfast_use_precompiled(cli negative_main)

# holdfast_mutant(name room file...)
#
# <name>.patch on files of src/ that lie in one room. The patched objects go before the archives and define all that the
# archives' members of the same names do, so those are not pulled in: a bug costs a compilation a file and one link.
function(holdfast_mutant name room)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/${name})
  set(patch ${CMAKE_CURRENT_SOURCE_DIR}/${name}.patch)
  list(TRANSFORM ARGN PREPEND ${folder}/ OUTPUT_VARIABLE patched)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE originals)
  add_custom_command(OUTPUT ${patched}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/apply.sh ${CMAKE_SOURCE_DIR} ${patch} ${folder} ${ARGN}
    DEPENDS ${originals} ${patch} ${CMAKE_CURRENT_SOURCE_DIR}/apply.sh
    COMMENT "Putting the bug ${name} into a copy of ${ARGN}" VERBATIM)
  add_executable(holdfast_${name} EXCLUDE_FROM_ALL ${patched} $<TARGET_OBJECTS:negative_main>)
  get_target_property(libraries ${room} LINK_LIBRARIES)
  target_link_libraries(holdfast_${name} PRIVATE cli ${libraries})
  target_link_options(holdfast_${name} PRIVATE -Wl,--strip-all)  # That is most of the file, which each start hashes.
  set_target_properties(holdfast_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/bin)
  holdfast_use_precompiled(plan holdfast_${name})
  add_dependencies(mutants holdfast_${name})
  set_property(GLOBAL APPEND PROPERTY HOLDFAST_MUTANTS ${name})
endfunction()

# g++ does not see that Asio's coroutine frames come from Asio's own allocator.
add_compile_options(-Wno-mismatched-new-delete)

holdfast_mutant(release-before-record trustee src/trustee/read/exit.cc)
holdfast_mutant(acknowledge-before-sync storage_journal src/storage/journal/journal.cc)
holdfast_mutant(checkpoint-before-durable evidence src/evidence/committer.cc src/evidence/checkpoints.cc)
holdfast_mutant(token-key-shared disclosure src/disclosure/token.cc)
holdfast_mutant(limit-not-persisted ledger src/ledger/limits/spending.cc)
holdfast_mutant(retention-skipped vault src/vault/lifecycle/sweep.cc)
holdfast_mutant(expired-released vault src/vault/records/reading.cc)
holdfast_mutant(nonce-reused-after-restart vault src/vault/keys/cipher.cc)
holdfast_mutant(form-not-applied disclosure src/disclosure/form.cc)
holdfast_mutant(form-not-applied-nor-inspected disclosure src/disclosure/form.cc src/disclosure/inspect.cc)
holdfast_mutant(restriction-ignored ledger src/ledger/rules.cc)
holdfast_mutant(choices-ignored ledger src/ledger/subjects/choices.cc)
holdfast_mutant(erasure-without-shredding vault src/vault/keys/key_tree_shred.cc)
holdfast_mutant(record-keys-bypass-prohibitions agreement src/agreement/checks/channels.cc)
holdfast_mutant(hidden-reference-not-a-channel agreement src/agreement/checks/channels.cc)
holdfast_mutant(writes-confirm-only-unique-values agreement src/agreement/checks/channels.cc)
holdfast_mutant(export-not-a-disclosure ledger src/ledger/subjects/disclosed.cc)
holdfast_mutant(doubted-id-not-withheld mirror src/mirror/server_report.cc)
holdfast_mutant(erasure-not-repeated mirror src/mirror/erasure/erasures.cc)
holdfast_mutant(finished-task-forgotten workload_sandbox src/workload/sandbox/pod.cc)
holdfast_mutant(expiry-frees-shared-pieces trustee src/trustee/workloads/snapshots.cc)
holdfast_mutant(killed-container-not-restarted workload_sandbox src/workload/sandbox/pod.cc)
holdfast_mutant(view-after-pause workload src/workload/snapshots/saver.cc)
holdfast_mutant(files-after-mirror workload src/workload/snapshots/saver.cc)
holdfast_mutant(gap-misplaced verify src/audit/verify/auditor.cc)
holdfast_mutant(unconfirmed-end-stays-open ledger src/ledger/governance/staff_rights.cc)

get_property(mutants GLOBAL PROPERTY HOLDFAST_MUTANTS)
list(JOIN mutants "," names)
add_test(NAME negative
  COMMAND ${CMAKE_SOURCE_DIR}/tests/in_memory.sh ${HOLDFAST_PYTHON} -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_negative.py)
set_tests_properties(negative PROPERTIES LABELS "pytest;full" TIMEOUT 3600 COST 100
  ENVIRONMENT "${environment};HOLDFAST_MUTANTS=${CMAKE_CURRENT_BINARY_DIR}/bin;HOLDFAST_MUTANT_NAMES=${names}")
