overwatch_library(http_auth
  SOURCES access_secret.cpp audit_log.cpp door.cpp door_caller.cpp door_hosts.cpp door_options.cpp rate_limits.cpp sessions.cpp
  LINK overwatch::fs overwatch::http_transport)
target_link_libraries(overwatch_http_auth PRIVATE dep::sodium)
