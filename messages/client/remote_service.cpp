#include "messages/client/remote_service.hpp"

#include "messages/outcome_request.hpp"
#include "messages/worker_identity.hpp"
#include "messages/worker_versions.hpp"

#include <algorithm>
#include <future>
#include <iostream>

namespace overwatch {

namespace {

constexpr milliseconds claim_wait{30'000};
constexpr milliseconds answer_limit{30'000};      // beside the wait
constexpr milliseconds attach_limit{86'400'000};  // a cluster that is away may come back
constexpr milliseconds beat_while_running{1'000}; // progress and cancels travel with heartbeats
constexpr milliseconds heartbeat_limit{5'000};    // then the next one is sent, perhaps to another node
constexpr milliseconds pause_after_error{500};
constexpr milliseconds pause_after_loss{5'000}; // who does the work may be gone, and not noticed yet
constexpr size_t bytes_under_way = 1 << 20;     // of outcomes: more would hold up heartbeats on a slow line

size_t bytes_of(const worker_outcome& outcome) {
  const auto& x = outcome.how;
  auto bytes = x.result.size() + x.message.size() + outcome.progress_message.size();
  for (const auto& line : x.lines)
    bytes += line.message.size() + line.data.size();
  return bytes;
}

// Nothing when it is lost.
std::optional<worker_outcome> run(const remote_handler& handler, remote_attempt& attempt) {
  worker_outcome outcome;
  auto& how = outcome.how;
  how.id = attempt.task().id;
  how.fence = attempt.fence();
  auto begin = std::chrono::steady_clock::now();
  how.completed = false;
  try {
    how.result = handler(attempt);
    how.completed = true;
  } catch (const attempt_lost& error) {
    attempt.log(log_level::error, error.what());
    return std::nullopt;
  } catch (const attempt_released& error) {
    how.message = error.what();
    outcome.released = true;
  } catch (const attempt_failed& error) {
    outcome.retry_after = error.retry_after();
    how.message = error.what();
    how.retryable = error.retryable();
  } catch (const std::exception& error) {
    how.message = std::string{"the handler threw an exception: "} + error.what();
  } catch (...) {
    how.message = "the handler threw an exception that is not a std::exception";
  }
  auto spent = std::chrono::steady_clock::now() - begin;
  how.execution = std::max(std::chrono::microseconds{1}, std::chrono::duration_cast<std::chrono::microseconds>(spent));
  how.lines = attempt.take_beat().lines;
  attempt.add_last_progress(outcome);
  return outcome;
}

// Blocks a handler's thread. It has its own timeout, because a connection that is being destroyed never responds.
template <class Request>
caf::expected<step_page> request_steps(const remote_service::poster& post, const Request& request) {
  auto promise = std::make_shared<std::promise<caf::expected<step_page>>>();
  auto reply = promise->get_future();
  post([promise, request](connection_state& connection) {
    connection.begin<step_page>(request, true, answer_limit,
                                [promise](caf::expected<step_page> page) { promise->set_value(std::move(page)); });
  });
  if (reply.wait_for(answer_limit + pause_after_error) != std::future_status::ready)
    return make_error(ec::timed_out, "no node responded");
  return reply.get();
}

} // namespace

remote_service::remote_service(remote_service_options options, poster post)
  : options_{std::move(options)}, post_{std::move(post)} {
  for (const auto& type : options_.task_types)
    queues_[type];
  // Each slot has a spare thread, for a handler that ignores a stop.
  threads_ = std::make_shared<handler_threads>(2 * options_.slots * static_cast<uint32_t>(queues_.size()));
}

void remote_service::start(connection_state& connection, std::function<void(const failure&)> registered) {
  connection_ = &connection;
  registered_ = std::move(registered);
  connection.on_tick([self = shared_from_this()](time_point time) { self->tick(time); });
  attach();
}

void remote_service::tick(time_point time) {
  watch_leases(time);
  if (worker_.empty() && !done())
    attach();
  if (worker_.empty())
    return;
  send_outcomes(time);
  send_heartbeat(time);
  claim(time);
}

// -- coming and going ------------------------------------------------------------

void remote_service::attach() {
  if (std::exchange(attaching_, true))
    return;
  register_worker_request request{options_.name, {}, options_.address, connection_->handle()};
  for (const auto& type : options_.task_types)
    request.types.push_back({type, options_.slots});
  auto done = [this](caf::expected<worker_registration> reply) { attached(std::move(reply)); };
  if (options_.lease.count() != 0 || !options_.capacity.empty())
    connection_->begin<worker_registration>(
      attach_request{{std::move(request), options_.subsystems}, options_.lease, options_.capacity}, true, attach_limit,
      done);
  else if (options_.subsystems.empty()) // older nodes know this one
    connection_->begin<worker_registration>(std::move(request), true, attach_limit, done);
  else
    connection_->begin<worker_registration>(register_for_subsystems_request{std::move(request), options_.subsystems},
                                            true, attach_limit, done);
}

void remote_service::attached(caf::expected<worker_registration> reply) {
  attaching_ = false;
  if (reply) {
    worker_ = reply->worker;
    lease_ = reply->lease;
    next_beat_ = connection_->now() + (running_.empty() ? lease_ / 3 : milliseconds{0});
  }
  if (auto tell = std::exchange(registered_, nullptr))
    tell(reply ? failure{} : describe(reply.error()));
  if (reply)
    tick(connection_->now());
}

// Its attempts go on under the next registration, whose first heartbeat stops those that were lost.
void remote_service::forgotten(const std::string& worker) {
  if (worker_ != worker)
    return;
  worker_.clear();
  attach();
}

void remote_service::leave() {
  if (std::exchange(leaving_, true) || worker_.empty())
    return;
  connection_->begin<leave_reply>(leave_request{worker_}, true, answer_limit, [](caf::expected<leave_reply>) {
    // Whatever the answer: without heartbeats the lease ends.
  });
}

void remote_service::stop(stop_reason why) {
  for (auto& [key, x] : running_)
    if (!x.how)
      x.attempt->stop(why);
}

// -- attempts --------------------------------------------------------------------

void remote_service::claim(time_point time) {
  for (auto& [type, x] : queues_)
    if (!leaving_ && x.running + x.asked < options_.slots && time >= next_claim_)
      claim_from(type, x);
}

void remote_service::claim_from(const std::string& task_type, task_queue& x) {
  auto limit = std::min(options_.slots - x.running - x.asked, worker_limits::claim);
  x.asked += limit;
  claim_request request{worker_, task_type, limit, claim_wait};
  connection_->begin<claim_reply>(std::move(request), true, claim_wait + answer_limit,
                                  [this, &x, limit, worker = worker_](caf::expected<claim_reply> reply) {
                                    x.asked -= limit;
                                    if (reply) {
                                      for (auto& attempt : reply->attempts)
                                        execute(std::move(attempt));
                                      obey(reply->stops);
                                      claim(connection_->now());
                                      return;
                                    }
                                    next_claim_ = connection_->now() + pause_after_error;
                                    if (describe(reply.error()).code == ec::not_found)
                                      forgotten(worker);
                                  });
}

bool remote_service::should_pin(const task_spec& task) {
  if (!options_.pins || task.further.get(accepts_pins))
    return options_.pins;
  if (!std::exchange(has_warned_of_pins_, true))
    std::cerr << "overwatch: tasks of type " << task.task_type << " are not pinned: "
              << "set client_options::version or OVERWATCH_WORKER_VERSION\n";
  return false;
}

void remote_service::execute(claimed_attempt what) {
  auto key = key_of(what.task.spec->id, what.fence);
  auto send = [post = post_](const auto& request) { return request_steps(post, request); };
  step_transport transport{send, send};
  if (should_pin(*what.task.spec))
    transport.write = [send](write_steps_request request) {
      for (auto& step : request.steps)
        step.pins = true;
      return send(request);
    };
  auto attempt = std::make_shared<remote_attempt>(std::move(what), std::move(transport));
  auto [place, fresh] = running_.try_emplace(key);
  if (!fresh)
    return;
  place->second.attempt = attempt;
  place->second.renewed = connection_->now();
  ++queues_[attempt->task().task_type].running;
  next_beat_ = std::min(next_beat_, connection_->now() + std::min(lease_ / 3, beat_while_running));
  threads_->run([attempt, key, handler = options_.handler, post = post_, self = weak_from_this()] {
    post([self, key, how = run(handler, *attempt)](connection_state&) {
      if (auto service = self.lock())
        service->ended(key, how);
    });
  });
}

void remote_service::ended(const attempt_key& key, std::optional<worker_outcome> how) {
  auto& x = running_.at(key);
  if (how && !failover_terms_of(worker_).has_value() && !worker_.empty()) { // its node may not know `sync_request`
    how->retry_after.reset();
    how->percent.reset();
    if (how->released)
      how.reset();
  } else if (how && !how->how.completed && x.attempt->reason() == stop_reason::shutdown) {
    how->released = true;
  }
  x.how = std::move(how);
  x.lost = !x.how;
  if (x.lost)
    next_claim_ = connection_->now() + pause_after_loss;
  else if (!worker_.empty())
    send_outcomes(connection_->now());
}

void remote_service::forget(const attempt_key& key) {
  auto x = running_.find(key);
  if (x == running_.end())
    return;
  auto& queue = queues_[x->second.attempt->task().task_type];
  --(x->second.abandoned ? queue.abandoned : queue.running);
  running_.erase(x);
}

void remote_service::send_heartbeat(time_point time) {
  if (beating_ || time < next_beat_)
    return;
  beating_ = true;
  next_beat_ = time + (running_.empty() ? lease_ / 3 : std::min(lease_ / 3, beat_while_running));
  heartbeat_request request{worker_, {}};
  std::vector<attempt_key> listed;
  for (auto& [key, x] : running_) {
    request.attempts.push_back(x.attempt->take_beat());
    listed.push_back(key);
  }
  for (const auto& key : listed)
    if (running_.at(key).lost)
      forget(key);
  connection_->begin<heartbeat_reply>(std::move(request), true, std::min(lease_ / 3, heartbeat_limit),
                                      [this, listed, time, worker = worker_](caf::expected<heartbeat_reply> reply) {
                                        beating_ = false;
                                        auto code = reply ? ec::none : describe(reply.error()).code;
                                        if (reply)
                                          take_heartbeat_reply(*reply, listed, time);
                                        else if (code == ec::not_found && !done())
                                          forgotten(worker);
                                        else if (code == ec::unavailable)
                                          connection_->switch_node();
                                      });
}

void remote_service::take_heartbeat_reply(const heartbeat_reply& reply, const std::vector<attempt_key>& listed,
                                          time_point sent) {
  lease_ = reply.lease;
  for (const auto& key : listed)
    if (auto x = running_.find(key); x != running_.end())
      x->second.renewed = sent;
  obey(reply.stops);
}

// The cluster gives an exclusive name to another task one lease after the last heartbeat. The rest is time to stop.
void remote_service::watch_leases(time_point time) {
  for (auto& [key, x] : running_)
    if (!x.how && time - x.renewed >= lease_ * 4 / 5 && must_not_run_twice(x.attempt->task()))
      x.attempt->stop(stop_reason::shutdown);
}

// An outcome is sent until a node says what became of it. Only those that need it go in a `sync_request`.
void remote_service::send_outcomes(time_point time) {
  finish_request plain{worker_, {}};
  sync_request extended{worker_};
  std::vector<attempt_key> in_plain;
  std::vector<attempt_key> in_extended;
  size_t bytes = 0;
  for (const auto& [key, x] : running_)
    bytes += x.sent ? bytes_of(*x.how) : 0;
  for (auto& [key, x] : running_) {
    if (!x.how || x.sent || x.next_try > time || in_plain.size() + in_extended.size() == worker_limits::attempts)
      continue;
    auto more = bytes_of(*x.how);
    if (bytes > 0 && bytes + more > bytes_under_way)
      break;
    bytes += more;
    x.sent = true;
    if (needs_sync(*x.how)) {
      extended.outcomes.push_back(*x.how);
      in_extended.push_back(key);
    } else {
      plain.attempts.push_back(x.how->how);
      in_plain.push_back(key);
    }
  }
  auto taking = [this](std::vector<attempt_key> sent) {
    return [this, sent = std::move(sent)](const auto& reply) {
      take_receipts(sent, reply ? reply->receipts : std::vector<finish_receipt>{});
    };
  };
  if (!in_plain.empty())
    connection_->begin<finish_reply>(std::move(plain), true, answer_limit, taking(std::move(in_plain)));
  if (!in_extended.empty())
    connection_->begin<sync_reply>(std::move(extended), true, answer_limit, taking(std::move(in_extended)));
}

void remote_service::take_receipts(const std::vector<attempt_key>& sent, const std::vector<finish_receipt>& receipts) {
  auto again = connection_->now() + pause_after_error;
  for (const auto& key : sent)
    if (auto x = running_.find(key); x != running_.end()) {
      x->second.sent = false;
      x->second.next_try = again;
    }
  for (const auto& receipt : receipts)
    settle(receipt);
  if (receipts.empty() || worker_.empty())
    return;
  send_outcomes(connection_->now());
  claim(connection_->now());
}

void remote_service::settle(const finish_receipt& receipt) {
  if (receipt.error.code == ec::none || receipt.error.code == ec::conflict)
    forget(key_of(receipt.id, receipt.fence));
}

// A handler that still runs after the grace period keeps its thread, but not its slot.
void remote_service::obey(const std::vector<attempt_stop>& stops) {
  auto time = connection_->now();
  for (const auto& stop : stops) {
    auto found = running_.find(key_of(stop.id, stop.fence));
    if (found == running_.end() || found->second.how)
      continue;
    auto& x = found->second;
    x.attempt->stop(stop.reason);
    x.stopped_at = x.stopped_at.value_or(time);
    auto& queue = queues_[x.attempt->task().task_type];
    if (time - *x.stopped_at >= worker_limits::stop_grace && !x.abandoned && queue.abandoned < options_.slots) {
      x.abandoned = true;
      --queue.running;
      ++queue.abandoned;
    }
  }
}

} // namespace overwatch
