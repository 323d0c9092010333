#pragma once

#include "actors/interfaces/actors.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/errands.hpp"
#include "runtime/monitoring/notify/receiver_directory.hpp"

#include <caf/stateful_actor.hpp>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace overwatch {

struct notifier_options {
  courier_options receivers;
  std::string node;
  uint64_t seed = 1;               ///< of the ids of messages
  milliseconds quiet{3'600'000};   ///< an alert that stays open is sent once in this time
  milliseconds first_pause{5'000}; ///< before a message is tried again; doubled each time
  milliseconds longest_pause{300'000};
  size_t max_trials = 8;    ///< that wait for an answer; above it more are refused
  size_t max_waiting = 200; ///< messages that a receiver did not take yet; above it the oldest are dropped
  std::function<timestamp()> clock = now;
  size_t max_tests_per_minute = 12; ///< of `test_receiver_request`
  managed_delivery_options managed{};
  std::map<std::string, std::string> fingerprints{}; ///< see `receiver_file`
};

notifier_options make_notifier_options(const settings& config, const std::string& node, uint64_t seed);

using notifier_interface = notifier_actor::extend<
  // Internal: a message that was not taken is due again; the number is its own.
  caf::reacts_to<caf::tick_atom, uint64_t>>;

/// Speaks with receivers for what is no task: trials, and alerts that cannot wait for the log. Those are kept in memory
/// alone: who sends one says it again while it is true.
class notifier_state {
public:
  static inline const char* name = "notifier";
  using pointer = notifier_interface::stateful_pointer<notifier_state>;

  void set_up(pointer self, notifier_options options);
  caf::result<try_receiver_reply> try_receiver(const try_receiver_request& x);
  caf::result<test_receiver_reply> test_receiver(const test_receiver_request& x);
  receiver_files_reply files() const { return {{{options_.node, options_.fingerprints}}}; }
  void tell(const urgent_alert& x);
  void send(uint64_t number);

private:
  struct waiting_message {
    alert_message message;
    milliseconds pause{0};
  };
  struct told_alert {
    timestamp fired_at;
    bool over = false;
    bool is_recurrence = false; ///< it fired after the receiver had been told of an end
  };

  template <class Reply, class Answer>
  caf::result<Reply> run_test(const test_receiver_request& x, bool resolves, Answer answer);
  void resolve_test(const courier& postman, alert_message x);
  bool is_news(const std::string& receiver, const alert_record& x, milliseconds quiet);
  void forget_older(const alert_message& x);
  void took_none(uint64_t number, const delivery& result);
  errand_request errand_for(const alert_message& x) const;

  pointer self_ = nullptr;
  notifier_options options_;
  std::shared_ptr<const receiver_directory> receivers_;
  errand_desk trials_;                        ///< a dead receiver of alerts must not hold a trial up
  std::map<std::string, errand_desk> alerts_; ///< by receiver, because a mail server may take minutes
  task_id_generator ids_{1};
  size_t trials_under_way_ = 0;
  std::deque<caf::actor_clock::time_point> tested_at_; ///< within the last minute
  std::map<std::string, told_alert> told_;             ///< by receiver, resource and metric
  std::map<uint64_t, waiting_message> waiting_;
  uint64_t last_number_ = 0;
};

notifier_interface::behavior_type notifier(notifier_state::pointer self, notifier_options options);

} // namespace overwatch
