#pragma once

#include "actors/health/checks/node_labels.hpp"
#include "messages/monitor.hpp"

#include <caf/expected.hpp>

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>

namespace overwatch {

/// What is stored of a monitor.
struct monitor_document {
  std::shared_ptr<const monitor_definition> definition; ///< null: one that ships, and a person removed
  std::string by;
  timestamp created_at;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, monitor_document& x) {
  return f(x.definition, x.by, x.created_at);
}

/// The monitors that people set, and those that ship: system, disk, node and task_queue are there until somebody
/// removes them. Without actors, clock and I/O.
class monitor_book {
public:
  struct entry {
    monitor_document what;
    uint64_t revision = 0; ///< larger with every change of any monitor
    uint64_t digest = 0;   ///< of its name and definition
    label_map labels{};    ///< that select its nodes
  };

  /// What is known elsewhere. Each may be empty.
  struct checks {
    std::function<failure(const submission&)> task;               ///< what a repair must not be
    std::function<failure(const monitor_definition&)> definition; ///< what cannot be looked at
  };

  explicit monitor_book(checks x = {});

  /// What a put makes of it. Errors name the field.
  caf::expected<monitor_document> check(const put_monitor_request& x, timestamp now) const;

  /// What is stored in place of one that is removed; none: nothing. `not_found` when there is none.
  caf::expected<std::optional<monitor_document>> check_removal(const remove_monitor_request& x, timestamp now) const;

  /// Lets `check` consider a document that is not stored yet, for as long as a copy of it exists.
  void note_proposal(const std::string& name, const monitor_document& x);
  const std::map<std::string, std::weak_ptr<const monitor_definition>>& proposals() const { return proposed_; }

  /// As it is stored; none: it is not.
  void set(const std::string& name, const std::optional<monitor_document>& x);

  const monitor_definition* find(const std::string& name) const;
  const std::map<std::string, entry>& all() const { return monitors_; } ///< without removed ones
  uint64_t revision() const { return revision_; }

  /// The names of the monitors that were set after this revision. None if that was too long ago.
  std::optional<std::set<std::string>> changed_since(uint64_t revision) const;

  /// The names of the monitors that have this `target_key`, or a ping token with this `ping_token_key`, in order. Keys
  /// are hashes, so others may be among them.
  std::vector<std::string> with_key(uint64_t key) const;

  /// The names of the monitors that name this node.
  const std::set<std::string>& on_node(const std::string& node) const;

  /// The names of those for which `is_on_many_nodes` holds.
  const std::set<std::string>& on_many_nodes() const { return on_many_nodes_; }

  bool any_has_labels() const;

  /// Without its resources.
  monitor_record record_of(const std::string& name) const;

private:
  std::string same_thing(const put_monitor_request& x) const;
  bool leads_to(const std::string& from, const std::string& to) const;

  checks checks_;
  std::map<std::string, entry> monitors_;
  std::map<std::string, std::set<std::string>> on_node_;
  std::map<std::string, std::weak_ptr<const monitor_definition>> proposed_;
  std::set<std::string> on_many_nodes_;
  std::set<std::pair<uint64_t, std::string>> by_key_;
  std::deque<std::string> changes_; // the name for each of the latest revisions
  uint64_t revision_ = 0;
};

/// Is there a resource of this kind on every node?
bool is_on_every_node(monitor_kind x);

/// True if each node, or each node with its labels, has resources of its own for this monitor.
bool is_on_many_nodes(const monitor_definition& x);

/// The node that the monitor names, or else its home. Empty if it has neither.
std::string fixed_node_of(const monitor_definition& x);

/// What `node` puts in front of the ids that the monitor's probe reports: the same path, program or local address is
/// another resource on each node. Empty if the probe names the node itself, or any node may run the check.
std::string node_mark(const monitor_definition& x, const std::string& node, bool edge);

/// What its resource is called as long as no look says otherwise; never with a password in it.
std::string default_id(const monitor_record& x);

/// Its resource before a look of `node`: without data.
resource_state unseen_resource(const monitor_record& x, const std::string& node);

/// The id of the resource that stands for a monitor whose probe on `node` has reported none, without `node_mark`.
std::string default_id(const monitor_record& x, const std::string& node, bool edge);

/// Do programs bring its values? They come in where the health manager is.
bool is_pushed(const monitor_definition& x);

/// Does a resource of this type belong to the node that looks at it? Others are only seen from there.
bool is_part_of_node(const std::string& resource_type);

} // namespace overwatch
