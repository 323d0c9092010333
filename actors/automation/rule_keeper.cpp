#include "actors/automation/rule_keeper.hpp"

#include "actors/automation/named_event_fields.hpp"
#include "actors/state/values/task_template.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/definition_pause.hpp"
#include "messages/guarded_name.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/rule_trial.hpp"

#include <ranges>
#include <utility>

namespace overwatch {

namespace {

// A turn ends after so many events, or once its log entry has so many bytes of payloads or `max_tasks_per_firing`
// tasks.
constexpr size_t max_turn_events = 100;
constexpr size_t max_turn_payload_bytes = size_t{256} * 1024;

constexpr std::string_view delay_error = "events fire the rule faster than its limit allows, so they are delayed; add "
                                         "a cooldown or narrow the condition";

milliseconds firing_cost_of(const event& x) {
  return x.spec && x.spec->origin.kind == origin_kind::rule ? chained_firing_cost : event_firing_cost;
}

// Without the error, which may quote a payload or a result.
void log_rule_failure(const std::string& rule) {
  log_line(severity::warning, "generator", "rule failed; `overwatch rules show` has the error", {{"rule", rule}});
}

rule_event event_of(const event& x) {
  rule_event result;
  result.kind = x.kind;
  result.message = x.message;
  if (x.kind == event_kind::gate_opened || x.kind == event_kind::gate_closed) // rules see it without its author
    result.message = x.message.substr(0, x.message.rfind(" ("));
  if (!x.spec)
    return result;
  result.task_id = to_string(x.spec->id);
  result.task_name = x.spec->name;
  result.task_type = x.spec->task_type;
  result.task_status = name_of(x.status);
  result.error = x.error.message;
  result.context = x.spec->context;
  result.node = x.spec->placement.node;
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

void rule_keeper::load(const rule_document& x) {
  book_.load(x.record);
  if (book_.find(x.record.name) != nullptr)
    set_cursor(x.record.name, x.cursor);
}

void rule_keeper::begin() {
  loaded_ = true;
  wake_all();
}

// A change that nobody waited for any more. It may come while the rule is being judged.
void rule_keeper::take(const std::string& name, const std::string* value) {
  rule_document rule;
  const auto* known = book_.find(name);
  if (value != nullptr && decode(*value, rule)) {
    load(rule);
    wake(name);
  } else if (known != nullptr && !known->built_in) {
    book_.removed(name);
    cursors_.erase(name);
  }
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
  for (const auto& change : entry.changes)
    if (change.kind == change_kind::ended && change.state.status == task_status::failed)
      view_.count_failure(entry.time, links_.clock());
  if (entry.partition != control_partition) // the others have copies of its gates
    return;
  for (const auto& x : entry.documents) {
    changes_.applied(x);
    if (x.kind != document_kind::gate)
      continue;
    if (auto gate = x.value ? std::optional<gate_record>{std::in_place} : std::nullopt;
        !gate || decode(*x.value, *gate))
      view_.set_gate(x.name, gate);
  }
}

void rule_keeper::wake(const std::string& rule) {
  if (const auto* record = book_.find(rule);
      record != nullptr && reads_events(record->definition) && delayed_.count(rule) == 0)
    judgements_.add_for_events(rule);
  next();
}

void rule_keeper::wake_all() {
  for (const auto& rule : book_.to_judge())
    wake(rule);
}

void rule_keeper::end_delay(const std::string& rule) {
  delayed_.erase(rule);
  wake(rule);
}

void rule_keeper::read_events(const rule_record& rule) {
  links_.read_events({rule.name, rule.definition.on, cursor_of(rule.name), max_turn_events},
                     [this](caf::expected<rule_events_reply> reply) {
                       const auto& name = turn_.what.rule;
                       if (!reply || book_.find(name) == nullptr) {
                         turn_.is_delayed = true;
                         finish();
                         return;
                       }
                       const auto before = cursor_of(name);
                       turn_.has_changes = !before || before->lost != reply->cursor.lost || !reply->events.empty();
                       turn_.events.assign(reply->events.begin(), reply->events.end());
                       turn_.cursor = cursors_[name] = reply->cursor;
                       continue_with_events();
                     });
}

void rule_keeper::continue_with_events() {
  if (turn_.events.empty() || turn_.ids.size() >= max_tasks_per_firing || turn_.payload_bytes >= max_turn_payload_bytes)
    conclude();
  else
    evaluate_event();
}

// The first of the turn's events. It waits for a replica that is busy.
void rule_keeper::evaluate_event() {
  const auto* rule = book_.find(turn_.what.rule);
  with_details(turn_.events.front(), rule == nullptr ? rule_definition{} : rule->definition,
               [this](caf::expected<rule_event> x) {
                 if (x) {
                   evaluate(std::move(*x));
                   return;
                 }
                 turn_.is_delayed = true;
                 conclude();
               });
}

// Adds what the scripts ask for of the event's task or alert, unless that is gone.
void rule_keeper::with_details(const event& source, const rule_definition& rule, const detailed_event_taker& then) {
  const auto wanted = named_event_fields(rule);
  auto x = event_of(source);
  const auto unread = [x, then](const caf::error& error) {
    const auto code = describe(error).code;
    then(code == ec::timed_out || code == ec::unavailable ? caf::expected<rule_event>{error} : x);
  };
  if (source.spec && wanted.any()) {
    const auto partition = source.cursor.partition; // an id that a client has chosen may encode another one
    links_.read_task(partition, source.spec->id, [x, wanted, unread, then](caf::expected<task_record> task) mutable {
      if (!task) {
        unread(task.error());
        return;
      }
      if (!task->state.node.empty())
        x.node = std::move(task->state.node);
      if (wanted.payload)
        x.payload = std::move(task->payload);
      if (wanted.result)
        x.result = std::move(task->result);
      then(std::move(x));
    });
  } else if (const auto id = alert_id_of(source); id && wanted.place) {
    links_.read_alert(to_string(*id), [x, unread, then](caf::expected<alert_record> alert) mutable {
      if (!alert) {
        unread(alert.error());
        return;
      }
      x.node = std::move(alert->node);
      x.monitor = std::move(alert->monitor);
      then(std::move(x));
    });
  } else {
    then(std::move(x));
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
  turn_ = {std::move(x)};
  if (rule == nullptr || !rule->definition.enabled || turn_.what.is_for_events() != reads_events(rule->definition)) {
    finish();
    return;
  }
  turn_.error_before = rule->error;
  if (turn_.what.is_for_events())
    read_events(*rule);
  else
    evaluate(std::nullopt);
}

// `trigger`: the first of the turn's events, if it has any.
void rule_keeper::evaluate(std::optional<rule_event> trigger) {
  with_inputs([this, trigger = std::move(trigger)](rule_inputs inputs) {
    const auto* rule = book_.find(turn_.what.rule);
    if (rule == nullptr) {
      finish();
      return;
    }
    auto time = inputs.now;
    if (!turn_.events.empty()) {
      if (!book_.may_fire_for_event(rule->name, firing_cost_of(turn_.events.front()), time)) {
        turn_.is_delayed = true;
        note_error(rule->name, std::string{delay_error}, time);
        conclude();
        return;
      }
      inputs.event = trigger;
    }
    auto request = judge_request_of(*rule, std::move(inputs));
    if (turn_.firings > 0)
      request.rule.fired_at = turn_.fired_at;
    request.later_events = later_events(*rule, time);
    links_.judge(std::move(request), [this, time](caf::expected<judge_reply> reply) {
      if (!reply) {
        reply = judge_reply{};
        reply->error = "evaluation timed out after 1 min";
      }
      judged(time, *reply);
    });
  });
}

judge_request rule_keeper::judge_request_of(const rule_record& x, rule_inputs inputs) const {
  auto native = native_.find(x.name);
  auto is_native = x.built_in && native != native_.end();
  return {x, is_native ? native->second : nullptr, std::move(inputs), false};
}

// At most as many as have just failed to meet the condition, so a rule that fires often prepares few events in vain.
// For the same reason, the book already has all that a further unmet condition would change.
std::vector<rule_event> rule_keeper::later_events(const rule_record& rule, timestamp time) const {
  std::vector<rule_event> result;
  if (turn_.unmet_in_a_row == 0 || named_event_fields(rule.definition).any())
    return result;
  for (const auto& x : turn_.events | std::views::drop(1) | std::views::take(turn_.unmet_in_a_row)) {
    if (!book_.may_fire_for_event(rule.name, firing_cost_of(x), time))
      break;
    result.push_back(event_of(x));
  }
  return result;
}

void rule_keeper::pass_event() {
  turn_.cursor->pass(turn_.events.front().cursor);
  turn_.events.pop_front();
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

void rule_keeper::judged(timestamp time, judge_reply& reply) {
  const auto* rule = book_.find(turn_.what.rule);
  if (rule == nullptr) {
    finish();
    return;
  }
  for (size_t i = 0; i < reply.unmet_events; ++i)
    pass_event();
  const auto is_unmet_event = !turn_.events.empty() && !reply.holds && reply.error.empty();
  turn_.unmet_in_a_row = is_unmet_event ? turn_.unmet_in_a_row + reply.unmet_events + 1 : 0;
  // An event that the condition filters out does not show that the rule works again.
  const auto keeps_error = is_unmet_event && rule->error != delay_error;
  if (book_.judged(rule->name, reply.holds, keeps_error ? rule->error : reply.error, time)) {
    turn_.has_changes = true;
    if (!reply.error.empty())
      log_rule_failure(rule->name);
  }
  if (reply.decision.fires && rule->built_in && native_.count(rule->name) == 0) {
    fire_on_each_server(std::move(reply.tasks), time);
    return;
  }
  if (reply.decision.fires)
    add_firing(reply.tasks, time);
  if (!turn_.events.empty()) {
    const auto& evaluated = turn_.events.front();
    if (reply.decision.fires) {
      book_.count_event_firing(rule->name, firing_cost_of(evaluated), time);
      turn_.heard.advance(evaluated.cursor);
    }
    if (!reply.error.empty())
      ++turn_.cursor->lost;
    pass_event();
  }
  if (!requests_.empty()) // clients have the next turn
    turn_.events.clear();
  continue_with_events();
}

// -- firing --------------------------------------------------------------------

void rule_keeper::add_firing(const std::vector<submission>& tasks, timestamp time) {
  ++turn_.firings;
  turn_.fired_at = time;
  for (const auto& task : tasks) {
    turn_.ids.push_back(links_.ids(time));
    turn_.payload_bytes += task.payload->size();
    auto spec = task_from_template(*task.spec, turn_.ids.back(), task.spec->origin, time);
    turn_.commands.emplace_back(submit_command{{std::move(spec), task.payload}, false});
  }
}

// The only server of a cluster is not named, because it may get another name before the task is due.
void rule_keeper::fire_on_each_server(std::vector<submission> tasks, timestamp time) {
  links_.ask_servers([this, tasks = std::move(tasks), time](const caf::expected<std::vector<std::string>>& servers) {
    if (!servers) {
      not_fired(describe(servers.error()));
      return;
    }
    std::vector<submission> placed;
    for (const auto& task : tasks)
      for (const auto& server : *servers) {
        auto spec = std::make_shared<task_spec>(*task.spec);
        place_on_machine(*spec, server);
        spec->unique_key += '@' + server;
        placed.push_back({std::move(spec), task.payload});
      }
    add_firing(servers->size() > 1 ? placed : tasks, time);
    conclude();
  });
}

void rule_keeper::conclude() {
  const auto name = turn_.what.rule;
  if (!turn_.cursor)
    turn_.cursor = cursor_of(name);
  if (book_.find(name) == nullptr || (turn_.firings == 0 && !turn_.has_changes)) {
    finish();
  } else if (turn_.firings == 0) {
    set_cursor(name, turn_.cursor);
    store({*book_.find(name), turn_.cursor}, [this](const failure&) { finish(); });
  } else { // Taken for new, all of them; corrected afterwards when some were there already.
    changes_.propose(name, encode(rule_document{after_firing(turn_.ids), turn_.cursor}), std::move(turn_.commands),
                     [this](const document_changes::results& results) {
                       if (results)
                         fired(*results);
                       else
                         not_fired(describe(results.error()));
                     });
  }
}

rule_record rule_keeper::after_firing(const std::vector<task_id>& created) const {
  auto record = book_.after_firing(turn_.what.rule, created, turn_.fired_at);
  record.fired += turn_.firings - 1;
  for (const auto& cursor : turn_.heard.cursors)
    record.heard.advance(cursor);
  return record;
}

void rule_keeper::fired(const std::vector<command_result>& results) {
  const auto name = turn_.what.rule;
  std::vector<task_id> created;
  std::string error;
  for (size_t i = 0; i < turn_.ids.size(); ++i) {
    const auto& result = results[i];
    if (!result.error && !result.existing)
      created.push_back(turn_.ids[i]);
    if (result.error && error.empty())
      error = "task " + std::to_string(i + 1) + ": " + result.error.message;
    for (const auto& round : turn_.what.rounds)
      round->reply.receipts.push_back(
        {result.error ? task_id{} : result.id, result.status, result.existing, result.error});
  }
  log_line(severity::debug, "generator", "rule fired", {{"rule", name}, {"created", created.size()}});
  book_.stored(after_firing(created));
  set_cursor(name, turn_.cursor);
  if (!error.empty())
    note_error(name, error, turn_.fired_at);
  if (created.size() == turn_.ids.size())
    finish();
  else
    store({*book_.find(name), turn_.cursor}, [this](const failure&) { finish(); });
}

// The events of a refused entry are evaluated again. An entry that timed out may still be applied, so its events are
// not.
void rule_keeper::not_fired(const failure& fault) {
  for (const auto& round : turn_.what.rounds)
    if (!round->fault)
      round->fault = fault;
  if (fault.code != ec::timed_out)
    note_error(turn_.what.rule, "cannot store the rule's tasks: " + fault.message, links_.clock());
  else if (turn_.what.is_for_events())
    set_cursor(turn_.what.rule, turn_.cursor);
  turn_.is_delayed = turn_.what.is_for_events();
  finish();
}

void rule_keeper::finish() {
  const auto ended = std::exchange(turn_, {});
  for (const auto& round : ended.what.rounds)
    round->count_down();
  if (ended.is_delayed && delayed_.insert(ended.what.rule).second)
    links_.delay(ended.what.rule);
  else if (ended.what.is_for_events() && ended.has_changes)
    wake(ended.what.rule); // more may be waiting
  end_turn();
}

void rule_keeper::note_error(const std::string& rule, const std::string& error, timestamp time) {
  const auto* record = book_.find(rule);
  if (record == nullptr)
    return;
  if (book_.judged(rule, record->holds_since.has_value(), error, time) && error != turn_.error_before)
    log_rule_failure(rule);
}

std::optional<rule_cursor> rule_keeper::cursor_of(const std::string& rule) const {
  const auto found = cursors_.find(rule);
  return found == cursors_.end() ? std::nullopt : std::optional{found->second};
}

void rule_keeper::set_cursor(const std::string& rule, const std::optional<rule_cursor>& cursor) {
  if (cursor)
    cursors_[rule] = *cursor;
  else
    cursors_.erase(rule);
}

void rule_keeper::store(const rule_document& x, std::function<void(const failure&)> then) {
  changes_.propose(x.record.name, encode(x), {}, [then = std::move(then)](const document_changes::results& results) {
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

caf::expected<rule_backlogs_reply> rule_keeper::backlogs() const {
  if (auto fault = not_loaded())
    return make_error(fault);
  rule_backlogs_reply reply;
  for (const auto& [name, cursor] : cursors_)
    reply.rules[name] = {cursor.waiting, cursor.lost};
  return reply;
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
  run([this, x = std::move(x), guard, change, done = std::move(done)] mutable {
    if constexpr (saves_pause<Request>)
      if (const auto* stored = book_.find(x.name); stored != nullptr && guard.keeps_pause())
        keep_pause(x.definition, stored->definition);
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
    if (!reads_events(record.definition)) {
      save({record}, done);
      return;
    }
    // A rule keeps its waiting events. Otherwise it begins with the next event.
    auto cursor = cursor_of(record.name);
    if (cursor && (cursor->waiting > 0 || book_.find(record.name)->definition.on == record.definition.on)) {
      cursor->lost = 0;
      save({record, cursor}, done);
      return;
    }
    links_.read_events({record.name, {}, {}, 0}, [this, done, record](const caf::expected<rule_events_reply>& now) {
      if (now) {
        save({record, now->cursor}, done);
        return;
      }
      done(make_error(ec::unavailable, "the node's event hub is restarting; try again in a moment"));
      end_turn();
    });
  };
  if (record->built_in)
    write({});
  else
    links_.check(record->definition, write);
}

void rule_keeper::save(const rule_document& x, const record_answer& done) {
  store(x, [this, done, x](const failure& fault) {
    if (!fault) {
      book_.stored(x.record);
      set_cursor(x.record.name, x.cursor);
      wake(x.record.name);
    }
    done(fault ? caf::expected<rule_record>{make_error(fault)} : x.record);
    end_turn();
  });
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
    if (x) {
      book_.removed(name);
      cursors_.erase(name);
    }
    done(x ? record : caf::expected<rule_record>{x.error()});
    end_turn();
  });
}

void rule_keeper::test(const test_rule_request& x, std::function<void(caf::expected<test_rule_reply>)> done) {
  if (auto fault = cannot_wait())
    done(make_error(fault));
  else
    run([this, x, done = std::move(done)] {
      test_now(x, [this, done](caf::expected<test_rule_reply> reply) {
        done(std::move(reply));
        end_turn();
      });
    });
}

// A definition to try is looked at as if it were the stored rule's, if there is one.
void rule_keeper::test_now(test_rule_request x, const trial_answer& done) {
  const auto task = take_trial_task(x.name);
  auto record = x.definition ? book_.put(x.name.empty() ? "trial" : x.name, *x.definition) : find(x.name);
  if (!record)
    done(std::move(record.error()));
  else if (!record->definition.on.empty())
    test_with_event(*record, task, done);
  else if (task)
    done(make_error(ec::invalid,
                    "is empty, so the rule gets no event of task " + to_string(*task) +
                      ": name event kinds, or omit the task",
                    "/on"));
  else
    test_with(*record, std::nullopt, done);
}

void rule_keeper::test_with_event(const rule_record& rule, const std::optional<task_id>& task,
                                  const trial_answer& done) {
  const trial_event_query query{rule.name, rule.definition.on, task};
  const auto evaluate_found = [this, rule, query, done](const caf::expected<std::optional<event>>& found) {
    if (!found) {
      done(found.error());
      return;
    }
    const auto which = describe_trial_event(query, *found);
    if (!*found) { // the scripts can still be compiled
      links_.check(rule.definition, [which, done](const failure& fault) {
        done(test_rule_reply{false, false, which, {}, fault ? fault.field + ": " + fault.message : "", {}});
      });
      return;
    }
    with_details(**found, rule.definition, [this, rule, which, done](const caf::expected<rule_event>& trigger) {
      if (!trigger) {
        done(trigger.error());
        return;
      }
      test_with(rule, *trigger, [which, done](caf::expected<test_rule_reply> reply) {
        if (reply)
          reply->why += "; " + which;
        done(std::move(reply));
      });
    });
  };
  find_trial_event({links_.read_history, links_.read_task}, query, evaluate_found);
}

void rule_keeper::test_with(const rule_record& rule, const std::optional<rule_event>& trigger,
                            const trial_answer& done) {
  with_inputs([this, rule, trigger, done](rule_inputs inputs) {
    inputs.event = trigger;
    auto request = judge_request_of(rule, std::move(inputs));
    request.trial = true;
    links_.judge(std::move(request), [done](caf::expected<judge_reply> reply) {
      if (reply)
        done(test_rule_reply{reply->holds, reply->decision.fires, std::move(reply->decision.why),
                             std::move(reply->texts), std::move(reply->error), std::move(reply->printed)});
      else
        done(std::move(reply.error()));
    });
  });
}

} // namespace overwatch
