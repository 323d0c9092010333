#include "actors/rollouts/rollout_manager.hpp"

#include "actors/automation/document_log.hpp"
#include "actors/automation/node_records.hpp"
#include "actors/rollouts/rollout_book.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/rollout_alert.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/reply_handler.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <deque>
#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::seconds rollout_request_timeout{30};
constexpr milliseconds rollout_interval{1'000};       // between two surveys of the nodes
constexpr milliseconds rollout_delay{10};             // gathers the tasks that change together
constexpr milliseconds rollout_retry_delay{250};      // after an error
constexpr std::chrono::seconds reconnect_grace{30};   // an edge node notices a dead server within 25 s
constexpr std::chrono::seconds selection_patience{5}; // for the nodes to report to a new leader
constexpr std::chrono::seconds report_retry_delay{5};
constexpr size_t max_waiting_rollout_requests = 1'000;
constexpr size_t max_task_reads = 250; // per round
constexpr uint32_t output_tail_lines = 10;

class rollout_manager_state {
public:
  static inline const char* name = "rollout_manager";
  using pointer = rollout_manager_actor::stateful_pointer<rollout_manager_state>;
  using record_promise = caf::typed_response_promise<rollout_record>;

  void set_up(pointer self, rollout_manager_options options, scheduler_actor scheduler, replica_actor replica) {
    self_ = self;
    options_ = std::move(options);
    scheduler_ = std::move(scheduler);
    replica_ = std::move(replica);
    ids_ = task_id_generator{options_.seed};
    started_ = self_->clock().now();
    load();
  }

  /// Runs `work` when nothing else is under way. `work` ends by calling `next` or `fail`.
  template <class Reply, class Work>
  caf::result<Reply> enqueue(Work work) {
    if (requests_.size() >= max_waiting_rollout_requests)
      return make_error(ec::overloaded, "too many requests about rollouts are waiting; try again in a second");
    auto promise = self_->make_response_promise<Reply>();
    requests_.push_back({[work, promise]() mutable { work(promise); },
                         [promise](const caf::error& why) mutable { promise.deliver(why); }});
    if (!busy_)
      next();
    return promise;
  }

  void create(create_rollout_request x, record_promise promise) {
    if (const auto* stored = book_.find(x.id)) {
      if (is_repetition(x.definition, *stored))
        get(x.id, promise);
      else
        answer(promise, make_error(ec::conflict,
                                   "rollout " + to_string(x.id) +
                                     " exists with another task, other nodes or other limits: use a new id",
                                   "/id"));
      return;
    }
    survey([this, x = std::move(x), promise]() mutable {
      if (refuse_while_nodes_report(promise))
        return;
      if (x.id.is_nil())
        x.id = new_id();
      auto made = make_rollout(std::move(x), fleet_, options_.clock());
      if (auto fault = made ? book_.check_capacity() : describe(made.error()))
        answer(promise, make_error(fault));
      else
        store(book_.add(std::move(*made)), "rollout created", promise);
    });
  }

  void get(const task_id& id, record_promise promise) {
    if (const auto* x = book_.find(id))
      answer(promise, record_of(*x, fleet_));
    else
      answer(promise, make_error(ec::not_found, "there is no rollout " + to_string(id), "/id"));
  }

  void list(const rollouts_request& x, caf::typed_response_promise<rollouts_reply> promise) {
    answer(promise, rollouts_reply{book_.list(x.only_running)});
  }

  void control(const control_rollout_request& x, record_promise promise) {
    if (book_.find(x.id) == nullptr) {
      get(x.id, promise);
      return;
    }
    survey([this, x, promise]() mutable {
      auto& found = *book_.find(x.id);
      const auto resumes = x.action == rollout_action::resume;
      if (resumes && refuse_while_nodes_report(promise))
        return;
      auto fault = resumes ? book_.check_capacity() : failure{};
      if (!fault)
        fault = control_rollout(found, x, fleet_);
      if (fault)
        answer(promise, make_error(fault));
      else
        store(found, resumes ? "rollout resumed" : "rollout cancelled", promise);
    });
  }

  void applied(const applied_entry& entry) {
    for (const auto& change : entry.changes)
      if (change.spec && book_.mark_stale(change.spec->id))
        wake_in(rollout_delay);
  }

  void timer(uint64_t number) {
    if (number != timer_)
      return;
    wake_at_.reset();
    round_due_ = true;
    if (!busy_)
      next();
  }

private:
  using steady_time = caf::actor_clock::time_point;
  using task_reports = std::map<task_id, rollout_task_report>;

  struct request {
    std::function<void()> work;
    std::function<void(const caf::error&)> refuse;
  };

  // -- one thing at a time

  // Rounds and requests take turns. A loop, because most requests end at once.
  void next() {
    busy_ = false;
    if (std::exchange(dispatching_, true))
      return;
    while (!busy_) {
      const auto is_round = round_due_ && (requests_.empty() || !current_is_round_);
      if (loaded_ && !is_round && requests_.empty())
        break;
      if (!loaded_ && !round_due_)
        break;
      busy_ = true;
      current_is_round_ = is_round || !loaded_;
      refuse_current_ = nullptr;
      if (current_is_round_) {
        round_due_ = false;
        loaded_ ? round() : load();
        continue;
      }
      auto x = std::move(requests_.front());
      requests_.pop_front();
      refuse_current_ = std::move(x.refuse);
      x.work();
    }
    dispatching_ = false;
  }

  template <class Reply, class Answer>
  void answer(caf::typed_response_promise<Reply>& promise, Answer x) {
    promise.deliver(std::move(x));
    next();
  }

  // Memory may now differ from the documents. Requests wait for the reload, unless that fails too.
  void fail(const caf::error& why) {
    if (refuse_current_)
      refuse_current_(why);
    if (!std::exchange(loaded_, false))
      for (const auto& x : std::exchange(requests_, {}))
        x.refuse(why);
    round_due_ = false;
    wake_in(rollout_retry_delay);
    next();
  }

  void wake_in(milliseconds delay) {
    const auto time = self_->clock().now() + delay;
    if (wake_at_ && *wake_at_ <= time)
      return;
    wake_at_ = time;
    self_->delayed_send(self_, delay, caf::tick_atom::value, ++timer_);
  }

  template <class Handle, class Request, class Then>
  void ask(const Handle& to, Request x, Then then) {
    on_reply(self_->request(to, rollout_request_timeout, std::move(x)), std::move(then),
             [this](caf::error& why) { fail(why); });
  }

  task_id new_id() { return ids_.next(options_.clock(), control_partition); }

  // -- documents

  // A proposal that timed out, or one of the manager before this one, may still be on its way into the log.
  void load() {
    busy_ = true;
    ask(scheduler_, settle_request{}, [this](const scheduler_status&) {
      book_ = {};
      load_documents(
        self_, replica_, rollout_request_timeout, document_kind::rollout,
        [this](const document& x) { book_.load(x.name, *x.value); },
        [this](const caf::error& why) {
          if (why) {
            fail(why);
            return;
          }
          book_.finish_loading();
          loaded_ = true;
          current_is_round_ = false;
          round_due_ = !book_.is_idle();
          next();
        });
    });
  }

  void store(const rollout& x, const char* event, record_promise promise) {
    ask(scheduler_, propose_request{{x.store()}, true}, [this, &x, event, promise](const propose_reply& reply) mutable {
      if (const auto& fault = reply.results.front().error) {
        fail(make_error(fault));
        return;
      }
      log_line(severity::info, "rollouts", event, {{"id", to_string(x.header.record.id)}});
      round_due_ = true;
      answer(promise, record_of(x, fleet_));
    });
  }

  // -- nodes

  struct survey_answers {
    std::vector<std::string> servers;
    node_records records;
    std::map<std::string, std::string> instances; // of the servers' running processes
  };
  using survey_ptr = std::shared_ptr<survey_answers>;

  // Connections are read last, so a server that restarts meanwhile shows as lagging or offline.
  void survey(const std::function<void()>& then) {
    const auto found = std::make_shared<survey_answers>();
    const auto with_instances = [this, found, then] {
      ask(scheduler_, resources_request{}, [this, found, then](const resources_reply& x) {
        take_survey(*found, x);
        then();
      });
    };
    ask(replica_, group_request{}, [this, found, with_instances](const group_status& group) {
      for (const auto& member : group.members)
        found->servers.push_back(member.node);
      read_records(found, edge_node_prefix, [this, found, with_instances] { survey_servers(found, with_instances); });
    });
  }

  void read_records(const survey_ptr& found, std::string_view prefix, const std::function<void()>& then) {
    ask(replica_, documents_request{document_kind::edge, std::string{prefix}, {}, max_edge_nodes},
        [found, then](const document_page& page) {
          for (const auto& one : page.documents)
            found->records.set(one.name, one.value.get());
          then();
        });
  }

  void survey_servers(const survey_ptr& found, const std::function<void()>& then) {
    if (found->servers.size() == 1) { // it leads, so it has caught up
      const auto own = encode(options_.own);
      found->records.set(edge_document_name(server_document_prefix, found->servers.front()), &own);
      then();
      return;
    }
    read_records(found, server_document_prefix, [this, found, then] {
      ask(options_.membership, peers_request{}, [found, then](const peers_reply& x) {
        found->instances[x.node] = x.instance;
        for (const auto& peer : x.peers)
          found->instances[peer.node] = peer.up ? peer.instance : std::string{};
        then();
      });
    });
  }

  void take_survey(const survey_answers& found, const resources_reply& resources) {
    const auto time = self_->clock().now();
    if (time - surveyed_ > reconnect_grace) { // a node may have been online meanwhile
      offline_since_.clear();
      lagging_since_.clear();
    }
    const auto offline_before = std::exchange(offline_since_, {});
    const auto lagging_before = std::exchange(lagging_since_, {});
    const auto lasts = [time](const auto& before, auto& since, const std::string& node) {
      const auto known = before.find(node);
      return time - (since[node] = known == before.end() ? time : known->second) >= reconnect_grace;
    };
    nodes_are_reporting_ = false;
    fleet_.clear();
    for (auto& [node_name, x] : found.records.all(found.servers, resources.nodes)) {
      auto& node = fleet_[node_name];
      node.labels_unknown = !x.labels;
      if (x.labels)
        node.labels = std::move(*x.labels);
      node.is_edge = x.is_edge;
      node.incarnation = x.incarnation;
      node.version = std::move(x.version);
      node.started_at = x.started_at;
      if (!x.present || x.draining) {
        node.obstacle = x.present ? rollout_node_status::draining : rollout_node_status::offline;
        node.obstacle_lasts = x.present || lasts(offline_before, offline_since_, node_name);
      }
      const auto running = found.instances.find(node_name);
      const auto is_outdated = !x.instance.empty() && running != found.instances.end() && running->second != x.instance;
      node.lags = !x.is_edge && (!x.present || is_outdated);
      node.lag_lasts = node.lags && lasts(lagging_before, lagging_since_, node_name);
      nodes_are_reporting_ |= x.expected && !x.present && time - started_ < selection_patience;
    }
    surveyed_ = time;
  }

  // A new leader would otherwise skip the nodes that have not reported to it yet. The client repeats the request.
  bool refuse_while_nodes_report(record_promise& promise) {
    if (nodes_are_reporting_)
      answer(promise, make_error(ec::not_leader, "the nodes are reporting to a new leader; try again in a moment"));
    return nodes_are_reporting_;
  }

  // -- rounds

  // The alert is that of a pushed resource. Pushing again after a change of leader does no harm. Rollouts continue
  // while the health manager refuses, so its errors only delay the report.
  void report_result(rollout& x) {
    const auto failed = std::count_if(x.parts.begin(), x.parts.end(), [](const rollout_part& part) {
      return part.shown.status != rollout_node_status::completed;
    });
    const auto metric = rollout_metric(x.document_name(), static_cast<size_t>(failed));
    const auto pushed = [this, &x](const resources_state_reply&) {
      x.header.result_due = false;
      ask(scheduler_, propose_request{{x.store()}, true}, [this](const propose_reply&) { advance(); });
    };
    on_reply(self_->request(options_.health, rollout_request_timeout, push_metrics_request{{metric}}), pushed,
             [this, id = metric.resource_id](caf::error& why) {
               log_line(severity::warning, "rollouts", "cannot report the result of a rollout; retrying",
                        {{"id", id}, {"reason", describe(why).message}});
               report_at_ = self_->clock().now() + report_retry_delay;
               advance();
             });
  }

  void round() {
    if (auto* finished = book_.find_unreported(); finished != nullptr && self_->clock().now() >= report_at_)
      report_result(*finished);
    else
      advance();
  }

  void advance() {
    if (!std::exchange(subscribed_, true)) // a cluster without rollouts saves a message for each log entry
      self_->send(replica_, caf::subscribe_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self_));
    if (self_->clock().now() - surveyed_ >= rollout_interval || fleet_.empty() || book_.awaits_restarts())
      survey([this] { read_tasks(); });
    else
      read_tasks();
  }

  void read_tasks() {
    struct progress {
      task_reports reports;
      size_t missing = 0;
      caf::error why;
    };
    const auto ids = book_.take_stale(max_task_reads);
    const auto all = std::make_shared<progress>(progress{{}, ids.size() + 1, {}});
    const auto count_down = [this, all](const caf::error& why) {
      if (why && describe(why).code != ec::not_found)
        all->why = why;
      if (--all->missing == 0)
        all->why ? fail(all->why) : decide(all->reports);
    };
    for (const auto& id : ids) {
      auto* report = &all->reports[id];
      report->refusal = refusals_[id];
      refusals_.erase(id);
      const auto with_output = [report, count_down](output_page& page) {
        report->output = std::move(page.entries);
        count_down({});
      };
      const auto with_task = [this, id, report, count_down, with_output](task_record& task) {
        report->task = std::move(task);
        if (is_terminal(report->task->state.status))
          on_reply(self_->request(replica_, rollout_request_timeout, output_request{id, 0, output_tail_lines, false}),
                   with_output, count_down);
        else
          count_down({});
      };
      on_reply(self_->request(replica_, rollout_request_timeout, get_request{id}), with_task, count_down);
    }
    count_down({});
  }

  void decide(const task_reports& reports) {
    const auto time = options_.clock();
    rollout_changes changes;
    for (const auto& [id, report] : reports)
      book_.record(id, report, time, changes);
    book_.advance(
      fleet_, time, [this] { return new_id(); }, changes);
    if (changes.commands.empty()) {
      if (!book_.is_idle())
        wake_in(reports.size() == max_task_reads ? rollout_delay : rollout_interval);
      next();
      return;
    }
    std::map<size_t, task_id> submitted;
    for (size_t i = 0; i < changes.commands.size(); ++i)
      if (const auto* submit = std::get_if<submit_command>(&changes.commands[i]))
        submitted[i] = submit->task.spec->id;
    ask(scheduler_, propose_request{std::move(changes.commands), true}, [this, submitted](const propose_reply& reply) {
      for (const auto& [position, id] : submitted)
        if (const auto& fault = reply.results[position].error)
          refusals_[id] = fault.message;
      wake_in(rollout_delay);
      next();
    });
  }

  pointer self_ = nullptr;
  rollout_manager_options options_;
  scheduler_actor scheduler_;
  replica_actor replica_;
  task_id_generator ids_{1};
  steady_time started_;

  rollout_book book_;
  bool loaded_ = false;                     // `book_` equals the documents, plus the change under way
  std::map<task_id, std::string> refusals_; // of submitted tasks, until they are read

  steady_time report_at_; // of the next result, after an error

  fleet_view fleet_;
  steady_time surveyed_;
  std::map<std::string, steady_time> offline_since_;
  std::map<std::string, steady_time> lagging_since_;
  bool nodes_are_reporting_ = false;

  std::deque<request> requests_;
  std::function<void(const caf::error&)> refuse_current_;
  bool subscribed_ = false;
  bool busy_ = false;
  bool dispatching_ = false;
  bool current_is_round_ = false;
  bool round_due_ = false;
  uint64_t timer_ = 0;
  std::optional<steady_time> wake_at_;
};

