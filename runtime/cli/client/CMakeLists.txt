overwatch_library(cli_client
  SOURCES
    access_key.cpp account.cpp arguments.cpp body_flags.cpp command.cpp interrupt.cpp node_addresses.cpp node_directory.cpp node_process.cpp
    reload_note.cpp rest_client.cpp service_url.cpp setting_options.cpp short_ids.cpp sse_parser.cpp list_options.cpp
  LINK overwatch::cli_render overwatch::config overwatch::fs overwatch::messages dep::json CLI11::CLI11 overwatch::curl_setup)
