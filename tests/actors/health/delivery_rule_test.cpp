#include "actors/health/health_book.hpp"
#include "actors/health/checks/judgement.hpp"
#include "actors/seams/notification.hpp"
#include "messages/alert.hpp"
#include "messages/monitor.hpp"
#include "messages/task.hpp"
#include "tests/actors/health/played_health.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

/// Plays random histories, and checks what the receivers have accepted against what was measured and what users did:
/// every matching receiver has the current severity of every failure, or is being retried, or a mute covers it.
/// Nothing is later than its receiver's settings allow, and a receiver that was changed gets what it lacks once.
/// The checks never read the state of the health book. OVERWATCH_DELIVERY_SEEDS=FIRST-LAST runs other seeds.
namespace overwatch::test {

namespace {

enum class planted_bug : uint8_t {
  none,
  acknowledgement_covers_worse,
  resolve_covers_worse,
  resolve_never_expires,
  silence_never_ends,
  dependency_mutes_everyone,
  dead_node_mutes_everyone,
  repair_mutes_for_ever,
  flapping_never_ends,
  rejection_counts_as_accepted,
  restart_sends_again,
  new_destination_is_overlooked,
  pause_is_overlooked,
  group_wait_is_doubled,
  repeat_is_doubled,
  repeat_is_halved
};

constexpr auto rule_step = 10s;
constexpr auto rule_settling = 25min; // longer than flapping, repairs, `after` and any backoff last
constexpr auto rule_tail = 6min;      // in which nothing changes any more
constexpr auto brief_mute = 3min;
constexpr auto long_mute = 100 * 24h;
constexpr auto rule_slack = 2 * rule_step; // one step makes the task, and the next one runs it

/// A resource id and a metric, which is how a receiver tells alerts apart.
using rule_subject = std::pair<std::string, std::string>;

struct modelled_service {
  std::string node;
  std::string depends_on{};
  std::string tag{};
  bool is_down = false;
  health_status latency = health_status::healthy;
  timestamp silenced_until{};
};

/// An acknowledgement or a manual resolve.
struct modelled_cover {
  health_status severity = health_status::healthy;
  timestamp until;
};

struct modelled_receiver {
  enum class mode : uint8_t { accepts, unreachable, rejects };
  mode behaviour = mode::accepts;
  std::deque<submission> queue;
  std::map<rule_subject, std::pair<health_status, bool>> view; ///< the accepted severity, and whether it flaps
  std::set<rule_subject> rejected;                             ///< since it last accepted them
  size_t failures_in_a_row = 0;
  size_t accepted = 0;
  size_t attempts = 0;
  bool is_removed = false;
  timestamp failed_at{};                          ///< its last failed attempt
  std::map<std::string, timestamp> group_sent_at; ///< by resource id, of its last open alert
  std::map<rule_subject, timestamp> sent_at;      ///< when the newest accepted notification about it was made
  std::map<rule_subject, std::pair<health_status, timestamp>> due_since; ///< the true severity, while it may be sent

  health_status severity_of(const rule_subject& x) const {
    const auto found = view.find(x);
    return found == view.end() ? health_status::healthy : found->second.first;
  }
};

class delivery_history : public played_health {
public:
  delivery_history(uint64_t seed, planted_bug bug) : random_{seed}, admin_random_{~seed}, bug_{bug} {
    answer_messages = false;
    nodes["n2"] = 0;
    rules_ = {{"mail"}, {"pager", health_status::critical, 2min}, {"web-team"}, {"db-team"}};
    for (auto& x : rules_) {
      x.repeat = {};
      inboxes_[x.name];
    }
    rules_[0].repeat = 20min;
    rules_[1].tracks_groups = true;
    rules_[1].destination = rules_[2].destination = first_destination;
    rules_[2].repeat = 8min;
    rules_[2].tags = {"web"};
    rules_[3].tags = {"db"};
    configure();
    lead();
    for (const auto& [name, x] : services_)
      define(name);
  }

