overwatch_library(node_log
  SOURCES
    log.cpp log_format.cpp log_gaps.cpp log_journal.cpp long_work.cpp
  LINK overwatch::settings overwatch::text spdlog::spdlog)
