#pragma once

#include "actors/automation/document_changes.hpp"
#include "actors/state/log/change.hpp"

#include <functional>
#include <set>
#include <string>

namespace overwatch {

/// Cancels the waiting tasks that built-in rules have placed on servers which were removed since.
///
/// It keeps nothing durable: a new generator loads the documents of the servers, and searches again.
class removed_servers {
public:
  struct links {
    std::function<void(const list_request&, std::function<void(caf::expected<task_page>)>)> list_tasks;
    document_changes::proposer propose;
  };

  /// `rules`: the names of the built-in ones.
  removed_servers(std::set<std::string> rules, links to) : rules_{std::move(rules)}, links_{std::move(to)} {}

  /// Takes a document of the kind `node`; null if it was deleted.
  void load(const std::string& server, const std::string* document);

  /// Takes an entry of the control partition.
  void applied(const applied_entry& entry);

  /// Searches for such tasks if a server was removed, or a request has failed, since the last search.
  void catch_up();

private:
  bool is_stranded(const task_spec& spec, const task_state& state) const;
  void search(const list_request& request);
  void cancel(const task_spec& task);

  std::set<std::string> rules_;
  links links_;
  std::set<std::string> removed_;
  bool must_search_ = false;
};

} // namespace overwatch
