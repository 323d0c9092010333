#include "http/api/attempt_owners.hpp"

#include "http/api/door_limits.hpp"
#include "messages/task_history.hpp"

#include <utility>

namespace overwatch::http {

namespace {

// Empty if the attempt has not begun, or is too old to be recorded.
std::string worker_of_attempt(const task_record& task, uint32_t attempt) {
  for (const auto& x : attempts_of(task))
    if (x.attempt == attempt)
      return x.worker;
  return {};
}

std::optional<problem> refuse_attempt(const caller& who, const task_record& task, uint32_t attempt) {
  const auto id = to_string(task.spec.id);
  if (refuse_spec(who, task.spec))
    return to_problem(failure{ec::not_found, "/id", "there is no task " + id});
  const auto worker = worker_of_attempt(task, attempt);
  if (worker.empty())
    return to_problem(failure{ec::conflict, "/token", "this attempt of task " + id + " is not running: stop it"});
  return may_act_for(who, worker) ? std::nullopt : std::optional{not_own_attempt(task.spec.id)};
}

} // namespace

void attempt_owners::check(service& s, const client_ptr& client, const caller& who, const task_id& id,
                           const fencing_token& fence, std::function<void(const std::optional<problem>&)> then) {
  if (manages_all_workers(who))
    return then(std::nullopt);
  std::tuple entry{who.key ? who.key->hash : std::string{}, id, fence.attempt};
  if (permitted_.contains(entry))
    return then(std::nullopt);
  auto with_task = [this, who, attempt = fence.attempt, entry = std::move(entry),
                    then = std::move(then)](const caf::expected<task_record>& task) {
    const auto refusal = task ? refuse_attempt(who, *task, attempt) : to_problem(describe(task.error()));
    if (permitted_.size() >= max_permitted)
      permitted_.clear();
    if (!refusal)
      permitted_.insert(entry);
    then(refusal);
  };
  s.ask_for<task_record>(client, get_request{id}, {}, std::move(with_task));
}

} // namespace overwatch::http
