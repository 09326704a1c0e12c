# CPack runs this after it has staged and stripped the files, and before it archives them.

# CPack gives this time to every archive member. It comes from the sources, so a clone and a source archive agree on it.
execute_process(COMMAND dpkg-parsechangelog -l ${CPACK_HOLDFAST_CHANGELOG} -S Timestamp
  OUTPUT_VARIABLE timestamp OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set(ENV{SOURCE_DATE_EPOCH} ${timestamp})

# CPack takes a dpkg whose version is translated for an old one, and then writes other maintainer scripts.
set(ENV{LC_ALL} C.UTF-8)
unset(ENV{LANGUAGE})

execute_process(COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/normalize.py ${CPACK_TEMPORARY_DIRECTORY} COMMAND_ERROR_IS_FATAL ANY)
