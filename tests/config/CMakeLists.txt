overwatch_test(config
  SOURCES backports_source_test.cpp settings/document_test.cpp settings/values_test.cpp settings/options_test.cpp settings/loader_test.cpp settings/checks_test.cpp log/log_format_test.cpp
          settings/http_addresses_test.cpp log/log_journal_test.cpp log/log_test.cpp log/long_work_test.cpp settings/reread_test.cpp settings/cluster_checks_test.cpp settings/mcp_servers_test.cpp settings/vehicles_test.cpp settings/receivers_test.cpp tls/made_certificates.cpp
          settings/env_file_test.cpp settings/secret_output_test.cpp settings/refused_files_test.cpp url/url_test.cpp
  LINK overwatch::config dep::json)
target_compile_definitions(test_config PRIVATE SAMPLE_CONFIG="${PROJECT_SOURCE_DIR}/config/overwatch.conf"
                           SOURCE_SCRIPT="${PROJECT_SOURCE_DIR}/config/packaging/backports_source.sh"
                           REFERENCE="${PROJECT_SOURCE_DIR}/docs/configuration.md"
                           CLUSTER_CONFIGS="${PROJECT_SOURCE_DIR}/config/cluster")

add_subdirectory(fs)
add_subdirectory(text)
