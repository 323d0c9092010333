#include "messages/inline_actors.hpp"

#include "messages/time_slices.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/policy/work_sharing.hpp>
#include <caf/policy/work_stealing.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <ranges>

namespace overwatch {

namespace {

constexpr size_t inline_messages = 16; // of one actor in a row; a busier one belongs on a scheduler thread

inline_actors*& current_inline_actors() {
  thread_local inline_actors* current = nullptr;
  return current;
}

// The memory of one instance's list serves the next instance on this thread.
auto& spare_actor_list() {
  thread_local std::vector<std::pair<caf::actor_system*, caf::resumable*>> spare;
  return spare;
}

// Bypasses the instance of this thread.
void pass_to_scheduler(caf::actor_system& system, caf::resumable* actor) {
  auto* current = std::exchange(current_inline_actors(), nullptr);
  system.scheduler().enqueue(actor);
  current_inline_actors() = current;
}

} // namespace

template <class Policy>
class inline_scheduler final : public caf::scheduler::coordinator<Policy> {
public:
  using caf::scheduler::coordinator<Policy>::coordinator;

  // The option `scheduler.max-throughput` would also apply to the brokers on the network thread.
  void init(caf::actor_system_config& config) override {
    caf::scheduler::coordinator<Policy>::init(config);
    this->max_throughput_ = 1;
  }

protected:
  void enqueue(caf::resumable* actor) override {
    if (auto* current = current_inline_actors())
      current->waiting_.emplace_back(&this->system(), actor);
    else
      caf::scheduler::coordinator<Policy>::enqueue(actor);
  }
};

inline_actors::inline_actors() : outer_{std::exchange(current_inline_actors(), this)} {
  waiting_.swap(spare_actor_list());
}

inline_actors::~inline_actors() {
  for (const auto& x : std::views::reverse(waiting_))
    pass_to_scheduler(*x.first, x.second);
  waiting_.clear();
  waiting_.swap(spare_actor_list());
  current_inline_actors() = outer_;
}

void inline_actors::run(const std::function<bool()>& has_own_work, std::chrono::microseconds limit) {
  using clock = std::chrono::steady_clock;
  const auto until = clock::now() + limit;
  while (!waiting_.empty() && clock::now() < until && !(has_own_work && has_own_work())) {
    const auto [system, actor] = waiting_.back();
    waiting_.pop_back();
    // An actor keeps the pointer to its execution unit. This one lives as long as the system, and calls `enqueue`.
    if (actor->resume(system->dummy_execution_unit(), inline_messages) == caf::resumable::resume_later)
      pass_to_scheduler(*system, actor);
    else
      intrusive_ptr_release(actor);
  }
}

void load_inline_scheduler(caf::actor_system_config& config, bool work_sharing) {
  config.module_factories.emplace_back([work_sharing](caf::actor_system& system) -> caf::actor_system::module* {
    if (work_sharing)
      return new inline_scheduler<time_sliced<caf::policy::work_sharing>>{system};
    return new inline_scheduler<time_sliced<caf::policy::work_stealing>>{system};
  });
}

} // namespace overwatch
