overwatch_test(backup
  SOURCES backup_fixture.cpp chunker_test.cpp completeness_test.cpp crash_test.cpp create_test.cpp damage_test.cpp data_backup_test.cpp
          expected_mounts_test.cpp file_trouble_test.cpp large_test.cpp prune_test.cpp repository_test.cpp restore_test.cpp
          retention_test.cpp selection_test.cpp shared_repository_test.cpp sqlite_test.cpp
          ../../snapshots/killed_call.cpp ../../snapshots/random_tree.cpp ../../snapshots/scratch.cpp
          ../../snapshots/tree_image.cpp node_backup_test.cpp
  LINK overwatch::backup dep::rapidcheck
  RELEASE CrashTest CreateTest.KeepsManyRandomTrees LargeTest ManyFilesTest)
