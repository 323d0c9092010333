#include "actors/automation/declaration_keeper.hpp"

#include "config/log/log.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch {

namespace {

constexpr size_t max_waiting_for_round = 10'000;
constexpr std::chrono::seconds pool_arrival_time{5}; // until the scheduler knows a worker that has registered
constexpr milliseconds loading_pause{50};

failure about_schedule(const std::string& name, failure x) {
  x.field = "/declarations/schedules/" + name + x.field;
  return x;
}

} // namespace

void declaration_keeper::begin() {
  has_begun_ = true;
  complete_at_ = links_.steady_clock() + (book_.empty() ? std::chrono::seconds{0} : worker_return_time);
  look();
}

// -- requests ------------------------------------------------------------------

failure declaration_keeper::cannot_wait() const {
  if (next_.registrations.size() + next_.checks.size() < max_waiting_for_round)
    return {};
  return {ec::overloaded, {}, "too many workers are registering; try again in a moment"};
}

void declaration_keeper::declare(declare_request x, answer done) {
  if (const auto fault = cannot_wait()) {
    done(fault);
    return;
  }
  auto worker = identity_of(x.worker);
  next_.registrations.push_back({std::move(x), std::move(worker), std::move(done)});
  look();
}

void declaration_keeper::check_change(std::string name, const schedule_definition* definition, answer done) {
  definition_guard::take_from(name);
  if (const auto fault = cannot_wait(); fault || !book_.knows_app(app_in_name(name))) {
    done(fault);
    return;
  }
  const auto content = definition != nullptr ? content_of(*definition) : std::string{};
  next_.checks.emplace_back([this, name, content, done = std::move(done)](const failure& fault) {
    const auto* stored = schedules_.stored(name);
    if (fault || !book_.is_declared(name, stored) || (stored != nullptr && content_of(stored->definition) == content))
      done(fault);
    else
      done({ec::conflict,
            {},
            "the app " + app_in_name(name) + " declares the schedule \"" + name +
              "\" in its code: change it there, or pause it"});
  });
  look();
}

failure declaration_keeper::check(const worker_declarations& x) const {
  if (x.schedules)
    for (const auto& [name, definition] : *x.schedules) {
      if (const auto* stored = schedules_.stored(name); stored != nullptr && !belongs_to_app(*stored))
        return {
          ec::conflict, {}, "the schedule " + name + " exists and is not this app's; delete it or rename the app"};
      if (auto fault = schedules_.check(name, definition))
        return about_schedule(name, std::move(fault));
    }
  return book_.check_constraints(x);
}

// -- rounds --------------------------------------------------------------------

void declaration_keeper::look() {
  is_wanted_again_ = is_in_round_;
  if (!has_begun_ || is_in_round_ || (book_.empty() && next_.registrations.empty() && next_.checks.empty()))
    return;
  if (schedules_.not_loaded()) {
    links_.wake(loading_pause);
    return;
  }
  is_in_round_ = true;
  links_.ask_workers([this, x = std::make_shared<round>(std::exchange(next_, {}))](auto workers) {
    if (workers)
      store_documents(x, std::move(*workers));
    else
      end(x, describe(workers.error()));
  });
}

void declaration_keeper::propose(std::vector<command> commands, const round_ptr& x, std::function<void()> then) {
  if (commands.empty()) {
    then();
    return;
  }
  links_.propose(commands, [this, commands, x, then = std::move(then)](const document_changes::results& results) {
    if (!results) {
      end(x, describe(results.error()));
      return;
    }
    for (const auto& one : commands) // the applied entry may come later
      if (const auto* put = std::get_if<put_command>(&one))
        book_.set_document(put->name, put->value ? &*put->value : nullptr);
      else
        book_.set_setting(std::get<setting_command>(one).key, std::get<setting_command>(one).value);
    then();
  });
}

// One document at a time, because it may be large, and the next one may repeat a content of this one.
void declaration_keeper::store_documents(const round_ptr& x, std::vector<std::string> workers) {
  for (auto& [request, worker, done] : x->registrations) {
    if (!done || book_.has_counting_worker(worker.declarations))
      continue;
    auto fault = check(request.declared);
    if (!fault && !book_.has(worker.declarations)) {
      auto value = encode(book_.make_document(request.declared));
      if (book_.bytes() + value.size() <= max_declaration_bytes) {
        propose({put_command{document_kind::declarations, worker.declarations, std::move(value), {}}}, x,
                [this, x, workers] { store_documents(x, workers); });
        return;
      }
      fault = {ec::too_large, "/declarations",
               "the declarations of all workers exceed " + std::to_string(max_declaration_bytes >> 20) +
                 " MiB: give the tasks of the schedules smaller payloads"};
    }
    if (fault)
      std::exchange(done, nullptr)(fault);
  }
  const auto now = links_.steady_clock();
  for (const auto& one : x->registrations)
    if (one.done)
      new_workers_[one.request.worker] = now + pool_arrival_time;
    else
      std::erase(workers, one.request.worker);
  for (const auto& id : workers)
    new_workers_.erase(id);
  std::erase_if(new_workers_, [now](const auto& one) { return one.second <= now; });
  workers.append_range(std::views::keys(new_workers_));
  change_constraints(x, workers);
}

void declaration_keeper::change_constraints(const round_ptr& x, const std::vector<std::string>& workers) {
  book_.set_workers(std::ranges::to<std::vector>(std::views::transform(workers, identity_of)));
  auto commands = book_.constraint_changes(links_.steady_clock());
  if (knows_all_workers())
    commands.append_range(book_.evictions());
  propose(std::move(commands), x, [this, x] { change_schedules(x); });
}

void declaration_keeper::change_schedules(const round_ptr& x) {
  std::vector<schedule_order> orders;
  for (const auto& app : book_.deciding_apps())
    orders.append_range(
      book_.schedule_changes(app, schedules_.with_prefix(app + '.'), knows_all_workers(), links_.clock()));
  const auto count_down = [this, x, left = std::make_shared<size_t>(orders.size() + 1)] {
    if (--*left == 0)
      end(x, {});
  };
  for (auto& [name, definition] : orders) {
    const auto* what = !definition                       ? "deleted a schedule that is no longer declared"
                       : undeclared_time_of(*definition) ? "a schedule is no longer declared"
                                                         : "saved a declared schedule";
    schedules_.follow_declaration(name, std::move(definition), [x, name, what, count_down](const auto& changed) {
      if (changed)
        log_line(severity::info, "generator", what, {{"schedule", name}});
      else
        x->refused_schedules[name] = describe(changed.error());
      count_down();
    });
  }
  count_down();
}

void declaration_keeper::end(const round_ptr& x, const failure& fault) {
  for (const auto& [request, worker, done] : x->registrations) {
    auto own = fault;
    for (const auto& [name, why] : x->refused_schedules)
      if (request.declared.schedules && request.declared.schedules->contains(name))
        own = about_schedule(name, why);
    if (own)
      new_workers_.erase(request.worker);
    if (done)
      done(own);
  }
  for (const auto& check : x->checks)
    check(fault);
  is_in_round_ = false;
  links_.wake(std::exchange(is_wanted_again_, false) ? milliseconds{0} : declaration_interval);
}

} // namespace overwatch
