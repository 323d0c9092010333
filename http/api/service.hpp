#pragma once

#include "http/transport/bridge.hpp"
#include "http/transport/connection_thread.hpp"
#include "http/auth/door.hpp"
#include "http/transport/http_metrics.hpp"
#include "http/api/router.hpp"
#include "http/api/api_options.hpp"
#include "http/transport/waiting_client.hpp"

#include <atomic>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::http {

class attempt_owners;
class batch_admission;
class task_watch;

/// Event streams and waits under way, counted and bounded.
class long_requests {
public:
  explicit long_requests(size_t limit) : limit_{limit} {}

  /// Leaves the count when it is destroyed.
  class permit {
  public:
    explicit permit(long_requests& owner) : owner_{&owner} {}
    permit(permit&& other) noexcept : owner_{std::exchange(other.owner_, nullptr)} {}
    permit& operator=(permit&&) = delete;
    ~permit() {
      if (owner_ != nullptr)
        owner_->count_.fetch_sub(1);
    }

  private:
    long_requests* owner_;
  };

  /// Nothing when there are too many.
  std::optional<permit> enter() {
    if (count_.fetch_add(1) >= limit_) {
      count_.fetch_sub(1);
      return std::nullopt;
    }
    return permit{*this};
  }

  size_t count() const { return count_.load(); }
  size_t limit() const { return limit_; }

private:
  const size_t limit_;
  std::atomic<size_t> count_{0};
};

/// What handlers of requests work with. Shared by all threads.
struct service {
  bridge& gateway;
  const api_options& options;
  http_metrics& metrics;
  long_requests& long_ones;
  door& entrance;
  std::shared_ptr<connection_thread> thread = nullptr; ///< that serves the clients whose answer comes later
  /// Further metric families for `/metrics`; may be null.
  std::vector<metric_family> (*more_metrics)(service&) = nullptr;
  /// The claims of workers have places of their own, so that clients who wait for results cannot lock them out.
  std::shared_ptr<long_requests> claims = std::make_shared<long_requests>(long_ones.limit());
  std::shared_ptr<task_watch> watched_tasks = nullptr; ///< used only on `thread`; see `task_watch.hpp`
  std::shared_ptr<attempt_owners> owners = nullptr;    ///< likewise; see `attempt_owners.hpp`
  std::shared_ptr<batch_admission> batches = nullptr;

  /// Asks the gateway, with the usual timeout.
  template <class Reply, class Request>
  caf::expected<Reply> ask(Request request) {
    return gateway.ask<Reply>(std::move(request), options.request_timeout);
  }

  /// Asks it for a client that waits, and calls `then` on the thread of the client: once, with `ec::timed_out` after
  /// `limit` and the usual timeout.
  template <class Reply, class Request>
  void ask_for(const client_ptr& client, Request request, milliseconds limit,
               std::function<void(caf::expected<Reply>)> then) {
    gateway.ask_for<Reply>(std::move(request), receiver_for<Reply>(client, limit, std::move(then)));
  }

  /// Submits a task for a client that waits; likewise.
  void submit_for(const client_ptr& client, submission task, std::function<void(caf::expected<submit_receipt>)> then) {
    gateway.submit_for(std::move(task), receiver_for<submit_receipt>(client, milliseconds{0}, std::move(then)));
  }

private:
  template <class Reply>
  std::function<void(caf::expected<Reply>)> receiver_for(const client_ptr& client, milliseconds limit,
                                                         std::function<void(caf::expected<Reply>)> then) {
    limit += options.request_timeout;
    auto once = std::make_shared<std::function<void(caf::expected<Reply>)>>(std::move(then));
    auto arrived = [once](caf::expected<Reply> reply) {
      if (auto call = std::exchange(*once, nullptr))
        call(std::move(reply));
    };
    client->remind(limit, [arrived, limit] { arrived(no_answer_within(limit)); });
    std::weak_ptr<waiting_client> waiting = client;
    return [waiting, arrived](caf::expected<Reply> reply) {
      if (auto still_there = waiting.lock())
        still_there->post([arrived, reply = std::move(reply)]() mutable { arrived(std::move(reply)); });
    };
  }
};

