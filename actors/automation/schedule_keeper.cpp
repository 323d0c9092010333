#include "actors/automation/schedule_keeper.hpp"

#include "actors/automation/app_schedules.hpp"
#include "actors/automation/schedule_slots.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/definition_pause.hpp"
#include "messages/guarded_name.hpp"
#include "messages/retry.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr uint32_t most_slots = 100; // of one answer
constexpr auto read_again = milliseconds{250};

// The unfinished tasks that may be retries of runs that must not overlap. The types keep it away from other backlogs.
list_request search_for_retries(const std::vector<schedule_record>& schedules) {
  std::set<std::string> types;
  for (const auto& x : schedules)
    if (x.definition.overlap != overlap_policy::allow && x.definition.task.spec)
      types.insert(x.definition.task.spec->task_type);
  list_request result;
  result.filter.task_types.assign(types.begin(), types.end());
  result.filter.statuses = {task_status::pending, task_status::queued, task_status::running, task_status::retrying};
  result.filter.origin = origin_kind::task;
  result.limit = 1'000;
  return result;
}

} // namespace

schedule_keeper::schedule_keeper(schedule_links links)
  : links_{std::move(links)}, book_{links_.ids,
                                    [this](const schedule_record& x, timestamp) {
                                      return targets_.is_fired_on_edge(x.definition);
                                    },
                                    [this](const std::string& name, timestamp now) {
                                      return retries_.first_begun({name, {}}, now);
                                    }},
    changes_{
      document_kind::schedule,
      {max_waiting_schedule_changes, max_waiting_schedule_changes},
      [this](std::vector<command> commands, std::function<void(document_changes::results)> done) {
        links_.propose(std::move(commands), [this, done = std::move(done)](document_changes::results x) {
          done(std::move(x));
          look(); // clients that waited were first
        });
      },
      [this](const std::string& name, const std::shared_ptr<const std::string>& value) { take(name, value.get()); }} {}

// -- loading -------------------------------------------------------------------

void schedule_keeper::load(schedule_record x) {
  unread_.push_back(std::move(x));
  if (!reading_)
    read_on();
}

void schedule_keeper::load_edge(const std::string& name, const std::string& value) {
  targets_.set(name, &value);
  nodes_.load(name, value);
}

void schedule_keeper::begin() {
  all_loaded_ = true;
  if (!reading_)
    read_on();
}

// One after the other: there may be thousands.
void schedule_keeper::read_on() {
  while (!unread_.empty() && unread_.front().last_task.is_nil()) {
    load(std::move(unread_.front()), false);
    unread_.pop_front();
  }
  reading_ = !unread_.empty();
  if (reading_) {
    links_.ask_unfinished(unread_.front().last_task, [this](const caf::expected<bool>& unfinished) {
      if (!unfinished) {
        reading_ = false;
        links_.wake(read_again);
        return;
      }
      auto x = std::move(unread_.front());
      unread_.pop_front();
      load(std::move(x), *unfinished);
      read_on();
    });
    return;
  }
  if (all_loaded_ && !std::exchange(loaded_, true)) {
    book_.follow_clock(links_.clock(), false);
    adopt_node_histories();
    retry_search_ = search_for_retries(book_.list());
    if (retry_search_->filter.task_types.empty())
      retries_.end_loading();
  }
  look();
}

void schedule_keeper::list_unfinished_retries() {
  is_listing_ = true;
  links_.list_tasks(*retry_search_, [this](const caf::expected<task_page>& page) {
    is_listing_ = false;
    if (!page) {
      sleep();
      return;
    }
    for (const auto& task : page->tasks)
      retries_.load(task);
    retry_search_->before = page->next;
    if (!page->next)
      retries_.end_loading();
    look();
  });
}

void schedule_keeper::load(schedule_record x, bool last_task_unfinished) {
  auto name = x.name;
  catch_up_with(name, x);
  if (auto fault = book_.load(std::move(x), last_task_unfinished))
    log_line(severity::error, "generator", "stored schedule is no longer valid",
             {{"schedule", name}, {"reason", fault.message}});
}

// Runs and their retries may have ended while no generator ran.
void schedule_keeper::catch_up_with(const std::string& name, const schedule_record& history) {
  for (const auto& id : unrecorded_runs(history))
    run_ended(name, id);
  for (const auto& id : retryable_runs(history))
    task_retried(id);
}

// A change that nobody waited for any more.
void schedule_keeper::take(const std::string& name, const std::string* value) {
  schedule_record x;
  if (value == nullptr)
    book_.forget(name);
  else if (decode(*value, x))
    load(std::move(x));
}

