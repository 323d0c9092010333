overwatch_library(series LOOPS
  SOURCES distribution.cpp forecast.cpp legacy_files.cpp metric_history.cpp point_codec.cpp resolution.cpp
          stored_series.cpp stored_series_maintenance.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::fs overwatch::messages dep::zlib)
