overwatch_test(mcp
  SOURCES agent_test.cpp tool_server_test.cpp ../../cluster/node_client.cpp faulty_server_test.cpp
  LINK overwatch::mcp overwatch_process_support
  RELEASE AgentTest FaultyHttpServerTest.PollingOutlasts FaultyServerNodeTest)
target_compile_definitions(test_mcp PRIVATE TOOL_SERVER="${CMAKE_CURRENT_SOURCE_DIR}/tool_server.py"
  FAULTY_SERVER="${CMAKE_CURRENT_SOURCE_DIR}/faulty_server.py")
if(NOT OVERWATCH_SANITIZE) # tests/run.sh runs the tests that start a node without the sanitizers, which saves compiling it twice
  add_dependencies(test_mcp overwatch)
endif()
