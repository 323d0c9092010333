#include "actors/automation/generator.hpp"

#include "actors/state/documents/live_settings.hpp"
#include "actors/automation/document_log.hpp"
#include "actors/events/all_stats.hpp"
#include "actors/seams/actor_list.hpp"
#include "actors/state/documents/alert_document.hpp"
#include "actors/state/documents/declared_types.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "actors/state/documents/stored_gate.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <ranges>
#include <utility>

namespace overwatch {

namespace {

constexpr auto load_timeout = std::chrono::seconds{30};
constexpr auto load_retry = milliseconds{250};
constexpr auto propose_timeout = std::chrono::seconds{30};
constexpr auto judge_timeout = std::chrono::seconds{60}; // chunks end long before; a rule in C++ may hang
constexpr auto stats_timeout = std::chrono::seconds{5};
constexpr auto event_delay = std::chrono::seconds{1};
constexpr auto census_patience = std::chrono::seconds{5}; // for the servers to report to a new leader

} // namespace

// -- the start -----------------------------------------------------------------

void generator_state::set_up(pointer self, generator_options options, scheduler_actor scheduler,
                             std::vector<replica_actor> replicas) {
  self_ = self;
  started_ = self->clock().now();
  options_ = std::move(options);
  scheduler_ = std::move(scheduler);
  replicas_ = std::move(replicas);
  types_ = options_.task_types;
  interval_ = options_.interval;
  ids_ = task_id_generator{options_.seed};
  const auto links = make_schedule_links();
  schedules_.emplace(links);
  declarations_.emplace(make_declaration_links(), *schedules_);
  rules_.emplace(make_rule_links());
  std::set<std::string> built_in;
  for (const auto& x : options_.default_rules) {
    rules_->ship(x);
    built_in.insert(x.name);
  }
  removed_.emplace(std::move(built_in), removed_servers::links{links.list_tasks, links.propose});
  for (const auto& x : options_.native_rules)
    rules_->ship(x);
  start_worker();
  for (const auto& one : replicas_)
    self->send(one, caf::subscribe_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self));
  load();
}

keeper_links generator_state::make_links() {
  keeper_links x;
  x.clock = options_.clock;
  x.steady_clock = [this] { return self_->clock().now(); };
  x.ids = [this](timestamp time) { return ids_.next(time, control_partition); };
  x.propose = [this](std::vector<command> commands, std::function<void(document_changes::results)> done) {
    propose_together(self_, scheduler_, propose_timeout, std::move(commands), std::move(done));
  };
  return x;
}

schedule_links generator_state::make_schedule_links() {
  schedule_links x{make_links(), {}, {}, {}, {}, {}};
  x.ask_nodes = [this](const census_taker& done) { ask_nodes(done); };
  x.ask_servers = [this](const auto& done) { ask_servers(done); };
  x.check_task = [this](const submission& task) { return check_task(task); };
  x.ask_unfinished = [this](const task_id& id, std::function<void(caf::expected<bool>)> done) {
    self_->request(replicas_[control_partition], load_timeout, get_request{id})
      .then([done](const task_record& task) { done(!is_terminal(task.state.status)); },
            [done](caf::error& error) {
              if (describe(error).code == ec::not_found)
                done(false);
              else
                done(std::move(error));
            });
  };
  x.read_run = [this](const task_id& id, const auto& done) { read_run(id, done); };
  x.read_retry = [this](const task_id& id, const auto& done) { read_retry(id, done); };
  x.list_tasks = [this](const list_request& request, const std::function<void(caf::expected<task_page>)>& done) {
    self_->request(replicas_[control_partition], load_timeout, request)
      .then([done](task_page& page) { done(std::move(page)); }, [done](caf::error& error) { done(std::move(error)); });
  };
  x.wake = [this](std::optional<std::chrono::microseconds> delay) {
    slot_timer_ = ++last_timer_;
    if (delay)
      self_->delayed_send(self_, *delay, caf::tick_atom::value, slot_timer_);
  };
  return x;
}

