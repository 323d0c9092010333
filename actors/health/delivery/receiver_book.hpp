#pragma once

#include "actors/seams/notification.hpp"
#include "actors/state/documents/receiver_document.hpp"
#include "config/settings/managed_receiver.hpp"
#include "messages/error_code.hpp"
#include "messages/receiver.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// What the leader's configuration contributes to the receivers in force.
struct receiver_terms {
  receiver_policy policy;
  std::vector<receiver_record> configured; ///< the receivers of its file, which own their names
  /// The routing of a managed receiver. Empty: it is never notified.
  std::function<receiver_rule(const std::string& name, const receiver_settings&)> rule_of;
};

/// The error for a finding about `kind` or an option.
failure receiver_failure(const check_finding& x);

/// The managed receivers: validates their changes, and derives their routing. Without actors, clock and I/O.
class receiver_book {
public:
  struct change {
    receiver_document document;
    put_receiver_reply reply; ///< if its `changed` is empty, there is nothing to store
  };

  explicit receiver_book(receiver_terms terms) : terms_{std::move(terms)} {}

  /// What the request would store as `revision`, while `pending` other changes are not applied yet. Errors name the
  /// field.
  caf::expected<change> check(const put_receiver_request& x, const task_id& revision, timestamp now,
                              size_t pending = 0) const;

  /// The receiver that the request would remove.
  caf::expected<receiver_record> check(const remove_receiver_request& x) const;

  /// What the Raft log has; null: nothing. False if it is unreadable, which counts as nothing.
  bool set(const std::string& name, const std::string* value);

  /// Of the managed receivers whose names the configuration does not own, including paused ones.
  std::vector<receiver_rule> rules() const;

  /// The configured and the managed receivers by name, or the one with `name`.
  std::vector<receiver_record> list(const std::string& name, const std::vector<receiver_status>& health) const;

private:
  const receiver_document* find(const std::string& name) const;
  bool is_configured(const std::string& name) const;
  failure check_name(const put_receiver_request& x, size_t pending) const;
  receiver_record record_of(const std::string& name, const receiver_document& x) const;

  receiver_terms terms_;
  std::map<std::string, receiver_document> managed_;
};

} // namespace overwatch
