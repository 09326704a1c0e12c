# Debian's hardening flags for this release and architecture (dpkg-buildflags(1), hardening=+all).
find_program(HOLDFAST_BUILDFLAGS dpkg-buildflags)
if(NOT HOLDFAST_BUILDFLAGS)
  message(WARNING "dpkg-buildflags is missing, so this build is not hardened; install dpkg-dev")
  return()
endif()

# The preset decides on optimisation and debug information. A flag that names this folder would defeat the compiler cache.
function(holdfast_buildflags name out)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env DEB_BUILD_MAINT_OPTIONS=hardening=+all ${HOLDFAST_BUILDFLAGS} --get ${name}
    OUTPUT_VARIABLE flags COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND "${flags}")
  list(FILTER flags EXCLUDE REGEX "^-[gO]|-prefix-map=")
  set(${out} ${flags} PARENT_SCOPE)
endfunction()

holdfast_buildflags(LDFLAGS link_flags)
add_link_options(${link_flags})
# These flags bind all symbols at startup, so calls into libraries can skip the stubs for lazy binding.
add_compile_options(-fno-plt)
# _FORTIFY_SOURCE needs optimisation, and an unoptimised build is not for shipping.
if(NOT CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES "-O0")
  holdfast_buildflags(CPPFLAGS preprocessor_flags)
  holdfast_buildflags(CXXFLAGS compile_flags)
  add_compile_options(${preprocessor_flags} ${compile_flags})
endif()