// A failure is recorded even if its output cannot be read.
void generator_state::read_run(const task_id& id,
                               const std::function<void(caf::expected<std::optional<ended_run>>)>& done) {
  const auto& replica = replicas_[control_partition];
  self_->request(replica, load_timeout, get_request{id})
    .then(
      [this, replica, done](const task_record& task) {
        auto with_output = [task, done](const output_page& page) {
          done(std::optional{ended_run_of(task, page.entries)});
        };
        if (!is_terminal(task.state.status))
          done(std::optional<ended_run>{});
        else if (task.state.status != task_status::failed)
          with_output({});
        else
          self_->request(replica, load_timeout, output_request{task.spec.id, 0, max_run_output_lines, false})
            .then(with_output, [with_output](const caf::error&) { with_output({}); });
      },
      [id, done](caf::error& error) {
        if (describe(error).code == ec::not_found)
          done(std::optional{deleted_run(id)});
        else
          done(std::move(error));
      });
}

void generator_state::read_retry(const task_id& id,
                                 const std::function<void(caf::expected<std::optional<schedule_retry>>)>& done) {
  const auto& replica = replicas_[control_partition];
  const auto failed = [done](caf::error& error) {
    if (describe(error).code == ec::not_found)
      done(std::optional<schedule_retry>{});
    else
      done(std::move(error));
  };
  self_->request(replica, load_timeout, get_request{id})
    .then(
      [this, replica, done, failed](const task_record& run) {
        if (const auto retry = completed_retry_of(run); retry.is_nil())
          done(std::optional<schedule_retry>{});
        else
          self_->request(replica, load_timeout, get_request{retry})
            .then([run, done](const task_record& x) { done(std::optional{schedule_retry_of(run, x)}); }, failed);
      },
      failed);
}

void generator_state::ask_servers(const std::function<void(caf::expected<std::vector<std::string>>)>& done) {
  self_->request(replicas_[control_partition], load_timeout, group_request{})
    .then(
      [done](const group_status& group) {
        std::vector<std::string> servers;
        for (const auto& member : group.members)
          servers.push_back(member.node);
        done(std::move(servers));
      },
      [done](caf::error& error) { done(std::move(error)); });
}

void generator_state::ask_nodes(const census_taker& done) {
  ask_servers([this, done](const caf::expected<std::vector<std::string>>& servers) {
    if (!servers) {
      done(servers.error());
      return;
    }
    self_->request(scheduler_, load_timeout, resources_request{})
      .then(
        [this, done, servers = *servers](resources_reply& reply) {
          node_census census{servers, std::move(reply.nodes)};
          if (self_->clock().now() - started_ >= census_patience || census.is_complete()) {
            done(std::move(census));
            return;
          }
          census_takers_.push_back(done);
          if (census_takers_.size() == 1) {
            census_timer_ = ++last_timer_;
            self_->delayed_send(self_, load_retry, caf::tick_atom::value, census_timer_);
          }
        },
        [done](caf::error& error) { done(std::move(error)); });
  });
}

declaration_links generator_state::make_declaration_links() {
  declaration_links x{make_links(), {}, {}};
  x.ask_workers = [this](const std::function<void(caf::expected<std::vector<std::string>>)>& done) {
    const scheduler_status_request without_settings{{std::string{format_setting}}, true};
    self_->request(scheduler_, load_timeout, without_settings)
      .then(
        [done](const scheduler_status& status) { done(std::ranges::to<std::vector>(std::views::keys(status.pools))); },
        [done](caf::error& error) { done(std::move(error)); });
  };
  x.wake = [this](milliseconds delay) {
    declaration_timer_ = ++last_timer_;
    self_->delayed_send(self_, delay, caf::tick_atom::value, declaration_timer_);
  };
  return x;
}

