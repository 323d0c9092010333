#include "http/transport/bridge.hpp"

#include "http/transport/mailbox.hpp"
#include "messages/in_flight_budget.hpp"
#include "messages/reply_handler.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>

#include <algorithm>
#include <list>
#include <map>
#include <unordered_map>
#include <vector>

namespace overwatch::http {

namespace {

using clock = std::chrono::steady_clock;
using submit_promise = reply_promise<submit_receipt>;
using asker = void (*)(caf::event_based_actor*, const gateway_actor&, const question&);

struct waiting_submit {
  submission task;
  submit_promise promise;
};

} // namespace

// Bounded by the number of HTTP threads: each waits for one answer. The flags spare wake-ups while one is
// under way.
struct bridge_queue {
  std::mutex mutex;
  std::vector<waiting_submit> submits;
  std::vector<question> questions;
  std::multimap<clock::time_point, std::function<void()>> reminders;
  bool submits_announced = false;
  bool questions_announced = false;
  bool stopped = false;

  // Both: true when the carrier must be woken up. What is refused is dropped with its promise.
  bool add(waiting_submit x) {
    std::lock_guard lock{mutex};
    if (stopped)
      return false;
    submits.push_back(std::move(x));
    return !std::exchange(submits_announced, true);
  }
  bool add(question x) {
    std::lock_guard lock{mutex};
    if (stopped)
      return false;
    questions.push_back(std::move(x));
    return !std::exchange(questions_announced, true);
  }
  bool add(clock::time_point time, std::function<void()> then) {
    std::lock_guard lock{mutex};
    if (stopped)
      return false;
    reminders.emplace(time, std::move(then));
    return true;
  }

  /// The reminders whose time has come.
  std::vector<std::function<void()>> take_due() {
    std::vector<std::function<void()>> due;
    std::lock_guard lock{mutex};
    auto end = reminders.upper_bound(clock::now());
    for (auto i = reminders.begin(); i != end; ++i)
      due.push_back(std::move(i->second));
    reminders.erase(reminders.begin(), end);
    return due;
  }
};

namespace {

// Gathered submits on their way to the gateway.
struct flight {
  std::vector<submit_promise> promises;
  clock::time_point started;

  void land(const submit_reply& reply) {
    for (size_t i = 0; i < promises.size(); ++i) {
      if (i >= reply.receipts.size())
        promises[i].set(make_error(ec::internal, "the runtime returned fewer receipts than tasks were submitted"));
      else if (const auto& receipt = reply.receipts[i]; receipt.error)
        promises[i].set(make_error(receipt.error));
      else
        promises[i].set(receipt);
    }
  }

  void land(const caf::error& error) {
    for (auto& promise : promises)
      promise.set(error);
  }
};

template <class Request, class Reply>
void ask_gateway(caf::event_based_actor* self, const gateway_actor& gateway, const question& x) {
  auto promise = std::static_pointer_cast<reply_promise<Reply>>(x.promise);
  promise->asked();
  on_reply(
    self->request(gateway, caf::infinite, std::move(*static_cast<Request*>(x.request.get()))),
    [promise](Reply& reply) { promise->set(std::move(reply)); },
    [promise](caf::error& error) { promise->set(std::move(error)); });
}

template <class... Requests, class... Replies>
std::unordered_map<std::type_index, asker>
make_askers(caf::detail::type_list<caf::typed_mpi<caf::detail::type_list<Requests>, caf::output_tuple<Replies>>...>) {
  return {{typeid(Requests), ask_gateway<Requests, Replies>}...};
}

// All that the gateway answers. This keeps CAF out of every other file.
const std::unordered_map<std::type_index, asker>& askers() {
  static const auto all = make_askers(gateway_actor::signatures{});
  return all;
}

// The actor that carries requests to the gateway. It ends when the bridge stops; what it had under way is then
// dropped, which answers the threads.
struct carrier_state {
  static inline const char* name = "http_bridge";

  caf::event_based_actor* self = nullptr;
  std::shared_ptr<bridge_queue> queue;
  gateway_actor gateway;
  size_t max_gathered = max_submit_tasks;
  std::list<std::shared_ptr<flight>> flights; // oldest first
  bool looks_again = false;                   // a delayed look for overdue flights is under way

  // Takes what threads have left.
  void drain() {
    for (auto& remind : queue->take_due())
      remind();
    drop_overdue();
    std::vector<waiting_submit> submits;
    std::vector<question> questions;
    bool full = flights.size() >= bridge::max_submits_in_flight;
    {
      std::lock_guard lock{queue->mutex};
      queue->questions_announced = false;
      questions.swap(queue->questions);
      if (!full) { // else they gather until a flight lands
        queue->submits_announced = false;
        submits.swap(queue->submits);
      }
    }
    for (const auto& question : questions)
      askers().at(question.request_type)(self, gateway, question);
    for (size_t first = 0; first < submits.size();)
      first = launch(submits, first);
    if (full)
      look_again();
  }

  // Single submits never become a batch, because that would wait behind an import.
  size_t end_of_flight(const std::vector<waiting_submit>& submits, size_t first) const {
    write_load load;
    for (auto i = first; i < submits.size(); ++i) {
      const auto& payload = submits[i].task.payload;
      load = load + write_load{1, payload ? payload->size() : 0};
      if (load.tasks > max_gathered || is_batch(load))
        return i;
    }
    return submits.size();
  }

