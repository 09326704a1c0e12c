#!/usr/bin/env bash
# quick_package.sh SOURCE PROGRAMS OUT.deb packages unoptimised programs for a test, by the rules in SOURCE/packaging.
# The quick build leaves those rules out, so a small project includes them, with targets that stand for the finished programs.
set -euo pipefail
umask 022
source=$(realpath "$1") programs=$(realpath "$2") out=$(realpath -m "$3")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
ln -s "$source"/{packaging,examples,src,bench,console,sdk,tests} .
cp -r "$source"/{docs,rules,NOTICE,README.md,CHANGELOG.md} .
echo 'int main() {}' >empty.c
grep -E '^(cmake_minimum_required|project)\(' "$source/CMakeLists.txt" >CMakeLists.txt
cat >>CMakeLists.txt <<'END'
foreach(name holdfast holdfast-sealed-worker)
  add_executable(${name} empty.c)
  add_custom_command(TARGET ${name} POST_BUILD COMMAND cp ${PROGRAMS}/${name} $<TARGET_FILE:${name}> VERBATIM)
endforeach()
set(CPACK_COMPONENTS_ALL Unspecified)  # The rules of 0.5.0 need this without the engine for Ceph.
add_subdirectory(packaging)
END
cmake -G Ninja -B build -D PROGRAMS="$programs" >/dev/null
cmake --build build
(cd build && cpack -G DEB -D CPACK_DEBIAN_COMPRESSION_TYPE=none)
mv build/holdfast_*.deb "$out"