rule_links generator_state::make_rule_links() {
  rule_links x{make_links(), options_.node, {}, {}, {}, {}, {}, {}};
  x.judge = [this](judge_request request, std::function<void(caf::expected<judge_reply>)> done) {
    self_->request(worker_, judge_timeout, std::move(request))
      .then([done](judge_reply& reply) { done(std::move(reply)); },
            [done](caf::error& error) { done(std::move(error)); });
  };
  x.check = [this](const rule_definition& definition, std::function<void(const failure&)> done) {
    self_->request(worker_, judge_timeout, check_rule_request{definition})
      .then([done](const check_rule_reply& reply) { done(reply.fault); },
            [done](const caf::error& error) { done(describe(error)); });
  };
  x.ask_stats = [this](std::function<void(const std::optional<stats_reply>&)> done) {
    ask_all_stats(self_, replicas_, stats_timeout, std::move(done));
  };
  x.ask_servers = [this](const auto& done) { ask_servers(done); };
  x.read_events = [this](rule_events_request request, std::function<void(caf::expected<rule_events_reply>)> done) {
    self_->request(options_.events, load_timeout, std::move(request))
      .then([done](rule_events_reply& reply) { done(std::move(reply)); },
            [done](caf::error& error) { done(std::move(error)); });
  };
  x.read_history = [this](event_request request, const std::function<void(caf::expected<event_batch>)>& done) {
    self_->request(options_.events, load_timeout, std::move(request))
      .then([done](event_batch& page) { done(std::move(page)); },
            [done](caf::error& error) { done(std::move(error)); });
  };
  x.read_task = [this](partition_id partition, const task_id& id,
                       const std::function<void(caf::expected<task_record>)>& done) {
    self_->request(replicas_[partition % replicas_.size()], load_timeout, get_request{id})
      .then([done](task_record& task) { done(std::move(task)); },
            [done](caf::error& error) { done(std::move(error)); });
  };
  x.read_alert = [this](const std::string& id, const std::function<void(caf::expected<alert_record>)>& done) {
    self_->request(replicas_[control_partition], load_timeout, document_request{document_kind::alert, id})
      .then(
        [done](const document& row) {
          alert_document stored;
          alert_record alert;
          if (decode(*row.value, stored) && decode(stored.record, alert))
            done(std::move(alert));
          else
            done(make_error(ec::internal, "the stored alert is unreadable"));
        },
        [done](caf::error& error) { done(std::move(error)); });
  };
  x.delay = [this](const std::string& rule) { self_->delayed_send(self_, event_delay, caf::tick_atom::value, rule); };
  return x;
}

void generator_state::start_worker() {
  rule_worker_options x{options_.judge,  options_.parse_task, options_.write_task, options_.sample,
                        options_.metric, options_.alerts,     options_.task_types, options_.snapshot_roots};
  worker_ = options_.own_thread ? self_->spawn<caf::linked + caf::detached>(rule_worker, std::move(x))
                                : self_->spawn<caf::linked>(rule_worker, std::move(x));
  listed(self_, worker_, {"rule_worker", {}, true});
}

// The replicas tell of all that is applied from now on, and answer in between: what they answer is the state at that
// place. A proposal of the generator before this one may still be on its way, and must be in that state.
void generator_state::load() {
  auto take_settings = [this](const auto& settings) {
    interval_ = generation_setting.in(settings).value_or(interval_);
    declare_types(declared_types(settings));
    for (const auto& [key, value] : settings)
      take_setting(key, value);
    load_all({document_kind::schedule, document_kind::rule, document_kind::gate, document_kind::edge,
              document_kind::node, document_kind::declarations});
  };
  self_->request(scheduler_, load_timeout, settle_request{})
    .then(
      [this, take_settings](const scheduler_status& x) {
        if (x.leads)
          load_settings(self_, replicas_[control_partition], load_timeout, take_settings, [this] { load_later(); });
        else
          load_later();
      },
      [this](const caf::error&) { load_later(); });
}

void generator_state::take_setting(const std::string& key, const std::string& value) {
  schedules_->set_setting(key, value);
  declarations_->book().set_setting(key, value);
  constraints_.set(key, value);
}

void generator_state::load_later() {
  load_timer_ = ++last_timer_;
  self_->delayed_send(self_, load_retry, caf::tick_atom::value, load_timer_);
}

/// From the last to the first.
void generator_state::load_all(std::vector<document_kind> kinds) {
  if (kinds.empty()) {
    go();
    return;
  }
  auto kind = kinds.back();
  kinds.pop_back();
  load_documents(
    self_, replicas_[control_partition], load_timeout, kind,
    [this, kind](const document& x) { take_document(kind, x); },
    [this, kinds = std::move(kinds)](const caf::error& fault) {
      if (fault)
        load_later();
      else
        load_all(kinds);
    });
}

