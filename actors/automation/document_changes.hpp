#pragma once

#include "actors/state/log/change.hpp"

#include <caf/expected.hpp>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// Brings into the log what the owner of durable documents decides. It owns all documents of one kind: whoever else
/// wants something of them asks it.
///
/// - A document has one change under way; what else is wanted of it waits, and sees what that one made of it.
/// - Who proposed a change hears when it is applied, or why it is not.
/// - Without an answer in time (`timed_out`) nobody knows whether a change will be applied. The owner goes on with what
///   it knows; when the change is applied after all, it is told to take it. For that it passes on what the control
///   partition applies.
///
/// Without actors, clock and I/O; `document_log.hpp` has the way to the log.
class document_changes {
public:
  /// One result for each command.
  using results = caf::expected<std::vector<command_result>>;

  /// Puts the commands into one log entry, and answers when it is applied.
  using proposer = std::function<void(std::vector<command>, std::function<void(results)>)>;

  /// Takes what a document is by now, and nobody here knew; null: it is removed.
  using taker = std::function<void(const std::string& name, const std::shared_ptr<const std::string>& value)>;

  struct bounds {
    size_t waiting_for_one = 100; ///< that wait for a change of the same document
    size_t waiting = 1'000;       ///< that wait at all
  };

  document_changes(document_kind kind, bounds most, proposer propose, taker take)
    : kind_{kind}, most_{most}, propose_{std::move(propose)}, take_{std::move(take)} {}

  /// Does this now, or when the changes of the document that were wanted before have ended. False: too many wait.
  bool when_idle(const std::string& name, std::function<void()> work);

  /// Is a change of it under way? Then no other can be proposed.
  bool busy(const std::string& name) const;

  /// How many documents have a change under way.
  size_t under_way() const { return under_way_; }

  /// Sets the document, or removes it, together with the other `commands`: `done` gets their results. To remove what is
  /// gone already is no error.
  void propose(const std::string& name, std::optional<std::string> value, std::vector<command> commands,
               std::function<void(results)> done);

  /// `propose` in two steps, for a change that takes time to prepare: the document is busy from `begin` on. Then
  /// either `complete` proposes it, or `abandon` passes the error to `done`.
  void begin(const std::string& name);
  void complete(const std::string& name, std::optional<std::string> value, std::vector<command> commands,
                std::function<void(results)> done);
  void abandon(const std::string& name, caf::error why, const std::function<void(results)>& done) {
    answered(name, std::move(why), done);
  }

  /// A document was changed in the log, by whomever.
  void applied(const document_change& x);

private:
  struct entry {
    bool under_way = false;
    std::optional<std::shared_ptr<const std::string>> late; // applied before the change under way was answered
    std::deque<std::function<void()>> waiting;
  };

  void answered(const std::string& name, results outcome, const std::function<void(results)>& done);
  void go_on(const std::string& name);

  document_kind kind_;
  bounds most_;
  proposer propose_;
  taker take_;
  std::map<std::string, entry> entries_; // of documents that have a change under way
  std::set<std::string> doubtful_;       // changes of these may still be applied, though nobody waits for them
  size_t under_way_ = 0;
  size_t waiting_ = 0;
};

} // namespace overwatch
