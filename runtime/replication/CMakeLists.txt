overwatch_library(replication OWN_HEADERS LOOPS
  SOURCES core_values.cpp entry_terms.cpp make_raft_log.cpp raft_core.c raft_core_message.c raft_log.cpp raft_log_loss.cpp
          raft_log_members.cpp raft_log_messages.cpp raft_log_sleep.cpp raft_log_start.cpp raft_message.cpp recent_entries.cpp
          raft_log_pre_vote.cpp raft_log_lost_writes.cpp
  LINK overwatch::log_seam)
target_link_libraries(overwatch_replication PRIVATE dep::raft)