void generator_state::take_document(document_kind kind, const document& x) {
  rule_document rule;
  schedule_record schedule;
  if (kind == document_kind::edge)
    schedules_->load_edge(x.name, *x.value);
  else if (kind == document_kind::node)
    removed_->load(x.name, x.value.get());
  else if (kind == document_kind::declarations)
    declarations_->book().set_document(x.name, x.value.get());
  else if (kind == document_kind::gate)
    rules_->load(read_gate(x.name, *x.value));
  else if (kind == document_kind::rule && decode(*x.value, rule))
    rules_->load(rule);
  else if (kind == document_kind::schedule && decode(*x.value, schedule))
    schedules_->load(std::move(schedule));
  else
    log_line(severity::error, "generator", "skipped an unreadable stored document", {{"name", x.name}});
}

void generator_state::go() {
  loaded_ = true;
  arm_interval();
  rules_->begin();
  schedules_->begin();
  declarations_->begin();
  removed_->catch_up();
}

// -- what happens --------------------------------------------------------------

void generator_state::applied(const applied_entry& entry) {
  auto schedules_are_due = false;
  for (const auto& change : entry.changes)
    schedules_are_due |= schedules_->task_changed(change, entry.partition);
  if (entry.partition == control_partition) { // the others have copies of its settings
    for (const auto& [key, value] : entry.settings) {
      take_setting(key, value);
      if (is_exclusion_setting(key))
        declarations_->look();
      if (key == generation_setting.name && value.empty())
        set_interval(options_.interval);
      const auto type = declared_type(key);
      if (type && value.empty()) {
        auto rest = declared_types_;
        rest.erase(*type);
        declare_types(rest);
      } else if (type && declared_types_.insert(*type).second) {
        types_.insert(*type);
        self_->send(worker_, known_types{{*type}, true});
      }
    }
    for (const auto& x : entry.documents)
      if (x.kind == document_kind::declarations)
        declarations_->book().set_document(x.name, x.value.get());
      else
        schedules_->applied(x);
    removed_->applied(entry);
  }
  if (schedules_are_due)
    schedules_->look();
  rules_->applied(entry);
}

failure generator_state::check_task(const submission& x) const {
  return check_submission(as_checked(x, constraints_), types_, options_.snapshot_roots);
}

void generator_state::declare_types(const std::set<std::string>& declared) {
  if (declared == declared_types_)
    return;
  declared_types_ = declared;
  types_ = options_.task_types;
  types_.insert(declared.begin(), declared.end());
  self_->send(worker_, known_types{types_});
}

void generator_state::timer(uint64_t number) {
  if (number == load_timer_)
    load();
  else if (number == slot_timer_)
    schedules_->look();
  else if (number == declaration_timer_)
    declarations_->look();
  else if (number == census_timer_)
    for (const auto& done : std::exchange(census_takers_, {}))
      ask_nodes(done);
  else if (number == interval_timer_) {
    rules_->generate({});
    removed_->catch_up();
    arm_interval();
  }
}

void generator_state::set_event_hub(event_hub_actor hub) {
  options_.events = std::move(hub);
  rules_->wake_all();
}

void generator_state::set_interval(std::chrono::seconds interval) {
  interval_ = interval;
  if (loaded_)
    arm_interval();
}

void generator_state::arm_interval() {
  interval_timer_ = ++last_timer_;
  if (interval_.count() > 0)
    self_->delayed_send(self_, interval_, caf::tick_atom::value, interval_timer_);
}

// -- the actor -----------------------------------------------------------------

namespace {

/// Calls `ask` with who answers.
template <class Reply, class Ask>
caf::result<Reply> answer_later(generator_state::pointer self, Ask ask) {
  auto promise = self->make_response_promise<Reply>();
  ask([promise](caf::expected<Reply> x) mutable {
    if (x)
      promise.deliver(std::move(*x));
    else
      promise.deliver(std::move(x.error()));
  });
  return promise;
}

} // namespace