void schedule_keeper::applied(const document_change& x) {
  if (x.kind == document_kind::edge)
    follow_edge(x);
  changes_.applied(x);
}

bool schedule_keeper::task_changed(const task_change& x, partition_id partition) {
  const auto& spec = *x.spec;
  retries_.follow(x);
  if (x.kind != change_kind::ended)
    return x.kind == change_kind::removed && book_.task_ended(spec.id);
  auto has_work = book_.task_ended(spec.id);
  const auto schedule = schedule_of(spec);
  if (!schedule.empty()) {
    run_ended(schedule, spec.id);
    has_work = true;
  }
  const auto earlier = spec.further.get(retry_ancestors).value_or(std::vector<task_id>{});
  if (x.state.status != task_status::completed || partition != control_partition || earlier.empty())
    return has_work;
  // The history may also have the failed retries of a run.
  std::for_each(schedule.empty() ? std::prev(earlier.end()) : earlier.begin(), earlier.end(),
                [this](const task_id& id) { task_retried(id); });
  return true;
}

failure schedule_keeper::not_loaded() const {
  if (loaded_)
    return {};
  return {ec::unavailable, {}, "schedules are still loading; try again in a moment"};
}

// -- slots ---------------------------------------------------------------------

void schedule_keeper::look() {
  if (!unread_.empty() && !reading_)
    read_on();
  if (!loaded_)
    return;
  look_at_clock();
  read_runs();
  read_retries();
  store_node_histories();
  if (!retries_.is_loaded() && !is_listing_)
    list_unfinished_retries();
  if (retries_.is_loaded() && changes_.under_way() < max_changes_under_way)
    for (auto& change : book_.take_due(links_.clock(), max_changes_under_way - changes_.under_way())) {
      auto tasks = change.tasks;
      for (const auto& task : tasks)
        if (auto fault = links_.check_task(task))
          refuse_task(change, task.spec->id, fault.field + ": " + fault.message);
      propose(std::move(change), [](const failure&) {}); // what failed is due again
    }
  sleep();
}

// As many at once as there may be changes, so that reading keeps up with the runs that those start.
void schedule_keeper::read_runs() {
  while (!unread_runs_.empty() && runs_being_read_ < max_changes_under_way) {
    auto run = std::move(unread_runs_.front());
    unread_runs_.pop_front();
    ++runs_being_read_;
    links_.read_run(run.second, [this, run](caf::expected<std::optional<ended_run>> x) {
      --runs_being_read_;
      if (!x) {
        unread_runs_.push_back(run);
        sleep();
        return;
      }
      if (auto& ended = *x; ended && belongs_to_history(run.first, *ended))
        record(run.first, std::move(*ended));
      look();
    });
  }
}

// They leave half of the reads to the runs, because a bulk retry of other tasks may queue many.
void schedule_keeper::read_retries() {
  while (!retried_.empty() && runs_being_read_ < max_changes_under_way / 2) {
    const auto id = retried_.front();
    retried_.pop_front();
    ++runs_being_read_;
    links_.read_retry(id, [this, id](caf::expected<std::optional<schedule_retry>> x) {
      --runs_being_read_;
      if (!x) {
        retried_.push_back(id);
        sleep();
        return;
      }
      if (auto& retry = *x)
        record(retry->schedule, std::move(retry->run));
      look();
    });
  }
}

void schedule_keeper::record(const std::string& name, ended_run run) {
  if (run.is_retried)
    task_retried(run.id);
  if (has_node_history({name, run.node}))
    nodes_.record(*book_.find(name), run);
  book_.run_ended(name, std::move(run));
}

// An edge node can name any schedule as the origin of its run.
bool schedule_keeper::belongs_to_history(const std::string& name, const ended_run& run) const {
  const auto* record = book_.find(name);
  return !run.reported || (record != nullptr && targets_.targets_edge(record->definition, run.node));
}

void schedule_keeper::look_at_clock() {
  auto time = links_.clock();
  if (auto step = watch_clock_.look(time, links_.steady_clock()))
    book_.follow_clock(time, step->by() > longest_wait_for_clock);
}

