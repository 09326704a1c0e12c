# Every build uses the C++ library of GCC 16 or newer, also those that clang compiles.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(HOLDFAST_GXX ${CMAKE_CXX_COMPILER})
else()
  find_program(HOLDFAST_GXX g++ REQUIRED)
endif()

function(holdfast_ask_gxx option out)
  execute_process(COMMAND ${HOLDFAST_GXX} ${option} OUTPUT_VARIABLE answer OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set(${out} ${answer} PARENT_SCOPE)
endfunction()

holdfast_ask_gxx(-dumpfullversion gcc_version)
if(gcc_version VERSION_LESS 16)
  message(FATAL_ERROR "Holdfast needs GCC 16 or newer, but ${HOLDFAST_GXX} is ${gcc_version}. Put a newer g++ first in PATH, and run 'make clean'.")
endif()

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # clang would take the distribution's GCC, which is older. clang-tidy needs the same option.
  holdfast_ask_gxx(-print-libgcc-file-name libgcc)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  file(REAL_PATH ${gcc_folder} gcc_folder)
  add_compile_options(--gcc-install-dir=${gcc_folder})
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()

# A GCC that was built for an old glibc, such as conda-forge's, times these waits by the wall clock. Setting that clock back would
# then prolong them. Debian's glibc has the calls for the steady clock.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1 _GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK=1 _GLIBCXX_USE_PTHREAD_RWLOCK_CLOCKLOCK=1)