  /// The first violation; empty: none.
  std::string play(size_t rounds) {
    for (size_t round = 0; round < rounds && violation_.empty(); ++round) {
      auto events = 1 + pick(10);
      for (size_t left = events; left > 0; --left) {
        act();
        if (admin_random_() % 4 == 0) {
          administer();
          ++events;
        }
        pass(rule_step * (1 + pick(9)));
      }
      pass(rule_settling);
      check_counts(events);
      for (const auto& to : rules_)
        if (is_active(to))
          check_receiver(to);
    }
    return violation_;
  }

private:
  static constexpr task_id first_destination{1, 1};

  void TestBody() override {}

  size_t pick(size_t count) { return random_() % count; }

  void expect(bool holds, const std::string& what) {
    if (!holds && violation_.empty())
      violation_ = what + ", after:" + story_;
  }

  // -- the world

  const receiver_rule& rule_of(const std::string& name) const {
    return *std::ranges::find_if(rules_, [&](const auto& x) { return x.name == name; });
  }

  bool is_active(const receiver_rule& x) const { return !x.is_paused && !inboxes_.at(x.name).is_removed; }

  /// Sets the receivers that a leader gets.
  void configure() {
    receivers.clear();
    for (auto x : rules_) {
      if (bug_ == planted_bug::new_destination_is_overlooked && !x.destination.is_nil())
        x.destination = first_destination;
      x.is_paused = x.is_paused && bug_ != planted_bug::pause_is_overlooked;
      x.group_wait *= bug_ == planted_bug::group_wait_is_doubled ? 2 : 1;
      x.repeat *= bug_ == planted_bug::repeat_is_doubled ? 2 : 1;
      x.repeat /= bug_ == planted_bug::repeat_is_halved ? 2 : 1;
      if (!inboxes_.at(x.name).is_removed)
        receivers.push_back(x);
    }
  }

  void define(const std::string& name) {
    monitor(name, [&](monitor_definition& x) {
      const auto& service = services_.at(name);
      x.node = service.node;
      x.options["tags"] = service.tag;
      if (!service.depends_on.empty())
        x.depends_on = {service.depends_on};
      if (name == "app") {
        auto task = std::make_shared<task_spec>();
        task->task_type = "repair";
        x.repair.task = {std::move(task), std::make_shared<const std::string>("{}")};
      }
    });
  }

  std::map<rule_subject, health_status> truth() const {
    std::map<rule_subject, health_status> result;
    for (const auto& [name, x] : services_) {
      result[{name, ""}] = x.is_down ? health_status::unhealthy : health_status::healthy;
      result[{name, "latency_ms"}] = x.latency;
    }
    result[{"n2", std::string{report_age_metric}}] = down.empty() ? health_status::healthy : health_status::critical;
    return result;
  }

  void measure() {
    for (const auto& [name, x] : services_) {
      auto& state = set(name, x.is_down ? health_status::unhealthy : health_status::healthy, x.node);
      state.status = worse(state.status, x.latency);
      state.readings = {{"latency_ms", 1, "ms", x.latency, {}, now, {}}};
    }
    for (const auto& [subject, severity] : truth()) {
      if (severity == health_status::healthy)
        healthy_at_[subject] = now;
      for (auto* covers : {&acknowledged_, &resolved_})
        if (const auto found = covers->find(subject); found != covers->end() && severity > found->second.severity)
          covers->erase(found);
      if (severity == health_status::healthy)
        resolved_.erase(subject);
    }
    for (const auto* node : {"n1", "n2"})
      if (!down.contains(node))
        report(node);
  }

  void pass(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= rule_step) {
      now += rule_step;
      measure();
      plant_bug();
      run_tasks();
      check_lateness();
      write();
    }
  }

  void end_task(const submission& task, bool completed) {
    ended_[task.spec->id] = completed;
    book->task_ended(task.spec->id, completed, completed ? "" : "HTTP 404", now);
  }

  void run_tasks() {
    for (const auto& task : std::exchange(tasks, {}))
      if (task.spec->task_type == notification_type)
        inboxes_.at(written.at(std::stoul(*task.payload)).receiver).queue.push_back(task);
      else
        end_task(task, true);
    for (const auto& id : std::exchange(cancelled, {}))
      cancel(id);
    for (auto& [name, to] : inboxes_) {
      if (!to.queue.empty() && to.behaviour == modelled_receiver::mode::unreachable) {
        ++to.attempts;
        ++to.failures_in_a_row;
        to.failed_at = now;
        book->attempt_failed(to.queue.front().spec->id, "connection refused", now);
        continue;
      }
      for (const auto& task : std::exchange(to.queue, {}))
        deliver(to, task);
    }
  }

