add_subdirectory(civetweb)

overwatch_library(http
  SOURCES
    access.cpp access_secret.cpp alerts.cpp audit_log.cpp base64.cpp batch.cpp request_body.cpp bridge.cpp bulk.cpp
    channel.cpp cluster.cpp config.cpp civetweb_workers.cpp connection_loop.cpp control.cpp door.cpp door_caller.cpp
    door_hosts.cpp door_limits.cpp door_options.cpp door_routes.cpp door_visitor.cpp events.cpp executor/executor.cpp
    executor/health.cpp executor/internal.cpp executor/tasks.cpp executor/worker_record.cpp executor/workers.cpp
    foreign_object.cpp gate_windows.cpp gates.cpp heady/answers.cpp heady/desk.cpp heady/errors.cpp heady/health.cpp
    heady/json.cpp heady/live.cpp heady/live_actions.cpp heady/live_feed.cpp heady/live_services.cpp
    heady/live_state.cpp heady/live_tasks.cpp heady/metrics.cpp heady/monitoring.cpp heady/services.cpp heady/tasks.cpp
    health.cpp health_summary.cpp held_connection.cpp http_metrics.cpp import/import.cpp import/executor.cpp import/heady.cpp
    import/id.cpp import/overwatch.cpp import/reader.cpp import/store.cpp json_reader.cpp json_text.cpp keys.cpp listener.cpp
    loop_calls.cpp mcp/mcp.cpp mcp/message.cpp mcp/tools.cpp mcp/wait.cpp metrics.cpp monitor_json.cpp monitor_limits.cpp monitors.cpp
    open_types.cpp openapi.cpp orchestrator.cpp packing.cpp page/page.cpp pools.cpp dispatcher.cpp query.cpp rate_limits.cpp receivers.cpp
    request_head.cpp resources.cpp response.cpp router.cpp routes.cpp rules.cpp schedules.cpp series.cpp server.cpp sessions.cpp
    silences.cpp stats.cpp task_actions.cpp task_conditions.cpp task_control.cpp task_document.cpp task_json.cpp task_logs.cpp task_reader.cpp tasks.cpp
    time_text.cpp tls.cpp vehicle_task.cpp vehicles.cpp websocket.cpp websocket_client.cpp workers.cpp workflow_graph.cpp workflows.cpp
    socketio/engine.cpp socketio/engine_answers.cpp socketio/hub.cpp socketio/outgoing.cpp socketio/packet.cpp
    socketio/random_id.cpp socketio/routes.cpp socketio/session.cpp head_reader.cpp door_guard.cpp task_types.cpp trace_context.cpp
    definitions.cpp
    worker_reports.cpp
    heartbeat_ping.cpp monitor_uptime.cpp
    steps.cpp
    failures.cpp retries.cpp
    preconditions.cpp
  LINK overwatch::config overwatch::messages overwatch::text dep::json dep::civetweb dep::zlib dep::zstd)
target_link_libraries(overwatch_http PRIVATE dep::date dep::sodium)

# The description of the API becomes part of the binary, as a string literal in http/openapi.cpp. How every route may
# refuse a request is said once, and gets to each operation here: in the words of Heady where its clients ask.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json openapi_refusals.json)
file(READ openapi.json openapi_json)
file(READ openapi_refusals.json refusals)
string(REGEX REPLACE "^{\n *|\n}\n$" "" refusals "${refusals}")
string(REPLACE "\n  " "\n          " refusals "${refusals}")
string(REPLACE "\"x-refusals\": \"usual\"" "${refusals}" openapi_json "${openapi_json}")
string(REGEX REPLACE "responses/[A-Za-z]+" "responses/HeadyRefusal" refusals "${refusals}")
string(REPLACE "\"x-refusals\": \"heady\"" "${refusals}" openapi_json "${openapi_json}")
file(CONFIGURE OUTPUT openapi.json CONTENT "@openapi_json@" @ONLY)
file(CONFIGURE OUTPUT openapi_text.inc CONTENT "R\"openapi(@openapi_json@)openapi\"sv\n" @ONLY)

# So do the files of the page, as a list in http/page/page.cpp. Type declarations are for tsc only.
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/page/files page/files/*)
list(FILTER page_files EXCLUDE REGEX "\\.d\\.ts$")
set(page_list)
foreach(name IN LISTS page_files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/files/${name})
  file(READ page/files/${name} text)
  string(SHA256 hash "${text}")
  string(SUBSTRING ${hash} 0 16 hash)
  if(name STREQUAL "index.html")
    set(hash hash-of-all) # a page that is open asks for this one, and has to hear of a change in any
  endif()
  string(APPEND page_list "{\"${name}\", \"${hash}\", R\"page_file(${text})page_file\"},\n")
endforeach()
string(SHA256 hash "${page_list}")
string(SUBSTRING ${hash} 0 16 hash)
string(REPLACE "\"hash-of-all\"" "\"${hash}\"" page_list "${page_list}")
file(CONFIGURE OUTPUT page_files.inc CONTENT "@page_list@" @ONLY)

target_include_directories(overwatch_http PRIVATE ${PROJECT_BINARY_DIR})
target_compile_options(overwatch_http PRIVATE -Wno-overlength-strings)
