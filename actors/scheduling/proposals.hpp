#pragma once

#include "actors/interfaces/actors.hpp"

#include <caf/expected.hpp>

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace overwatch {

/// What is on its way into the log. Commands gather in entries while earlier ones are under way; once an entry is
/// applied, each client gets the results of its own commands.
///
/// Entries are filled by the encoded size of their commands. Mass work of the node itself, such as retention and due
/// timers, waits in a background queue of which each entry takes a slice, so that it neither holds up clients nor is
/// starved by them.
///
/// Batches of submits wait in a queue of their own, of which each entry takes a slice, too. Other commands overtake
/// them, except submits of the same client. A batch overtakes only background commands.
///
/// Owns: the entries that were proposed and are not applied, those that gather, and who waits for which result.
class proposals {
public:
  struct options {
    size_t max_in_flight = 2; ///< log entries on their way; more commands gather meanwhile
    size_t max_commands = 2'000;
    size_t max_bytes = 1ULL << 20; ///< a larger entry would hold up heartbeats on a slow line
    size_t worth_overlap = 256; ///< commands that go although an entry is on its way: fewer would cost a synced write
                                ///< of their own, and with the next ones they cost none
    size_t background_slice = 500; ///< background commands in an entry; twice its other commands, if that is more
  };
  using answer = std::function<void(caf::expected<propose_reply>)>;

  /// `wake` is called whenever something gathers.
  explicit proposals(
    options x, std::function<void()> wake = [] {})
    : options_{x}, wake_{std::move(wake)} {}

  /// Nobody waits for the result. The caller has bounded the size of the command.
  void add(command x);

  /// Likewise, for a small command that later ones may overtake. Background commands keep their order.
  void add_background(command x);
  size_t background_size() const { return background_.size(); }

  /// In an entry of its own, before all that has gathered.
  void add_first(command x);

  /// `done` gets one result for each command, once all of them are there. It gets `ec::too_large`, and nothing is
  /// proposed, if a command or a request that must stay together does not fit into a log entry.
  void add(propose_request&& x, answer done);

  /// A task of this priority has started. Less urgent batches get smaller slices for a while, because a slot waits for
  /// the entries in flight before it is refilled.
  void note_start(priority x);

  /// The next entry: what gathered first, and behind it the starts that `add_starts` puts there. None: there is nothing
  /// to propose, or enough is on its way. It comes back with this number, and has no time yet.
  std::optional<proposal> next(uint64_t number, const std::function<void(command_batch&)>& add_starts);

  /// False: it is of an earlier leadership.
  bool has(uint64_t number) const { return in_flight_.count(number) > 0; }

  /// The entry was applied: its clients get their results. Says which result is the first of a start.
  size_t answer_clients(const applied_entry& x);

  /// A cancel of the task, or of its workflow, is on its way. It counts from its place in the log, which is before that
  /// of every outcome that comes from now on.
  bool cancels(const task_spec& x) const;

  size_t gathered_entries() const { return gathered_.size(); } ///< each becomes one proposal, in order

  /// Nothing is on its way, and nothing gathers.
  bool empty() const { return in_flight_.empty() && gathered_.empty() && batched_.empty() && background_.empty(); }

  /// Another node leads. What was proposed may become true all the same: that node knows.
  void give_up();

private:
  struct client {
    answer done;
    propose_reply reply;
    size_t missing = 0;  // results that have not come yet
    uint64_t number = 0; // see `propose_request::client`
  };

  // Which commands of an entry belong to a client.
  struct part {
    std::shared_ptr<client> owner;
    size_t first_command = 0;
    size_t first_result = 0;
    size_t count = 0;
  };

  struct entry {
    command_batch batch;
    size_t bytes = 0;
    std::vector<part> clients;
    std::set<task_id> cancels; // tasks and workflows
    size_t first_start = 0;
    uint64_t serial = 0; // counts the gathered entries; 0: of `add_first`
  };

  struct queued_command {
    command what;
    std::shared_ptr<client> owner; // null: nobody waits for the result
    size_t result = 0;             // its position in the owner's request
  };

  struct batched_command {
    queued_command queued;
    size_t bytes = 0;   // its share of an entry
    uint64_t after = 0; // serial of the last entry that had gathered before it
  };

  bool may_go() const;
  bool yields_to_starts(const command& x) const;
  void add_batch_slice(entry& to);
  entry& open_entry(size_t commands, size_t bytes);
  static void put(entry& to, command x, const std::shared_ptr<client>& owner = nullptr, size_t result = 0);
  void add_background_slice(entry& to);

  options options_;
  std::function<void()> wake_;
  std::map<uint64_t, entry> in_flight_; // without their commands
  std::deque<entry> gathered_;          // the last one is open
  std::deque<queued_command> background_;
  uint64_t last_serial_ = 0;
  std::deque<batched_command> batched_;
  size_t batched_bytes_ = 0;
  std::map<uint64_t, size_t> batched_by_client_;              // commands in `batched_`; no count is 0
  std::array<size_t, priority_names.size()> recent_starts_{}; // by priority: entries until a start is forgotten
};

} // namespace overwatch