  // The leader cannot know whether a cancelled notification has arrived, so it may send its alerts again.
  void cancel(const task_id& id) {
    for (auto& [name, to] : inboxes_) {
      const auto found = std::ranges::find_if(to.queue, [&](auto& x) { return x.spec->id == id; });
      if (found == to.queue.end())
        continue;
      for (const auto& x : written.at(std::stoul(*found->payload)).alerts)
        to.rejected.emplace(x.resource_id, x.metric);
      to.failed_at = now;
      to.queue.erase(found);
      ended_[id] = false;
      book->task_ended(id, false, {}, now);
    }
  }

  void deliver(modelled_receiver& to, const submission& task) {
    const auto& message = written.at(std::stoul(*task.payload));
    const auto accepts = to.behaviour == modelled_receiver::mode::accepts;
    ++to.attempts;
    to.failures_in_a_row = accepts ? 0 : to.failures_in_a_row + 1;
    to.failed_at = accepts ? to.failed_at : now;
    const auto& rule = rule_of(message.receiver);
    expect(is_active(rule), rule.name + " got a message while it is paused or removed");
    expect(message.destination == rule.destination || bug_ == planted_bug::new_destination_is_overlooked,
           rule.name + " got a message for its former destination");
    if (accepts)
      accept(to, message, task.spec->created_at);
    else
      for (const auto& x : message.alerts)
        to.rejected.emplace(x.resource_id, x.metric);
    end_task(task, accepts || bug_ == planted_bug::rejection_counts_as_accepted);
  }

  void accept(modelled_receiver& to, const notification& message, timestamp made_at) {
    const auto repeat = rule_of(message.receiver).repeat;
    auto is_news = message.reason == "needs attention";
    auto is_repetition = false;
    for (const auto& x : message.alerts) {
      const rule_subject subject{x.resource_id, x.metric};
      const std::pair state{x.resolved_at ? health_status::healthy : x.severity, x.flapping};
      is_news = to.rejected.erase(subject) > 0 || is_news || to.view[subject] != state;
      to.view[subject] = state;
      const auto before = std::exchange(to.sent_at[subject], made_at);
      is_repetition = is_repetition || (!x.resolved_at && repeat > 0s && made_at >= before + repeat);
      if (!x.resolved_at)
        to.group_sent_at[x.resource_id] = made_at;
      const auto is_manual = std::ranges::any_of(x.story, [&](const auto& line) {
        return line.step == alert_step::resolved && line.time == x.resolved_at && !line.by.empty();
      });
      if (x.resolved_at && x.resource_type != receiver_resource_type)
        expect(is_manual || healthy_at_[subject] >= x.started_at,
               message.receiver + " got an all-clear for " + x.resource_id + " without a good measurement");
    }
    to.accepted += is_news ? 1 : 0;
    expect(is_news || is_repetition, message.receiver + " got a duplicate (" + message.reason + ")");
  }

  // -- events

  void act() {
    auto& [name, service] = *std::next(services_.begin(), static_cast<std::ptrdiff_t>(pick(services_.size())));
    const auto kind = pick(16);
    if (kind < 6 && !down.contains(service.node))
      change_measurement(name, service, kind);
    else if (kind < 10)
      change_alert(kind < 8 ? alert_action::acknowledge : alert_action::resolve);
    else if (kind == 10)
      change_silence(name, service);
    else if (kind == 11)
      change_routing(name, service);
    else if (kind < 14)
      change_receiver();
    else if (kind == 14)
      change_node();
    else
      change_leader();
  }

  void change_measurement(const std::string& name, modelled_service& x, size_t kind) {
    constexpr std::array latencies{health_status::healthy, health_status::degraded, health_status::critical};
    if (kind < 2) {
      x.is_down = !x.is_down;
    } else if (kind < 5) {
      x.latency = latencies.at(
        ((x.latency == health_status::critical ? 2 : static_cast<size_t>(x.latency)) + (kind < 4 ? 1 : 2)) %
        latencies.size());
    } else {
      story_ += " flap";
      for (size_t i = 8 + pick(2); i > 0; --i) {
        x.is_down = !x.is_down;
        pass(rule_step);
      }
    }
    story_ += " " + name + (x.is_down ? "=down," : "=up,") + std::string{name_of(x.latency)};
  }

