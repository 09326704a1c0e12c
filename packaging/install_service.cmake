# The units and the environment of the first. They name the program where it goes, and /etc belongs to the prefix /usr alone: under another
# one nothing outside of it is written. A package is put together below a folder of its own, which then ends in /usr.
if(CMAKE_INSTALL_PREFIX MATCHES "^(.*)/usr/?$")
  set(prefix /usr)
  set(etc /etc)
  set(etc_here ${CMAKE_MATCH_1}/etc)
else()
  set(prefix ${CMAKE_INSTALL_PREFIX})
  set(etc ${prefix}/etc)
  set(etc_here ${etc})
endif()
foreach(name holdfast holdfast-backup holdfast-certificates holdfast-escrow holdfast-mirror holdfast-watch holdfast-witness "holdfast-workload@")
  file(READ ${systemd}/${name}.service unit)
  string(REPLACE /usr/bin/ ${prefix}/bin/ unit "${unit}")
  string(REPLACE /etc/ ${etc}/ unit "${unit}")
  file(WRITE ${made}/${name}.service "${unit}")
  file(INSTALL ${made}/${name}.service DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system)
endforeach()
file(INSTALL ${systemd}/holdfast-backup.timer ${systemd}/holdfast-certificates.timer ${systemd}/holdfast-escrow.timer
  DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system)
file(INSTALL ${systemd}/holdfast.default DESTINATION ${etc_here}/default RENAME holdfast
  PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ)
file(INSTALL ${systemd}/../debian/needrestart.conf DESTINATION ${etc_here}/needrestart/conf.d RENAME holdfast.conf
  PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
