#include "http/api/door_limits.hpp"
#include "http/api/retry_plan.hpp"
#include "http/json/json_text.hpp"
#include "http/api/retries.hpp"
#include "http/api/service.hpp"
#include "http/json/task_conditions.hpp"
#include "http/json/task_reader.hpp"
#include "messages/codec.hpp"
#include "messages/failure_groups.hpp"
#include "messages/retry_obstacle.hpp"
#include "messages/steps.hpp"

#include <algorithm>
#include <type_traits>
#include <variant>

/// One action on many tasks: on those that are named, on all that match, or on a failure group.
namespace overwatch::http {

namespace {

constexpr uint32_t page_tasks = 1'000;          // looked at together
constexpr size_t acted_on_at_once = 200;        // requests under way
constexpr size_t max_acted_on = 10'000;         // in one request
constexpr size_t max_counted = 100'000;         // likewise
constexpr size_t max_retried = 50'000;          // in one request, when very many tasks match
constexpr size_t max_named = 1'000;             // ids
constexpr size_t shown_failures = 100;          // the others are counted
constexpr std::chrono::seconds longest_work{5}; // then the client asks for the rest

enum class bulk_action : uint8_t { cancel, retry, remove, set_priority, run_now, unpin };
constexpr std::array<std::string_view, 6> action_names{"cancel", "retry", "delete", "priority", "run_now", "unpin"};

struct bulk_request {
  std::optional<bulk_action> action;
  std::optional<task_filter> filter;
  std::string filter_json; // as the client sent it
  std::vector<task_id> ids;
  std::optional<priority> importance;
  std::string reason;
  bool dry_run = false;
  std::optional<task_id> before;
  std::optional<retry_cursor> resume_at;
  milliseconds spread{0};
  bool fresh = false;
  bool force = false;
  bool all = false;       // confirms an empty filter
  std::string group;      // of failures; empty: any task
  bool adds_held = false; // to the failed tasks of the group
};

using bulk_rule = field_rule<bulk_request>;

constexpr bulk_rule filter_rule{"filter", [](const input& in, bulk_request& x) {
                                  if (read_conditions(in, x.filter.emplace()))
                                    x.filter_json = json_of(in.value);
                                }};
constexpr bulk_rule dry_run_rule{"dry_run", [](const input& in, bulk_request& x) { read_boolean(in, x.dry_run); }};
constexpr bulk_rule cursor_rule{"cursor", [](const input& in, bulk_request& x) {
                                  x.resume_at = parse_retry_cursor(if_text(in.value).value_or(""));
                                  if (!in.value.is_null() && !x.resume_at)
                                    read_id(in, x.before.emplace());
                                }};
constexpr bulk_rule fresh_rule{"fresh", [](const input& in, bulk_request& x) { read_boolean(in, x.fresh); }};
constexpr bulk_rule force_rule{"force", [](const input& in, bulk_request& x) { read_boolean(in, x.force); }};
constexpr bulk_rule spread_rule{"spread", [](const input& in, bulk_request& x) {
                                  read_duration(in, milliseconds{0}, task_limits::max_timeout, x.spread);
                                }};

constexpr std::array<bulk_rule, 6> group_rules{
  {filter_rule, dry_run_rule, cursor_rule, fresh_rule, force_rule, spread_rule}};

constexpr std::array<bulk_rule, 11> bulk_rules{{
  {"action",
   [](const input& in, bulk_request& x) {
     bulk_action value{};
     if (read_name(in, action_names, value))
       x.action = value;
   }},
  filter_rule,
  {"ids", [](const input& in, bulk_request& x) { read_ids(in, max_named, x.ids); }},
  {"all", [](const input& in, bulk_request& x) { read_boolean(in, x.all); }},
  {"priority",
   [](const input& in, bulk_request& x) {
     priority value{};
     if (read_priority(in, value))
       x.importance = value;
   }},
  {"reason", [](const input& in, bulk_request& x) { read_text(in, 0, task_limits::message_bytes, x.reason); }},
  dry_run_rule,
  cursor_rule,
  fresh_rule,
  force_rule,
  spread_rule,
}};

void check_together(const bulk_request& x, error_list& errors) {
  place root{};
  if (!x.action)
    refuse_missing(root, errors, "action");
  if ((x.filter || x.all) == !x.ids.empty())
    errors.add(root.child("filter"), "value_error", "send one of filter, ids and \"all\": true");
  else if (x.filter_json == "{}" && !x.all)
    errors.add(root.child("filter"), "value_error",
               "an empty filter matches every task: add a condition, or confirm that with \"all\": true");
  if (x.action == bulk_action::set_priority && !x.importance)
    refuse_missing(root, errors, "priority");
  if (x.action && x.action != bulk_action::retry && (x.fresh || x.force || x.spread.count() > 0))
    errors.add(root.child(x.fresh   ? "fresh"
                          : x.force ? "force"
                                    : "spread"),
               "value_error", "only the action retry takes this field; omit it");
  if (x.action && x.action != bulk_action::retry && x.resume_at)
    errors.add(root.child("cursor"), "value_error",
               "this cursor belongs to a retry; send the `next` of the same action");
}

// -- which tasks ---------------------------------------------------------------

bool allows(bulk_action action, task_status status, bool held) {
  if (held && action == bulk_action::retry)
    return status == task_status::pending;
  if (action == bulk_action::run_now)
    return status == task_status::pending || status == task_status::retrying;
  auto wants_ended = action == bulk_action::retry || action == bulk_action::remove;
  return is_terminal(status) == wants_ended;
}

// Leaves of `wanted` (empty: all) what is in `allowed`. False: nothing.
template <class T>
bool narrow(std::vector<T>& wanted, const std::vector<T>& allowed) {
  if (wanted.empty()) {
    wanted = allowed;
    return true;
  }
  auto is_other = [&](const T& x) { return std::find(allowed.begin(), allowed.end(), x) == allowed.end(); };
  wanted.erase(std::remove_if(wanted.begin(), wanted.end(), is_other), wanted.end());
  return !wanted.empty();
}

// Leaves out what the action or the key does not allow. False: no task is left.
bool narrow(task_filter& filter, bulk_action action, const caller& who) {
  std::vector<task_status> statuses;
  for (size_t i = 0; i < task_status_names.size(); ++i)
    if (auto status = static_cast<task_status>(i); allows(action, status, selects_held(filter)))
      statuses.push_back(status);
  if (!narrow(filter.statuses, statuses))
    return false;
  if (!is_limited(who))
    return true;
  const auto& limits = who.key->limits;
  return (limits.task_types.empty() || narrow(filter.task_types, limits.task_types)) &&
         (limits.subsystem.empty() || narrow(filter.subsystems, {limits.subsystem}));
}

// -- what becomes of them ------------------------------------------------------

using change_outcome = std::variant<problem, entity_loss>;

struct bulk_outcome {
  uint64_t matched = 0;
  uint64_t done = 0;
  uint64_t failed = 0;
  std::optional<uint64_t> skipped = 0; // none: not counted
  std::vector<std::pair<task_id, problem>> failures;
  uint64_t superseded = 0;
  uint64_t discarded_states = 0; // of cancelled entities
  uint64_t discarded_signals = 0;
  std::string next; // the cursor; empty: none

