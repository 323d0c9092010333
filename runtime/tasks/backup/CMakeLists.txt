overwatch_library(backup LOOPS
  SOURCES
    backup_request.cpp
    backup_results.cpp
    backup_run.cpp
    chunk_table.cpp
    chunk_writer.cpp
    chunker.cpp
    completeness.cpp
    content_reader.cpp
    create.cpp
    data_backup.cpp
    earlier_backup.cpp
    entry.cpp
    file_bytes.cpp
    listing.cpp
    manifest.cpp
    node_backup.cpp
    pack_file.cpp
    part_tally.cpp
    postgres_dump.cpp
    problem_list.cpp
    prune.cpp
    repository.cpp
    restore.cpp
    restore_choice.cpp
    restore_places.cpp
    restore_preview.cpp
    retention.cpp
    selection.cpp
    sqlite_copy.cpp
    tree_stream.cpp
    tree_walk.cpp
    vault.cpp
    verify.cpp
    wanted_paths.cpp
  LINK overwatch::actors_state overwatch::fs overwatch::handlers overwatch::system
       overwatch::snapshots overwatch::storage overwatch::config dep::date dep::json dep::sodium dep::sqlite dep::zstd)