inline constexpr std::string_view api_root = "/api/overwatch";

/// The answer when `max_long_requests` are under way.
response too_many_long_requests();

/// The response for a client that only waits. It takes one of `places` until it ends or its connection is closed.
response hold_place(long_requests& places, std::function<void(const client_ptr&)> later);

/// The answer to a client that waits for the reply to one request: `answer_to` makes it of the reply. It takes one of
/// `places`, by default of `long_ones`.
template <class Reply, class Request>
response wait_for(service& s, Request request, milliseconds limit,
                  std::function<response(const caf::expected<Reply>&)> answer_to, long_requests* places = nullptr) {
  auto ask = [&s, request = std::move(request), limit,
              answer_to = std::move(answer_to)](const client_ptr& client) mutable {
    s.ask_for<Reply>(client, std::move(request), limit,
                     [client, answer_to = std::move(answer_to)](const caf::expected<Reply>& reply) {
                       client->answer(answer_to(reply));
                     });
  };
  return hold_place(places ? *places : s.long_ones, std::move(ask));
}

/// The task that the path names; nothing when the segment is no UUID.
std::optional<task_id> id_of(const request& x);
response no_such_task(const request& x);

/// The history of a metric (`series.cpp`).
response metric_series(service& s, const request& x);

/// `?consistency=`: what a read promises. The answer to a value that is none.
std::optional<response> read_consistency(const request& x, consistency& out);

/// The whole task, or the error.
response task_response(const caf::expected<task_record>& task);

/// Parses the body and passes it to `read`. Returns the response to a body that is refused.
std::optional<response> read_body(const request& x, const std::function<void(const input&)>& read);

/// Reads the body, an object, by `rules`. Then, when its fields are right, `check(target, errors)` says what is wrong
/// with them together. The answer to a body that is refused.
template <class Target, size_t N, class Check>
std::optional<response> read_body(const request& x, const std::array<field_rule<Target>, N>& rules, Target& target,
                                  Check check) {
  return read_body(x, [&](const input& in) {
    read_object(in, rules, target);
    if (in.errors.empty())
      check(target, in.errors);
  });
}

template <class Target, size_t N>
std::optional<response> read_body(const request& x, const std::array<field_rule<Target>, N>& rules, Target& target) {
  return read_body(x, rules, target, [](const Target&, error_list&) {});
}

/// All routes of the native API.
const std::vector<route>& native_routes();

/// The rows of each resource; `native_routes` puts them together.
std::vector<route> task_routes();
std::vector<route> task_wait_routes();
std::vector<route> task_action_routes();
std::vector<route> task_log_routes();
std::vector<route> task_control_routes();
std::vector<route> batch_routes();
std::vector<route> bulk_routes();
std::vector<route> failure_routes();
std::vector<route> workflow_routes();
std::vector<route> owed_undo_routes();
response no_such_workflow(const request& x); ///< for the routes of both
std::vector<route> gate_routes();
std::vector<route> key_routes();
std::vector<route> limit_routes();
std::vector<route> incident_routes();
std::vector<route> worker_version_routes();
std::vector<route> access_routes();
std::vector<route> schedule_routes();
std::vector<route> rule_routes();
std::vector<route> worker_routes();
std::vector<route> step_routes();
std::vector<route> resource_routes();
std::vector<route> cluster_routes();
std::vector<route> edge_routes();
std::vector<route> rollout_routes();
std::vector<route> control_routes();
std::vector<route> stats_routes();
std::vector<route> config_routes();
std::vector<route> pool_routes();
std::vector<route> actor_routes();
std::vector<route> task_type_routes();
std::vector<route> receiver_routes();
std::vector<route> event_routes();
std::vector<route> metrics_routes();
std::vector<route> health_routes();
std::vector<route> health_summary_routes();
std::vector<route> monitor_routes();
std::vector<route> alert_routes();
std::vector<route> silence_routes();
std::vector<route> vehicle_routes();
std::vector<route> door_routes();

} // namespace overwatch::http
