add_subdirectory(text)

overwatch_library(config
  SOURCES tls/certificate_authority.cpp tls/certificates.cpp settings/checks.cpp settings/cluster_checks.cpp settings/cluster_nodes.cpp
    settings/default_directory.cpp settings/document.cpp text/duration_text.cpp text/glob.cpp settings/heady_options.cpp settings/http_addresses.cpp settings/loader.cpp
    log/log.cpp log/log_format.cpp log/log_journal.cpp settings/maintenance_options.cpp settings/mcp_checks.cpp settings/mcp_options.cpp settings/options.cpp text/path_text.cpp
    settings/place_checks.cpp settings/pool_subsystems.cpp settings/receiver_checks.cpp settings/receiver_options.cpp settings/reference.cpp
    settings/replaced_variables.cpp settings/reread.cpp settings/url_host.cpp settings/value_lists.cpp settings/values.cpp settings/vehicle_checks.cpp settings/vehicle_options.cpp
    settings/env_file.cpp settings/config_directory.cpp
  LINK overwatch::text dep::caf dep::json spdlog::spdlog OpenSSL::Crypto)

# CAF's parser multiplies durations without a check: wrap-around is made defined here, and found afterwards.
set_source_files_properties(settings/document.cpp PROPERTIES COMPILE_OPTIONS -fwrapv SKIP_PRECOMPILE_HEADERS ON)
