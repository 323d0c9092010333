#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

int64_t offline_allowance_seconds(const edge_record& x) { return x.terms.offline.count(); }
double edge_clock_offset_ms(const edge_record& x) { return static_cast<double>(x.clock_offset.count()); }
bool is_attached_worker(const worker_status& x) { return !x.name.empty(); }

const table<actor_group>& actor_group_fields() {
  static const auto rows = {
    field<&actor_group::kind>("kind", "The kind of actor."),
    field<&actor_group::depth>("depth", "The supervisor is the nearest earlier row with a smaller depth."),
    field<&actor_group::count>("count", "The first 256 actors of a row are probed."),
    field<&actor_group::serves>("serves", "Up to 16 task types, partitions, monitors or the like."),
    field<&actor_group::restarts>("restarts", "After failures, since the supervisor started."),
    field<&actor_group::wait>("wait", "The longest wait of a probe in a mailbox, in seconds."),
    field<&actor_group::busy>("busy", "Actors that are running an attempt or a check."),
    field<&actor_group::unanswered>("unanswered", "Other actors that did not answer within 2 seconds."),
    field<&actor_group::silent_for>("silent_for", "What up to 16 of these serve."),
  };
  static const table<actor_group> all{"actor_group", rows};
  return all;
}

std::string_view server_status(const node_summary& x) { return x.up ? "up" : "down"; }
std::string_view replica_role(const group_member& x) { return x.voter ? "voter" : "learner"; }

template <auto Member>
double fractional_milliseconds(const node_summary& x) {
  return static_cast<double>((x.*Member).count()) / 1000;
}

const table<join_token_record>& join_token_fields() {
  static const auto rows = {
    field<&join_token_record::id>("id", "The start of the hash of its secret."),
    field<&join_token_record::fleet>("fleet", "Any number of nodes can join."),
    field<&join_token_record::node>("node", "The name that its node gets.").or_null(),
    field<&join_token_record::terms, &edge_terms::labels>("labels", "The labels that its nodes get."),
    field<&join_token_record::uses>("uses", "How many nodes can join; null for a fleet token.").or_null(),
    field<&join_token_record::used>("used", "How many have joined."),
    field<&join_token_record::expires_at>("expires_at", "When it expires."),
  };
  static const table<join_token_record> all{"join_token", rows};
  return all;
}

} // namespace

const table<node_status>& node_status_fields() {
  static const auto rows = {
    field<&node_status::node>("name", "Node name."),
    field<&node_status::instance>("instance", "A UUID that changes each time the node starts."),
    field<&node_status::version>("version", "Software version."),
    field<&node_status::ready>("ready", "The node serves requests: it has recovered and its disk is not full."),
    field<&node_status::dispatching>("dispatching", "False while dispatch is paused."),
    field<&node_status::stopping>("stopping", "The node is shutting down."),
    field<&node_status::problem>("problem", "Why the node is not ready.").or_null(),
    field<&node_status::disk>("disk", "The state of its disk.").one_of(disk_state_names),
    field<&node_status::disk_free_bytes>("disk_free_bytes", "Free disk space."),
    field<&node_status::data_dir>("data_dir", "The data directory."),
    field<&node_status::restarts>("restarts", "Component restarts since the node started."),
  };
  static const table<node_status> all{"node_status", rows};
  return all;
}

const table<node_resources>& node_resources_fields() {
  static const auto rows = {
    field<&node_resources::node>("node", "Node name."),
    field<&node_resources::cpus>("cpus", "Usable cores, within cgroup limits."),
    field<&node_resources::memory_mb>("memory_mb", "Usable memory in MiB, within cgroup limits."),
    field<&node_resources::cpu_held>("cpu_held", "Sum of the shares of running attempts."),
    field<&node_resources::memory_mb_held>("memory_mb_held", "MiB that running attempts reserve."),
    field<&node_resources::io_held>("io_held", "Sum of the I/O shares of running attempts."),
    field<&node_resources::reserved_for>("reserved_for",
                                         "A task that has waited too long; no other task gets resources before it.")
      .or_null(),
    field<&node_resources::labels>("labels", "Node labels that tasks can require in `placement`."),
    field<&node_resources::running>("running", "Number of starting and running attempts."),
    field<&node_resources::present>("present", "False if the node is unreachable."),
    field<&node_resources::draining>("draining", "No new tasks start on the node."),
    field<&node_resources::drain_until>("drain_until", "When tasks that are still running are requeued; null: never.")
      .or_null(),
  };
  static const table<node_resources> all{"node_resources", rows};
  return all;
}

