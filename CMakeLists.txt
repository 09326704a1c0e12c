cmake_minimum_required(VERSION 4.4)
project(holdfast VERSION 0.8.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Toolchain)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and the scan would prevent unity builds.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

set(HOLDFAST_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
option(HOLDFAST_FUZZ "Build the fuzz targets (clang only)" OFF)
option(HOLDFAST_UNITY "Compile a library's files together: a whole build is much faster, a changed file slower" OFF)
option(HOLDFAST_QUICK "Compile as quickly as possible: with clang, precompiled headers and no optimisation" OFF)
option(HOLDFAST_HARDEN "Build with Debian's hardening flags" OFF)

add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Werror=unused-result)
add_compile_definitions(_GLIBCXX_ASSERTIONS HOLDFAST_VERSION="${PROJECT_VERSION}")
# ccache gives the compiler paths that are relative to build/PRESET. This makes __FILE__ the same when ccache is disabled. Under ccache
# the option matches no path, so the presets leave it out of the cache key.
add_compile_options("-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/src/=../../src/")
if(HOLDFAST_QUICK)
  add_compile_definitions(HOLDFAST_QUICK_BUILD)
  # Programs and libraries share precompiled headers, so they need the same option here.
  set(CMAKE_CXX_COMPILE_OPTIONS_PIE -fPIC)
  # CMake would also name the header's source by its absolute path, and another clone would find nothing in the compiler cache.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
  if(NOT HOLDFAST_FUZZ)
    # Checking format strings takes a tenth of the compiler's time. Every other build checks them.
    add_compile_definitions(FMT_CONSTEVAL=)
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # It warns about std::string's branch for short strings when it moves one that it knows is long.
  add_compile_options(-Wno-array-bounds -Wno-stringop-overread)
  if(HOLDFAST_UNITY)
    # It takes what a .cc file keeps to itself for something from a header, since another file includes it here.
    add_compile_options(-Wno-subobject-linkage)
  endif()
else()
  # Designated initializers may omit members. `make test-warnings` has g++ check the same files.
  add_compile_options(-Wno-missing-designated-field-initializers -Wno-unknown-warning-option)
  if(HOLDFAST_UNITY)
    # Names of two files meet here that never do otherwise. g++ looks at the same files, and has no such doubt.
    add_compile_options(-Wno-shadow)
  endif()
endif()
if(HOLDFAST_SANITIZE)
  add_compile_options(-fsanitize=${HOLDFAST_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  if(HOLDFAST_SANITIZE MATCHES undefined)
    # Half of what the compiler would work, for what the address sanitizer finds too; the fuzzers look for what is misaligned.
    add_compile_options(-fno-sanitize=null,object-size,vptr,alignment,return,pointer-overflow)
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # The sanitizers' own branches make g++ doubt values that Boost.Beast's parser sets before it reads them.
    add_compile_options(-Wno-maybe-uninitialized)
    if(HOLDFAST_SANITIZE STREQUAL thread)
      # Asio has fences, which this sanitizer does not see; what they guard goes through a mutex as well.
      add_compile_options(-Wno-tsan)
    endif()
  endif()
  add_link_options(-fsanitize=${HOLDFAST_SANITIZE})
endif()
if(HOLDFAST_FUZZ)
  # This is the instrumentation of -fsanitize=fuzzer-no-link. In this form, libraries with and without it can share a precompiled header.
  set(HOLDFAST_COVERAGE inline-8bit-counters,indirect-calls,pc-table,trace-cmp)
  add_compile_options(-fsanitize-coverage=${HOLDFAST_COVERAGE} -fsanitize=address,undefined -fno-sanitize-recover=all
    -fno-sanitize=null,object-size,vptr,return)
  add_link_options(-fsanitize=address,undefined)
endif()
add_link_options(-fuse-ld=lld)
if(HOLDFAST_HARDEN)
  include(packaging/hardening.cmake)
endif()

# The program in bin/ looks for its rule packs where an installation has them.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/share/holdfast)
file(CREATE_LINK ${CMAKE_SOURCE_DIR}/rules ${CMAKE_BINARY_DIR}/share/holdfast/rules SYMBOLIC)

include(Dependencies)
include(Rooms)

enable_testing()
add_subdirectory(src)
if(HOLDFAST_FUZZ)
  add_subdirectory(fuzz)
else()
  add_subdirectory(examples/shortvideo)
  if(NOT HOLDFAST_QUICK)
    add_subdirectory(bench)
    add_subdirectory(packaging)
  endif()
endif()
add_subdirectory(tests)