rollout_manager_actor::behavior_type rollout_manager(rollout_manager_state::pointer self,
                                                     rollout_manager_options options, scheduler_actor scheduler,
                                                     replica_actor replica) {
  auto& state = self->state;
  state.set_up(self, std::move(options), std::move(scheduler), std::move(replica));
  return {
    [&state](const create_rollout_request& x) {
      return state.enqueue<rollout_record>([&state, x](auto promise) { state.create(x, promise); });
    },
    [&state](const rollout_request& x) {
      return state.enqueue<rollout_record>([&state, x](auto promise) { state.get(x.id, promise); });
    },
    [&state](const rollouts_request& x) {
      return state.enqueue<rollouts_reply>([&state, x](auto promise) { state.list(x, promise); });
    },
    [&state](const control_rollout_request& x) {
      return state.enqueue<rollout_record>([&state, x](auto promise) { state.control(x, promise); });
    },
    [&state](const applied_ptr& x) { state.applied(*x); },
    [&state](caf::tick_atom, uint64_t number) { state.timer(number); },
  };
}

} // namespace

rollout_manager_actor spawn_rollout_manager(caf::actor_system& system, rollout_manager_options options,
                                            scheduler_actor scheduler, replica_actor replica) {
  return system.spawn(rollout_manager, std::move(options), std::move(scheduler), std::move(replica));
}

} // namespace overwatch
