overwatch_library(cli_views
  SOURCES
    alert_view.cpp receiver_view.cpp backup_view.cpp maintenance_view.cpp monitor_view.cpp report_view.cpp run_task.cpp security_view.cpp
    step_view.cpp task_log.cpp task_view.cpp watch_view.cpp window_text.cpp workflow_view.cpp edge_view.cpp member_lag.cpp
  LINK overwatch::cli_client overwatch::cli_render)
