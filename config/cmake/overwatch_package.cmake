# What `cmake --install <build> --prefix <where>` installs: the component `runtime` is the program, `development` the package
# for programs that attach: `find_package(overwatch)` gives `overwatch::client` and `overwatch::messages`.
include(CMakePackageConfigHelpers)

if(OVERWATCH_NODE)
  install(TARGETS overwatch RUNTIME COMPONENT runtime)
  # So whoever built the program can install all there is; as root, too, who should not have to compile.
  add_dependencies(overwatch overwatch_client)

  # Manual pages and completions are what the program itself prints. Where fpath of zsh and the like have them differs:
  # these are the folders that the shells' own manuals name.
  install(CODE "set(emulator ${CMAKE_CROSSCOMPILING_EMULATOR})" COMPONENT runtime)
  install(CODE [[
    set(share $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share)
    message(STATUS "Installing: manual pages and completions below ${share}")
    file(MAKE_DIRECTORY ${share}/bash-completion/completions ${share}/zsh/site-functions ${share}/fish/vendor_completions.d)
    execute_process(COMMAND ${emulator} $<TARGET_FILE:overwatch> man-pages ${share}/man OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
    foreach(file bash-completion/completions/overwatch zsh/site-functions/_overwatch fish/vendor_completions.d/overwatch.fish)
      string(REGEX MATCH "^[a-z]+" shell ${file})
      execute_process(COMMAND ${emulator} $<TARGET_FILE:overwatch> completion ${shell} OUTPUT_FILE ${share}/${file}
        COMMAND_ERROR_IS_FATAL ANY)
    endforeach()]] COMPONENT runtime)
endif()

set(package_directory ${CMAKE_INSTALL_LIBDIR}/cmake/overwatch)

install(DIRECTORY messages DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/overwatch COMPONENT development
  FILES_MATCHING PATTERN "*.hpp" PATTERN fields EXCLUDE)
install(TARGETS overwatch_messages overwatch_client EXPORT overwatch
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/overwatch)
install(EXPORT overwatch NAMESPACE overwatch:: FILE overwatch-targets.cmake DESTINATION ${package_directory}
  COMPONENT development)
# A program that asks for an earlier release works with this one.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/overwatch-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES config/cmake/overwatch-config.cmake config/cmake/overwatch-caf.cmake
    ${PROJECT_BINARY_DIR}/overwatch-config-version.cmake
  DESTINATION ${package_directory} COMPONENT development)