// Without schedules there is no timer. One that is due while too many changes are under way is taken when one of them
// ends.
void schedule_keeper::sleep() {
  auto due = book_.next_due();
  if ((!unread_.empty() && !reading_) || (!(unread_runs_.empty() && retried_.empty()) && runs_being_read_ == 0) ||
      nodes_.has_batch() || (loaded_ && !retries_.is_loaded() && !is_listing_)) {
    links_.wake(read_again);
  } else if (!due || is_listing_ || changes_.under_way() >= max_changes_under_way) {
    links_.wake(std::nullopt);
  } else {
    auto delay = std::chrono::duration_cast<std::chrono::microseconds>(*due - links_.clock());
    links_.wake(std::clamp<std::chrono::microseconds>(delay, std::chrono::microseconds{0}, slot_check_interval));
  }
}

void schedule_keeper::propose(schedule_change change, std::function<void(const failure&)> done) {
  changes_.begin(change.name);
  if (change.record && home_of(change.record->definition)) {
    store_at_home(std::move(change), std::move(done));
    return;
  }
  if (change.node_slots.empty()) {
    store(std::move(change), std::move(done));
    return;
  }
  links_.ask_nodes([this, change = std::move(change), done = std::move(done)](caf::expected<node_census> nodes) {
    if (!nodes) {
      abandon(change, std::move(nodes.error()), done);
      return;
    }
    const auto& definition = change.record->definition;
    submit_on_nodes(std::make_shared<fan_out>(change, targets_.of(definition, *nodes),
                                              links_.check_task(definition.task), retries_, nodes_, links_.clock()),
                    done);
  });
}

void schedule_keeper::store_at_home(schedule_change change, std::function<void(const failure&)> done) {
  links_.ask_servers([this, change = std::move(change), done = std::move(done)](const auto& servers) mutable {
    if (!servers) {
      abandon(std::move(change), servers.error(), std::move(done));
      return;
    }
    if (auto tracking = homes_.rename_tracking(*servers)) // if it fails, the next change proposes it again
      links_.propose({std::move(*tracking)}, [](const document_changes::results&) {});
    homes_.place(change, book_.find(change.name), *servers);
    store(std::move(change), std::move(done));
  });
}

// One batch at a time, so that a large fleet does not hold up the other entries of the log.
void schedule_keeper::submit_on_nodes(const std::shared_ptr<fan_out>& run,
                                      const std::function<void(const failure&)>& done) {
  auto batch = run->next_batch();
  if (batch.empty()) {
    run->finish();
    store(run->change(), [this, run, done](const failure& fault) {
      if (!fault)
        note_fan_out(*run);
      done(fault);
    });
    return;
  }
  links_.propose(std::move(batch), [this, run, done](document_changes::results x) {
    if (!x) {
      abandon(run->change(), std::move(x.error()), done);
      return;
    }
    run->submitted(*x);
    submit_on_nodes(run, done);
  });
}

void schedule_keeper::store(schedule_change change, std::function<void(const failure&)> done) {
  std::vector<command> tasks;
  for (const auto& task : change.tasks)
    tasks.emplace_back(submit_command{task, true});
  auto value = change.record ? std::optional{encode(*change.record)} : std::nullopt;
  auto name = change.name;
  changes_.complete(name, std::move(value), std::move(tasks), settler(std::move(change), std::move(done)));
}

void schedule_keeper::abandon(schedule_change change, caf::error why, std::function<void(const failure&)> done) {
  auto name = change.name;
  changes_.abandon(name, std::move(why), settler(std::move(change), std::move(done)));
  look();
}

std::function<void(document_changes::results)> schedule_keeper::settler(schedule_change change,
                                                                        std::function<void(const failure&)> done) {
  return [this, change = std::move(change), done = std::move(done)](const document_changes::results& x) {
    if (x) {
      book_.committed(change, *x);
      done({});
      return;
    }
    auto fault = describe(x.error());
    log_line(severity::debug, "generator", "cannot store a schedule change",
             {{"schedule", change.name}, {"reason", fault.message}});
    book_.failed(change, links_.clock());
    done(fault);
  };
}

// -- what clients ask for --------------------------------------------------------

caf::expected<schedules_reply> schedule_keeper::list() const {
  if (auto fault = not_loaded())
    return make_error(fault);
  return schedules_reply{book_.list()};
}

caf::expected<schedule_record> schedule_keeper::find(const std::string& name) const {
  if (auto fault = not_loaded())
    return make_error(fault);
  const auto* record = book_.find(name);
  if (record == nullptr)
    return make_error(ec::not_found, "there is no schedule \"" + name + "\"");
  return *record;
}

