#include "messages/durable_steps.hpp"

#include "messages/front_bytes.hpp"
#include "messages/message_ids.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstdlib>
#include <random>
#include <thread>

namespace overwatch {

namespace {

constexpr milliseconds first_step_retry{50};
constexpr milliseconds longest_step_retry{2'000};
constexpr milliseconds longest_backoff_in_place{1'000};
constexpr uint32_t most_skipped_steps = 1'000;

// A task that has records but not this mark began while repeated names were numbered, and finishes that way.
constexpr const char* distinct_names_mark = "distinct names";
constexpr std::string_view repeated_name_mark = "repeated name "; // followed by a name that has held the task

constexpr const char* sender_mark = "sender"; // as in the other libraries; see docs/protocols.md

bool is_step_or_wait(step_kind x) {
  return x == step_kind::run || x == step_kind::sleep || x == step_kind::wait || x == step_kind::child;
}

thread_local std::optional<std::chrono::steady_clock::time_point> step_deadline;
thread_local bool is_in_step = false; // or in an undo or a cleanup; no replay repeats that code

std::string step_called(const std::string& name) { return "step \"" + name + '"'; }

std::string call_named(step_kind kind, const std::string& name) {
  return kind == step_kind::child ? "child \"" + name + '"' : step_called(name);
}

void check_step_name(const char* what, const std::string& name) {
  if (name.empty() || name.size() > step_limits::name_bytes)
    throw attempt_failed{std::string{what} + " name \"" + std::string{front_bytes(name, step_limits::name_bytes)} +
                           "\" has " + std::to_string(name.size()) + " bytes; use 1 to " +
                           std::to_string(step_limits::name_bytes),
                         false};
}

void check_step_options(const std::string& name, const step_options& x) {
  const auto refuse = [&](const std::string& why) { throw attempt_failed{step_called(name) + ": " + why, false}; };
  const auto is_valid = [](milliseconds duration) {
    return duration.count() >= 0 && duration <= step_limits::duration;
  };
  if (x.retry.max_attempts < 1 || x.retry.max_attempts > task_limits::max_attempts)
    refuse(std::to_string(x.retry.max_attempts) + " attempts are not between 1 and " +
           std::to_string(task_limits::max_attempts));
  if (!is_valid(x.retry.base) || !is_valid(x.retry.max) || std::isnan(x.retry.jitter) || x.retry.jitter < 0 ||
      x.retry.jitter > 1)
    refuse("the backoff must be between 0 and 10 years, and its jitter between 0 and 1");
  if (x.timeout && (x.timeout->count() == 0 || !is_valid(*x.timeout)))
    refuse("the timeout must be between 1 ms and 10 years");
}

// Jitter applies only to a suspension, whose length is stored, so that every replay takes the same kind of wait.
milliseconds step_backoff(const retry_policy& policy, uint32_t tries) {
  const auto doublings = policy.backoff == backoff_kind::exponential ? static_cast<int>(std::min(tries - 1, 64U)) : 0;
  const auto delay =
    std::min(std::ldexp(static_cast<double>(policy.base.count()), doublings), static_cast<double>(policy.max.count()));
  const milliseconds plain{std::llround(delay)};
  if (plain <= longest_backoff_in_place)
    return plain;
  std::random_device source;
  const auto factor = 1 + policy.jitter * std::uniform_real_distribution<double>{-1, 1}(source);
  return std::clamp(milliseconds{std::llround(delay * factor)}, longest_backoff_in_place + milliseconds{1},
                    step_limits::duration);
}

class step_scope {
public:
  step_scope(std::string key, std::optional<milliseconds> timeout)
    : outer_{std::exchange(step_deadline, std::nullopt)},
      was_in_step_{std::exchange(is_in_step, true)}, sends_{std::move(key)} {
    if (timeout)
      step_deadline = std::chrono::steady_clock::now() + *timeout;
  }
  ~step_scope() {
    step_deadline = outer_;
    is_in_step = was_in_step_;
  }
  step_scope(const step_scope&) = delete;
  step_scope& operator=(const step_scope&) = delete;

private:
  std::optional<std::chrono::steady_clock::time_point> outer_;
  bool was_in_step_;
  step_sends sends_;
};

// Reports a step whose function takes long as running. If that goes on after the attempt was told to stop, it holds a
// step that `has_undo`, so that the undo waits for it.
class step_watcher {
public:
  step_watcher(const durable_steps::host& host, const std::string& name, bool has_undo) {
    thread_ = std::thread{[this, &host, name, has_undo] { watch(host, name, has_undo); }};
  }
  ~step_watcher() {
    {
      const std::lock_guard lock{mutex_};
      ended_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable())
      thread_.join();
  }
  step_watcher(const step_watcher&) = delete;
  step_watcher& operator=(const step_watcher&) = delete;

private:
  void watch(const durable_steps::host& host, const std::string& name, bool has_undo) {
    const auto begin = std::chrono::steady_clock::now();
    step_write report{step_kind::run, name};
    report.operation = step_operation::running;
    step_write hold{step_kind::run, name};
    hold.operation = step_operation::update;
    hold.duration = step_limits::hold;
    std::unique_lock lock{mutex_};
    while (!changed_.wait_for(lock, step_limits::hold / 4, [this] { return ended_; })) {
      report.execution =
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - begin);
      if (!host.wait_for(milliseconds{0})) {
        host.transport.write({host.task.id, host.fence, {report}}); // the next report makes up for a lost one
      } else if (has_undo && !host.transport.write({host.task.id, host.fence, {hold}})) {
        host.log(log_level::warning, step_called(name) + " is still running, and the node could not be notified");
      }
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool ended_ = false;
  std::thread thread_;
};

} // namespace

durable_steps::durable_steps(host attempt)
  : host_{std::move(attempt)}, replaying_{host_.task.further.get(rollback_of).has_value()} {}

template <class Error>
void durable_steps::interrupt(const Error& outcome) {
  const std::lock_guard lock{mutex_};
  if (!outcome_)
    outcome_ = std::make_exception_ptr(outcome);
  throw interrupted{};
}

// -- requests --------------------------------------------------------------------

// Sends at least once, also after a stop: a step that has run needs its record for the undo.
template <class Request>
step_page durable_steps::send(const std::function<caf::expected<step_page>(const Request&)>& through,
                              const Request& request) {
  if (!through)
    throw attempt_failed{"durable steps need a node, and this attempt runs without one", false};
  for (auto pause = first_step_retry;; pause = std::min(2 * pause, longest_step_retry)) {
    auto page = through(request);
    if (page)
      return std::move(*page);
    const auto why = describe(page.error());
    if (why.code == ec::invalid || why.code == ec::too_large || why.code == ec::unknown_type)
      throw attempt_failed{why.message, false};
    if (pause == first_step_retry)
      host_.log(log_level::warning, "a request for steps failed: " + why.message);
    const auto is_final = why.code == ec::conflict || why.code == ec::not_found || why.code == ec::internal;
    if (is_final || host_.wait_for(pause))
      interrupt(attempt_failed{"a request for steps failed: " + why.message});
  }
}

std::vector<step_record> durable_steps::store(std::vector<step_write> steps) {
  const auto own = std::ssize(steps);
  const auto is_step = std::ranges::any_of(steps, is_step_or_wait, &step_write::kind);
  if (const std::lock_guard lock{mutex_}; is_step && !std::exchange(has_steps_, true) && !sender_.empty())
    steps.insert(steps.begin(), {step_kind::mark, sender_mark, '"' + sender_ + '"'});
  if (owes_mark_)
    steps.insert(steps.begin(), {step_kind::mark, distinct_names_mark});
  auto stored = send(host_.transport.write, write_steps_request{host_.task.id, host_.fence, std::move(steps)}).steps;
  owes_mark_ = false;
  stored.erase(stored.begin(), stored.end() - std::min(own, std::ssize(stored)));
  return stored;
}

std::string durable_steps::message_id_for(const std::string& content) {
  load();
  const std::lock_guard lock{mutex_};
  if (!has_steps_ && sender_.empty())
    sender_ = random_message_id();
  return to_string(scope_) + '.' + sender_ + '.' + content + '.' +
         std::to_string(++uses_[{step_kind::signal, content}]);
}

void durable_steps::load() {
  const std::lock_guard lock{load_mutex_};
  if (loaded_)
    return;
  for (uint32_t after = 0; !loaded_;) {
    auto page = send(host_.transport.read, steps_request{host_.task.id, after, {}, host_.fence});
    if (replaying_ && after == 0)
      original_payload_ = std::move(page.payload);
    scope_ = page.scope;
    for (auto& step : page.steps) {
      after = step.number;
      if (step.kind == step_kind::mark && step.name.starts_with(repeated_name_mark))
        repeated_names_.push_back(step.name.substr(repeated_name_mark.size()));
      step_key key{step.kind, step.name};
      stored_[std::move(key)] = std::move(step);
    }
    loaded_ = page.steps.empty() || after >= page.total;
  }
  const std::lock_guard members{mutex_};
  has_steps_ = std::ranges::any_of(stored_, [](const auto& x) { return is_step_or_wait(x.second.kind); });
  if (const auto mark = stored_.find({step_kind::mark, sender_mark}); mark != stored_.end())
    std::ranges::remove_copy(mark->second.result, std::back_inserter(sender_), '"');
  const auto is_signal = [](const auto& x) { return x.second.kind == step_kind::signal; };
  owes_mark_ = !replaying_ && std::ranges::all_of(stored_, is_signal);
  refuses_repeats_ = owes_mark_ || (!replaying_ && stored_.contains({step_kind::mark, distinct_names_mark}));
}

// See `step_page`.
task_id durable_steps::scope_of(const std::string& name, bool registers_undo) const {
  auto found = stored_.find({step_kind::run, name});
  if (found == stored_.end())
    found = stored_.find({step_kind::key, name});
  if (found == stored_.end() && !registers_undo)
    found = stored_.find({step_kind::key, ""});
  return found == stored_.end() || found->second.scope.is_nil() ? scope_ : found->second.scope;
}

// -- steps -----------------------------------------------------------------------

// Every step begins here, so none begins after an interruption or a stop. A replay ends when it has all undos.
std::string durable_steps::next_name(step_kind kind, const std::string& name, bool continues_call) {
  if (host_.wait_for(milliseconds{0}))
    interrupt(attempt_failed{"stopped before " + step_called(name)});
  load();
  std::unique_lock lock{mutex_};
  if (outcome_ || (replaying_ && missing_undos_.empty()))
    throw interrupted{};
  check_step_name("step", name);
  auto unique = name;
  for (uint32_t uses = ++uses_[{kind, unique}]; uses > 1; uses = ++uses_[{kind, unique}])
    unique += '#' + std::to_string(uses);
  check_step_name("step", unique);
  lock.unlock();
  const auto is_effect = kind == step_kind::run || kind == step_kind::child;
  if (is_effect && unique != name && !continues_call) {
    if (stored_.contains({kind, unique})) // a node that is not upgraded has numbered it; a new name would repeat it
      refuses_repeats_ = false;
    if (refuses_repeats_)
      refuse_repeat(kind, name);
  }
  if (is_effect && !replaying_ && !stored_.contains({kind, unique}))
    check_not_renamed(kind, name);
  move_past_outcomes();
  return unique;
}

// A numbered call would get another item's result if the order of the items changed between two attempts.
void durable_steps::refuse_repeat(step_kind kind, const std::string& name) {
  const std::string mark{front_bytes(std::string{repeated_name_mark} + name, step_limits::name_bytes)};
  const auto why = call_named(kind, name) +
                   " is called twice. This task has made the first call: keep its name and make it first. Put the "
                   "item's id or the number of the round into the name of every other call, such as \"" +
                   name + "-42\", then retry the task";
  hold({{step_kind::mark, mark}}, why);
}

// The obvious fix gives every call a longer name, which would repeat the first one.
void durable_steps::check_not_renamed(step_kind kind, const std::string& name) {
  std::unique_lock lock{mutex_};
  for (const auto& repeated : repeated_names_) {
    if (!name.contains(repeated) || !stored_.contains({kind, repeated}) || uses_.contains({kind, repeated}))
      continue;
    lock.unlock();
    hold({}, call_named(kind, name) + " may repeat the stored " + call_named(kind, repeated) +
               ". Keep that name for the item that it ran for, and make that call first; then retry the task");
  }
}

void durable_steps::hold(std::vector<step_write> marks, const std::string& why) {
  marks.push_back({step_kind::hold, std::string{name_of(step_kind::hold)}});
  store(std::move(marks));
  interrupt(attempt_failed{why, false});
}

// Null if the attempt has to run or write the step. A replay passes over a limited number of such steps, because a
// deploy may have added them in front of an undo.
const step_record* durable_steps::find_finished(step_kind kind, const std::string& name) {
  const auto found = stored_.find({kind, name});
  if (found != stored_.end() && found->second.status != step_status::waiting)
    return &found->second;
  if (std::unique_lock lock{mutex_}; replaying_ && ++skipped_steps_ > most_skipped_steps) {
    lock.unlock();
    interrupt(attempt_released{"the replay ends at " + step_called(name)});
  }
  return nullptr;
}

void durable_steps::suspend_at(const std::string& name) {
  interrupt(attempt_released{std::string{suspension_message} + " at " + step_called(name)});
}

// -- outcomes --------------------------------------------------------------------

void durable_steps::observe(const step_record& step) {
  const std::lock_guard lock{mutex_};
  if (step.kind == step_kind::wait && step.status == step_status::completed)
    delivered_[step.signal] = std::max(delivered_[step.signal], step.position);
  if ((step.status != step_status::completed || step.is_final.has_value()) && !step.is_final.value_or(false))
    outcomes_.push_back({{step.kind, step.name}});
}

void durable_steps::set_final(const std::vector<step_key>& steps, bool is_final) {
  std::vector<step_write> batch;
  for (size_t i = 0; i < steps.size() && !replaying_; ++i) {
    auto& step = batch.emplace_back(step_write{steps[i].first, steps[i].second});
    step.operation = step_operation::update;
    step.is_final = is_final;
    if (batch.size() == step_limits::writes || i + 1 == steps.size())
      store(std::exchange(batch, {}));
  }
}

// This must be durable before the next step has its effect, or a replay could take the other branch as well.
void durable_steps::move_past_outcomes() {
  std::vector<step_key> steps;
  size_t seen = 0;
  {
    const std::lock_guard lock{mutex_};
    for (seen = passed_outcomes_; seen < outcomes_.size(); ++seen)
      if (!outcomes_[seen].is_final)
        steps.push_back(outcomes_[seen].step);
  }
  set_final(steps, true);
  const std::lock_guard lock{mutex_};
  for (; passed_outcomes_ < seen; ++passed_outcomes_)
    outcomes_[passed_outcomes_].is_final = true;
}

// A step's error has ended the attempt, perhaps after steps that cleaned up, so the next attempt runs that step again.
void durable_steps::reopen_outcome_of(const std::exception_ptr& error) {
  const auto found = std::ranges::find_if(outcomes_, [&](const auto& x) { return x.error == error; });
  if (found == outcomes_.end() || !found->is_final)
    return;
  if (!found->is_exact)
    throw attempt_failed{step_called(found->step.second) +
                           " had failed with an exception that a replay cannot construct (" +
                           text_of_step_error(error) + "); call define_error with its type",
                         false};
  set_final({found->step}, false);
}

void durable_steps::throw_stored_error(const step_record& step) {
  const auto note = step_failure_note::parse(step.note);
  const auto message = step.error.empty() ? step_called(step.name) + " did not finish" : step.error;
  const std::lock_guard lock{mutex_};
  const auto defined = errors_.find(note.type);
  const auto is_defined = defined != errors_.end();
  const auto error = is_defined ? defined->second(message) : note.recreate(message);
  outcomes_.push_back({{step.kind, step.name}, error, true, is_defined || note.type == note.standard_type});
  std::rethrow_exception(error);
}

// -- functions -------------------------------------------------------------------

std::string durable_steps::run(const std::string& name, const action& function, undo_action undo) {
  return run_with(name, {}, function, std::move(undo));
}

std::string durable_steps::run(const std::string& name, const action& function, const std::string& undo_name) {
  check_step_name("undo", undo_name);
  return run_with(name, {{}, {}, undo_name}, function);
}

std::string durable_steps::run_with(const std::string& name, const step_options& options, const action& function,
                                    undo_action undo) {
  check_step_options(name, options);
  if (const std::lock_guard lock{mutex_}; !options.undo_name.empty() && !named_undos_.contains(options.undo_name))
    throw attempt_failed{
      "undo \"" + options.undo_name + "\" of " + step_called(name) + " is unknown; call define_undo first", false};
  const auto unique = next_name(step_kind::run, name);
  if (!undo)
    return run_step(unique, options, function);
  if (replaying_) {
    const std::lock_guard lock{mutex_};
    step_undos_[unique] = std::move(undo);
    missing_undos_.erase(unique);
  }
  return run_step(unique, {options.retry, options.timeout, unique}, function);
}

void durable_steps::define_undo(const std::string& undo_name, undo_action undo) {
  const std::lock_guard lock{mutex_};
  named_undos_[undo_name] = std::move(undo);
  for (auto i = missing_undos_.begin(); i != missing_undos_.end();)
    i = i->second == undo_name ? missing_undos_.erase(i) : std::next(i);
}

void durable_steps::defer(const std::string& name, std::function<void(const std::string&)> cleanup) {
  step_write step{step_kind::run, next_name(step_kind::run, name)};
  if (replaying_) {
    const std::lock_guard lock{mutex_};
    step_undos_[step.name] = [cleanup = std::move(cleanup)](const std::string&, const std::string& key) {
      cleanup(key);
    };
    missing_undos_.erase(step.name);
  }
  if (find_finished(step.kind, step.name) != nullptr || replaying_)
    return;
  step.undo = "defer";
  step.deferred = true;
  store({std::move(step)});
}

// The note has the number of the call that stored the value.
void durable_steps::publish(const std::string& name, std::string value) {
  check_step_name("value", name);
  load();
  step_write step{step_kind::value, name, std::move(value)};
  {
    const std::lock_guard lock{mutex_};
    if (outcome_)
      throw interrupted{};
    const unsigned long call = uses_[{step.kind, name}] += is_in_step ? 0 : 1;
    const auto known = stored_.find({step.kind, name});
    const auto stored_calls = known != stored_.end() ? std::strtoul(known->second.note.c_str(), nullptr, 10) : 0;
    if (!is_in_step && (replaying_ || call <= stored_calls))
      return;
    step.note = std::to_string(std::max(call, stored_calls));
  }
  store({std::move(step)});
}

std::optional<milliseconds> durable_steps::time_left() {
  if (!step_deadline)
    return std::nullopt;
  return std::max(std::chrono::ceil<milliseconds>(*step_deadline - std::chrono::steady_clock::now()), milliseconds{0});
}

std::string durable_steps::run_step(const std::string& name, const step_options& options, const action& function) {
  uint32_t tries = 0;
  if (const auto* known = find_finished(step_kind::run, name)) {
    if (known->status == step_status::completed)
      return known->result;
    // Older workers stored neither a note nor whether they moved past a failure.
    const auto follows = [known](const auto& x) {
      return &x.second != known && x.second.kind != step_kind::signal && x.second.started_at >= known->finished_at;
    };
    const auto was_passed = known->status == step_status::failed && known->note.empty() && !known->is_final &&
                            std::ranges::any_of(stored_, follows);
    if (was_passed)
      set_final({{step_kind::run, name}}, true);
    if (replaying_ || was_passed || known->is_final.value_or(false))
      throw_stored_error(*known);
    tries = step_failure_note::parse(known->note).tries;
    if (tries > 0 && known->status == step_status::failed)
      back_off(*known, options.retry, tries);
  } else if (replaying_) {
    return {};
  }
  for (;;) {
    std::exception_ptr error;
    auto step = try_step(name, options, function, error);
    auto note = error ? step_failure_note::of(error) : step_failure_note{};
    if (error && note.details.retryable && ++tries < options.retry.max_attempts)
      note.tries = tries;
    if (error) {
      step.note = note.to_json();
      step.in_doubt = !options.undo_name.empty();
    }
    if (!error || step.in_doubt)
      step.undo = options.undo_name;
    auto stored = store({std::move(step)}).at(0);
    if (!error || stored.status == step_status::completed)
      return std::move(stored.result);
    if (note.tries == 0) {
      const std::lock_guard lock{mutex_};
      outcomes_.push_back({{step_kind::run, name}, error});
      std::rethrow_exception(error);
    }
    back_off(stored, options.retry, tries);
  }
}

// Runs the function once, and returns the write of its outcome.
step_write durable_steps::try_step(const std::string& name, const step_options& options, const action& function,
                                   std::exception_ptr& error) {
  step_write step{step_kind::run, name};
  const auto registers_undo = !options.undo_name.empty();
  const auto key_scope = scope_of(name, registers_undo);
  if (key_scope != scope_)
    step.scope = key_scope;
  if (registers_undo) {
    auto begin = step;
    begin.operation = step_operation::begin;
    begin.undo = options.undo_name;
    if (auto stored = store({std::move(begin)}).at(0); stored.status == step_status::completed) {
      step.result = std::move(stored.result); // an earlier attempt has ended it meanwhile
      return step;
    }
  }
  const step_watcher watcher{host_, name, registers_undo};
  const auto begin = std::chrono::steady_clock::now();
  const auto key = to_string(key_scope) + ':' + name;
  const step_scope scope{key, options.timeout};
  try {
    auto result = function(key);
    if (result.size() > task_limits::result_bytes)
      throw attempt_failed{"the result of " + step_called(name) + " has " + std::to_string(result.size()) +
                             " bytes; at most " + std::to_string(task_limits::result_bytes) +
                             " are stored: keep it elsewhere and return its location",
                           false};
    step.result = std::move(result);
  } catch (const interrupted&) {
    throw;
  } catch (...) {
    error = std::current_exception();
    step.error = text_of_step_error(error);
  }
  step.execution = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - begin);
  return step;
}

// The time of the failure names the sleep, so that a replay finds it and a later failure does not.
void durable_steps::back_off(const step_record& failed, const retry_policy& policy, uint32_t tries) {
  const auto delay = step_backoff(policy, tries);
  const auto suspends = delay > longest_backoff_in_place;
  if (suspends) {
    constexpr size_t suffix_bytes = 40;
    const auto failed_at = failed.finished_at.value_or(timestamp{}).time_since_epoch().count();
    step_write sleep{step_kind::sleep, std::string{front_bytes(failed.name, step_limits::name_bytes - suffix_bytes)} +
                                         " backoff " + std::to_string(failed_at)};
    sleep.duration = delay;
    sleep.keep_locks = true;
    await_named(std::move(sleep));
  }
  if (host_.wait_for(suspends ? milliseconds{0} : delay))
    interrupt(attempt_failed{"stopped before another try of " + step_called(failed.name)});
}

// -- attempts and rollbacks ------------------------------------------------------

// An undo that is missing, whose step may still be running, or that fails for a step without a result, does not keep
// the others from running.
void durable_steps::roll_back(const handler& function) {
  load();
  std::map<uint32_t, const step_record*, std::greater<>> newest_first;
  for (const auto& [key, step] : stored_)
    if (owes_undo(step)) {
      newest_first[step.number] = &step;
      missing_undos_[step.name] = step.undo;
    }
  std::string replay_end = "the handler returned";
  try {
    function(*this);
  } catch (...) {
    replay_end = text_of_step_error(outcome_ ? outcome_ : std::current_exception());
  }
  outcome_ = nullptr;

  std::string left;
  for (const auto& [number, step] : newest_first) {
    if (host_.wait_for(milliseconds{0}))
      throw attempt_failed{"stopped before the undo of " + step_called(step->name)};
    const auto closure = step_undos_.find(step->name);
    const auto& undo = closure != step_undos_.end() ? closure->second : named_undos_[step->undo];
    if (step->until) {
      left = step_called(step->name) + " may still be running";
    } else if (!undo) {
      left = "undo \"" + step->undo + "\" of " + step_called(step->name) +
             " is not defined here, and the replay did not reach it (" + replay_end + ")";
    } else {
      try {
        const auto key = to_string(scope_of(step->name, true)) + ':' + step->name + ":undo";
        const step_scope scope{key, std::nullopt};
        undo(step->result, key);
      } catch (const std::exception& error) {
        if (!step->in_doubt)
          throw;
        left = "the undo of " + step_called(step->name) + ", which has no result, failed: " + error.what();
        continue;
      }
      store({step_write{step_kind::undo, step->name}});
      host_.log(log_level::info, step_called(step->name) + " is undone");
    }
  }
  if (!left.empty())
    throw attempt_failed{left};
}

std::string durable_steps::execute(host attempt, const handler& function) {
  durable_steps steps{std::move(attempt)};
  std::string result;
  try {
    if (steps.replaying_)
      steps.roll_back(function);
    else
      result = function(steps);
  } catch (...) {
    const auto error = std::current_exception();
    try {
      if (!steps.outcome_)
        steps.reopen_outcome_of(error);
    } catch (const interrupted&) {
      std::rethrow_exception(error); // the attempt has ended
    }
    if (!steps.outcome_)
      throw;
  }
  if (steps.outcome_)
    std::rethrow_exception(steps.outcome_);
  return result;
}

} // namespace overwatch