  // Returns the position of the first submit that it has left.
  size_t launch(std::vector<waiting_submit>& submits, size_t first) {
    const auto last = end_of_flight(submits, first);
    submit_request request{.tasks = {}, .client = 0};
    request.tasks.reserve(last - first);
    auto x = std::make_shared<flight>();
    x->promises.reserve(last - first);
    x->started = clock::now();
    for (size_t i = first; i < last; ++i) {
      request.tasks.push_back(std::move(submits[i].task));
      x->promises.push_back(std::move(submits[i].promise));
      x->promises.back().asked();
    }
    flights.push_back(x);
    // No timeout of CAF's: its entry would outlive the answer. The threads have deadlines, flights an age.
    self->request(gateway, caf::infinite, std::move(request))
      .then([this, x](submit_reply& reply) { landed(x, reply); }, [this, x](caf::error& error) { landed(x, error); });
    return last;
  }

  template <class Result>
  void landed(const std::shared_ptr<flight>& x, const Result& result) {
    {
      mailbox::delivery all;
      x->land(result);
    }
    flights.remove(x);
    drain();
  }

  // A gateway that lost a request must not hold up the others.
  void drop_overdue() {
    auto limit = clock::now() - bridge::flight_timeout;
    flights.remove_if([&](const std::shared_ptr<flight>& x) { return x->started < limit; });
  }

  void look_again() {
    if (std::exchange(looks_again, true))
      return;
    self->delayed_send(self, bridge::flight_timeout, caf::ok_atom::value);
  }
};

caf::behavior carrier(caf::stateful_actor<carrier_state>* self, std::shared_ptr<bridge_queue> queue,
                      gateway_actor gateway, size_t max_gathered) {
  auto& state = self->state;
  state.self = self;
  state.queue = std::move(queue);
  state.gateway = std::move(gateway);
  state.max_gathered = max_gathered;
  return {
    [self](caf::tick_atom) { self->state.drain(); },
    [self](caf::ok_atom) {
      self->state.looks_again = false;
      self->state.drain();
    },
  };
}

} // namespace

caf::error no_answer_within(milliseconds timeout) {
  return make_error(ec::timed_out, "no response within " + std::to_string(timeout.count()) +
                                     " ms; the outcome is unknown: repeat the request with the same id");
}

gateway_line::gateway_line(std::shared_ptr<bridge_queue> queue, caf::actor carrier)
  : queue_{std::move(queue)}, carrier_{std::move(carrier)} {}

void gateway_line::put(question x) const {
  if (queue_->add(std::move(x)))
    caf::anon_send(carrier_, caf::tick_atom::value);
}

// An actor's clock may be a little early.
void gateway_line::remind(milliseconds delay, std::function<void()> then) const {
  if (queue_->add(clock::now() + delay, std::move(then)))
    caf::delayed_anon_send(carrier_, delay + milliseconds{1}, caf::tick_atom::value);
}

namespace {

gateway_line open_line(caf::actor_system& system, gateway_actor gateway, size_t max_gathered) {
  auto queue = std::make_shared<bridge_queue>();
  auto actor = system.spawn(carrier, queue, std::move(gateway), std::clamp(max_gathered, size_t{1}, max_submit_tasks));
  return {std::move(queue), std::move(actor)};
}

} // namespace

bridge::bridge(caf::actor_system& system, gateway_actor gateway, size_t max_gathered)
  : line_{open_line(system, std::move(gateway), max_gathered)} {}

bridge::~bridge() { stop(); }

caf::expected<submit_receipt> bridge::submit(submission task, milliseconds timeout) {
  auto slot = std::make_shared<reply_slot<submit_receipt>>();
  if (line_.queue_->add(waiting_submit{std::move(task), submit_promise{slot}}))
    caf::anon_send(line_.carrier_, caf::tick_atom::value);
  return slot->wait(timeout);
}

void bridge::submit_for(submission task, reply_slot<submit_receipt>::receiver then) {
  waiting_submit x{std::move(task), submit_promise{std::make_shared<reply_slot<submit_receipt>>(std::move(then))}};
  auto& queue = *line_.queue_;
  std::lock_guard lock{queue.mutex}; // ends before `x`, whose promise may come back here
  if (!queue.stopped)
    queue.submits.push_back(std::move(x));
}

void bridge::send_gathered() {
  auto& queue = *line_.queue_;
  {
    std::lock_guard lock{queue.mutex};
    if (queue.submits.empty() || std::exchange(queue.submits_announced, true))
      return;
  }
  caf::anon_send(line_.carrier_, caf::tick_atom::value);
}

void bridge::stop() {
  std::vector<waiting_submit> submits;
  std::vector<question> questions;
  std::multimap<clock::time_point, std::function<void()>> reminders;
  {
    auto& queue = *line_.queue_;
    std::lock_guard lock{queue.mutex};
    queue.stopped = true;
    submits.swap(queue.submits);
    questions.swap(queue.questions);
    reminders.swap(queue.reminders);
  }
  caf::anon_send_exit(line_.carrier_, caf::exit_reason::user_shutdown);
}

} // namespace overwatch::http