const table<edge_record>& edge_fields() {
  static const auto rows = {
    field<&edge_record::node>("name", "Node name."),
    field<&edge_record::since>("since", "When it connected or disconnected."),
    field<&edge_record::server>("server", "The server of its current or last connection.").or_null(),
    field<&edge_record::version>("version", "Its version at its last connection.").or_null(),
    field<&edge_record::terms, &edge_terms::labels>("labels",
                                                    "Labels by which tasks, schedules and monitors select the node."),
    view<offline_allowance_seconds>("offline", "Offline allowance in seconds."),
    field<&edge_record::terms, &edge_terms::any_work>(
      "any_work", "It also takes tasks that are not placed on it by name or label."),
    field<&edge_record::running>("running", "Attempts assigned to it; 0 while it is offline."),
    field<&edge_record::joined_at>("joined_at", "When it joined the cluster."),
    view<edge_clock_offset_ms>("clock_offset_ms", "Its clock minus the server's, at its last connection."),
    field<&edge_record::dropped>("dropped", "Entries that it has dropped from its full outbox since it joined."),
    field<&edge_record::cloned_at>("cloned_at", "When a second machine last used its credential.").or_null(),
    field<&edge_record::disk_full>("disk_full", "It cannot write to its data directory, as of its last report."),
  };
  static const table<edge_record> all{"edge", rows};
  return all;
}

const table<join_tokens_reply>& join_tokens_fields() {
  static const auto rows = {
    field<&join_tokens_reply::tokens>("tokens", "Without their secrets.").of(join_token_fields()),
  };
  static const table<join_tokens_reply> all{"join_tokens", rows};
  return all;
}

const table<pool_status>& pool_fields() {
  static const auto rows = {
    field<&pool_status::task_type>("task_type", "The task type that it serves."),
    field<&pool_status::node>("node", "The node that it runs on."),
    field<&pool_status::description>("description", "What its handler does."),
    field<&pool_status::slots>("slots", "Maximum concurrent attempts."),
    field<&pool_status::busy>("busy", "Running attempts."),
    field<&pool_status::waiting>(
      "waiting", "Assigned attempts that are waiting for a slot, a thread, permission to start or a claim."),
    field<&pool_status::abandoned>("abandoned",
                                   "Handlers that ignored a cancellation for 10 s and still hold a thread."),
    field<&pool_status::blocking>("blocking", "The handler blocks, so each attempt has its own thread."),
    field<&pool_status::started>("started", "Attempts since the node started."),
    field<&pool_status::worker>("worker", "The external worker that provides these slots.").or_null(),
    field<&pool_status::address>("address", "That worker's address.").or_null(),
  };
  static const table<pool_status> all{"pool", rows};
  return all;
}

const table<worker_status>& worker_fields() {
  static const auto rows = {
    field<&worker_status::id>("id",
                              "`<node>/<task type>/<number>`, or `<node>:` and an opaque rest for an attached worker."),
    field<&worker_status::task_type>("task_type", "The task type that it serves."),
    field<&worker_status::node>("node", "The node that it belongs to."),
    field<&worker_status::busy>("busy", "The worker is running an attempt."),
    field<&worker_status::task>("task", "The running task; the oldest if there are several.").or_null(),
    field<&worker_status::since>("since", "Start of the attempt.").or_null(),
    field<&worker_status::completed>("completed", "Number of completed attempts."),
    field<&worker_status::failed>("failed", "Number of failed attempts."),
    field<&worker_status::slots>("slots", "Maximum concurrent attempts."),
    view<is_attached_worker>("attached", "True for an external program. The following fields apply only to those."),
  };
  static const table<worker_status> all{"worker", rows};
  return all;
}

