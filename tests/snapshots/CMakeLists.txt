overwatch_test(snapshots
  SOURCES restore_test.cpp scope_test.cpp snapshot_store_test.cpp manifest_test.cpp random_test.cpp crash_test.cpp
          killed_call.cpp later_changes_test.cpp random_tree.cpp scratch.cpp tree_image.cpp undo_paths_test.cpp
          change_rule_test.cpp databases_test.cpp kept_files_test.cpp ordinary_user_test.cpp in_place_test.cpp
          live_database_test.cpp
  LINK overwatch::snapshots dep::rapidcheck dep::sqlite overwatch_process_support)
