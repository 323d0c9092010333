overwatch_library(monitor_config OWN_HEADERS SOURCES monitor_home.cpp LINK overwatch::text)
