overwatch_library(http_json
  SOURCES base64.cpp described_reader.cpp described_writer.cpp
    gate_windows.cpp json_reader.cpp json_text.cpp monitor_json.cpp monitor_limits.cpp query.cpp receiver_json.cpp
    task_conditions.cpp task_document.cpp task_json.cpp task_reader.cpp task_template.cpp time_text.cpp vehicle_task.cpp
  LINK overwatch::config overwatch::messages overwatch::text dep::json)
target_link_libraries(overwatch_http_json PRIVATE dep::sodium)
