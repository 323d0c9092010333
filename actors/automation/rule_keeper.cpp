#include "actors/automation/rule_keeper.hpp"

#include "actors/events/alert_events.hpp"
#include "actors/events/task_events.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/guarded_name.hpp"

#include <utility>

namespace overwatch {

namespace {

// One that is about no task.
rule_event event_of(event_kind kind, std::string message) {
  rule_event result;
  result.kind = kind;
  result.message = std::move(message);
  return result;
}

rule_event event_of(const event& x) {
  auto result = event_of(x.kind, x.message);
  if (!x.spec)
    return result;
  result.task_id = to_string(x.spec->id);
  result.task_name = x.spec->name;
  result.task_type = x.spec->task_type;
  result.task_status = name_of(x.status);
  result.error = x.error.message;
  result.origin = std::string{name_of(x.spec->origin.kind)} + ':' + x.spec->origin.id;
  return result;
}

} // namespace

rule_keeper::rule_keeper(rule_links links)
  : links_{std::move(links)}, view_{links_.node, links_.clock()},
    changes_{
      document_kind::rule, // those of clients have their turns here
      {0, 0},
      links_.propose,
      [this](const std::string& name, const std::shared_ptr<const std::string>& value) { take(name, value.get()); }} {}

void rule_keeper::ship(const native_rule& x) {
  rule_record record;
  record.name = x.name;
  record.definition.description = x.description;
  native_[x.name] = std::make_shared<const native_rule>(x);
  book_.ship(std::move(record));
}

void rule_keeper::begin() {
  loaded_ = true;
  next();
}

// A change that nobody waited for any more. It may come while the rule is being judged.
void rule_keeper::take(const std::string& name, const std::string* value) {
  rule_record rule;
  const auto* known = book_.find(name);
  if (value != nullptr && decode(*value, rule))
    book_.load(std::move(rule));
  else if (known != nullptr && !known->built_in)
    book_.removed(name);
}

failure rule_keeper::not_loaded() const {
  if (loaded_)
    return {};
  return {ec::unavailable, {}, "rules are still loading; try again in a moment"};
}

// -- one thing at a time -------------------------------------------------------

// Clients first: what they want to know or change does not wait for a round of a thousand rules.
void rule_keeper::next() {
  if (busy_ || !loaded_)
    return;
  if (!requests_.empty()) {
    auto work = std::move(requests_.front());
    requests_.pop_front();
    busy_ = true;
    work();
  } else if (auto x = judgements_.take()) {
    busy_ = true;
    begin(std::move(*x));
  }
}

void rule_keeper::run(std::function<void()> work) {
  requests_.push_back(std::move(work));
  next();
}

void rule_keeper::end_turn() {
  busy_ = false;
  next();
}

// -- events --------------------------------------------------------------------

void rule_keeper::applied(const applied_entry& entry) {
  cursor_ = {entry.partition, entry.index, 0};
  for (const auto& change : entry.changes) {
    if (change.kind == change_kind::ended && change.state.status == task_status::failed)
      view_.count_failure(entry.time, links_.clock());
    if (book_.listens())
      for (const auto& x : events_of(change, entry.time))
        hear(event_of(x), &change.spec->origin);
  }
  if (entry.partition == control_partition)
    applied_in_control(entry);
  next();
}

// The other partitions have copies of its gates and settings.
void rule_keeper::applied_in_control(const applied_entry& entry) {
  for (const auto& [key, value] : entry.settings)
    if (key == "dispatch")
      hear(event_of(value == "stopped" ? event_kind::dispatch_stopped : event_kind::dispatch_resumed, {}), nullptr);
  for (const auto& x : entry.documents) {
    changes_.applied(x);
    if (book_.listens())
      for (const auto& event : events_of_alert(x))
        hear(event_of(event), nullptr);
    if (x.kind != document_kind::gate)
      continue;
    auto gate = x.value ? std::optional<gate_record>{std::in_place} : std::nullopt;
    if (gate && !decode(*x.value, *gate))
      continue;
    if (auto event = view_.set_gate(x.name, gate))
      hear(*event, nullptr);
  }
  for (const auto& workflow : entry.workflows)
    if (workflow->finished_at)
      hear(
        event_of(event_kind::workflow_finished, to_string(workflow->id) + " " + std::string{name_of(workflow->status)}),
        nullptr);
}

void rule_keeper::hear(const rule_event& x, const task_origin* origin) {
  ++cursor_.number;
  if (!loaded_)
    return;
  for (const auto& rule : book_.listening(x.kind)) {
    if (origin != nullptr && origin->kind == origin_kind::rule && origin->id == rule)
      continue; // what a rule made does not make it fire again
    const auto* heard = book_.find(rule)->heard.find(cursor_.partition);
    if (heard == nullptr || *heard < cursor_) // else it fired for it already, when its keeper was on another node
      judgements_.add(rule, x, cursor_);
  }
}

// -- judging -------------------------------------------------------------------

void rule_keeper::generate(std::function<void(caf::expected<submit_reply>)> done) {
  if (auto fault = not_loaded()) {
    if (done)
      done(make_error(fault));
    return;
  }
  auto round = std::make_shared<judgement_round>();
  round->done = std::move(done);
  judgements_.add(book_.to_judge(), round);
  next();
}

void rule_keeper::begin(judgement x) {
  const auto* rule = book_.find(x.rule);
  if (rule == nullptr || !rule->definition.enabled) { // meanwhile
    finish(x);
    return;
  }
  with_inputs([this, x = std::move(x)](rule_inputs inputs) {
    const auto* rule = book_.find(x.rule);
    if (rule == nullptr) {
      finish(x);
      return;
    }
    auto time = inputs.now;
    inputs.event = x.event;
    links_.judge(judge_request_of(*rule, std::move(inputs)), [this, x, time](caf::expected<judge_reply> reply) {
      if (!reply) {
        reply = judge_reply{};
        reply->error = "evaluation timed out after 1 min";
      }
      judged(x, time, *reply);
    });
  });
}

judge_request rule_keeper::judge_request_of(const rule_record& x, rule_inputs inputs) const {
  auto native = native_.find(x.name);
  auto is_native = x.built_in && native != native_.end();
  return {x, is_native ? native->second : nullptr, std::move(inputs), false};
}

void rule_keeper::with_inputs(std::function<void(rule_inputs)> then) {
  auto time = links_.clock();
  if (auto step = watch_clock_.look(time, links_.steady_clock())) {
    book_.follow_clock(*step);
    view_.follow_clock(*step);
  }
  if (view_.has_new_stats(time)) {
    then(view_.show(time));
    return;
  }
  links_.ask_stats([this, time, then = std::move(then)](const std::optional<stats_reply>& x) {
    if (x) // without, those of before
      view_.set_stats(*x, time);
    then(view_.show(links_.clock()));
  });
}

void rule_keeper::judged(const judgement& x, timestamp time, judge_reply& reply) {
  if (book_.find(x.rule) == nullptr) {
    finish(x);
    return;
  }
  auto fires = reply.decision.fires;
  if (fires && x.event && !book_.count_event_firing(x.rule, time)) {
    fires = false;
    reply.error = "events fire the rule more than " + std::to_string(max_event_firings) +
                  " times per minute; add a cooldown or narrow the condition";
  }
  auto is_new = book_.judged(x.rule, reply.holds, reply.error, time);
  if (is_new && !reply.error.empty())
    log_line(severity::warning, "generator", "rule failed", {{"rule", x.rule}, {"error", reply.error}});
  if (fires)
    fire(x, std::move(reply.tasks), time);
  else if (is_new)
    store(*book_.find(x.rule), [this, x](const failure&) { finish(x); });
  else
    finish(x);
}

// -- firing --------------------------------------------------------------------

void rule_keeper::fire(const judgement& x, std::vector<submission> tasks, timestamp time) {
  std::vector<command> commands;
  std::vector<task_id> ids;
  for (auto& task : tasks) {
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->id = links_.ids(time);
    spec->created_at = time;
    ids.push_back(spec->id);
    commands.emplace_back(submit_command{{std::move(spec), std::move(task.payload)}, false});
  }
  // Taken for new, all of them; corrected afterwards when some were there already.
  changes_.propose(x.rule, encode(after_firing(x, ids, time)), std::move(commands),
                   [this, x, ids, time](const document_changes::results& results) {
                     if (results) {
                       fired(x, ids, *results, time);
                       return;
                     }
                     auto fault = describe(results.error());
                     for (const auto& round : x.rounds)
                       if (!round->fault)
                         round->fault = fault;
                     if (fault.code != ec::timed_out) // else it may fire all the same
                       note_error(x.rule, "cannot store the rule's tasks: " + fault.message, time);
                     finish(x);
                   });
}

rule_record rule_keeper::after_firing(const judgement& x, const std::vector<task_id>& created, timestamp time) const {
  auto record = book_.after_firing(x.rule, created, time);
  if (x.event)
    record.heard.advance(x.cursor);
  return record;
}

void rule_keeper::fired(const judgement& x, const std::vector<task_id>& ids, const std::vector<command_result>& results,
                        timestamp time) {
  std::vector<task_id> created;
  std::string error;
  for (size_t i = 0; i < ids.size(); ++i) {
    const auto& result = results[i];
    if (!result.error && !result.existing)
      created.push_back(ids[i]);
    if (result.error && error.empty())
      error = "task " + std::to_string(i + 1) + ": " + result.error.message;
    for (const auto& round : x.rounds)
      round->reply.receipts.push_back(
        {result.error ? task_id{} : result.id, result.status, result.existing, result.error});
  }
  log_line(severity::debug, "generator", "rule fired", {{"rule", x.rule}, {"created", created.size()}});
  book_.stored(after_firing(x, created, time));
  note_error(x.rule, error, time);
  if (created.size() == ids.size() && error.empty())
    finish(x);
  else
    store(*book_.find(x.rule), [this, x](const failure&) { finish(x); });
}

void rule_keeper::finish(const judgement& x) {
  for (const auto& round : x.rounds)
    round->count_down();
  end_turn();
}

void rule_keeper::note_error(const std::string& rule, const std::string& error, timestamp time) {
  const auto* record = book_.find(rule);
  if (record == nullptr)
    return;
  if (book_.judged(rule, record->holds_since.has_value(), error, time) && !error.empty())
    log_line(severity::warning, "generator", "rule failed", {{"rule", rule}, {"error", error}});
}

void rule_keeper::store(const rule_record& x, std::function<void(const failure&)> then) {
  changes_.propose(x.name, encode(x), {}, [then = std::move(then)](const document_changes::results& results) {
    then(results ? failure{} : describe(results.error()));
  });
}

// -- what clients ask for --------------------------------------------------------

failure rule_keeper::cannot_wait() const {
  if (auto fault = not_loaded())
    return fault;
  if (requests_.size() < max_waiting_requests)
    return {};
  return {ec::overloaded, {}, "too many rule requests are pending; try again in a moment"};
}

caf::expected<rules_reply> rule_keeper::list() const {
  if (auto fault = not_loaded())
    return make_error(fault);
  return rules_reply{book_.list()};
}

caf::expected<rule_record> rule_keeper::find(const std::string& name) const {
  if (auto fault = not_loaded())
    return make_error(fault);
  const auto* record = book_.find(name);
  if (record == nullptr)
    return make_error(ec::not_found, "there is no rule \"" + name + "\"");
  return *record;
}

template <class Request>
void rule_keeper::enqueue(Request x, void (rule_keeper::*change)(const Request&, const record_answer&),
                          record_answer done) {
  if (auto fault = cannot_wait()) {
    done(make_error(fault));
    return;
  }
  const auto guard = definition_guard::take_from(x.name);
  run([this, x = std::move(x), guard, change, done = std::move(done)] {
    if (auto fault = guard.check(book_.find(x.name))) {
      done(make_error(fault));
      end_turn();
    } else {
      (this->*change)(x, done);
    }
  });
}

void rule_keeper::put(const put_rule_request& x, record_answer done) {
  enqueue(x, &rule_keeper::put_now, std::move(done));
}

void rule_keeper::put_now(const put_rule_request& x, const record_answer& done) {
  auto record = book_.put(x.name, x.definition);
  if (!record) {
    done(std::move(record.error()));
    end_turn();
    return;
  }
  auto write = [this, done, record = *record](const failure& refused) {
    if (refused) {
      done(make_error(refused));
      end_turn();
      return;
    }
    store(record, [this, done, record](const failure& fault) {
      if (!fault)
        book_.stored(record);
      done(fault ? caf::expected<rule_record>{make_error(fault)} : record);
      end_turn();
    });
  };
  if (record->built_in)
    write({});
  else
    links_.check(record->definition, write);
}

void rule_keeper::remove(const remove_rule_request& x, record_answer done) {
  enqueue(x, &rule_keeper::remove_now, std::move(done));
}

void rule_keeper::remove_now(const remove_rule_request& request, const record_answer& done) {
  const auto& name = request.name;
  auto record = book_.remove(name);
  if (!record) {
    done(std::move(record.error()));
    end_turn();
    return;
  }
  changes_.propose(name, std::nullopt, {}, [this, name, done, record = *record](const document_changes::results& x) {
    if (x)
      book_.removed(name);
    done(x ? record : caf::expected<rule_record>{x.error()});
    end_turn();
  });
}

void rule_keeper::test(const test_rule_request& x, std::function<void(caf::expected<test_rule_reply>)> done) {
  if (auto fault = cannot_wait())
    done(make_error(fault));
  else
    run([this, x, done = std::move(done)] { test_now(x, done); });
}

// A definition to try is looked at as if it were the stored rule's, if there is one.
void rule_keeper::test_now(const test_rule_request& x,
                           const std::function<void(caf::expected<test_rule_reply>)>& done) {
  auto record = x.definition ? book_.put(x.name.empty() ? "trial" : x.name, *x.definition) : find(x.name);
  if (!record) {
    done(std::move(record.error()));
    end_turn();
    return;
  }
  with_inputs([this, record = std::move(*record), done](rule_inputs inputs) {
    auto request = judge_request_of(record, std::move(inputs));
    request.trial = true;
    links_.judge(std::move(request), [this, done](caf::expected<judge_reply> reply) {
      if (reply)
        done(test_rule_reply{reply->holds, reply->decision.fires, std::move(reply->decision.why),
                             std::move(reply->texts), std::move(reply->error), std::move(reply->printed)});
      else
        done(std::move(reply.error()));
      end_turn();
    });
  });
}

} // namespace overwatch
