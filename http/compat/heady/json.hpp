#pragma once

#include "http/compat/machine_sample.hpp"
#include "messages/alert.hpp"
#include "messages/heady_task.hpp"
#include "messages/monitor.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What Heady's clients see of tasks, metrics, services and alerts, over REST and Socket.IO alike. Times are
/// milliseconds since 1970, and what is not set is left out.
namespace overwatch::http::heady {

int64_t to_ms(timestamp x);

/// A number as JavaScript writes it: a whole one has no fraction.
void append_plain_number(std::string& out, double x);

// -- words -----------------------------------------------------------------------

/// One of six: a task that is tried again is `queued`.
std::string_view word_of(task_status x);

/// A task that a Heady client creates is `pending` until a client sets it to `queued` or it starts. The runtime queues
/// it at once, so a context entry marks such a task, and a tag (the only label that can change) records `queued`.
inline constexpr const char* created_entry = heady_created_entry;
inline constexpr const char* created_pending = "pending";
inline constexpr const char* queued_tag = "heady.queued";

bool has_queued_tag(const task_spec& x);

/// The status of a task, with that distinction.
std::string_view word_of(const task_record& x);

/// Lists the tasks that the runtime has queued and that may be `pending` for Heady's clients.
list_request pending_candidates();

/// Moves those of `candidates` that are `pending` from the counts of queued tasks to those of pending ones.
void count_as_pending(stats_reply& stats, const task_page& candidates);

/// What a word means; empty: it is none of the six.
std::vector<task_status> statuses_of(std::string_view word);

/// LOW 0 to CRITICAL 3; `background` is LOW.
uint32_t number_of(priority x);

/// What a number means; empty: it is none of the four.
std::vector<priority> priorities_of(int64_t number);

/// Clients invent types, and of any text. A task type has a few letters only, so the others are replaced; the text as
/// it came is kept in the task's context, under `type_entry`.
std::string task_type_of(std::string_view type);
inline constexpr std::string_view type_entry = "heady.type";

/// The type as its client called it.
std::string type_of(const task_spec& x);

/// Says in `spec` what a client wants done, and returns the payload, which its worker gets. `context` (null: there is
/// none) is any JSON, and a payload is an object: anything else is put into one, as `context`. So is it beside the
/// whole `description` when that is too long for a task.
std::string describe_work(task_spec& spec, std::string_view description, const boost::json::value* context);

// -- tasks -----------------------------------------------------------------------

/// An Execution: the task with what happened to it. `task` has its payload and result. Heady's page reads the type, the
/// description and the priority beside the status, so they are there as well.
void append_execution(std::string& out, const task_record& task, const std::vector<log_entry>& logs);

/// One entry of `logs`.
void append_log(std::string& out, const log_entry& x);

// -- the machine, services, alerts -------------------------------------------------

void append_metrics(std::string& out, const machine_sample& x);

/// What somebody said of a service, or a monitor found.
struct service_status {
  std::string name;
  std::string_view status = "offline"; ///< healthy, degraded, unhealthy, offline
  timestamp checked_at;
  std::optional<double> response_ms;
  uint64_t errors = 0;  ///< readings that are bad now
  std::string metadata; ///< JSON object as text, or empty
};

/// What a program says of a service, as a metric that is judged like any other. Nothing: the word is none of the four.
std::optional<pushed_metric> said_of_service(const std::string& name, std::string_view status);

/// What a monitor found. Nothing when the resource is no service.
std::optional<service_status> service_of(const resource_state& x);
void append_service(std::string& out, const service_status& x);

/// The message of an alert about the machine is that of Heady.
void append_alert(std::string& out, const alert_record& x);

/// The tasks in numbers.
std::string statistics_of(const stats_reply& stats);

} // namespace overwatch::http::heady