generator_actor::behavior_type generator(generator_state::pointer self, generator_options options,
                                         scheduler_actor scheduler, std::vector<replica_actor> replicas) {
  self->state.set_up(self, std::move(options), std::move(scheduler), std::move(replicas));
  auto& schedules = self->state.schedules();
  auto& rules = self->state.rules();
  // What its keepers answer later.
  auto by_schedules = [self, &schedules](auto what, const auto& x) {
    return answer_later<schedule_record>(self, [&](auto done) { (schedules.*what)(x, done); });
  };
  auto unless_declared = [self, &schedules](auto what, const auto& x, const schedule_definition* definition) {
    return answer_later<schedule_record>(self, [&](auto done) {
      self->state.declarations().check_change(x.name, definition,
                                              [&schedules, what, x, done](const failure& fault) mutable {
                                                if (fault)
                                                  done(make_error(fault));
                                                else
                                                  (schedules.*what)(x, done);
                                              });
    });
  };
  auto by_rules = [self, &rules](auto what, const auto& x) {
    return answer_later<rule_record>(self, [&](auto done) { (rules.*what)(x, done); });
  };
  return {
    [=, &rules](const generate_request&) {
      return answer_later<submit_reply>(self, [&](auto done) { rules.generate(done); });
    },
    [&schedules](const schedules_request&) -> caf::result<schedules_reply> { return schedules.list(); },
    [&schedules](const schedule_request& x) -> caf::result<schedule_record> { return schedules.find(x.name); },
    [=](const put_schedule_request& x) { return unless_declared(&schedule_keeper::put, x, &x.definition); },
    [=](const remove_schedule_request& x) { return unless_declared(&schedule_keeper::remove, x, nullptr); },
    [=](const control_schedule_request& x) { return by_schedules(&schedule_keeper::control, x); },
    [&schedules](const next_slots_request& x) -> caf::result<next_slots_reply> { return schedules.next_slots(x); },
    [&schedules](const schedule_nodes_request& x) -> caf::result<schedule_nodes_reply> { return schedules.nodes(x); },
    [=](const run_schedule_on_node_request& x) { return by_schedules(&schedule_keeper::run_on_node, x); },
    [self, &schedules](const edge_slots_request& x) {
      return answer_later<edge_receipt>(self, [&](auto done) { schedules.take_slots(x, done); });
    },
    [=](declare_request& x) {
      return answer_later<declare_reply>(self, [&](auto done) {
        self->state.declarations().declare(std::move(x), [done](const failure& fault) mutable {
          done(fault ? caf::expected<declare_reply>{make_error(fault)} : declare_reply{});
        });
      });
    },
    [&rules](const rules_request&) -> caf::result<rules_reply> { return rules.list(); },
    [&rules](const rule_request& x) -> caf::result<rule_record> { return rules.find(x.name); },
    [=](const put_rule_request& x) { return by_rules(&rule_keeper::put, x); },
    [=](const remove_rule_request& x) { return by_rules(&rule_keeper::remove, x); },
    [=, &rules](const test_rule_request& x) {
      return answer_later<test_rule_reply>(self, [&](auto done) { rules.test(x, done); });
    },
    [&rules](const rule_backlogs_request&) -> caf::result<rule_backlogs_reply> { return rules.backlogs(); },
    [=](const applied_ptr& x) { self->state.applied(*x); },
    [&rules](caf::receive_atom, const std::string& rule) { rules.wake(rule); },
    [=](caf::redirect_atom, const caf::strong_actor_ptr& hub) {
      self->state.set_event_hub(caf::actor_cast<event_hub_actor>(hub));
    },
    [&rules](caf::tick_atom, const std::string& rule) { rules.end_delay(rule); },
    [=](caf::tick_atom, uint64_t number) { self->state.timer(number); },
    [=](caf::update_atom, uint32_t seconds) { self->state.set_interval(std::chrono::seconds{seconds}); },
  };
}

generator_actor spawn_generator(caf::actor_system& system, generator_options options, scheduler_actor scheduler,
                                std::vector<replica_actor> replicas) {
  return system.spawn(generator, std::move(options), std::move(scheduler), std::move(replicas));
}

} // namespace overwatch
