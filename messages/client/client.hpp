#pragma once

#include "messages/actors.hpp"
#include "messages/client/remote_attempt.hpp"
#include "messages/client/sendable_numbers.hpp"
#include "messages/request_traits.hpp"
#include "messages/settlement.hpp"
#include "messages/vehicle_places.hpp"

#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

/// What a program needs to work with Overwatch from outside: `find_package(overwatch)`, target `overwatch::client`.
namespace overwatch {

struct client_options {
  std::vector<std::string> addresses; ///< `host:port` of the nodes' CAF ports; one is used, the others are spare
  std::string name;                   ///< of this program, for people; empty: host and process
  milliseconds timeout{30'000};       ///< of a call: over reconnects and further tries

  // Mutual TLS, when the nodes want it: files in PEM form. All three or none.
  std::string certificate;
  std::string key;
  std::string ca;

  // For `serve`. If either is set, nodes before protocol 6 count as not answering.
  milliseconds lease{0};      ///< 1 s to 1 h; 0: the node's `workers.lease`
  worker_capacity capacity{}; ///< labels and resources, for each call of `serve` separately
  std::string version{};      ///< of this program's handlers; empty: OVERWATCH_WORKER_VERSION, or none
};

/// With `on`, a task that has stored a step, a wait or a child runs only on workers of the same version from then on.
enum class pinning : uint8_t { off, on };

/// Why a call failed. `what().code`: see `ec`.
class client_error : public std::runtime_error {
public:
  explicit client_error(failure what) : std::runtime_error{what.message}, what_{std::move(what)} {}
  const failure& reason() const { return what_; }

private:
  failure what_;
};

class client_connection; // the actor inside

/// Ends what it stands for when it is destroyed: a watch.
class subscription {
public:
  explicit subscription(std::function<void()> end) : end_{std::move(end)} {}
  subscription(subscription&&) noexcept;
  subscription& operator=(subscription&&) noexcept;
  ~subscription() { end(); }

  /// Returns when no callback runs any more. Not from a callback of its own.
  void end();

private:
  std::function<void()> end_;
};

/// A connection to a cluster that mends itself. Thread-safe; every call blocks for at most `timeout`, unless it returns
/// a future. Errors are thrown as `client_error`, also by futures.
///
/// While no node answers, calls wait and are tried again. What could be done twice by that is not: a task gets its id
/// here, so a repeated submit finds the first one. A conditional change of a key, and `retry`, are not repeated once
/// they may have reached a node: `ec::timed_out` says that their fate is unknown.
class client {
public:
  explicit client(client_options options);

  /// Leaves and waits as `leave` does, without limit of time for handlers that were told to stop.
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  // -- any request --

  /// Sends any request of `gateway_actor` (`messages/actors.hpp`) and returns its response. It blocks for at most
  /// `timeout` plus the wait that the request asks for. Only a request that `is_idempotent` is repeated once it may
  /// have reached a node; another one then fails with `ec::timed_out`. A number that is not `is_sendable` fails with
  /// `ec::invalid`. If the nodes are older than the request, it fails with `ec::unavailable`.
  template <class Request>
  reply_to<Request> request(Request x) {
    if constexpr (std::is_same_v<Request, submit_request>) {
      return submit_all(std::move(x.tasks)).get();
    } else {
      auto refusal = check_sendable(x);
      const auto repeatable = is_idempotent(x);
      const auto patience = patience_of(x);
      auto reply = exchange(to_message(std::move(x)), std::move(refusal), repeatable, patience);
      return std::move(reply.template get_mutable_as<reply_to<Request>>(0));
    }
  }

  /// Calls `visit` on this thread for each matching task, newest first and without payload or result. `visit` may call
  /// the client, for example to cancel the task. `timeout` applies to each page of 1,000 tasks.
  void for_each_task(task_filter filter, const std::function<void(const task_record&)>& visit);

  /// The vehicles by name, from three requests. Those of a server that has been away since the last election are
  /// missing.
  std::map<std::string, vehicle_place> vehicles();

  // -- tasks --

  /// Returns when the task is durable. A task that is refused is a `client_error` with the field.
  submit_receipt submit(task_spec spec, std::string payload = "{}");

