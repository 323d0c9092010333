overwatch_test(config
  SOURCES backports_source_test.cpp document_test.cpp glob_test.cpp path_text_test.cpp values_test.cpp options_test.cpp loader_test.cpp checks_test.cpp log_format_test.cpp
          http_addresses_test.cpp log_journal_test.cpp log_test.cpp reread_test.cpp cluster_checks_test.cpp mcp_servers_test.cpp vehicles_test.cpp receivers_test.cpp made_certificates.cpp
          env_file_test.cpp secret_output_test.cpp
  LINK overwatch::config dep::json)
target_compile_definitions(test_config PRIVATE SAMPLE_CONFIG="${PROJECT_SOURCE_DIR}/config/overwatch.conf"
                           SOURCE_SCRIPT="${PROJECT_SOURCE_DIR}/config/packaging/backports_source.sh"
                           REFERENCE="${PROJECT_SOURCE_DIR}/docs/configuration.md"
                           CLUSTER_CONFIGS="${PROJECT_SOURCE_DIR}/config/cluster")

add_subdirectory(text)
