overwatch_library(mcp
  SOURCES program_input.cpp program_link.cpp request_headers.cpp rpc.cpp tool_server.cpp tool_servers.cpp tool_worker.cpp web_link.cpp
          envelope.cpp
  LINK overwatch::cli overwatch::client overwatch::config overwatch::handlers overwatch::http overwatch::messages overwatch::notify
       overwatch::system overwatch::text dep::json overwatch::curl_setup)
