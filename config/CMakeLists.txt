add_subdirectory(text)

overwatch_library(config
  SOURCES certificate_authority.cpp certificates.cpp checks.cpp cluster_checks.cpp cluster_nodes.cpp
    default_directory.cpp document.cpp duration_text.cpp glob.cpp heady_options.cpp http_addresses.cpp loader.cpp
    log.cpp log_format.cpp log_journal.cpp maintenance_options.cpp mcp_checks.cpp mcp_options.cpp options.cpp path_text.cpp
    place_checks.cpp pool_subsystems.cpp receiver_checks.cpp receiver_options.cpp reference.cpp
    replaced_variables.cpp reread.cpp url_host.cpp value_lists.cpp values.cpp vehicle_checks.cpp vehicle_options.cpp
    env_file.cpp config_directory.cpp
  LINK overwatch::text dep::caf dep::json spdlog::spdlog OpenSSL::Crypto)

# CAF's parser multiplies durations without a check: wrap-around is made defined here, and found afterwards.
set_source_files_properties(document.cpp PROPERTIES COMPILE_OPTIONS -fwrapv SKIP_PRECOMPILE_HEADERS ON)
