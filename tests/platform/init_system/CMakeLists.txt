overwatch_test(init_system
  SOURCES notify_socket_test.cpp start_patience_test.cpp supervised_node_test.cpp
  LINK overwatch::init_system overwatch_process_support)