  void fail(const task_id& id, problem why) {
    ++failed;
    if (failures.size() < shown_failures)
      failures.emplace_back(id, std::move(why));
  }
};

// Asks the same of many tasks. `judge` reduces an answer to its problem, or to what is needed of it; the answers
// themselves, which may be large, are not kept.
template <class Reply, class Item, class Ask, class Judge, class Verdict = std::invoke_result_t<Judge, const Reply&>>
std::vector<Verdict> ask_each(service& s, const std::vector<Item>& items, Ask ask, Judge judge) {
  using slot = reply_slot<Verdict>;
  std::vector<Verdict> verdicts;
  verdicts.reserve(items.size());
  for (size_t first = 0; first < items.size(); first += acted_on_at_once) {
    std::vector<std::shared_ptr<slot>> slots;
    for (auto i = first; i < std::min(items.size(), first + acted_on_at_once); ++i) {
      slots.push_back(std::make_shared<slot>());
      s.gateway.ask_for<Reply>(ask(items[i]), [slot = slots.back(), judge](const caf::expected<Reply>& reply) {
        slot->set(caf::expected<Verdict>{reply ? judge(*reply) : Verdict{to_problem(describe(reply.error()))}});
      });
    }
    auto end = std::chrono::steady_clock::now() + s.options.request_timeout;
    for (const auto& one : slots) {
      auto left = std::chrono::duration_cast<milliseconds>(end - std::chrono::steady_clock::now());
      auto answer = one->wait(std::max(left, milliseconds{0}));
      verdicts.push_back(answer ? std::move(*answer) : Verdict{to_problem(describe(answer.error()))});
    }
  }
  return verdicts;
}

std::vector<change_outcome> act(service& s, const request& x, const bulk_request& what,
                                const std::vector<bulk_task>& tasks) {
  auto accept = [cancels = what.action == bulk_action::cancel](const task_record& task) {
    return change_outcome{cancels ? task.spec.further.get(cancel_discards).value_or(entity_loss{}) : entity_loss{}};
  };
  if (what.action == bulk_action::cancel)
    return ask_each<task_record>(
      s, tasks,
      [reason = signed_reason(x.who, what.reason)](const bulk_task& task) {
        return cancel_request{task.id, reason};
      },
      accept);
  if (what.action == bulk_action::remove)
    return ask_each<task_record>(
      s, tasks, [](const bulk_task& task) { return remove_request{task.id}; }, accept);
  if (what.action == bulk_action::run_now)
    return ask_each<task_record>(
      s, tasks, [](const bulk_task& task) { return run_now_request{task.id}; }, accept);
  if (what.action == bulk_action::unpin)
    return ask_each<task_record>(
      s, tasks, [](const bulk_task& task) { return unpin_request{task.id}; }, accept);
  auto patch = [&](const bulk_task& task) {
    patch_request change;
    change.id = task.id;
    change.importance = what.importance;
    return change;
  };
  return ask_each<task_record>(s, tasks, patch, accept);
}

// For a dry run. A retry continues the newest failed retry of its task, unless retention has deleted that.
void find_obstacles(service& s, const std::vector<bulk_task>& tasks, const retry_options& options, bulk_outcome& out) {
  auto ask = [](const bulk_task& task) {
    const auto has_failed =
      task.retry && is_terminal(task.retry->status) && task.retry->status != task_status::completed;
    return get_request{has_failed ? task.retry->id : task.id};
  };
  auto judge = [options](const task_record& task) {
    const auto obstacle = task.spec.further.get(retry_obstacle);
    return obstacle && prevents(*obstacle, options) ? std::optional{retry_problem(*obstacle)} : std::nullopt;
  };
  auto refusals = ask_each<task_record>(s, tasks, ask, judge);
  for (size_t i = 0; i < tasks.size(); ++i)
    if (refusals[i] && refusals[i]->status != 404)
      out.fail(tasks[i].id, std::move(*refusals[i]));
}

// Parents first, so that the retry of a child depends on that of its parent.
void retry_all(service& s, const request& x, const bulk_request& what, retry_plan& plan, bulk_outcome& out) {
  using retried = std::variant<problem, submit_receipt>;
  auto batch = plan.take(what.force, what.spread);
  out.matched += batch.matched;
  out.next = batch.next ? to_string(*batch.next) : std::string{};
  auto options = retry_options_of(x.who, what.fresh, what.force ? retry_mode::force : retry_mode::bulk);
  auto ask = [&](const bulk_task& task) {
    // Rerunning one task of a workflow reruns others, which `force` must not repeat.
    auto request = retry_task_request{task.id, options, task.retry ? task.retry->id : task_id{}};
    if (task.in_workflow && !task.retry)
      request.options.mode = retry_mode::bulk;
    return request;
  };
  auto ask_delayed = [&](const bulk_task& task) {
    auto request = ask(task);
    return delayed_retry_request{task.id, std::move(request.options), request.known_retry, task.delay};
  };
  auto judge = [](const submit_receipt& y) { return y.error ? retried{retry_problem(y.error)} : retried{y}; };
  if (what.dry_run && batch.matched <= max_acted_on)
    find_obstacles(s, batch.tasks, options, out);
  if (what.dry_run)
    batch.tasks.clear();
  const auto is_spread = !batch.tasks.empty() && batch.tasks.back().delay.count() > 0;
  for (const auto& round : in_dependency_order(std::move(batch.tasks))) {
    auto results = is_spread ? ask_each<submit_receipt>(s, round, ask_delayed, judge)
                             : ask_each<submit_receipt>(s, round, ask, judge);
    for (size_t i = 0; i < round.size(); ++i) {
      if (auto* refusal = std::get_if<problem>(&results[i]))
        out.fail(round[i].id, std::move(*refusal));
      else if (!std::get<submit_receipt>(results[i]).existing || round[i].in_workflow)
        ++out.done;
      else // without a retry, only a later task that holds the unique key can be in the way
        ++(round[i].retry || round[i].unique_key.empty() ? batch.skipped : batch.superseded);
    }
  }
  out.skipped = batch.skipped;
  out.superseded = batch.superseded;
}

void act_on(service& s, const request& x, const bulk_request& what, const std::vector<bulk_task>& tasks,
            bulk_outcome& out) {
  out.matched += tasks.size();
  if (what.dry_run)
    return;
  auto results = act(s, x, what, tasks);
  for (size_t i = 0; i < tasks.size(); ++i) {
    if (const auto* loss = std::get_if<entity_loss>(&results[i])) {
      ++out.done;
      out.discarded_states += loss->state ? 1 : 0;
      out.discarded_signals += loss->signals;
    } else {
      out.fail(tasks[i].id, std::get<problem>(std::move(results[i])));
    }
  }
}

// Those that are named: each that cannot be meant is a failure.
void act_on_named(service& s, const request& x, const bulk_request& what, bulk_outcome& out) {
  using spec_ptr = std::shared_ptr<const task_spec>;
  auto judge = [action = *what.action, who = x.who](const task_record& task) -> std::variant<problem, spec_ptr> {
    if (auto refused = refuse_spec(who, task.spec))
      return std::move(*refused);
    if (action == bulk_action::run_now && !is_delayed(task.state))
      return problem{
        409, "conflict", "task " + to_string(task.spec.id) + " is not waiting for its start time or a backoff", {}};
    if (allows(action, task.state.status, is_held(task.spec)))
      return std::make_shared<const task_spec>(task.spec);
    return problem{409,
                   "conflict",
                   "task " + to_string(task.spec.id) + " is " + std::string{name_of(task.state.status)} +
                     ", which does not allow the action " + std::string{action_names[static_cast<size_t>(action)]},
                   {}};
  };
  auto verdicts = ask_each<task_record>(
    s, what.ids, [](const task_id& id) { return get_request{id}; }, judge);
  std::vector<bulk_task> allowed;
  retry_plan plan{max_named, max_named, std::nullopt};
  const auto retries = what.action == bulk_action::retry;
  for (size_t i = 0; i < what.ids.size(); ++i)
    if (auto* refusal = std::get_if<problem>(&verdicts[i]))
      out.fail(what.ids[i], std::move(*refusal));
    else if (retries)
      plan.add(*std::get<spec_ptr>(verdicts[i]));
    else
      allowed.emplace_back(*std::get<spec_ptr>(verdicts[i]));
  if (what.action == bulk_action::run_now) // the order of the requests is the order of the starts
    std::sort(allowed.begin(), allowed.end(), [](const auto& a, const auto& b) { return a.position < b.position; });
  if (retries)
    retry_all(s, x, what, plan, out);
  else
    act_on(s, x, what, allowed, out);
}

// Counters tell how many there are, however many: if the filter asks for nothing else.
std::optional<uint64_t> count_at_once(service& s, const task_filter& filter) {
  auto rest = filter;
  rest.statuses.clear();
  rest.task_types.clear();
  rest.priorities.clear();
  if (needs_search(rest) || encode(rest) != encode(task_filter{}))
    return std::nullopt;
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return std::nullopt;
  auto has = [](const auto& wanted, const auto& x) {
    return wanted.empty() || std::find(wanted.begin(), wanted.end(), x) != wanted.end();
  };
  uint64_t count = 0;
  for (const auto& x : stats->counts)
    if (has(filter.statuses, x.status) && has(filter.task_types, x.task_type) && has(filter.priorities, x.importance))
      count += x.count;
  return count;
}

bool is_in_group(const task_record& task, const std::string& group) {
  const auto& [kind, message] = task.state.error;
  return is_open_failure(task.spec) && failure_group_id(task.spec.task_type, kind, error_pattern(message)) == group;
}

// Page by page, newest first.
caf::error act_on_matching(service& s, const request& x, const bulk_request& what, list_request list,
                           bulk_outcome& out) {
  auto most = what.dry_run ? max_counted : max_acted_on;
  auto end = std::chrono::steady_clock::now() + longest_work;
  do {
    list.limit = static_cast<uint32_t>(std::min<uint64_t>(page_tasks, most - out.matched));
    auto page = s.ask<task_page>(list);
    if (!page && out.matched == 0)
      return page.error();
    if (!page)
      break; // what was done is told; the client meets the error when it goes on
    std::vector<bulk_task> tasks;
    for (const auto& task : page->tasks)
      if (what.action != bulk_action::unpin || task.spec.further.get(pinned_version))
        tasks.emplace_back(task.spec);
    act_on(s, x, what, tasks, out);
    list.before = page->next;
  } while (list.before && out.matched < most && std::chrono::steady_clock::now() < end);
  out.next = list.before ? to_string(*list.before) : std::string{};
  return {};
}

caf::error add_to_plan(service& s, const bulk_request& what, list_request list, retry_plan& plan) {
  list.limit = page_tasks;
  do {
    auto page = s.ask<task_page>(list);
    if (!page)
      return page.error();
    for (auto& task : page->tasks) {
      if (what.action == bulk_action::retry) {
        plan.add(task.spec, what.group.empty() || is_in_group(task, what.group));
      } else if (what.action == bulk_action::set_priority || is_delayed(task.state)) {
        task.spec.unique_key.clear(); // only a retry supersedes a task
        plan.add(task.spec);
      }
    }
    if (plan.is_overfull())
      return make_error(ec::invalid,
                        "matches too many unique keys to find the newest task of each: narrow it with task_type, or "
                        "with created_from and created_to",
                        "/filter");
    list.before = page->next;
  } while (list.before);
  return {};
}

// For the actions that queue tasks. A failure group has failed and held tasks, which no single filter selects.
caf::error act_oldest_first(service& s, const request& x, const bulk_request& what, list_request list,
                            bulk_outcome& out) {
  auto cursor = what.resume_at;
  if (what.before) { // if its task is gone, the retry starts over and skips what has been retried
    if (auto last = s.ask<task_record>(get_request{inverted(*what.before)})) {
      cursor = retry_cursor{bulk_task{last->spec}.position, timestamp::max()};
      list.before.reset();
    } else if (describe(last.error()).code != ec::not_found) {
      return last.error();
    }
  }
  auto plan =
    what.dry_run ? retry_plan{max_counted, max_counted, cursor} : retry_plan{max_acted_on, max_retried, cursor};
  if (auto error = add_to_plan(s, what, list, plan))
    return error;
  if (what.adds_held) {
    list.filter.statuses = {task_status::pending};
    select_held(list.filter);
    if (auto error = add_to_plan(s, what, list, plan))
      return error;
  }
  if (what.action == bulk_action::retry) {
    retry_all(s, x, what, plan, out);
    return {};
  }
  const auto batch = plan.take(true, milliseconds{0});
  out.next = batch.next ? to_string(*batch.next) : std::string{};
  act_on(s, x, what, batch.tasks, out);
  return {};
}

caf::error act_on_filter(service& s, const request& x, const bulk_request& what, bulk_outcome& out) {
  list_request list;
  list.filter = *what.filter;
  list.before = what.before;
  if (!narrow(list.filter, *what.action, x.who))
    return {};
  if (what.action == bulk_action::run_now) // no counter tells which tasks are delayed
    return act_oldest_first(s, x, what, std::move(list), out);
  if (what.action == bulk_action::unpin) // nor which are pinned
    return act_on_matching(s, x, what, std::move(list), out);
  const auto retries = what.action == bulk_action::retry;
  if (what.dry_run && !what.before && !what.resume_at && what.group.empty()) // only the tasks show what a retry skips
    if (auto count = count_at_once(s, list.filter); count && (!retries || *count > max_acted_on)) {
      out.matched = *count;
      if (retries && !what.force)
        out.skipped.reset();
      return {};
    }
  return retries || what.action == bulk_action::set_priority ? act_oldest_first(s, x, what, std::move(list), out)
                                                             : act_on_matching(s, x, what, std::move(list), out);
}

std::string audit_details(const bulk_request& what, const bulk_outcome& x) {
  std::string out;
  object_writer json{out};
  json.text("action", action_names[static_cast<size_t>(*what.action)])
    .raw("filter", what.filter_json)
    .boolean("dry_run", what.dry_run)
    .integer("matched", x.matched)
    .integer("done", x.done)
    .close();
  return out;
}

response bulk_answer(const bulk_request& what, const bulk_outcome& x) {
  response out;
  object_writer json{out.body};
  json.text("action", action_names[static_cast<size_t>(*what.action)])
    .boolean("dry_run", what.dry_run)
    .integer("matched", x.matched)
    .integer("done", x.done)
    .integer("failed", x.failed);
  auto& failures = json.member("failures");
  append_array(failures, x.failures, [&](const auto& one) {
    object_writer failure{failures};
    append_problem(failure.text("id", to_string(one.first)).member("error"), one.second);
    failure.close();
  });
  json.text_or_null("next", x.next).integer("superseded", x.superseded);
  if (what.action == bulk_action::cancel && !what.dry_run)
    json.integer("discarded_states", x.discarded_states).integer("discarded_signals", x.discarded_signals);
  json.raw("skipped", x.skipped ? std::to_string(*x.skipped) : "").close();
  out.audit = audit_details(what, x);
  return out;
}

response run_bulk(service& s, const request& x, const bulk_request& what) {
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  bulk_outcome out;
  if (!what.filter)
    act_on_named(s, x, what, out);
  else if (auto error = act_on_filter(s, x, what, out))
    return error_response(error);
  return bulk_answer(what, out);
}

response change_tasks(service& s, const request& x) {
  bulk_request what;
  if (auto error = read_body(x, bulk_rules, what, check_together))
    return std::move(*error);
  if (what.all && !what.filter) {
    what.filter.emplace();
    what.filter_json = "{}";
  }
  if (what.action == bulk_action::retry && what.filter && what.filter->statuses.empty() && !selects_held(*what.filter))
    what.filter->statuses = {task_status::failed};
  return run_bulk(s, x, what);
}

response retry_group(service& s, const request& x) {
  bulk_request what;
  what.action = bulk_action::retry;
  what.group = x.values.front();
  if (!is_failure_group_id(what.group))
    return error_response(404, "not_found",
                          "no failure group has the id \"" + what.group + "\"; an id has 20 hexadecimal digits");
  if (!x.body.empty())
    if (auto error = read_body(x, group_rules, what))
      return std::move(*error);
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return error_response(stats.error());
  std::vector<std::string> types;
  for (const auto& count : stats->counts)
    if ((count.status == task_status::failed || count.status == task_status::pending) &&
        may_be_in_group(count.task_type, what.group))
      types.push_back(count.task_type);
  auto& filter = what.filter ? *what.filter : what.filter.emplace();
  what.adds_held = filter.statuses.empty() && !selects_held(filter);
  if (types.empty() || !narrow(filter.task_types, types) ||
      !narrow(filter.statuses, {selects_held(filter) ? task_status::pending : task_status::failed}))
    return bulk_answer(what, {});
  return run_bulk(s, x, what);
}

} // namespace

std::vector<route> bulk_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/tasks/bulk", needs::task_operator, change_tasks}
      .named("changeTasks", "Cancel, retry, delete, run or unpin many tasks, or change their priority")
      .details("Applies to the listed tasks, or to all that match the filter and whose status allows the action: "
               "unfinished tasks for `cancel` and `priority`, pinned ones for `unpin`, finished tasks for `delete`, "
               "failed ones for `retry` unless the filter has a `status`, and for "
               "`run_now` those that wait for their start time or a backoff, oldest first. One request handles up to "
               "10,000 tasks (100,000 with `dry_run`) and stops after a few seconds. A retry that matches over 200,000 "
               "tasks handles up to five times as many. It takes the oldest tasks first, and also resumes held tasks "
               "that are listed or selected with `held`. `next` indicates that more remain.")
      .needs_body("BulkChange")
      .example("count", R"({"action": "retry", "filter": {"status": "failed", "task_type": "mail"},
        "dry_run": true})")
      .example("named", R"({"action": "cancel", "ids": ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"],
        "reason": "too late"})")
      .returns(200, "BulkReply", "The result of the action.")
      .example(R"({"action": "retry", "dry_run": true, "matched": 12, "done": 0, "failed": 0, "failures": [],
        "next": null, "skipped": 2})")
      .fails_with({507}),
    route{"POST", "/api/overwatch/failures/{group}/retry", needs::task_operator, retry_group}
      .named("retryFailures", "Retry the tasks of a failure group")
      .details("A bulk retry, with the limits of `POST /tasks/bulk`. A group without tasks matches none.")
      .takes(in_path("group", "FailureGroupId", "Id of the group."))
      .allows_body("GroupRetry")
      .returns(200, "BulkReply", "The result of the retry.")
      .fails_with({404, 507}),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
