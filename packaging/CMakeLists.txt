# What is installed beside programs and libraries. scripts/package makes release files of all of it.
if(NOT CAUSALCHECK_INSTALL)
  return()
endif()

# The program writes its own manual pages, so they know every command and flag.
if(NOT CMAKE_CROSSCOMPILING)
  set(pages ${CMAKE_CURRENT_BINARY_DIR}/man1)
  install(CODE "execute_process(COMMAND \"$<TARGET_FILE:causalcheck>\" manual-pages \"${pages}\"
    COMMAND_ERROR_IS_FATAL ANY)")
  install(DIRECTORY ${pages} TYPE MAN FILES_MATCHING PATTERN "*.1")
endif()

set(data ${CMAKE_INSTALL_DATADIR})
install(FILES completion/causalcheck.bash DESTINATION ${data}/bash-completion/completions RENAME causalcheck)
install(FILES completion/causalcheck.zsh DESTINATION ${data}/zsh/site-functions RENAME _causalcheck)
install(FILES completion/causalcheck.fish DESTINATION ${data}/fish/vendor_completions.d)

install(PROGRAMS ../recipes/slurm/causalcheck-slurm TYPE BIN)
install(DIRECTORY ../libraries/node ../libraries/python ../libraries/go ../libraries/rust ../adapters/support/servers/npm
        DESTINATION ${data}/causalcheck PATTERN target EXCLUDE PATTERN node_modules EXCLUDE PATTERN __pycache__ EXCLUDE)
install(FILES ../README.md ../CHANGELOG.md TYPE DOC)
install(DIRECTORY ../docs ../recipes TYPE DOC USE_SOURCE_PERMISSIONS)
