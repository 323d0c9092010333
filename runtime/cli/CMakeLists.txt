overwatch_library(cli
  SOURCES access_commands.cpp access_key.cpp account.cpp alert_commands.cpp alert_view.cpp arguments.cpp backup_commands.cpp backup_view.cpp cli.cpp cluster_commands.cpp cluster_node_commands.cpp command.cpp
          completion.cpp config_commands.cpp console.cpp control_commands.cpp create_command.cpp daemon.cpp
          events_command.cpp gate_commands.cpp graph.cpp graph_command.cpp health_monitor_command.cpp interrupt.cpp
          json_fields.cpp key_commands.cpp list_command.cpp local_time.cpp maintenance_commands.cpp
          man_pages.cpp man_text.cpp service_url.cpp
          maintenance_view.cpp mcp_command.cpp monitor_commands.cpp monitor_options.cpp monitor_view.cpp node_commands.cpp
          node_process.cpp notify_commands.cpp pool_commands.cpp
          node_directory.cpp reload_command.cpp reload_note.cpp rest_client.cpp restore_command.cpp rule_commands.cpp run_task.cpp schedule_commands.cpp
          security_commands.cpp security_view.cpp self_test.cpp setting_options.cpp short_ids.cpp silence_commands.cpp sse_parser.cpp start_command.cpp
          stop_command.cpp table.cpp task_commands.cpp task_log.cpp task_options.cpp task_view.cpp text.cpp watch_command.cpp
          watch_view.cpp window_text.cpp workflow_commands.cpp workflow_view.cpp
          doctor/account.cpp doctor/certificates_check.cpp doctor/clock_check.cpp doctor/cluster_check.cpp doctor/configuration_check.cpp
          doctor/data_check.cpp doctor/disk_check.cpp doctor/doctor_command.cpp doctor/limits_check.cpp
          doctor/node_answers.cpp doctor/node_check.cpp doctor/port_holder.cpp doctor/ports_check.cpp doctor/report.cpp
          doctor/secrets_check.cpp doctor/separate_look.cpp doctor/subject.cpp doctor/work_check.cpp
          import/csv_reader.cpp import/csv_records.cpp import/database_table.cpp import/dump_records.cpp
          import/import_command.cpp import/import_file.cpp import/import_report.cpp import/json_records.cpp
          import/log_shelf.cpp
          vehicles/clear_command.cpp vehicles/decode.cpp vehicles/decode_command.cpp vehicles/decode_lines.cpp
          vehicles/diagnose_command.cpp vehicles/live_command.cpp vehicles/live_view.cpp vehicles/play_command.cpp
          vehicles/raw_command.cpp vehicles/record_command.cpp vehicles/report_view.cpp vehicles/values_command.cpp
          vehicles/vehicle_choice.cpp vehicles/vehicle_commands.cpp
          definitions/apply_command.cpp definitions/definition_file.cpp definitions/export_command.cpp
          definitions/node_definitions.cpp definitions/apply_plan.cpp
          crontab/crontab.cpp crontab/crontab_files.cpp crontab/crontab_import.cpp crontab/crontab_times.cpp crontab/crontab_machine.cpp
          failure_commands.cpp
          step_commands.cpp step_view.cpp
  LINK overwatch::config overwatch::init_system overwatch::messages overwatch::text overwatch::vehicles overwatch::system overwatch::security
       dep::json CLI11::CLI11 CURL::libcurl)
target_link_libraries(overwatch_cli PRIVATE dep::date)

# Manual pages and completions are what the program itself prints. Where fpath of zsh and the like have them differs:
# these are the folders that the shells' own manuals name.
install(CODE [[
  set(share $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share)
  message(STATUS "Installing: manual pages and completions below ${share}")
  file(MAKE_DIRECTORY ${share}/bash-completion/completions ${share}/zsh/site-functions ${share}/fish/vendor_completions.d)
  execute_process(COMMAND $<TARGET_FILE:overwatch> man-pages ${share}/man OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  foreach(file bash-completion/completions/overwatch zsh/site-functions/_overwatch fish/vendor_completions.d/overwatch.fish)
    string(REGEX MATCH "^[a-z]+" shell ${file})
    execute_process(COMMAND $<TARGET_FILE:overwatch> completion ${shell} OUTPUT_FILE ${share}/${file}
      COMMAND_ERROR_IS_FATAL ANY)
  endforeach()]] COMPONENT runtime)
