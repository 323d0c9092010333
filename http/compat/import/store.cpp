#include "http/compat/import/store.hpp"

#include <algorithm>
#include <set>

namespace overwatch::http {

namespace {

// Types that clients of the other system invented: tasks of them wait here for a worker.
std::optional<response> declare_types(service& s, const std::vector<import_entry>& entries) {
  std::set<std::string> wanted;
  for (const auto& x : entries)
    if (x.task && !is_terminal(x.task->state.status))
      wanted.insert(x.task->task.spec->task_type);
  if (wanted.empty())
    return std::nullopt;
  auto pools = s.ask<pools_reply>(pools_request{});
  if (!pools)
    return error_response(pools.error());
  for (const auto& pool : pools->pools)
    wanted.erase(pool.task_type);
  for (const auto& type : pools->types_without_handler)
    wanted.erase(type);
  settings_request declared;
  for (const auto& type : wanted)
    declared.set["task_types." + type] = "1";
  if (declared.set.empty())
    return std::nullopt;
  auto settings = s.ask<settings_reply>(std::move(declared));
  return settings ? std::nullopt : std::optional{error_response(settings.error())};
}

// Those of `ids` that are tasks here go into `out`. An answer brings the whole task, so some are asked for at once.
std::optional<response> find_tasks(service& s, const std::set<task_id>& ids, std::set<task_id>& out) {
  constexpr size_t asked_at_once = 64;
  std::vector<std::pair<task_id, std::shared_ptr<reply_slot<task_record>>>> asked;
  for (auto next = ids.begin(); next != ids.end(); asked.clear()) {
    for (; next != ids.end() && asked.size() < asked_at_once; ++next) {
      auto slot = std::make_shared<reply_slot<task_record>>();
      s.gateway.ask_for<task_record>(get_request{*next},
                                     [slot](caf::expected<task_record> task) { slot->set(std::move(task)); });
      asked.emplace_back(*next, std::move(slot));
    }
    for (auto& [id, slot] : asked) {
      auto there = slot->wait(s.options.request_timeout);
      if (there)
        out.insert(id);
      else if (describe(there.error()).code != ec::not_found)
        return error_response(there.error());
    }
  }
  return std::nullopt;
}

std::optional<response> send_tasks(service& s, const std::vector<import_entry*>& sent) {
  import_request wanted;
  for (const auto* x : sent)
    wanted.tasks.push_back(*x->task);
  auto reply = s.ask<import_reply>(std::move(wanted));
  if (!reply)
    return error_response(reply.error());
  if (reply->receipts.size() != sent.size())
    return error_response(500, "internal", "the runtime returned the wrong number of receipts");
  for (size_t i = 0; i < sent.size(); ++i) {
    sent[i]->known = reply->receipts[i].known;
    if (reply->receipts[i].error) {
      sent[i]->refusal = to_problem(reply->receipts[i].error);
      sent[i]->task.reset();
    }
  }
  return std::nullopt;
}

// The first parent that is not `here`, of a task that is to run; null when there is none. One that is here itself may
// have outlived its parents.
const task_id* missing_parent(const import_entry& x, const std::set<task_id>& here) {
  const auto& spec = *x.task->task.spec;
  if (is_terminal(x.task->state.status) || here.count(spec.id) > 0)
    return nullptr;
  auto missing = std::find_if(spec.depends_on.begin(), spec.depends_on.end(),
                              [&](const task_id& parent) { return here.count(parent) == 0; });
  return missing == spec.depends_on.end() ? nullptr : &*missing;
}

void refuse_orphan(import_entry& x, const task_id& parent) {
  const auto& parents = x.task->task.spec->depends_on;
  auto position = std::find(parents.begin(), parents.end(), parent) - parents.begin();
  x.refusal =
    to_problem(failure{ec::invalid, "/depends_on/" + std::to_string(position),
                       "task " + to_string(parent) + " does not exist: import it first, or in the same request"});
  x.task.reset();
}

} // namespace

std::optional<response> look_up_tasks(service& s, std::vector<import_entry>& entries) {
  std::set<task_id> wanted;
  for (auto& x : entries)
    if (x.task)
      x.known = !wanted.insert(x.task->task.spec->id).second;
  std::set<task_id> here;
  if (auto error = find_tasks(s, wanted, here))
    return error;
  for (auto& x : entries)
    if (x.task)
      x.known = x.known || here.count(x.task->task.spec->id) > 0;
  return std::nullopt;
}

std::optional<response> store_tasks(service& s, std::vector<import_entry>& entries) {
  if (auto error = declare_types(s, entries))
    return error;
  std::vector<import_entry*> left;
  std::set<task_id> wanted;
  for (auto& x : entries) {
    if (!x.task)
      continue;
    left.push_back(&x);
    if (const auto& spec = *x.task->task.spec; !is_terminal(x.task->state.status) && !spec.depends_on.empty()) {
      wanted.insert(spec.id);
      wanted.insert(spec.depends_on.begin(), spec.depends_on.end());
    }
  }
  std::set<task_id> here;
  if (auto error = find_tasks(s, wanted, here))
    return error;
  // The oldest first, as they would have run there.
  std::stable_sort(left.begin(), left.end(), [](const import_entry* a, const import_entry* b) {
    return a->task->task.spec->created_at < b->task->task.spec->created_at;
  });
  while (!left.empty()) {
    auto late = std::stable_partition(left.begin(), left.end(),
                                      [&](const import_entry* x) { return missing_parent(*x, here) == nullptr; });
    if (late == left.begin())
      break;
    std::vector<import_entry*> sent{left.begin(), late};
    left.erase(left.begin(), late);
    if (auto error = send_tasks(s, sent))
      return error;
    for (const auto* x : sent)
      if (x->task)
        here.insert(x->task->task.spec->id);
  }
  for (auto* x : left)
    refuse_orphan(*x, *missing_parent(*x, here));
  return std::nullopt;
}

} // namespace overwatch::http
