add_subdirectory(tables)
add_subdirectory(protocol)
add_subdirectory(adapters)