caf::expected<next_slots_reply> schedule_keeper::next_slots(const next_slots_request& x) const {
  if (auto fault = not_loaded())
    return make_error(fault);
  if (x.count < 1 || x.count > most_slots)
    return make_error(ec::invalid, "must be between 1 and " + std::to_string(most_slots), "count");
  auto slots = book_.next_slots(x.name, x.count, links_.clock());
  if (!slots)
    return std::move(slots.error());
  return next_slots_reply{std::move(*slots)};
}

failure schedule_keeper::check_template(const schedule_definition& x) const {
  auto fault = x.task.spec ? links_.check_task(x.task) : failure{};
  if (fault)
    fault.field = "/task" + fault.field;
  return fault;
}

failure schedule_keeper::check(const std::string& name, const schedule_definition& x) const {
  const auto fault = check_template(x);
  return fault ? fault : schedule_book::check(name, x, links_.clock());
}

void schedule_keeper::put(const put_schedule_request& x, answer done) {
  if (const auto fault = check_template(x.definition)) {
    done(make_error(fault));
    return;
  }
  auto make = [this, x](const std::string& name) {
    const auto* stored = book_.find(name);
    auto definition = x.definition;
    if (auto guarded = x.name; stored != nullptr && definition_guard::take_from(guarded).keeps_pause())
      keep_pause(definition, stored->definition);
    const auto undeclared = stored != nullptr ? undeclared_time_of(stored->definition) : std::nullopt;
    set_undeclared_time(
      definition, undeclared && content_of(definition) == content_of(stored->definition) ? undeclared : std::nullopt);
    return book_.put(name, with_allowed_home(std::move(definition), stored, links_.clock()), links_.clock());
  };
  change(x.name, std::move(make), std::move(done));
}

void schedule_keeper::follow_declaration(const std::string& name, std::optional<schedule_definition> x, answer done) {
  auto make = [this, x = std::move(x)](const std::string& own) {
    if (!x)
      return book_.remove(own);
    const auto* stored = book_.find(own);
    auto definition = with_allowed_home(*x, stored, links_.clock());
    if (stored != nullptr)
      definition.paused = stored->definition.paused;
    return book_.put(own, std::move(definition), links_.clock(), true);
  };
  change(name, std::move(make), std::move(done));
}

void schedule_keeper::remove(const remove_schedule_request& x, answer done) {
  change(
    x.name, [this](const std::string& name) { return book_.remove(name); }, std::move(done));
}

void schedule_keeper::control(const control_schedule_request& x, answer done) {
  auto make = [this, action = x.action](const std::string& name) {
    switch (action) {
    case schedule_action::pause:
      return book_.pause(name);
    case schedule_action::resume:
      return book_.resume(name, links_.clock());
    default:
      return book_.run_now(name, links_.clock());
    }
  };
  change(x.name, make, std::move(done));
}

void schedule_keeper::run_on_node(const run_schedule_on_node_request& x, answer done) {
  auto make = [this, node = x.node](const std::string& name) -> caf::expected<schedule_change> {
    if (node.empty())
      return make_error(ec::invalid, "is missing: name the node that runs the task", "/node");
    if (const auto* record = book_.find(name); record != nullptr && !runs_on_each_node(record->definition))
      return make_error(ec::conflict, "schedule \"" + name + "\" does not run on each node; use run_now");
    auto run = book_.run_now(name, links_.clock());
    if (run)
      run->only_node = node;
    return run;
  };
  change(x.name, make, std::move(done));
}

// While a slot of the schedule is on its way into the log, the client's change waits for it.
void schedule_keeper::change(std::string name, make_change make, answer done) {
  if (auto fault = not_loaded()) {
    done(make_error(fault));
    return;
  }
  const auto guard = definition_guard::take_from(name);
  auto work = [this, name, guard, make = std::move(make), done] {
    if (auto fault = guard.check(book_.find(name)))
      done(make_error(fault));
    else
      change_now(name, make, done);
  };
  if (!changes_.when_idle(name, std::move(work)))
    done(make_error(ec::overloaded, "too many schedule requests are pending; try again in a moment"));
}

void schedule_keeper::change_now(const std::string& name, const make_change& make, const answer& done) {
  schedule_record before;
  if (const auto* known = book_.find(name))
    before = *known;
  auto change = make(name);
  if (!change) {
    done(change.error());
    return;
  }
  propose(std::move(*change), [this, name, before = std::move(before), done](const failure& fault) {
    const auto* now = book_.find(name);
    prune_node_histories(name);
    if (fault)
      done(make_error(fault));
    else
      done(now == nullptr ? before : *now); // it was removed
  });
  sleep();
}

} // namespace overwatch
