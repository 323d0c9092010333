overwatch_library(snapshots LOOPS
  SOURCES
    capture.cpp
    change_records.cpp
    changed_paths.cpp
    content.cpp
    manifest.cpp
    mapped_writes.cpp
    metadata.cpp
    path_stamps.cpp
    places.cpp
    restore.cpp
    restore_entries.cpp
    restore_selection.cpp
    scan.cpp
    snapshot_records.cpp
    snapshot_store.cpp
    snapshot_store_undos.cpp
    sqlite_files.cpp
    tree_removal.cpp
    undo_rule.cpp
    work_record.cpp
    work_records.cpp
    work_tracker.cpp
  LINK overwatch::actors_seams overwatch::fs overwatch::storage)
