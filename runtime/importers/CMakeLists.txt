overwatch_library(importers
  SOURCES
    import/csv_reader.cpp import/csv_records.cpp import/database_table.cpp import/dump_records.cpp
    import/import_command.cpp import/import_file.cpp import/import_report.cpp import/json_records.cpp
    import/log_shelf.cpp
    crontab/crontab.cpp crontab/crontab_files.cpp crontab/crontab_import.cpp crontab/crontab_machine.cpp
    crontab/crontab_names.cpp crontab/crontab_shell.cpp crontab/crontab_times.cpp
    kuma/kuma_checks.cpp kuma/kuma_command.cpp kuma/kuma_database.cpp kuma/kuma_import.cpp kuma/kuma_receivers.cpp
  LINK overwatch::cli_client overwatch::system)
target_link_libraries(overwatch_importers PRIVATE dep::sqlite OpenSSL::Crypto)
