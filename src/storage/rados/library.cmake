# libholdfast-rados.so, beside the program: the whole room, which shows nothing but the two names in exports.map.
add_library(holdfast_rados MODULE ${CMAKE_BINARY_DIR}/empty_module.cc)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty_module.cc CONTENT "" @ONLY)
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/storage/rados/exports.map)
target_link_libraries(holdfast_rados PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,storage_rados>" rados)
target_link_options(holdfast_rados PRIVATE -Wl,--version-script=${exports})
add_dependencies(more_tests holdfast_rados)
set_property(TEST storage_rados APPEND PROPERTY LABELS more)
set_target_properties(storage_rados storage_rados_links holdfast_rados PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(more_tests storage_rados_links)
set_target_properties(holdfast_rados PROPERTIES OUTPUT_NAME holdfast-rados LINK_DEPENDS ${exports}
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