const table<actors_reply>& actors_fields() {
  static const auto rows = {
    field<&actors_reply::node>("node", "Node name."),
    field<&actors_reply::groups>("actors", "The tree, depth first. Actors of one kind below one row are one row.")
      .of(actor_group_fields()),
  };
  static const table<actors_reply> all{"actors", rows};
  return all;
}

const table<node_summary>& server_fields() {
  static const auto rows = {
    field<&node_summary::node>("name", "Node name."),
    field<&node_summary::address>("address", "The address that peers connect to."),
    view<server_status>("status", "Whether the responding node reaches it."),
    field<&node_summary::since>("since", "When its status last changed."),
    field<&node_summary::version>("version", "Software version.").or_null(),
    field<&node_summary::protocol>("protocol", "Peer protocol version."),
    field<&node_summary::format>("format", "Storage format version."),
    view<fractional_milliseconds<&node_summary::round_trip>>("round_trip_ms", "From the responding node."),
    view<fractional_milliseconds<&node_summary::clock_offset>>("clock_offset_ms",
                                                               "The node's clock minus the responding node's."),
    field<&node_summary::draining>("draining", "No new tasks start on the node."),
    field<&node_summary::problem>(
      "problem", "Why the node is down or does not catch up. For the node that responds, also damage to its store.")
      .or_null(),
  };
  static const table<node_summary> all{"server", rows};
  return all;
}

const table<group_status>& partition_fields() {
  static const auto rows = {
    field<&group_status::partition>("partition", "The partition's number."),
    field<&group_status::leader>("leader", "Name of the leader.").or_null(),
    field<&group_status::leads>("leads", "The responding node is the leader."),
    field<&group_status::current>("current", "A quorum has recently confirmed that leadership."),
    field<&group_status::term>("term", "The Raft term."),
    field<&group_status::applied>("applied_index", "The newest entry that is in the state."),
    field<&group_status::committed>("commit_index", "The newest entry that a quorum has."),
    field<&group_status::last>("last_index", "The newest entry."),
    field<&group_status::leaderless_since>("leaderless_since", "Since when no leader is known.").if_set(),
    field<&group_status::receiving>("receiving_bytes", "Bytes received of a Raft snapshot transfer in progress.")
      .if_set(),
  };
  static const table<group_status> all{"partition", rows};
  return all;
}

const table<group_member>& replica_fields() {
  static const auto rows = {
    field<&group_member::node>("node", "Node name."),
    view<replica_role>("role", "A learner is catching up and does not count toward the quorum."),
    field<&group_member::match_index>(
      "match_index",
      "Highest log index known to be durable on the replica; 0 unless the responding node is the leader."),
    field<&group_member::silent>("silent", "Time since its last response to the leader.").if_set(),
  };
  static const table<group_member> all{"replica", rows};
  return all;
}

const table<add_node_request>& new_server_fields() {
  static const auto rows = {
    field<&add_node_request::address>("address", "The node's `caf.address` and `caf.port`, as host:port.")
      .bytes(3, 255)
      .required(),
  };
  static const table<add_node_request> all{"new_server", rows};
  return all;
}

const table<drain_node_request>& node_drain_fields() {
  static const auto rows = {
    field<&drain_node_request::limit>("limit", "Requeue tasks that are still running after this time; 0: no limit.")
      .between(milliseconds{0}, std::chrono::days{365}),
  };
  static const table<drain_node_request> all{"node_drain", rows};
  return all;
}

const table<transfer_request>& transfer_fields() {
  static const auto rows = {
    field<&transfer_request::node>("node", "Name of the new leader; default: any other node.").bytes(1, 64),
  };
  static const table<transfer_request> all{"transfer", rows};
  return all;
}

} // namespace overwatch::fields
