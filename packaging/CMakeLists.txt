# What `cmake --install` and the .deb contain. Man pages and completions come out of the program itself.
include(GNUInstallDirs)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(CPACK_PACKAGE_CONTACT "The authors of Holdfast <holdfast@holdfast.example>")
# A native package's changelog.gz has Debian's format, and release notes are NEWS.gz (Debian Policy 4.4 and 12.7).
# The date in changelog.in is also the date of every packaged file. Set it for each release.
configure_file(debian/changelog.in changelog @ONLY)
add_custom_command(OUTPUT ${generated}/stamp
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${generated}
  COMMAND $<TARGET_FILE:holdfast> manual ${generated}/man1
  COMMAND $<TARGET_FILE:holdfast> completion bash > ${generated}/holdfast.bash
  COMMAND $<TARGET_FILE:holdfast> completion zsh > ${generated}/holdfast.zsh
  COMMAND $<TARGET_FILE:holdfast> completion fish > ${generated}/holdfast.fish
  COMMAND gzip -9nr ${generated}/man1
  COMMAND gzip -9nc ${CMAKE_SOURCE_DIR}/CHANGELOG.md > ${generated}/NEWS.gz
  COMMAND gzip -9nc ${CMAKE_CURRENT_BINARY_DIR}/changelog > ${generated}/changelog.gz
  COMMAND ${CMAKE_COMMAND} -E touch ${generated}/stamp
  DEPENDS holdfast ${CMAKE_SOURCE_DIR}/CHANGELOG.md ${CMAKE_CURRENT_BINARY_DIR}/changelog
  COMMENT "Man pages and completions" VERBATIM)
add_custom_target(packaged_files ALL DEPENDS ${generated}/stamp)

# The engine for Ceph in a package of its own, so that one machine with RocksDB needs nothing of Ceph.
if(TARGET holdfast_rados)
  install(TARGETS holdfast_rados LIBRARY DESTINATION lib/holdfast COMPONENT rados)
  install(FILES debian/copyright ${generated}/changelog.gz DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/holdfast-rados COMPONENT rados)
  add_dependencies(packaged_files holdfast_rados)
  set(CPACK_COMPONENT_RADOS_DESCRIPTION "Ceph storage engine for Holdfast
This library lets Holdfast store the trustee's data in a pool of a Ceph
cluster. Set 'store: rados' in holdfast.yaml to use it.")
endif()
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_NAME holdfast)
set(CPACK_DEBIAN_RADOS_PACKAGE_NAME holdfast-rados)
set(CPACK_DEBIAN_RADOS_PACKAGE_DEPENDS "holdfast (= ${PROJECT_VERSION})")

# Installing builds nothing: `make deb` builds what a package holds, and not the tests.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON PARENT_SCOPE)
set(documents ${CMAKE_INSTALL_DATADIR}/doc/holdfast)
install(TARGETS holdfast)
install(TARGETS holdfast-sealed-worker DESTINATION libexec/holdfast)
add_dependencies(packaged_files holdfast-sealed-worker)
# Debian's own versions of these are older than the compiler.
foreach(name libstdc++.so.6 libgcc_s.so.1 libatomic.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name}
    OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${library} library)
  add_custom_command(OUTPUT ${name} COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${name} ${library} DEPENDS ${library} VERBATIM)
  target_sources(packaged_files PRIVATE ${name})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name} DESTINATION lib/holdfast)
endforeach()
install(DIRECTORY ${generated}/man1/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${generated}/holdfast.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME holdfast)
install(FILES ${generated}/holdfast.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _holdfast)
install(FILES ${generated}/holdfast.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(CODE "set(systemd \"${CMAKE_CURRENT_SOURCE_DIR}/systemd\")\nset(made \"${CMAKE_CURRENT_BINARY_DIR}/service\")")
install(SCRIPT install_service.cmake)
install(FILES debian/copyright ${CMAKE_SOURCE_DIR}/NOTICE ${generated}/changelog.gz ${generated}/NEWS.gz ${CMAKE_SOURCE_DIR}/README.md
  DESTINATION ${documents})
install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs/ DESTINATION ${documents}/docs)
# The manual links to these for details.
file(GLOB_RECURSE readmes CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/src/README.md)
foreach(readme ${readmes} bench/README.md console/README.md sdk/python/README.md sdk/typescript/README.md
    tests/README.md tests/fault/README.md tests/negative/README.md)
  cmake_path(GET readme PARENT_PATH folder)
  install(FILES ${CMAKE_SOURCE_DIR}/${readme} DESTINATION ${documents}/${folder})
endforeach()
install(DIRECTORY ${CMAKE_SOURCE_DIR}/rules/ DESTINATION ${CMAKE_INSTALL_DATADIR}/holdfast/rules FILES_MATCHING PATTERN *.yaml)
install(FILES holdfast.yaml ${CMAKE_SOURCE_DIR}/examples/shortvideo/agreement.yaml.in grafana/holdfast.json
  prometheus/alerts.yaml prometheus/mirror-alerts.yaml prometheus/watch-alerts.yaml prometheus/workload-alerts.yaml
  systemd/workload.conf DESTINATION ${documents}/examples)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "personal-data vault with a verifiable audit log")
set(CPACK_DEBIAN_UNSPECIFIED_DESCRIPTION "Holdfast stores personal data with a trustee and releases it only as a signed
agreement allows. The agreement specifies which fields are released and in
which form, such as masked, generalised or tokenised. Each release is recorded
in an append-only audit log before any data is sent, and anyone can verify the
log independently.
.
A single program provides the trustee's server, the command-line client and
the verifier.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${CMAKE_CURRENT_BINARY_DIR})
# procps has /bin/kill, with which the unit reloads. Mail relays, witnesses and OpenID providers are checked against ca-certificates.
# `import --timezone` reads tzdata.
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_DEPENDS "adduser, ca-certificates, procps, tzdata")
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_RECOMMENDS "chrony | time-daemon")
# Only a machine that runs workloads needs these.
file(STRINGS workload-packages.txt workload_packages REGEX "^[a-z]")
list(APPEND workload_packages skopeo)  # for Compose projects, and the deployer of a Kubernetes cluster
list(JOIN workload_packages ", " CPACK_DEBIAN_UNSPECIFIED_PACKAGE_SUGGESTS)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm ${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/conffiles)
# Reproducible packages: see docs/operate/install.md.
set(CPACK_HOLDFAST_CHANGELOG ${CMAKE_CURRENT_BINARY_DIR}/changelog)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/reproducible.cmake)
# Unless it is listed, CPack ignores the settings of a sole component: its dependencies and maintainer scripts.
get_cmake_property(CPACK_COMPONENTS_ALL COMPONENTS)
include(CPack)
