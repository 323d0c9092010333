# All that runtime/replication and its simulation need, without CAF.
overwatch_library(log_seam OWN_HEADERS LOOPS
  SOURCES invariant.cpp log_codec.cpp)

overwatch_library(actors_seams LOOPS
  SOURCES
    actor_list.cpp
    cancellation.cpp
    handler.cpp
    output_buffer.cpp
  LINK overwatch::log_seam overwatch::messages dep::zstd)