  // The user reads the list of alerts, as in the web UI.
  void change_alert(alert_action action) {
    auto open = alerts();
    std::erase_if(open, [](const auto& x) { return x.resource_type != "service"; });
    if (open.empty())
      return;
    const auto& x = open.at(pick(open.size()));
    const auto resolves = action == alert_action::resolve;
    const milliseconds lasting = resolves && pick(2) == 0 ? milliseconds{brief_mute} : milliseconds{long_mute};
    story_ += (resolves ? " resolve:" : " ack:") + x.resource_id + "/" + x.metric;
    EXPECT_TRUE(book->change_alert({x.id, action, "ann", {}}, now,
                                   bug_ == planted_bug::resolve_never_expires ? milliseconds{long_mute} : lasting));
    (resolves ? resolved_ : acknowledged_)[{x.resource_id, x.metric}] = {x.severity, now + lasting};
    if (resolves)
      acknowledged_.erase({x.resource_id, x.metric});
    if (bug_ == (resolves ? planted_bug::resolve_covers_worse : planted_bug::acknowledgement_covers_worse))
      book->alerts().edit(x.id).memory.covered_status = health_status::critical;
    write();
  }

  void change_silence(const std::string& name, modelled_service& x) {
    const auto ends = x.silenced_until > now;
    x.silenced_until = ends ? now : now + (pick(2) == 0 ? milliseconds{brief_mute} : milliseconds{long_mute});
    story_ += (ends ? " unsilence:" : " silence:") + name;
    auto& what = silences[name];
    what.monitor = name;
    what.ends_at = bug_ == planted_bug::silence_never_ends ? now + long_mute : x.silenced_until;
    book->silences().set(name, what);
  }

  void change_routing(const std::string& name, modelled_service& x) {
    x.tag = std::array{"web", "db", "other"}.at(pick(3));
    story_ += " tag:" + name + "=" + x.tag;
    define(name);
  }

  void change_receiver() {
    auto& [name, to] = *std::next(inboxes_.begin(), static_cast<std::ptrdiff_t>(pick(inboxes_.size())));
    const auto mode = to.behaviour == modelled_receiver::mode::accepts ? 1 + pick(2) : 0;
    to.behaviour = static_cast<modelled_receiver::mode>(mode);
    story_ += " " + name + std::array{":accepts", ":unreachable", ":rejects"}.at(mode);
  }

  void change_node() {
    if (down.erase("n2") == 0)
      down.insert("n2");
    story_ += down.empty() ? " n2=up" : " n2=down";
  }

  // Half of the leaders crash before their last decisions are committed.
  void change_leader() {
    lose_entries = pick(2) == 0;
    story_ += lose_entries ? " crash" : " restart";
    pass(rule_step);
    if (std::exchange(lose_entries, false))
      restart_young_waits();
    take_over();
  }

  // The lost decision may have been the end of a mute, from which the next leader then counts.
  void restart_young_waits() {
    for (auto& [name, to] : inboxes_)
      for (auto& [subject, due] : to.due_since)
        if (now - due.second <= rule_slack)
          due.second = now;
  }

  void take_over() {
    lead();
    led_since_ = now;
    for (const auto& id : book->unfinished_tasks())
      if (const auto found = ended_.find(id); found != ended_.end())
        book->task_ended(id, found->second, found->second ? "" : "HTTP 404", now);
    if (bug_ == planted_bug::restart_sends_again)
      for (const auto& x : alerts())
        book->alerts().edit(x.id).memory.receivers.clear();
  }

