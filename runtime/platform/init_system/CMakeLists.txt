overwatch_library(init_system
  SOURCES
    notify_socket.cpp
    start_patience.cpp
    supervised_node.cpp
  LINK overwatch::config)