  /// One receipt for each task, which may hold an error. An id in a spec may be nil. Many tasks go in pieces of about a
  /// megabyte, one after the other, and `timeout` is that of each piece.
  std::future<submit_reply> submit_all(std::vector<submission> tasks);

  task_record get(const task_id& id);

  /// The task once it has ended, or as it is after `limit`, which may be `milliseconds::max()`.
  task_record wait(const task_id& id, milliseconds limit);

  /// Like `wait`, but continues with the replacement of a task that was cancelled through its unique key
  /// (`messages/replacement.hpp`). `limit` applies to all of them together. The result is the last task that it
  /// reached.
  task_record wait_following(const task_id& id, milliseconds limit);

  task_record cancel(const task_id& id, std::string reason);

  /// Submits a finished task again.
  submit_receipt retry(const task_id& id);

  // -- durable steps; nodes before protocol 7 count as not answering --

  /// Stores a signal and wakes the task if it waits for it. `name`: 1 to 256 bytes. `data`: JSON as text of at most
  /// 1 MiB, or empty. Each call is a new signal, except that a durable step which runs again sends nothing twice.
  /// `ec::conflict`: the task ended without it.
  signal_receipt signal(const task_id& id, std::string name, std::string data = {});

  /// The same, but a signal with the name and `message_id` (1 to 256 bytes) of an earlier one is not stored again.
  signal_receipt signal(const task_id& id, std::string name, std::string data, std::string message_id);

  /// A page of the task's steps with numbers above `after`. More follow until a step's number is `total`.
  step_page steps(const task_id& id, uint32_t after = 0);

  /// Gives the signal to the holder of the spec's unique key, or else submits the task with it; see `submit_signal`.
  /// Needs protocol 11 at the node that this client is connected to.
  submit_receipt submit_or_signal(task_spec spec, std::string payload, const submitted_signal& signal);

  /// The value that the task has published under this name, or with an empty name all of them. Waits up to `limit` (at
  /// most 60 s) for one, unless the task has ended. Needs protocol 11.
  values_reply published(const task_id& id, std::string name = {}, milliseconds limit = {});

  // -- keys --

  key_record get_key(const std::string& key);

  /// A change that may or may not have been done is not repeated, since it would undo what others changed meanwhile:
  /// `timed_out` says that it is unknown.
  key_record put_key(const std::string& key, std::string value, std::optional<uint64_t> expected = {});
  key_record remove_key(const std::string& key, std::optional<uint64_t> expected = {});

  // -- events --

  /// Calls `heard` for each event from now on (or after `filter.after`), in order, on a thread of its own, until the
  /// subscription ends. Goes on where it was after a reconnect: an event of kind `gap` says when some could not be kept
  /// for so long. Of `filter`, `kinds`, `task` and `after` count. If a `client_error` leaves `heard`, it is
  /// printed to standard error and the next event follows. Any other exception ends the process.
  subscription watch(event_request filter, std::function<void(const event&)> heard);

  // -- executing --

  /// Executes tasks of a type, up to `slots` at once, each on a thread. See `remote_handler`. Returns once it is
  /// attached. Throws when the registration is refused; a cluster that does not answer is waited for. `subsystems`:
  /// whose tasks it takes, at most 64; none: of all. Nodes that do not know of this yet count as not answering.
  void serve(std::string task_type, uint32_t slots, remote_handler handler, std::vector<std::string> subsystems = {},
             pinning pin = pinning::off);

  /// Takes nothing new; returns when everything that runs has ended and its fate is known, or `limit` has passed: then
  /// tells handlers to stop. True when nothing was left.
  bool leave(milliseconds limit);

private:
  template <class Request>
  static caf::message to_message(Request x) {
    return caf::make_message(std::move(x));
  }
  static caf::message to_message(list_request x);
  static caf::message to_message(failures_request x);

  caf::message exchange(caf::message content, failure refusal, bool repeatable, milliseconds patience);

  template <class Reply, class Request>
  std::future<Reply> ask(Request request, bool repeatable, milliseconds timeout);

  client_options options_;
  std::unique_ptr<client_connection> connection_;
};

} // namespace overwatch