  // An admin changes a managed receiver. The leader may crash before it has acted on that.
  void administer() {
    auto& rule = rules_.at(1 + (admin_random_() % 2));
    auto& to = inboxes_.at(rule.name);
    const auto kind = to.is_removed ? 0 : rule.is_paused ? admin_random_() % 4 : admin_random_() % 6;
    if (kind < 2) {
      story_ += (to.is_removed ? " add:" : kind == 0 ? " remove:" : " redirect:") + rule.name;
      to.is_removed = !to.is_removed && kind == 0;
      rule.destination = ids.next(now, control_partition);
      to.view.clear();
      to.group_sent_at.clear();
    } else if (kind < 4) {
      rule.is_paused = !rule.is_paused;
      story_ += (rule.is_paused ? " pause:" : " resume:") + rule.name;
    } else if (rule.tags.empty()) {
      rule.from = rule.from == health_status::critical ? health_status::degraded : health_status::critical;
      story_ += " from:" + rule.name + "=" + std::string{name_of(rule.from)};
    } else {
      rule.tags = {rule.tags.front() == "web" ? "db" : "web"};
      story_ += " tags:" + rule.name + "=" + rule.tags.front();
    }
    to.failures_in_a_row = 0;
    to.due_since.clear();
    configure();
    if (admin_random_() % 3 == 0) {
      story_ += " crash";
      take_over();
    } else {
      book->set_receivers(receivers, now);
    }
    write();
  }

  /// Changes the stored state as faulty code would.
  void plant_bug() {
    if (bug_ == planted_bug::none)
      return;
    for (const auto& x : alerts()) {
      auto& alert = book->alerts().edit(x.id);
      const auto is_cause = bug_ == planted_bug::dependency_mutes_everyone
                              ? x.resource_id == "host" && x.metric.empty() && services_.at("host").tag == "other"
                              : bug_ == planted_bug::dead_node_mutes_everyone && x.resource_id == "n2";
      if (auto& to = alert.edit_memory_of("db-team"); is_cause && to.expected() == nullptr)
        to.accepted = alert_word{"db-team", x.severity, x.flapping, false, now};
      if (auto& all = alert.memory.repairs; bug_ == planted_bug::repair_mutes_for_ever && !all.empty())
        all = {{all.back().task, now, now, true, false}};
      if (bug_ == planted_bug::flapping_never_ends && x.flapping)
        alert.memory.flaps.changes = (1U << flap_looks) - 1;
    }
  }

  // -- the rule

  bool matches(const receiver_rule& to, const rule_subject& x, health_status severity) const {
    const auto has_tag = [&](const auto& service) { return to.tags.empty() || to.tags.front() == service.second.tag; };
    if (x.first == "n2")
      return std::ranges::any_of(services_,
                                 [&](const auto& service) { return service.second.node == "n2" && has_tag(service); });
    return has_tag(*services_.find(x.first)) &&
           (to.from == health_status::degraded || severity > health_status::degraded);
  }

  /// An alert that is open when its node goes down stays open until the node checks again.
  bool has_outage(const std::string& name) const {
    const auto& service = services_.at(name);
    const auto is_outage = [&](const auto& x) { return x.resource_id == name && x.metric.empty(); };
    return service.is_down || (down.contains(service.node) && std::ranges::any_of(open_, is_outage));
  }

  /// True if the receiver has accepted an outage that explains the service's state.
  bool knows_cause(const modelled_receiver& to, const std::string& name) const {
    for (const auto* x = &services_.at(name);; x = &services_.at(x->depends_on)) {
      if (down.contains(x->node) && to.severity_of({x->node, std::string{report_age_metric}}) != health_status::healthy)
        return true;
      if (x->depends_on.empty() || !has_outage(x->depends_on))
        return false;
      if (to.severity_of({x->depends_on, ""}) != health_status::healthy)
        return true;
    }
  }

  bool is_muted(const modelled_receiver& to, const rule_subject& x, health_status severity) const {
    const auto covers = [&](const auto& all) {
      const auto found = all.find(x);
      return severity != health_status::healthy && found != all.end() && now < found->second.until;
    };
    return x.first != "n2" && (covers(acknowledged_) || covers(resolved_) ||
                               services_.at(x.first).silenced_until > now || knows_cause(to, x.first));
  }

  std::string describe_view(const receiver_rule& rule, const rule_subject& x, health_status severity) const {
    return rule.name + " has " + std::string{name_of(inboxes_.at(rule.name).severity_of(x))} + " for " + x.first + "/" +
           x.second + ", which is " + std::string{name_of(severity)};
  }

