#include "actors/health/health_manager.hpp"

#include "actors/automation/document_log.hpp"
#include "actors/events/alert_events.hpp"
#include "actors/health/checks/expected_nodes.hpp"
#include "actors/state/documents/server_document.hpp"
#include "actors/state/values/setting_suffix.hpp"
#include "actors/state/documents/declared_types.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/node_history_document.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/documents/node_document.hpp"
#include "actors/state/documents/rollout_alert.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "config/log/log.hpp"
#include "config/monitors/monitor_options.hpp"
#include "messages/codec.hpp"
#include "messages/definition_pause.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds at_once{100}; // what nodes say together is looked at together
constexpr milliseconds busy_interval{1'000};
constexpr milliseconds idle_interval{5'000};
constexpr milliseconds write_again{1'000};
constexpr milliseconds read_again{250};
constexpr milliseconds labels_interval{10'000};
constexpr size_t ping_tokens_at_once = 100;

struct known_nodes {
  std::vector<std::string> names;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, known_nodes& x) {
  return f(x.names);
}

/// An attempt that was lost with its node shows nothing about a receiver.
bool is_failure_of_handler(const task_error& x) { return x.kind != violation::none && x.kind != violation::lost; }

/// Each change of an alert is a line of the node's log.
void log_changes(const alert_news& news) {
  const auto& x = news.alert;
  auto is_bad = x.state != alert_state::resolved && x.severity >= health_status::unhealthy;
  for (const auto& line : news.lines)
    log_line(is_bad ? severity::warning : severity::info, "health_manager", "an alert changed",
             {{"alert", to_string(x.id)},
              {"step", name_of(line.step)},
              {"severity", name_of(x.severity)},
              {"resource_type", x.resource_type},
              {"resource_id", x.resource_id},
              {"metric", x.metric},
              {"text", line.text}});
}

} // namespace

// -- loading ---------------------------------------------------------------------

void health_manager_state::set_up(pointer self, health_manager_options options, scheduler_actor scheduler,
                                  replica_actor replica) {
  self_ = self;
  options_ = std::move(options);
  scheduler_ = std::move(scheduler);
  replica_ = std::move(replica);
  ids_ = task_id_generator{options_.seed};
  if (!options_.write)
    options_.receivers.clear();
  monitor_changes_.emplace(make_changes(document_kind::monitor));
  silence_changes_.emplace(make_changes(document_kind::silence));
  receiver_changes_.emplace(make_changes(document_kind::receiver));
  self_->send(replica_, caf::monitor_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self_));
  load();
}

document_changes health_manager_state::make_changes(document_kind kind) {
  return {kind,
          {max_waiting_health_changes, max_monitors},
          [this](std::vector<command> commands, std::function<void(document_changes::results)> done) {
            propose_together(self_, scheduler_, options_.request_timeout, std::move(commands), std::move(done));
          },
          [this, kind](const std::string& name, const std::shared_ptr<const std::string>& value) {
            take(kind, name, value.get());
          }};
}

void health_manager_state::load() {
  health_book::options x;
  x.node = options_.node;
  x.receivers = options_.receivers;
  x.write = options_.write;
  x.ids = [this](timestamp time) { return ids_.next(time, control_partition); };
  x.checks = {[this](const submission& task) { return check_task(task); }, options_.check_monitor};
  x.board = options_.board;
  x.started = options_.clock();
  book_.emplace(std::move(x));
  receivers_.emplace(options_.managed);
  auto take_settings = [this](const auto& settings) {
    learn(settings);
    std::vector kinds{document_kind::node,    document_kind::schedule, document_kind::alert,   document_kind::silence,
                      document_kind::monitor, document_kind::edge,     document_kind::receiver};
    kinds.insert(kinds.end(), unreadable_documents::checked_kinds.begin(), unreadable_documents::checked_kinds.end());
    load_kinds(std::move(kinds));
  };
  // A proposal of the manager before this one may still be on its way into the log.
  self_->request(scheduler_, options_.request_timeout, settle_request{})
    .then(
      [this, take_settings](const scheduler_status& x) {
        if (x.leads)
          load_settings(self_, replica_, options_.request_timeout, take_settings, [this] { load_later(); });
        else
          load_later();
      },
      [this](const caf::error&) { load_later(); });
}

/// From the last to the first: alerts are judged by monitors.
void health_manager_state::load_kinds(std::vector<document_kind> kinds) {
  if (kinds.empty()) {
    loaded_ = true;
    unreadable_.report(book_->alerts(), options_.clock());
    rule_alerts_.report(book_->alerts(), options_.clock());
    ask_for_tasks(book_->unfinished_tasks());
    ask_for_members();
    begin_round();
    wake_in(at_once);
    return;
  }
  auto kind = kinds.back();
  kinds.pop_back();
  load_documents(
    self_, replica_, options_.request_timeout, kind,
    [this, kind](const document& x) { take(kind, x.name, x.value.get()); },
    [this, kinds = std::move(kinds)](const caf::error& fault) {
      if (fault)
        load_later();
      else
        load_kinds(kinds);
    });
}

void health_manager_state::load_later() {
  for (auto& [request, promise] : std::exchange(waiting_pushes_, {}))
    promise.deliver(make_error(not_loaded()));
  wake_in(read_again);
}

/// What the log has; null: nothing.
void health_manager_state::take(document_kind kind, const std::string& name, const std::string* value) {
  auto readable = true;
  if (kind == document_kind::rule && rule_alerts_.set(name, value) && loaded_) {
    rule_alerts_.report(book_->alerts(), options_.clock());
    look_soon();
  }
  if (kind == document_kind::access) {
    key_alerts_.set(name, value);
    if (loaded_)
      look_soon();
  }
  if (kind == document_kind::alert) {
    readable = value == nullptr || book_->load_alert(*value, options_.clock());
  } else if (kind == document_kind::schedule) {
    readable = book_->schedules().set(name, value);
  } else if (kind == document_kind::node) {
    node_document node;
    readable = value == nullptr || decode(*value, node);
    book_->homes().set_removed(name, readable && node.removed);
    if (readable && node.removed)
      book_->forget_node(name, options_.clock());
    if (loaded_)
      look_soon();
  } else if (kind == document_kind::receiver) {
    readable = take_receiver(name, value);
  } else if (kind == document_kind::silence) {
    silence what;
    if (value == nullptr)
      book_->silences().remove(name);
    else if ((readable = decode(*value, what)))
      book_->silences().set(name, std::move(what));
  } else if (const auto runs = kind == document_kind::edge ? read_node_history_name(name) : std::nullopt) {
    readable = book_->schedules().set_node(runs->schedule, runs->node, value);
  } else if (kind == document_kind::edge) {
    take_server_record(name, value);
    edge_node_document x;
    if (name.rfind(edge_node_prefix, 0) == 0 && (readable = value == nullptr || decode(*value, x)))
      book_->edge_changed(name.substr(edge_node_prefix.size()),
                          value == nullptr ? std::nullopt : std::optional{std::move(x.record)});
  } else if (kind != document_kind::monitor) {
    readable = value == nullptr || unreadable_documents::can_decode(kind, name, *value);
  } else if (name.rfind(edge_progress_prefix, 0) == 0) {
    readable =
      loaded_ || value == nullptr || book_->load_edge_progress(name.substr(edge_progress_prefix.size()), *value);
  } else if (name.rfind(pushed_document_prefix, 0) == 0) {
    readable = value == nullptr || book_->load_pushed(*value, options_.clock());
  } else if (name == expected_nodes_document) {
    known_nodes nodes;
    readable = value == nullptr || decode(*value, nodes);
    stored_nodes_ = {nodes.names.begin(), nodes.names.end()};
    for (const auto& node : nodes.names)
      book_->plan().expect(node);
  } else {
    std::optional<monitor_document> x;
    readable = value == nullptr || decode(*value, x.emplace());
    if (readable)
      book_->monitor_changed(name, x, options_.clock());
  }
  if (!readable)
    log_line(severity::error, "health_manager", "skipped an unreadable stored document", {{"name", name}});
  set_readable(kind, name, readable);
}

// A server stores its record at each start, so one that stops before its first report is missed too. While loading,
// the stored list decides who is expected, because a user may have resolved the alert of a server that is gone.
void health_manager_state::take_server_record(const std::string& name, const std::string* value) {
  const auto server = setting_suffix(name, server_document_prefix);
  if (!server)
    return;
  servers_.set(name, value);
  labels_at_ = {};
  if (loaded_ && value != nullptr && !book_->homes().is_removed(*server))
    book_->plan().expect(*server, options_.clock());
}

void health_manager_state::set_readable(document_kind kind, const std::string& name, bool readable) {
  if (!unreadable_.set(kind, name, readable) || !loaded_)
    return;
  unreadable_.report(book_->alerts(), options_.clock());
  look_soon();
}

/// Those that ended while nobody led.
void health_manager_state::ask_for_tasks(const std::vector<task_id>& ids) {
  for (const auto& id : ids)
    self_->request(replica_, options_.request_timeout, get_request{id})
      .then(
        [this, id](const task_record& task) {
          const auto& state = task.state;
          if (is_terminal(state.status))
            book_->task_ended(id, state.status == task_status::completed, state.error.message, options_.clock());
          else if (is_failure_of_handler(state.error))
            book_->attempt_failed(id, state.error.message, options_.clock());
        },
        [this, id](const caf::error& error) {
          if (describe(error).code == ec::not_found)
            book_->task_ended(id, false, "the task was deleted", options_.clock());
          else
            unanswered_.push_back(id);
        });
}

// A schedule's history does not show whether an unfinished run has started.
void health_manager_state::ask_for_late_runs(timestamp now) {
  for (const auto& run : book_->schedules().take_late_runs(now)) {
    auto answer = [this, run](const schedule_alerts::run_state& state) {
      book_->schedules().take_run_state(run, state, options_.clock());
      look_soon();
    };
    self_->request(replica_, options_.request_timeout, get_request{run.task})
      .then(
        [answer](const task_record& task) {
          const auto& spec = task.spec;
          const auto due = std::max(spec.created_at, spec.scheduled_at.value_or(spec.created_at));
          if (is_terminal(task.state.status))
            answer({});
          else if (task.state.fence.attempt > 0)
            answer({std::nullopt, task.state.started_at.value_or(due)});
          else
            answer({due, std::nullopt});
        },
        [answer](const caf::error& error) {
          if (describe(error).code == ec::not_found) // after any other error, the run is asked for again
            answer({});
        });
  }
}

void health_manager_state::learn(const std::map<std::string, std::string>& settings) {
  auto types = declared_types(settings);
  declared_types_.insert(types.begin(), types.end());
}

failure health_manager_state::check_task(const submission& x) const {
  auto types = options_.task_types;
  types.insert(declared_types_.begin(), declared_types_.end());
  return check_submission(x, types, options_.snapshot_roots);
}

failure health_manager_state::not_loaded() const {
  if (loaded_)
    return {};
  return {ec::unavailable, {}, "monitors and alerts are still loading; try again in a moment"};
}

// -- what is applied ---------------------------------------------------------------

void health_manager_state::applied(const applied_entry& entry) {
  if (entry.partition != control_partition)
    return;
  learn({entry.settings.begin(), entry.settings.end()});
  for (const auto& x : entry.documents) {
    // For the other kinds, `take` decides it below.
    if (x.kind != document_kind::schedule && x.kind != document_kind::edge && x.kind != document_kind::node)
      set_readable(x.kind, x.name, !x.value || unreadable_documents::can_decode(x.kind, x.name, *x.value));
    monitor_changes_->applied(x);
    silence_changes_->applied(x);
    receiver_changes_->applied(x);
    if (x.kind == document_kind::schedule) {
      take(x.kind, x.name, x.value.get());
      if (loaded_)
        look_soon();
    }
    if (x.kind == document_kind::edge) {
      take(x.kind, x.name, x.value.get());
      if (loaded_)
        wake_in(busy_interval);
    }
    if (x.kind == document_kind::node || x.kind == document_kind::rule || x.kind == document_kind::access)
      take(x.kind, x.name, x.value.get());
  }
  if (!loaded_)
    return; // what ended is asked for
  for (const auto& x : entry.changes)
    if (x.kind == change_kind::ended && x.spec->origin.kind == origin_kind::alert) {
      book_->task_ended(x.spec->id, x.state.status == task_status::completed, x.state.error.message, entry.time);
      look_soon();
    } else if (x.kind == change_kind::retrying && x.spec->origin.kind == origin_kind::alert &&
               is_failure_of_handler(x.state.error)) {
      book_->attempt_failed(x.spec->id, x.state.error.message, entry.time);
      look_soon();
    }
}

// -- monitors and silences ---------------------------------------------------------

template <class Reply, class Request, class Change>
caf::result<Reply> health_manager_state::enqueue(Request x, Change change) {
  if (auto fault = not_loaded())
    return make_error(fault);
  constexpr bool is_monitor = std::is_same_v<Reply, monitor_record>;
  auto promise = self_->make_response_promise<Reply>();
  const auto guard = definition_guard::take_from(x.name);
  auto work = [this, x, guard, change, promise]() mutable {
    if constexpr (saves_pause<Request>)
      if (const auto* stored = book_->monitors().find(x.name); stored != nullptr && guard.keeps_pause())
        keep_pause(x.definition, *stored);
    if (auto fault = is_monitor ? guard.check(book_->monitors().find(x.name))
                                : guard.check(book_->silences().find(x.name, options_.clock())))
      promise.deliver(make_error(fault));
    else
      change(x, promise);
  };
  if (!(is_monitor ? monitor_changes_ : silence_changes_)->when_idle(x.name, std::move(work)))
    promise.deliver(make_error(ec::overloaded, "too many changes are pending; try again"));
  return promise;
}

caf::result<monitors_reply> health_manager_state::monitors(const monitors_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  if (x.name.rfind(ping_token_lookup, 0) != 0)
    return monitors_reply{book_->list_monitors(x.name)};
  monitors_reply reply;
  for (const auto& name : monitors_with_ping_token(book_->monitors(), x.name.substr(ping_token_lookup.size())))
    reply.monitors.push_back(book_->monitors().record_of(name));
  if (reply.monitors.empty())
    return make_error(ec::not_found, "no heartbeat has this ping token");
  return reply;
}

caf::expected<monitor_document> health_manager_state::document_of(put_monitor_request x) {
  auto token = ping_token_of(book_->monitors().find(x.name));
  if (auto fault = strip_ping_token(x, token))
    return make_error(fault);
  choose_home(x);
  auto document = book_->monitors().check(x, options_.clock());
  if (document)
    book_->monitors().note_proposal(x.name, *document);
  if (!document || !has_ping_url(x.definition))
    return document;
  return with_ping_token(std::move(*document), token.empty() ? options_.make_ping_token() : token);
}

// For heartbeats that were added by a release without ping tokens.
void health_manager_state::add_missing_ping_tokens() {
  const auto& monitors = book_->monitors();
  if (tokens_revision_ == monitors.revision() || monitor_changes_->under_way() > 0)
    return;
  const auto lacks_token = [&monitors](const std::string& name) {
    const auto* definition = monitors.find(name);
    return definition != nullptr && has_ping_url(*definition) && ping_token_of(definition).empty();
  };
  if (const auto changed = monitors.changed_since(tokens_revision_.value_or(0));
      changed && std::none_of(changed->begin(), changed->end(), lacks_token)) {
    tokens_revision_ = monitors.revision();
    return;
  }
  for (const auto& [name, entry] : monitors.all()) {
    if (!lacks_token(name))
      continue;
    auto document = with_ping_token(entry.what, options_.make_ping_token());
    monitor_changes_->propose(name, encode(document), {},
                              [this, name = name, document](const document_changes::results& x) {
                                if (x)
                                  book_->monitor_changed(name, document, options_.clock());
                              });
    if (monitor_changes_->under_way() >= ping_tokens_at_once)
      break;
  }
  if (monitor_changes_->under_way() == 0)
    tokens_revision_ = monitors.revision();
}

caf::result<monitor_record> health_manager_state::put(const put_monitor_request& request) {
  return enqueue<monitor_record>(request, [this](const auto& x, auto promise) {
    auto document = document_of(x);
    if (!document) {
      promise.deliver(std::move(document.error()));
      return;
    }
    monitor_changes_->propose(
      x.name, encode(*document), {},
      [this, promise, name = x.name, document = *document](document_changes::results y) mutable {
        if (!y) {
          promise.deliver(std::move(y.error()));
          return;
        }
        if (book_->monitor_changed(name, document, options_.clock()))
          begin_round();
        promise.deliver(book_->list_monitors(name).at(0));
        look_soon();
      });
  });
}

caf::result<monitor_record> health_manager_state::remove(const remove_monitor_request& request) {
  return enqueue<monitor_record>(request, [this](const auto& x, auto promise) {
    auto left = book_->monitors().check_removal(x, options_.clock());
    if (!left) {
      promise.deliver(std::move(left.error()));
      return;
    }
    auto before = book_->list_monitors(x.name).at(0);
    monitor_changes_->propose(x.name, *left ? std::optional{encode(**left)} : std::nullopt, {},
                              [this, promise, before, left = *left](document_changes::results y) mutable {
                                if (!y) {
                                  promise.deliver(std::move(y.error()));
                                  return;
                                }
                                if (book_->monitor_changed(before.name, left, options_.clock()))
                                  begin_round();
                                promise.deliver(std::move(before));
                                look_soon();
                              });
  });
}

caf::result<silences_reply> health_manager_state::silences() {
  if (auto fault = not_loaded())
    return make_error(fault);
  return silences_reply{book_->silences().list(options_.clock())};
}

caf::result<silence_record> health_manager_state::put(put_silence_request request) {
  if (request.name.empty() || request.name.find(guard_separator) == 0)
    request.name.insert(0, to_string(ids_.next(options_.clock(), control_partition)));
  return enqueue<silence_record>(request, [this](const auto& x, auto promise) {
    auto record = book_->silences().check(x, options_.clock());
    if (!record) {
      promise.deliver(std::move(record.error()));
      return;
    }
    silence_changes_->propose(x.name, encode(record->what), {},
                              [this, promise, record = *record](document_changes::results y) mutable {
                                if (!y) {
                                  promise.deliver(std::move(y.error()));
                                  return;
                                }
                                book_->silences().set(record.name, record.what);
                                promise.deliver(std::move(record));
                                look_soon();
                              });
  });
}

caf::result<silence_record> health_manager_state::remove(const remove_silence_request& request) {
  return enqueue<silence_record>(request, [this](const auto& x, auto promise) {
    auto before = book_->silences().find(x.name, options_.clock());
    if (!before) {
      promise.deliver(make_error(ec::not_found, "there is no silence \"" + x.name.substr(0, 256) + '"', "/name"));
      return;
    }
    silence_changes_->propose(x.name, std::nullopt, {},
                              [this, promise, before = *before](document_changes::results y) mutable {
                                if (!y) {
                                  promise.deliver(std::move(y.error()));
                                  return;
                                }
                                book_->silences().remove(before.name);
                                promise.deliver(std::move(before));
                                look_soon();
                              });
  });
}

void health_manager_state::remove_old_silences(timestamp now) {
  for (const auto& name : book_->silences().old_ones(now))
    if (!silence_changes_->busy(name))
      silence_changes_->propose(name, std::nullopt, {}, [this, name](const document_changes::results& x) {
        if (x)
          book_->silences().remove(name);
      });
}

// A new manager misses those that do not report to it.
void health_manager_state::store_nodes() {
  auto nodes = book_->plan().nodes();
  if (nodes == stored_nodes_ || monitor_changes_->busy(expected_nodes_document))
    return;
  monitor_changes_->propose(expected_nodes_document, encode(known_nodes{{nodes.begin(), nodes.end()}}), {},
                            [this, nodes](const document_changes::results& x) {
                              if (x)
                                stored_nodes_ = nodes;
                            });
}

// -- what nodes see ----------------------------------------------------------------

caf::result<resources_state_reply> health_manager_state::push(push_or_ping x) {
  if (waiting_pushes_.size() >= max_waiting_pushes)
    return loaded_ ? make_error(ec::overloaded, "too many pushes are pending; try again") : make_error(not_loaded());
  auto promise = self_->make_response_promise<resources_state_reply>();
  waiting_pushes_.emplace_back(std::move(x), promise);
  begin_round();
  return promise;
}

caf::result<pings_reply> health_manager_state::pings(const pings_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  return book_->pings(x);
}

void health_manager_state::begin_round() {
  while (loaded_ && resources_.is_idle()) {
    const auto now = corrected_now();
    send_orders(book_->advance_pushed(now));
    if (!resources_.is_idle() || waiting_pushes_.empty())
      return;
    auto [request, promise] = std::move(waiting_pushes_.front());
    waiting_pushes_.pop_front();
    auto* ping = std::get_if<ping_request>(&request);
    if (auto round = ping ? book_->ping(std::move(*ping), now)
                          : book_->push(std::move(std::get<push_metrics_request>(request).metrics), now)) {
      round_push_ = std::move(promise);
      send_orders(std::move(*round));
    } else {
      promise.deliver(std::move(round.error()));
    }
  }
}

void health_manager_state::send_orders(pushed_resources::round x) {
  round_changes_terms_ = x.changes_terms;
  for (const auto& name : x.removed)
    resources_.remove(name);
  for (auto& order : x.orders)
    resources_.send(self_, resources_.open(self_, order.name, [&order] { return order.initial; }),
                    std::move(order.what));
}

void health_manager_state::take(pushed_resources::report& x) {
  if (!resources_.take(self_, x))
    return;
  reports_.push_back(std::move(x));
  if (resources_.is_idle())
    finish_round();
}

void health_manager_state::resource_down(const caf::down_msg& x) {
  if (resources_.restart(self_, x) && resources_.is_idle())
    finish_round();
}

void health_manager_state::finish_round() {
  round_changes_terms_ = false;
  auto result = book_->finish_round(std::exchange(reports_, {}), corrected_now());
  auto promise = std::exchange(round_push_, std::nullopt);
  tell_watcher(std::move(result.samples));
  if (!result.is_complete) {
    if (promise)
      promise->deliver(make_error(ec::unavailable, "the evaluation of a pushed resource failed; try again"));
    look_soon();
  } else if (!promise) {
    look();
  } else if (result.must_commit) {
    pushes_.push_back({{std::move(result.resources)}, std::move(*promise)});
    look();
  } else {
    promise->deliver(resources_state_reply{std::move(result.resources)});
    if (book_->is_busy())
      wake_in(busy_interval);
    if (!waiting_pushes_.empty())
      begin_round();
  }
}

void health_manager_state::tell_watcher(std::vector<pushed_metric> samples) {
  auto update = book_->take_pushed_update();
  if (!options_.watcher)
    return;
  if (!update.changed.empty() || !update.removed.empty())
    self_->send(caf::actor_cast<pushed_listener>(options_.watcher), std::move(update));
  if (!samples.empty())
    self_->request(options_.watcher, options_.request_timeout, push_metrics_request{std::move(samples)})
      .then([](const resources_state_reply&) {}, [](const caf::error&) {});
}

watch_orders health_manager_state::hear(const watch_report& x) {
  if (!loaded_ || book_->homes().is_removed(x.node)) { // a removed server reports until it has left every partition
    watch_orders reply;
    reply.version = x.orders;
    reply.report_all = !loaded_; // once more
    return reply;
  }
  auto reply = book_->hear(x, options_.clock());
  if (members_.count(x.node) == 0) // it has just joined
    ask_for_members();
  ask_for_labels();
  if (book_->is_busy())
    look_soon();
  return reply;
}

void health_manager_state::ask_for_labels() {
  auto now = self_->clock().now();
  auto early = book_->plan().lacks_labels() ? labels_interval - busy_interval : milliseconds{0};
  if (now + early < labels_at_ || !book_->monitors().any_has_labels())
    return;
  labels_at_ = now + labels_interval;
  self_->request(scheduler_, options_.request_timeout, resources_request{})
    .then(
      [this](const resources_reply& x) {
        const auto expected = book_->plan().nodes();
        for (const auto& [name, node] : servers_.all({expected.begin(), expected.end()}, x.nodes))
          if (node.labels)
            book_->plan().set_labels(name, *node.labels);
      },
      [](const caf::error&) {}); // the next report asks again
}

// -- edge nodes --------------------------------------------------------------------

caf::result<watch_orders> health_manager_state::hear(edge_watch_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  if (x.changes.empty()) {
    auto orders = book_->hear(x, corrected_now());
    if (book_->is_busy())
      wake_in(busy_interval);
    if (!orders)
      return std::move(orders.error());
    return std::move(*orders);
  }
  if (replays_.size() >= max_waiting_replays)
    return make_error(ec::overloaded, "too many status changes of edge nodes are pending; try again");
  auto promise = self_->make_response_promise<watch_orders>();
  replays_.emplace_back(std::move(x), promise);
  look_soon();
  return promise;
}

// No entry is in flight, so whatever a request repeats is committed.
void health_manager_state::replay_edges(timestamp now) {
  for (; !replays_.empty() && book_->replay(replays_.front().first, now); replays_.pop_front())
    replayed_.emplace_back(book_->hear(replays_.front().first, now), std::move(replays_.front().second));
}

void health_manager_state::answer_edges(const caf::error& fault) {
  for (auto& [orders, promise] : std::exchange(replayed_, {}))
    if (fault || !orders)
      promise.deliver(fault ? fault : orders.error());
    else
      promise.deliver(std::move(*orders));
}

// -- alerts ------------------------------------------------------------------------

caf::result<alert_page> health_manager_state::alerts(const alerts_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  return book_->alerts().list(x);
}

caf::result<alert_record> health_manager_state::alert(const alert_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  const auto* found = book_->alerts().find(x.id);
  if (!found)
    found = book_->alerts().find_by_edge_id(x.id);
  if (!found)
    return make_error(ec::not_found, "there is no alert " + to_string(x.id), "/id");
  return found->record;
}

caf::result<deliveries_reply> health_manager_state::deliveries(const deliveries_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  if (x.alerts.size() > max_delivery_alerts)
    return make_error(ec::invalid,
                      "has " + std::to_string(x.alerts.size()) + " ids; request at most " +
                        std::to_string(max_delivery_alerts) + " at once",
                      "/alerts");
  return book_->deliveries(x.alerts, options_.clock());
}

caf::result<deliveries_reply> health_manager_state::repeated(const report_repetition_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  book_->repeated(x.receiver, x.error, options_.clock());
  look_soon();
  return deliveries({});
}

// If the cancellations are lost, the tasks go on as before.
caf::result<deliveries_reply> health_manager_state::retry_deliveries(const retry_deliveries_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  propose_request cancellations;
  for (const auto& id : book_->end_pause(x.receiver, options_.clock()))
    cancellations.commands.emplace_back(cancel_command{id, "a new notification with the current state replaces it"});
  if (!cancellations.commands.empty())
    self_->request(scheduler_, options_.request_timeout, std::move(cancellations))
      .then([](const propose_reply&) {}, [](const caf::error&) {});
  look_soon();
  return deliveries({});
}

caf::result<alert_record> health_manager_state::resolve(const resolve_alert_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  if (x.lasting < min_resolve_time || x.lasting > max_resolve_time)
    return make_error(ec::invalid, std::to_string(x.lasting.count()) + " ms is not from 1 s to 366 days", "/for");
  return change({x.id, alert_action::resolve, x.by, x.reason}, x.lasting);
}

caf::result<alert_record> health_manager_state::change(const change_alert_request& x, milliseconds lasting) {
  if (auto fault = not_loaded())
    return make_error(fault);
  auto record = book_->change_alert(x, options_.clock(), lasting);
  if (!record)
    return std::move(record.error());
  // Nothing else would replace a failed rollout's value. It would raise the alert again, or hide the next failure.
  if (auto zero = rollout_metric(record->resource_id, 0);
      x.action == alert_action::resolve && record->resource_type == zero.resource_type && record->metric == zero.metric)
    self_->request(health_manager_actor{self_}, options_.request_timeout, push_metrics_request{{std::move(zero)}})
      .then([](const resources_state_reply&) {}, [](const caf::error&) {}); // the resolve is valid without it
  auto promise = self_->make_response_promise<alert_record>();
  waiting_.emplace(x.id, answer{std::move(*record), promise});
  look();
  return promise;
}

// -- time --------------------------------------------------------------------------

void health_manager_state::look_soon() { wake_in(at_once); }

void health_manager_state::tick(uint64_t generation) {
  if (generation != generation_)
    return; // an earlier wake-up took its place
  wakes_at_.reset();
  if (!loaded_)
    load();
  else if (entry_.commands.empty())
    look();
  else if (!writing_)
    write(); // once more
}

/// The time, after the book has followed any step of the clock.
timestamp health_manager_state::corrected_now() {
  auto now = options_.clock();
  if (auto step = watch_clock_.look(now, self_->clock().now()))
    book_->move_times(step->by());
  return now;
}

// The manager looks at least once per `idle_interval`, unless its node is frozen or cannot write.
void health_manager_state::discount_pause(timestamp now) {
  const auto steady = self_->clock().now();
  const auto pause = steady - std::exchange(looked_at_, steady).value_or(steady) - idle_interval;
  if (pause.count() > 0)
    book_->plan().discount(std::chrono::duration_cast<std::chrono::microseconds>(pause), now);
}

void health_manager_state::look() {
  auto now = corrected_now();
  discount_pause(now);
  ask_for_members();
  add_missing_ping_tokens();
  store_nodes();
  remove_old_silences(now);
  key_alerts_.report(book_->alerts(), now);
  ask_for_late_runs(now);
  ask_for_tasks(std::exchange(unanswered_, {}));
  begin_round();
  if (round_changes_terms_)
    return; // goes on after the round, so that no repair or notification rests on an outdated alert
  if (!entry_.commands.empty())
    return; // goes on when that is written
  replay_edges(now);
  entry_ = book_->take_entry(now);
  tell_watcher(book_->take_uptime(now));
  for (const auto& id : entry_.unwanted)
    withdraw(id);
  if (!book_->has_unwritten()) // all that they brought is in it
    stored_pushes_ = std::exchange(pushes_, {});
  if (entry_.commands.empty()) {
    answer_pushes();
    answer_edges();
    auto until_due = std::chrono::ceil<milliseconds>(book_->next_deadline() - now);
    wake_in(std::clamp(until_due, at_once, book_->is_busy() ? busy_interval : idle_interval));
    return;
  }
  for (const auto& id : entry_.alerts) {
    auto [first, last] = waiting_.equal_range(id);
    for (auto i = first; i != last; ++i)
      answers_.push_back(std::move(i->second));
    waiting_.erase(first, last);
  }
  // Before the entry, which may start the next repair: a rollback is refused while a task runs in its scope.
  for (const auto& id : entry_.rollbacks) {
    const auto warn = [id](const failure& why) {
      if (why)
        log_line(severity::warning, "health_manager", "cannot roll back a repair",
                 {{"task", to_string(id)}, {"reason", why.message}});
    };
    const rollback_command undo{id, rollback_status::running, "the repair did not resolve the alert", true};
    self_->request(scheduler_, options_.request_timeout, propose_request{{undo}})
      .then([warn](const propose_reply& x) { warn(x.results.front().error); },
            [warn](const caf::error& why) { warn(describe(why)); });
  }
  write();
}

// Many repairs with large payloads may not fit into one log entry. Splitting them risks a repeated task after a crash,
// which is better than never storing any alert again.
void health_manager_state::write() {
  writing_ = true;
  size_t bytes = batch_header_bytes;
  for (const auto& x : entry_.commands)
    bytes += encoded_size(x);
  self_->request(scheduler_, options_.request_timeout, propose_request{entry_.commands, bytes <= max_entry_bytes})
    .then([this](propose_reply& reply) { written(std::move(reply.results)); },
          [this](caf::error& error) { written(std::move(error)); });
}

// What failed is proposed again: should it be in the log twice, that changes nothing.
void health_manager_state::written(const document_changes::results& x) {
  writing_ = false;
  for (auto& [record, promise] : std::exchange(answers_, {}))
    if (x)
      promise.deliver(std::move(record));
    else
      promise.deliver(x.error());
  if (!x) {
    for (auto* waiting : {&stored_pushes_, &pushes_})
      for (auto& [reply, promise] : std::exchange(*waiting, {}))
        promise.deliver(x.error());
    answer_edges(x.error());
    for (auto& [request, promise] : std::exchange(replays_, {}))
      promise.deliver(x.error());
    wake_in(write_again);
    return;
  }
  answer_pushes();
  answer_edges();
  auto done = std::exchange(entry_, {});
  for (size_t i = 0; i < done.commands.size(); ++i)
    if (const auto* submit = std::get_if<submit_command>(&done.commands[i])) {
      if ((*x)[i].error)
        book_->refused(submit->task, (*x)[i].error, options_.clock());
    } else if (const auto* put = std::get_if<put_command>(&done.commands[i]);
               put && put->kind == document_kind::alert && put->value) {
      log_changes(news_of_alert(*put->value));
    }
  look();
}

// A repair that runs is left to finish.
void health_manager_state::withdraw(const task_id& repair) {
  if (!withdrawing_.insert(repair).second)
    return;
  self_->request(replica_, options_.request_timeout, get_request{repair})
    .then(
      [this, repair](const task_record& task) {
        if (task.state.status == task_status::running || is_terminal(task.state.status)) {
          withdrawing_.erase(repair);
          return;
        }
        propose_together(
          self_, scheduler_, options_.request_timeout,
          {cancel_command{repair, "the resource recovered, is silenced or paused, or another node checks it"}},
          [this, repair](const document_changes::results& x) {
            withdrawing_.erase(repair);
            if (x && !x->front().error)
              repairs::withdrawn(book_->alerts(), repair, options_.clock());
            look_soon();
          });
      },
      [this, repair](const caf::error&) { withdrawing_.erase(repair); });
}

caf::result<resources_state_reply> health_manager_state::flush() {
  if (!loaded_ || (entry_.commands.empty() && !book_->has_unwritten()))
    return resources_state_reply{};
  auto promise = self_->make_response_promise<resources_state_reply>();
  pushes_.push_back({{}, promise});
  look();
  return promise;
}

void health_manager_state::answer_pushes() {
  for (auto& [reply, promise] : std::exchange(stored_pushes_, {}))
    promise.deliver(std::move(reply));
}

void health_manager_state::wake_in(milliseconds delay) {
  auto time = self_->clock().now() + delay;
  if (wakes_at_ && *wakes_at_ <= time)
    return;
  wakes_at_ = time;
  self_->delayed_send(self_, delay, caf::tick_atom::value, ++generation_);
}

// -- the actor ---------------------------------------------------------------------

health_manager_interface::behavior_type health_manager(health_manager_state::pointer self,
                                                       health_manager_options options, scheduler_actor scheduler,
                                                       replica_actor replica) {
  self->set_down_handler([=](const caf::down_msg& x) { self->state.resource_down(x); });
  self->state.set_up(self, std::move(options), std::move(scheduler), std::move(replica));
  return {
    [=](pushed_resources::report& x) { self->state.take(x); },
    [=](const monitors_request& x) { return self->state.monitors(x); },
    [=](const put_monitor_request& x) { return self->state.put(x); },
    [=](const remove_monitor_request& x) { return self->state.remove(x); },
    [=](push_metrics_request& x) { return self->state.push(std::move(x)); },
    [=](ping_request& x) { return self->state.push(std::move(x)); },
    [=](flush_request) { return self->state.flush(); },
    [=](const pings_request& x) { return self->state.pings(x); },
    [=](const watch_report& x) { return self->state.hear(x); },
    [=](edge_watch_request& x) { return self->state.hear(x); },
    [=](const alerts_request& x) { return self->state.alerts(x); },
    [=](const alert_request& x) { return self->state.alert(x); },
    [=](const change_alert_request& x) { return self->state.change(x); },
    [=](const resolve_alert_request& x) { return self->state.resolve(x); },
    [=](const deliveries_request& x) { return self->state.deliveries(x); },
    [=](const report_repetition_request& x) { return self->state.repeated(x); },
    [=](const retry_deliveries_request& x) { return self->state.retry_deliveries(x); },
    [=](const receivers_request& x) { return self->state.receivers(x); },
    [=](const put_receiver_request& x) { return self->state.put(x); },
    [=](const remove_receiver_request& x) { return self->state.remove(x); },
    [=](const silences_request&) { return self->state.silences(); },
    [=](const put_silence_request& x) { return self->state.put(x); },
    [=](const remove_silence_request& x) { return self->state.remove(x); },
    [=](const applied_ptr& x) { self->state.applied(*x); },
    [=](caf::tick_atom, uint64_t generation) { self->state.tick(generation); },
  };
}

health_manager_actor spawn_health_manager(caf::actor_system& system, health_manager_options options,
                                          scheduler_actor scheduler, replica_actor replica) {
  return system.spawn(health_manager, std::move(options), std::move(scheduler), std::move(replica));
}

} // namespace overwatch
