add_subdirectory(render)
add_subdirectory(client)
add_subdirectory(views)
add_subdirectory(commands)

overwatch_library(cli SOURCES cli.cpp empty_options.cpp misread_arguments.cpp LINK overwatch::cli_commands)