  /// True while the alert may wait for something other than the receiver's settings: a dependency, a node, flapping or
  /// a repair. The user sees the last two in the list of alerts.
  bool is_undecided(const rule_subject& x) const {
    auto waits = [&](const std::string& name) {
      return std::ranges::any_of(open_, [&](const auto& y) {
        return y.resource_id == name && (y.flapping || y.held_by.rfind("repair ", 0) == 0);
      });
    };
    if (x.first == "n2")
      return waits(x.first);
    for (auto name = x.first; !name.empty(); name = services_.at(name).depends_on)
      if (const auto& service = services_.at(name);
          waits(name) || down.contains(service.node) || (name != x.first && service.is_down))
        return true;
    return false;
  }

  /// When the receiver must have been sent a state that has been true, routed to it and unmuted since `since`.
  timestamp deadline_of(const receiver_rule& rule, const rule_subject& x, health_status severity,
                        timestamp since) const {
    const auto& to = inboxes_.at(rule.name);
    const auto known = to.severity_of(x);
    if (x.first == "n2")
      since = std::max(since, led_since_) + away_after + rule_step;
    timestamp due = since + std::max(rule.group_wait, known == health_status::healthy ? rule.after : 0s);
    if (known == severity) {
      due = std::max<timestamp>(since, to.sent_at.at(x)) + rule.repeat;
    } else if (severity != health_status::healthy && (known == health_status::healthy || severity < known)) {
      if (const auto last = to.group_sent_at.find(x.first); last != to.group_sent_at.end())
        due = std::max<timestamp>(due, last->second + rule.group_interval);
    }
    return std::max<timestamp>({due, led_since_ + first_check_patience, to.failed_at + backlog_interval}) + rule_slack;
  }

  void check_lateness() {
    open_ = alerts();
    for (const auto& [subject, severity] : truth()) {
      const auto is_decided = !is_undecided(subject);
      for (const auto& rule : rules_)
        check_lateness(rule, subject, severity, is_decided);
    }
  }

  void check_lateness(const receiver_rule& rule, const rule_subject& x, health_status severity, bool is_decided) {
    auto& to = inboxes_.at(rule.name);
    const auto known = to.severity_of(x);
    const auto is_wanted = severity == health_status::healthy
                             ? known != severity
                             : matches(rule, x, severity) && (known != severity || rule.repeat > 0s);
    auto& [last_severity, since] = to.due_since.try_emplace(x, severity, now).first->second;
    if (std::exchange(last_severity, severity) != severity || !is_wanted || !is_decided || !is_active(rule) ||
        to.behaviour != modelled_receiver::mode::accepts || is_muted(to, x, severity))
      since = now;
    else if (now > deadline_of(rule, x, severity, since))
      expect(false, describe_view(rule, x, severity) + (known == severity ? "; not reminded" : "; too late") +
                      " after " + std::to_string((now - since) / 1s) + " s");
  }

  // A change sends at most a notification and its correction; the state left over from earlier rounds sends one more.
  void check_counts(size_t events) {
    for (auto& [name, to] : inboxes_) {
      expect(to.accepted <= (2 * events) + truth().size(), name + " got " + std::to_string(to.accepted) + " messages");
      to.accepted = 0;
      to.attempts = 0;
    }
    pass(rule_tail);
    for (const auto& [name, to] : inboxes_) {
      expect(to.accepted == 0, name + " got a message although nothing changed");
      expect(to.behaviour != modelled_receiver::mode::rejects || to.attempts <= 2 * truth().size(),
             name + " got " + std::to_string(to.attempts) + " retries in a few minutes");
    }
  }

  void check_receiver(const receiver_rule& rule) {
    const auto& to = inboxes_.at(rule.name);
    const auto is_retried = to.behaviour != modelled_receiver::mode::accepts && to.attempts > 0;
    for (const auto& [subject, severity] : truth())
      if (severity == health_status::healthy || matches(rule, subject, severity))
        expect(to.severity_of(subject) == severity || is_retried || is_muted(to, subject, severity),
               describe_view(rule, subject, severity));
    if (!is_retried || to.failures_in_a_row < failing_receiver_attempts)
      return;
    auto works = [this](const auto& x) {
      return x.second.behaviour == modelled_receiver::mode::accepts && is_active(rule_of(x.first));
    };
    auto knows = [&](const auto& x) { return x.second.severity_of({rule.name, ""}) != health_status::healthy; };
    expect(std::ranges::none_of(inboxes_, works) || std::ranges::any_of(inboxes_, knows),
           "nobody knows that " + rule.name + " fails");
  }

