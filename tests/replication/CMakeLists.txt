overwatch_test(replication
  SOURCES entry_terms_test.cpp log_codec_test.cpp raft_cluster_test.cpp raft_log_test.cpp raft_loss_test.cpp
          raft_message_test.cpp raft_sleep_test.cpp recent_entries_test.cpp replicated_log_test.cpp single_log_test.cpp
          raft_pre_vote_test.cpp raft_repair_test.cpp
  LINK overwatch::test_log overwatch::replication)
