add_subdirectory(civetweb)

overwatch_library(http
  SOURCES
    api/access.cpp auth/access_secret.cpp api/alerts.cpp auth/audit_log.cpp json/base64.cpp api/batch.cpp transport/request_body.cpp transport/bridge.cpp api/bulk.cpp
    transport/channel.cpp api/cluster.cpp api/config.cpp transport/civetweb_workers.cpp transport/connection_loop.cpp api/control.cpp auth/door.cpp auth/door_caller.cpp
    auth/door_hosts.cpp api/door_limits.cpp auth/door_options.cpp api/door_routes.cpp transport/door_visitor.cpp api/events.cpp compat/executor/executor.cpp
    compat/executor/health.cpp compat/executor/internal.cpp compat/executor/tasks.cpp compat/executor/worker_record.cpp compat/executor/workers.cpp
    compat/foreign_object.cpp json/gate_windows.cpp api/gates.cpp compat/heady/answers.cpp compat/heady/desk.cpp compat/heady/errors.cpp compat/heady/health.cpp
    compat/heady/json.cpp compat/heady/live.cpp compat/heady/live_actions.cpp compat/heady/live_feed.cpp compat/heady/live_services.cpp
    compat/heady/live_state.cpp compat/heady/live_tasks.cpp compat/heady/metrics.cpp compat/heady/monitoring.cpp compat/heady/services.cpp compat/heady/tasks.cpp
    api/health.cpp api/health_summary.cpp transport/held_connection.cpp transport/http_metrics.cpp compat/import/import.cpp compat/import/executor.cpp compat/import/heady.cpp
    compat/import/id.cpp compat/import/overwatch.cpp compat/import/reader.cpp compat/import/store.cpp json/json_reader.cpp json/json_text.cpp api/keys.cpp transport/listener.cpp
    transport/loop_calls.cpp mcp/mcp.cpp mcp/message.cpp mcp/tools.cpp mcp/wait.cpp api/metrics.cpp json/monitor_json.cpp json/monitor_limits.cpp api/monitors.cpp
    compat/open_types.cpp openapi.cpp compat/orchestrator.cpp transport/packing.cpp page/page.cpp api/pools.cpp dispatcher.cpp json/query.cpp auth/rate_limits.cpp api/receivers.cpp
    transport/request_head.cpp api/resources.cpp transport/response.cpp api/router.cpp routes.cpp api/rules.cpp api/schedules.cpp api/series.cpp server.cpp auth/sessions.cpp
    api/silences.cpp api/stats.cpp api/task_actions.cpp json/task_conditions.cpp api/task_control.cpp json/task_document.cpp json/task_json.cpp api/task_logs.cpp json/task_reader.cpp api/tasks.cpp
    json/time_text.cpp transport/tls.cpp json/vehicle_task.cpp api/vehicles.cpp transport/websocket.cpp transport/websocket_client.cpp api/workers.cpp api/workflow_graph.cpp api/workflows.cpp
    compat/socketio/engine.cpp compat/socketio/engine_answers.cpp compat/socketio/hub.cpp compat/socketio/outgoing.cpp compat/socketio/packet.cpp
    compat/socketio/random_id.cpp compat/socketio/routes.cpp compat/socketio/session.cpp transport/head_reader.cpp api/door_guard.cpp api/task_types.cpp api/trace_context.cpp
    api/definitions.cpp
    api/worker_reports.cpp
    api/heartbeat_ping.cpp api/monitor_uptime.cpp
    api/steps.cpp
    api/failures.cpp api/retries.cpp
    api/preconditions.cpp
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
