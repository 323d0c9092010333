#pragma once

#include "actors/health/health_book.hpp"
#include "tests/actors/health/pushed_rounds.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <map>

namespace overwatch::test {

using namespace std::chrono_literals;

/// All decisions about health on plain values: a log that a test plays, a virtual time, and nodes that report every ten
/// seconds what the test sets. What is in the log outlives a crash.
class played_health : public ::testing::Test {
protected:
  played_health() { receivers = {receiver_rule{"mail"}}; }

  /// Whoever leads from now on knows what is in the log.
  void lead() {
    health_book::options x;
    x.node = "n1";
    x.receivers = receivers;
    x.write = [this](const notification& message) {
      written.push_back(message);
      return std::to_string(written.size() - 1);
    };
    x.ids = [this](timestamp time) { return ids.next(time, control_partition); };
    x.started = now;
    book = std::make_unique<health_book>(std::move(x));
    for (const auto& [name, record] : edges)
      book->edge_changed(name, record);
    for (const auto& [name, value] : edge_documents)
      EXPECT_TRUE(book->load_edge_progress(name.substr(edge_progress_prefix.size()), value));
    for (const auto& [name, document] : monitors)
      book->monitor_changed(name, document, now);
    for (const auto& [name, value] : pushed)
      EXPECT_TRUE(book->load_pushed(value, now));
    for (const auto& node : nodes)
      book->plan().expect(node.first);
    for (const auto& [name, what] : silences)
      book->silences().set(name, what);
    for (const auto& [id, value] : documents)
      EXPECT_TRUE(book->load_alert(value, now));
    for (auto& [node, known] : nodes)
      known = 0;
  }

  void monitor(const std::string& name, const std::function<void(monitor_definition&)>& change = {}) {
    auto x = std::make_shared<monitor_definition>();
    x->kind = monitor_kind::service;
    if (change)
      change(*x);
    monitors[name] = monitor_document{std::move(x), {}, now};
    if (book && book->monitor_changed(name, monitors[name], now))
      advance_pushed();
  }

  void advance_pushed() {
    for (auto round = book->advance_pushed(now); !round.orders.empty(); round = book->advance_pushed(now))
      book->finish_round(reports_of(std::move(round)), now);
  }

  pushed_resources::round_result push_all(std::vector<pushed_metric> metrics) {
    advance_pushed();
    auto round = book->push(std::move(metrics), now);
    EXPECT_TRUE(round);
    return round ? book->finish_round(reports_of(std::move(*round)), now) : pushed_resources::round_result{};
  }

  /// What the next looks find.
  resource_state& set(const std::string& name, health_status status, const std::string& node = "n1",
                      const std::string& type = "service") {
    if (monitors.count(name) == 0)
      monitor(name);
    auto& x = resources[{type, name}];
    x.monitor = name;
    x.resource_type = type;
    x.resource_id = name;
    x.node = node;
    x.status = status;
    x.problem = status == health_status::healthy ? "" : "connection refused";
    x.checked_at = now;
    changed.insert({type, name});
    return x;
  }

  /// The same of a metric.
  void set_metric(const std::string& name, const std::string& metric, std::optional<double> value, health_status status,
                  const std::string& type = "filesystem") {
    auto& x = set(name, status, "n1", type);
    x.problem = status == health_status::no_data ? "input/output error" : "";
    metric_reading reading;
    reading.metric = metric;
    reading.value = value;
    reading.unit = "%";
    reading.status = status;
    reading.limits.warning = 80;
    reading.limits.critical = 95;
    reading.time = now;
    x.readings = {reading};
  }

  void report(const std::string& node) {
    watch_report x;
    x.node = node;
    x.orders = nodes[node];
    x.all = x.orders == 0;
    for (const auto& [key, state] : resources)
      if (state.node == node && (x.all || changed.erase(key) > 0))
        x.resources.push_back(state);
    nodes[node] = book->hear(x, now).version;
  }

  /// Nodes report what changed at once, and everything has its time.
  void advance(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= 1s) {
      for (const auto& [name, version] : std::map<std::string, uint64_t>{nodes})
        if (down.count(name) == 0 && (now.time_since_epoch() / 1s % 10 == 0 || has_changed(name)))
          report(name);
      write();
      now += 1s;
    }
  }

  /// Brings what was decided into the log.
  void write() {
    advance_pushed();
    for (auto entry = book->take_entry(now); !entry.commands.empty() || !entry.rollbacks.empty();
         entry = book->take_entry(now)) {
      rollbacks.insert(rollbacks.end(), entry.rollbacks.begin(), entry.rollbacks.end());
      if (lose_entries)
        return;
      for (auto& x : entry.commands)
        apply(x);
    }
  }

  void apply(const command& x) {
    if (const auto* put = std::get_if<put_command>(&x)) {
      auto& stored = put->kind == document_kind::alert               ? documents
                     : put->name.rfind(edge_progress_prefix, 0) == 0 ? edge_documents
                                                                     : pushed;
      if (put->value)
        stored[put->name] = *put->value;
      else
        stored.erase(put->name);
      return;
    }
    if (const auto* cancel = std::get_if<cancel_command>(&x)) {
      cancelled.push_back(cancel->id);
      return;
    }
    const auto& task = std::get<submit_command>(x).task;
    EXPECT_TRUE(keys.insert(task.spec->unique_key).second) << task.spec->unique_key;
    tasks.push_back(task);
    if (task.spec->task_type != notification_type)
      return;
    told.push_back(written.at(std::stoul(*task.payload)));
    if (answer_messages)
      book->task_ended(task.spec->id, true, {}, now);
  }

  std::vector<alert_record> alerts(std::vector<alert_state> states = {}) {
    alerts_request x;
    x.states = std::move(states);
    return book->alerts().list(x)->alerts;
  }
  std::vector<alert_record> all_alerts() {
    return alerts({alert_state::open, alert_state::acknowledged, alert_state::resolved});
  }

  /// Of those messages that came since this was asked before.
  std::vector<std::string> reasons() {
    std::vector<std::string> result;
    for (const auto& x : std::exchange(told, {}))
      result.push_back(x.receiver + ": " + x.reason);
    return result;
  }
  static std::vector<alert_step> steps(const alert_record& x) {
    std::vector<alert_step> result;
    for (const auto& line : x.story)
      result.push_back(line.step);
    return result;
  }

  using texts = std::vector<std::string>;

  timestamp now{1'700'000'000s};
  task_id_generator ids{1};
  std::vector<receiver_rule> receivers;
  std::unique_ptr<health_book> book;
  std::map<std::string, uint64_t> nodes{{"n1", 0}}; ///< with the version of their orders
  std::set<std::string> down;
  std::map<resource_book::key, resource_state> resources;
  std::set<resource_book::key> changed;
  bool answer_messages = true;
  bool lose_entries = false;

  // The log.
  std::map<std::string, monitor_document> monitors;
  std::map<std::string, silence> silences;
  std::map<std::string, std::string> documents;
  std::map<std::string, std::string> pushed;
  std::map<std::string, edge_record> edges;
  std::map<std::string, std::string> edge_documents;
  std::vector<submission> tasks;
  std::set<std::string> keys;
  std::vector<notification> written;
  std::vector<notification> told;
  std::vector<task_id> rollbacks;
  std::vector<task_id> cancelled;

private:
  bool has_changed(const std::string& node) const {
    for (const auto& key : changed)
      if (resources.at(key).node == node)
        return true;
    return false;
  }
};

} // namespace overwatch::test
