#include "http/door_limits.hpp"
#include "http/json_text.hpp"
#include "http/service.hpp"
#include "http/task_conditions.hpp"
#include "http/task_reader.hpp"
#include "messages/codec.hpp"

#include <algorithm>

/// One action on many tasks: on those that are named, or on all that match.
namespace overwatch::http {

namespace {

constexpr uint32_t page_tasks = 1'000;          // looked at together
constexpr size_t acted_on_at_once = 200;        // requests under way
constexpr size_t max_acted_on = 10'000;         // in one request
constexpr size_t max_counted = 100'000;         // likewise
constexpr size_t max_named = 1'000;             // ids
constexpr size_t shown_failures = 100;          // the others are counted
constexpr std::chrono::seconds longest_work{5}; // then the client asks for the rest

enum class bulk_action : uint8_t { cancel, retry, remove, set_priority };
constexpr std::array<std::string_view, 4> action_names{"cancel", "retry", "delete", "priority"};

struct bulk_request {
  std::optional<bulk_action> action;
  std::optional<task_filter> filter;
  std::vector<task_id> ids;
  std::optional<priority> importance;
  std::string reason;
  bool dry_run = false;
  std::optional<task_id> before;
};

constexpr std::array<field_rule<bulk_request>, 7> bulk_rules{{
  {"action",
   [](const input& in, bulk_request& x) {
     bulk_action value{};
     if (read_name(in, action_names, value))
       x.action = value;
   }},
  {"filter", [](const input& in, bulk_request& x) { read_conditions(in, x.filter.emplace()); }},
  {"ids",
   [](const input& in, bulk_request& x) {
     const auto* list = in.value.if_array();
     if (list == nullptr || list->empty() || list->size() > max_named) {
       in.refuse("a list of 1 to " + std::to_string(max_named) + " ids");
       return;
     }
     for (size_t i = 0; i < list->size(); ++i) {
       auto at = in.at.child(i);
       read_id({(*list)[i], at, in.errors}, x.ids.emplace_back());
     }
   }},
  {"priority",
   [](const input& in, bulk_request& x) {
     priority value{};
     if (read_priority(in, value))
       x.importance = value;
   }},
  {"reason", [](const input& in, bulk_request& x) { read_text(in, 0, task_limits::message_bytes, x.reason); }},
  {"dry_run", [](const input& in, bulk_request& x) { read_boolean(in, x.dry_run); }},
  {"cursor",
   [](const input& in, bulk_request& x) {
     if (!in.value.is_null())
       read_id(in, x.before.emplace());
   }},
}};

void check_together(const bulk_request& x, error_list& errors) {
  place root{};
  if (!x.action)
    refuse_missing(root, errors, "action");
  if (x.filter.has_value() == !x.ids.empty())
    errors.add(root.child("filter"), "value_error", "send either filter (all that match; {} for all tasks) or ids");
  if (x.action == bulk_action::set_priority && !x.importance)
    refuse_missing(root, errors, "priority");
}

// -- which tasks ---------------------------------------------------------------

bool allows(bulk_action action, task_status status) {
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
    if (auto status = static_cast<task_status>(i); allows(action, status))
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

using verdict = std::optional<problem>;

struct bulk_outcome {
  uint64_t matched = 0;
  uint64_t done = 0;
  uint64_t failed = 0;
  std::vector<std::pair<task_id, problem>> failures;
  std::optional<task_id> next;

  void fail(const task_id& id, problem why) {
    ++failed;
    if (failures.size() < shown_failures)
      failures.emplace_back(id, std::move(why));
  }
};

// Asks the same of many tasks. `judge` says what is wrong with an answer; the answers themselves, which may be large,
// are not kept.
template <class Reply, class Ask, class Judge>
std::vector<verdict> ask_each(service& s, const std::vector<task_id>& ids, Ask ask, Judge judge) {
  using slot = reply_slot<verdict>;
  std::vector<verdict> verdicts;
  verdicts.reserve(ids.size());
  for (size_t first = 0; first < ids.size(); first += acted_on_at_once) {
    std::vector<std::shared_ptr<slot>> slots;
    for (auto i = first; i < std::min(ids.size(), first + acted_on_at_once); ++i) {
      slots.push_back(std::make_shared<slot>());
      s.gateway.ask_for<Reply>(ask(ids[i]), [slot = slots.back(), judge](const caf::expected<Reply>& reply) {
        slot->set(caf::expected<verdict>{reply ? judge(*reply) : verdict{to_problem(describe(reply.error()))}});
      });
    }
    auto end = std::chrono::steady_clock::now() + s.options.request_timeout;
    for (const auto& one : slots) {
      auto left = std::chrono::duration_cast<milliseconds>(end - std::chrono::steady_clock::now());
      auto answer = one->wait(std::max(left, milliseconds{0}));
      verdicts.push_back(answer ? std::move(*answer) : verdict{to_problem(describe(answer.error()))});
    }
  }
  return verdicts;
}

std::vector<verdict> act(service& s, const request& x, const bulk_request& what, const std::vector<task_id>& ids) {
  auto accept = [](const task_record&) { return verdict{}; };
  switch (*what.action) {
  case bulk_action::cancel:
    return ask_each<task_record>(
      s, ids,
      [reason = signed_reason(x.who, what.reason)](const task_id& id) {
        return cancel_request{id, reason};
      },
      accept);
  case bulk_action::retry:
    return ask_each<submit_receipt>(
      s, ids, [](const task_id& id) { return retry_request{id}; },
      [](const submit_receipt& receipt) { return receipt.error ? verdict{to_problem(receipt.error)} : verdict{}; });
  case bulk_action::remove:
    return ask_each<task_record>(
      s, ids, [](const task_id& id) { return remove_request{id}; }, accept);
  case bulk_action::set_priority:
    break;
  }
  auto patch = [&](const task_id& id) {
    patch_request change;
    change.id = id;
    change.importance = what.importance;
    return change;
  };
  return ask_each<task_record>(s, ids, patch, accept);
}

void act_on(service& s, const request& x, const bulk_request& what, const std::vector<task_id>& ids,
            bulk_outcome& out) {
  out.matched += ids.size();
  if (what.dry_run)
    return;
  auto verdicts = act(s, x, what, ids);
  for (size_t i = 0; i < ids.size(); ++i)
    if (verdicts[i])
      out.fail(ids[i], std::move(*verdicts[i]));
    else
      ++out.done;
}

// Those that are named: each that cannot be meant is a failure.
void act_on_named(service& s, const request& x, const bulk_request& what, bulk_outcome& out) {
  auto judge = [action = *what.action, who = x.who](const task_record& task) -> verdict {
    if (auto refused = refuse_spec(who, task.spec))
      return refused;
    if (allows(action, task.state.status))
      return std::nullopt;
    return problem{409,
                   "conflict",
                   "task " + to_string(task.spec.id) + " is " + std::string{name_of(task.state.status)} +
                     ", which does not allow to " + std::string{action_names[static_cast<size_t>(action)]} + " it",
                   {}};
  };
  auto verdicts = ask_each<task_record>(
    s, what.ids, [](const task_id& id) { return get_request{id}; }, judge);
  std::vector<task_id> allowed;
  for (size_t i = 0; i < what.ids.size(); ++i)
    if (verdicts[i])
      out.fail(what.ids[i], std::move(*verdicts[i]));
    else
      allowed.push_back(what.ids[i]);
  act_on(s, x, what, allowed, out);
}

// Counters tell how many there are, however many: if the filter asks for nothing else.
std::optional<uint64_t> count_at_once(service& s, const task_filter& filter) {
  auto rest = filter;
  rest.statuses.clear();
  rest.task_types.clear();
  rest.priorities.clear();
  if (encode(rest) != encode(task_filter{}))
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

// Page by page, newest first. So what a retry makes is not met again.
caf::error act_on_matching(service& s, const request& x, const bulk_request& what, bulk_outcome& out) {
  list_request list;
  list.filter = *what.filter;
  list.before = what.before;
  if (!narrow(list.filter, *what.action, x.who))
    return {};
  if (what.dry_run && !what.before)
    if (auto count = count_at_once(s, list.filter)) {
      out.matched = *count;
      return {};
    }
  auto most = what.dry_run ? max_counted : max_acted_on;
  auto end = std::chrono::steady_clock::now() + longest_work;
  do {
    list.limit = static_cast<uint32_t>(std::min<uint64_t>(page_tasks, most - out.matched));
    auto page = s.ask<task_page>(list);
    if (!page && out.matched == 0)
      return page.error();
    out.next = list.before;
    if (!page)
      return {}; // what was done is told; the client meets the error when it goes on
    std::vector<task_id> ids;
    for (const auto& task : page->tasks)
      ids.push_back(task.spec.id);
    act_on(s, x, what, ids, out);
    out.next = list.before = page->next;
  } while (out.next && out.matched < most && std::chrono::steady_clock::now() < end);
  return {};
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
  json.text_or_null("next", x.next ? to_string(*x.next) : "").close();
  return out;
}

response change_tasks(service& s, const request& x) {
  bulk_request what;
  if (auto error = read_body(x, bulk_rules, what, check_together))
    return std::move(*error);
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  bulk_outcome out;
  if (!what.filter)
    act_on_named(s, x, what, out);
  else if (auto error = act_on_matching(s, x, what, out))
    return error_response(error);
  return bulk_answer(what, out);
}

} // namespace

std::vector<route> bulk_routes() {
  return {{"POST", "/api/overwatch/tasks/bulk", needs::task_operator, "", change_tasks}};
}

} // namespace overwatch::http
