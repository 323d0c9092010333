overwatch_library(http_compat
  SOURCES executor/executor.cpp executor/health.cpp executor/internal.cpp executor/tasks.cpp executor/worker_record.cpp
    executor/workers.cpp foreign_object.cpp heady/answers.cpp heady/desk.cpp heady/errors.cpp heady/health.cpp heady/json.cpp
    heady/live.cpp heady/live_actions.cpp heady/live_feed.cpp heady/live_services.cpp heady/live_state.cpp heady/live_tasks.cpp
    heady/metrics.cpp heady/monitoring.cpp heady/services.cpp heady/tasks.cpp import/executor.cpp import/heady.cpp import/id.cpp
    import/import.cpp import/overwatch.cpp import/reader.cpp import/store.cpp open_types.cpp orchestrator.cpp socketio/engine.cpp
    socketio/engine_answers.cpp socketio/hub.cpp socketio/outgoing.cpp socketio/packet.cpp socketio/random_id.cpp
    socketio/routes.cpp socketio/session.cpp
  LINK overwatch::http_api)
target_link_libraries(overwatch_http_compat PRIVATE dep::sodium)