  std::mt19937_64 random_;
  std::mt19937_64 admin_random_;
  planted_bug bug_;
  std::vector<receiver_rule> rules_; ///< as users have set them; the second and the third are managed
  timestamp led_since_;
  std::map<std::string, modelled_service> services_{{"host", {"n1", "", "other"}},
                                                    {"db", {"n2", "host", "db"}},
                                                    {"web", {"n1", "db", "web"}},
                                                    {"app", {"n1", "", "web"}}};
  std::map<std::string, modelled_receiver> inboxes_;
  std::map<rule_subject, modelled_cover> acknowledged_;
  std::map<rule_subject, modelled_cover> resolved_;
  std::map<rule_subject, timestamp> healthy_at_;
  std::map<task_id, bool> ended_;
  std::vector<alert_record> open_; ///< the list of alerts that a user sees after the last step
  std::string story_;
  std::string violation_;
};

constexpr size_t rule_rounds = 6;
constexpr uint64_t rule_seeds = 16;

std::pair<uint64_t, uint64_t> delivery_seeds() {
  const char* range = std::getenv("OVERWATCH_DELIVERY_SEEDS");
  if (range == nullptr)
    return {1, rule_seeds};
  char* rest = nullptr;
  const auto first = std::strtoull(range, &rest, 10);
  return {first, *rest == '-' ? std::strtoull(rest + 1, nullptr, 10) : first};
}

class DeliveryRuleBugTest : public testing::TestWithParam<std::pair<planted_bug, const char*>> {};

} // namespace

TEST(DeliveryRuleTest, HoldsInRandomHistories) {
  const auto [first, last] = delivery_seeds();
  for (auto seed = first; seed <= last; ++seed)
    EXPECT_EQ(delivery_history(seed, planted_bug::none).play(rule_rounds), "") << "seed " << seed;
}

// A dependency loses its node with an open alert, a new destination must not wait for the former one's group interval,
// and a crash loses the end of a mute.
TEST(DeliveryRuleTest, HoldsInHistoriesThatHaveFailed) {
  for (const uint64_t seed : {103897424, 478005001, 103897552, 363448642})
    EXPECT_EQ(delivery_history(seed, planted_bug::none).play(rule_rounds), "") << "seed " << seed;
}

TEST_P(DeliveryRuleBugTest, IsCaught) {
  std::string violation;
  for (uint64_t seed = 1; seed <= rule_seeds && violation.empty(); ++seed)
    violation = delivery_history(seed, GetParam().first).play(rule_rounds);
  EXPECT_THAT(violation, testing::ContainsRegex(GetParam().second));
}

INSTANTIATE_TEST_SUITE_P(Planted, DeliveryRuleBugTest,
                         testing::Values(std::pair{planted_bug::acknowledgement_covers_worse, "which is critical"},
                                         std::pair{planted_bug::resolve_covers_worse, "which is critical"},
                                         std::pair{planted_bug::resolve_never_expires, "has healthy"},
                                         std::pair{planted_bug::silence_never_ends, "which is"},
                                         std::pair{planted_bug::dependency_mutes_everyone, "db-team (has|got)"},
                                         std::pair{planted_bug::dead_node_mutes_everyone, "db-team has healthy"},
                                         std::pair{planted_bug::repair_mutes_for_ever, "for app/"},
                                         std::pair{planted_bug::flapping_never_ends, "which is healthy"},
                                         std::pair{planted_bug::rejection_counts_as_accepted, "which is"},
                                         std::pair{planted_bug::restart_sends_again, "duplicate|which is healthy"},
                                         std::pair{planted_bug::new_destination_is_overlooked,
                                                   "^(pager|web-team) (has healthy|got a duplicate)"},
                                         std::pair{planted_bug::pause_is_overlooked, "while it is paused"},
                                         std::pair{planted_bug::group_wait_is_doubled, "too late"},
                                         std::pair{planted_bug::repeat_is_doubled, "not reminded"},
                                         std::pair{planted_bug::repeat_is_halved, "duplicate .still open"}));

} // namespace overwatch::test
