# What `cmake --install <build> --prefix <where>` installs: the component `runtime` is the program, `development` the package
# for programs that attach: `find_package(overwatch)` gives `overwatch::client` and `overwatch::messages`.
include(CMakePackageConfigHelpers)

if(OVERWATCH_NODE)
  install(TARGETS overwatch RUNTIME COMPONENT runtime)
  # So whoever built the program can install all there is; as root, too, who should not have to compile.
  add_dependencies(overwatch overwatch_client)
endif()

set(package_directory ${CMAKE_INSTALL_LIBDIR}/cmake/overwatch)

install(DIRECTORY messages DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/overwatch COMPONENT development
  FILES_MATCHING PATTERN "*.hpp")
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
