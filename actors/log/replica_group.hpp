#pragma once

#include "actors/log/replica.hpp"

/// The part of a replica that deals with the other members of its group: what is sent to them, who belongs, whose state
/// is shipped or received. Only for the source files of the replica.
namespace overwatch::replica_group {

using replica_pointer = replica_interface::stateful_pointer<replica_state>;

log_time steady_now(replica_pointer self);

const peer_report* find_peer(replica_pointer self, member_id id);
void send(replica_pointer self, log_message&& x);
void peer_changed(replica_pointer self, const peer_report& x);

/// For `log_setup`.
bool avoids_leadership(replica_pointer self);

void disk_changed(replica_pointer self, disk_state x);

/// Once in a while: members that came or go, transfers that nobody answers.
void look_after(replica_pointer self);
void tell_formats(replica_pointer self);
void look_soon(replica_pointer self);
void keep_looking(replica_pointer self);

group_status status(replica_pointer self);
caf::result<group_status> transfer(replica_pointer self, const transfer_request& x);
caf::result<group_status> check_removal(replica_pointer self, const remove_node_request& x);

/// Tells who wants to know which node leads, and membership what is said of nodes.
void tell_leader(replica_pointer self);
void tell_roster(replica_pointer self);

// -- states: see actors/interfaces/state_transfer.hpp ----------------------------

void ship(replica_pointer self, member_id to);
void transfer_ended(replica_pointer self, const transfer_ended& x);
void stop_shipping(replica_pointer self);

void take_offer(replica_pointer self, const state_offer& x);
void take_report(replica_pointer self, const receive_report& x);
void install_when_quiet(replica_pointer self);

/// In replica.cpp: reads the state that was installed.
void restart_machine(replica_pointer self);

/// Reports that the replica has lost acknowledged entries, and the end of that or of a failure to receive a snapshot.
void review_own_problems(replica_pointer self);

// -- catching up: in replica_catch_up.cpp ----------------------------------------

/// On the leader: samples how the members advance, and reports those that are stuck.
void watch_progress(replica_pointer self);

/// How far each member is behind; empty unless this replica leads.
lag_reply lag(replica_pointer self);

/// Cuts the log, except for what other members still need.
void cut_log(replica_pointer self, const checkpoint_done& x);

/// Gives up the entries that are kept for other members if the disk needs their space.
void cut_log_on_low_disk(replica_pointer self);

} // namespace overwatch::replica_group
