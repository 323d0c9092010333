add_subdirectory(fs)
add_subdirectory(text)
add_subdirectory(tls)
add_subdirectory(settings)
add_subdirectory(log)

add_library(overwatch_config INTERFACE)
add_library(overwatch::config ALIAS overwatch_config)
target_link_libraries(overwatch_config INTERFACE overwatch::node_log overwatch::settings overwatch::tls overwatch::text overwatch::fs)
