add_subdirectory(render)
add_subdirectory(client)
add_subdirectory(views)
add_subdirectory(commands)

overwatch_library(cli SOURCES cli.cpp LINK overwatch::cli_commands)

# Manual pages and completions are what the program itself prints. Where fpath of zsh and the like have them differs:
# these are the folders that the shells' own manuals name.
install(CODE [[
  set(share $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share)
  message(STATUS "Installing: manual pages and completions below ${share}")
  file(MAKE_DIRECTORY ${share}/bash-completion/completions ${share}/zsh/site-functions ${share}/fish/vendor_completions.d)
  execute_process(COMMAND $<TARGET_FILE:overwatch> man-pages ${share}/man OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  foreach(file bash-completion/completions/overwatch zsh/site-functions/_overwatch fish/vendor_completions.d/overwatch.fish)
    string(REGEX MATCH "^[a-z]+" shell ${file})
    execute_process(COMMAND $<TARGET_FILE:overwatch> completion ${shell} OUTPUT_FILE ${share}/${file}
      COMMAND_ERROR_IS_FATAL ANY)
  endforeach()]] COMPONENT runtime)
