overwatch_library(snapshots LOOPS
  SOURCES
    capture.cpp
    change_records.cpp
    changed_paths.cpp
    content.cpp
    manifest.cpp
    mapped_writes.cpp
    metadata.cpp
    places.cpp
    restore.cpp
    restore_entries.cpp
    scan.cpp
    snapshot_records.cpp
    snapshot_store.cpp
    sqlite_files.cpp
    tree_removal.cpp
  LINK overwatch::actors_seams overwatch::fs overwatch::storage)
