#include "http/compat/heady/live_feed.hpp"

#include "http/compat/heady/json.hpp"
#include "http/json/json_text.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::http::heady {

namespace {

constexpr milliseconds longest_poll{10'000};
constexpr milliseconds pause_after_error{1'000};
constexpr uint32_t events_per_poll = 256;

const std::vector<event_kind> followed_kinds{
  event_kind::task_created,   event_kind::task_queued,   event_kind::task_started,   event_kind::task_progress,
  event_kind::task_log,       event_kind::task_retrying, event_kind::task_completed, event_kind::task_failed,
  event_kind::task_cancelled, event_kind::task_deleted,  event_kind::task_changed,   event_kind::gap,
  event_kind::alert_raised,   event_kind::alert_changed, event_kind::alert_resolved};

// The third word of the message says what changed.
bool is_worse(const event& x) {
  auto second = x.message.find(' ');
  auto third = second == std::string::npos ? second : x.message.find(' ', second + 1);
  auto step = std::string{name_of(alert_step::escalated)} + ':';
  return third != std::string::npos && x.message.compare(third + 1, step.size(), step) == 0;
}

std::string text_of_alert(const alert_record& x) {
  std::string out;
  append_alert(out, x);
  return out;
}

} // namespace

live_feed::live_feed(std::shared_ptr<live_line> line, listener to, milliseconds patience, uint32_t max_log)
  : line_{std::move(line)}, to_{std::move(to)}, patience_{patience}, max_log_{max_log}, tasks_{max_log} {}

void live_feed::follow() {
  if (!std::exchange(follows_, true))
    begin();
}

void live_feed::rest() {
  follows_ = false;
  known_ = false;
  ++step_;
  tasks_.begin({});
  alerts_.clear();
}

void live_feed::tick() {
  if (follows_ && clock::now() > due_)
    begin();
}

// -- questions -----------------------------------------------------------------------

// What fails, or comes too late, is asked for again from the beginning.
template <class Reply, class Request>
void live_feed::ask(Request request, milliseconds wait, std::function<void(const Reply&)> then) {
  due_ = clock::now() + wait + patience_;
  line_->ask<Reply>(std::move(request), [self = shared_from_this(), step = ++step_,
                                         then = std::move(then)](const caf::expected<Reply>& reply) {
    if (step != self->step_)
      return;
    if (reply)
      then(*reply);
    else
      self->try_again();
  });
}

void live_feed::try_again() {
  due_ = clock::now() + pause_after_error + patience_;
  line_->post(
    [self = shared_from_this(), step = ++step_] {
      if (step == self->step_)
        self->begin();
    },
    pause_after_error);
}

// Asks for all at once. What cannot be found is left out.
void live_feed::look_up(const live_tasks::questions& tasks, consistency level, const std::vector<task_id>& alerts,
                        finder then) {
  struct round {
    findings found;
    size_t missing = 0;
    finder then;
  };
  auto all = std::make_shared<round>();
  all->then = std::move(then);
  for (const auto& [id, question] : tasks)
    all->missing += (question.task ? 1 : 0) + (question.log ? 1 : 0);
  all->missing += alerts.size();
  if (all->missing == 0) {
    all->then(all->found);
    return;
  }
  due_ = clock::now() + patience_;
  auto arrived = [self = shared_from_this(), all, step = ++step_] {
    if (--all->missing == 0 && step == self->step_)
      all->then(all->found);
  };
  for (const auto& [id, question] : tasks) {
    if (question.task)
      line_->ask<task_record>(get_request{id, level}, [all, arrived, id = id](const caf::expected<task_record>& x) {
        if (x)
          all->found.tasks[id].task = *x;
        arrived();
      });
    if (question.log)
      line_->ask<log_page>(log_request{id, 0, max_log_},
                           [all, arrived, id = id, max = max_log_](const caf::expected<log_page>& x) {
                             if (x) { // each node that ran an attempt may have as many
                               const auto& lines = x->entries;
                               auto count = static_cast<std::ptrdiff_t>(std::min<size_t>(lines.size(), max));
                               all->found.tasks[id].log.assign(lines.end() - count, lines.end());
                             }
                             arrived();
                           });
  }
  for (const auto& id : alerts)
    line_->ask<alert_record>(alert_request{id}, [all, arrived, id](const caf::expected<alert_record>& x) {
      if (x)
        all->found.alerts[id] = *x;
      arrived();
    });
}

// -- the beginning -------------------------------------------------------------------

// First where the events are now, then what there is: what happens in between is told twice, and known again.
void live_feed::begin() {
  known_ = false;
  event_request now;
  now.kinds = followed_kinds;
  now.limit = 1;
  ask<event_batch>(std::move(now), {}, [this](const event_batch& batch) {
    position_ = batch.next;
    find_newest();
  });
}

void live_feed::find_newest() {
  list_request newest;
  newest.limit = live_tasks::max_newest;
  ask<task_page>(std::move(newest), {}, [this](const task_page& page) {
    alerts_request open;
    open.limit = max_alerts;
    ask<alert_page>(std::move(open), {}, [this, tasks = page.tasks](const alert_page& alerts) {
      live_tasks::questions questions;
      for (const auto& task : tasks)
        questions[task.spec.id] = {true, true};
      look_up(questions, consistency::current, {},
              [this, tasks, alerts](const findings& found) { start_from(tasks, alerts, found); });
    });
  });
}

void live_feed::start_from(const std::vector<task_record>& newest, const alert_page& alerts, const findings& found) {
  std::vector<live_task> tasks;
  for (const auto& task : newest)
    if (auto whole = found.tasks.find(task.spec.id); whole != found.tasks.end() && whole->second.task)
      tasks.push_back({*whole->second.task, whole->second.log});
  tasks_.begin(std::move(tasks));
  alerts_.clear();
  for (const auto& alert : alerts.alerts)
    alerts_.emplace(alert.id, alert);
  known_ = true;
  to_.begun();
  poll();
}

std::string live_feed::alerts() const {
  std::string out;
  append_array(out, alerts_, [&](const auto& x) { append_alert(out, x.second); });
  return out;
}

// -- what happens --------------------------------------------------------------------

void live_feed::poll() {
  event_request next;
  next.after = position_;
  next.limit = events_per_poll;
  next.wait = longest_poll;
  next.kinds = followed_kinds;
  ask<event_batch>(std::move(next), longest_poll, [this](const event_batch& batch) { take(batch); });
}

void live_feed::take(const event_batch& batch) {
  auto is_gap = [](const event& x) { return x.kind == event_kind::gap; };
  if (std::any_of(batch.events.begin(), batch.events.end(), is_gap)) {
    begin();
    return;
  }
  std::vector<task_id> alerts;
  for (const auto& x : batch.events)
    if (auto id = alert_id_of(x); id && std::find(alerts.begin(), alerts.end(), *id) == alerts.end())
      alerts.push_back(*id);
  // This node has applied what its events tell of.
  look_up(tasks_.ask_about(batch.events), consistency::local, alerts,
          [this, batch](const findings& found) { tell(batch, found); });
}

void live_feed::tell(const event_batch& batch, const findings& found) {
  position_ = batch.next;
  for (const auto& x : tasks_.tell(batch.events, found.tasks))
    to_.tell(live_topic::tasks, x);
  for (const auto& x : batch.events)
    if (auto id = alert_id_of(x))
      if (auto alert = found.alerts.find(*id); alert != found.alerts.end())
        tell_of_alert(x, alert->second);
  auto time = clock::now();
  if (time >= second_ + std::chrono::seconds{1}) {
    second_ = time;
    told_ = 0;
  }
  told_ += batch.events.size();
  if (told_ < events_per_second) {
    poll();
    return;
  }
  auto pause = std::chrono::ceil<milliseconds>(second_ + std::chrono::seconds{1} - time);
  due_ = time + pause + patience_;
  line_->post(
    [self = shared_from_this(), step = ++step_] {
      if (step == self->step_)
        self->poll();
    },
    pause);
}

// These clients know no alert that changes: one that gets worse is told of again.
void live_feed::tell_of_alert(const event& x, const alert_record& alert) {
  if (x.kind == event_kind::alert_resolved) {
    alerts_.erase(alert.id);
    auto over = alert;
    over.state = alert_state::resolved; // also when the record is a moment behind
    over.resolved_at = alert.resolved_at.value_or(x.time);
    to_.tell(live_topic::alerts, {"alert:resolved", text_of_alert(over)});
    return;
  }
  const bool is_new = alerts_.count(alert.id) == 0;
  if (is_new && alert.resolved_at && x.kind == event_kind::alert_changed)
    return; // of one that is over
  auto open = alert;
  open.resolved_at.reset();
  if (x.kind == event_kind::alert_raised ? is_new : is_worse(x))
    to_.tell(live_topic::alerts, {"alert:created", text_of_alert(open)});
  alerts_.insert_or_assign(alert.id, std::move(open));
}

} // namespace overwatch::http::heady
