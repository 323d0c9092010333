overwatch_library(storage LOOPS
  SOURCES rocks_store.cpp rocks_reader.cpp rocks_replacement.cpp staged_files.cpp rocks_database.cpp
          open_rocks_store.cpp tangled_runs.cpp data_directory.cpp damage.cpp storage_failed.cpp compaction.cpp
          store_backup.cpp restore_backup.cpp backup_directory.cpp backup_engine.cpp backup_record.cpp
          watched_files.cpp sync_record.cpp disk_reserve.cpp bundle_store.cpp padded_wal.cpp reclaim.cpp
          table_check.cpp backup_contents.cpp store_scrubber.cpp shared_values.cpp value_sweep.cpp
  LINK overwatch::actors_seams overwatch::fs dep::rocksdb)
