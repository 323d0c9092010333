#pragma once

#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/compat/executor/options.hpp"

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The dialect of the fifth published system, the Task Executor: problems that workers solve, at `/api/v1`, `/health`,
/// `/queue/stats`, and some names in `/metrics`. A problem is a task of the type `problem`, with the payload
/// `{"problem_id", "parameters"}`.
namespace overwatch::http {

std::vector<route> executor_routes();

} // namespace overwatch::http

/// What its files share.
namespace overwatch::http::executor {

inline constexpr const char* problem_key = "problem_id"; ///< of a task's context: what lists can ask for
inline constexpr int64_t usual_priority = 5;

enum class task_state_name : uint8_t { pending, running, completed, failed, timeout, cancelled };
inline constexpr std::array<std::string_view, 6> task_state_names{"pending", "running", "completed",
                                                                  "failed",  "timeout", "cancelled"};

enum class worker_state : uint8_t { idle, busy, offline };
inline constexpr std::array<std::string_view, 3> worker_state_names{"idle", "busy", "offline"};

/// A running task that was cancelled is `cancelled` at once: nothing else can become of it.
task_state_name state_of(const task_state& x);

/// `TaskStatus.CANCELLED`: how refusals name it, since its clients read them.
std::string python_name(task_state_name x);

std::string problem_of(const task_spec& x);

/// 0 to 10, higher first, 5 is usual. What lies beyond counts as the end of the scale.
priority importance_of(double x);

/// Sets the priority of a problem, and the `task_rank` that orders all whole priorities from -100 to 100.
void set_priority(task_spec& spec, double x);

/// When a worker received the task; nothing while it waits, and when it was cancelled before any worker received it.
std::optional<timestamp> started_at_of(const task_state& x);

/// A parameter that is a number, or a text with one: nobody checked them there.
std::optional<double> parameter_number(const json::value& x);

/// Whether an internal worker has the task, or had it last.
bool has_internal_worker(const task_state& x);

/// The id of the worker that has the task, or had it last; empty: none. A task does not record its slot, so those of
/// all internal workers name `internal`, the result of `first_internal_worker`.
std::string worker_of(const task_record& x, const std::string& internal);

/// The id with this number: `worker-002-kind`. The number 0 stands for all internal workers, and is not listed.
std::string internal_worker(size_t number);

/// The lowest id from `worker-001-kind` on that no registered worker has.
caf::expected<std::string> first_internal_worker(service& s);

/// JSON that is no object becomes the member `name` of one; nothing stays nothing.
std::string as_object(const std::string& text, std::string_view name);

/// Makes the type known to all nodes; on one that has no command for it, and never saw a worker, it is not.
caf::error declare_type(service& s);

/// A whole task, as its clients read it. See `worker_of` for `internal`.
void append_problem_task(std::string& out, const task_record& x, const std::string& internal);
response problem_task_response(const caf::expected<task_record>& task, int status = 200,
                               const std::string& internal = internal_worker(0));

/// A refusal in their words; the code is for ours.
response refuse(int status, std::string detail);
response no_such_worker(const std::string& name, int status = 404);

/// What was sent, an object; or the refusal, 422 also when it is no JSON.
std::optional<response> read_object_body(const request& x, json::value& out, user_data where = user_data::in_members);

/// A member that is an object, as text; `{}` when it is missing. Reports what else it is.
void read_dictionary(const json::object& body, std::string_view name, size_t max_bytes, std::string& out,
                     error_list& errors);

/// A text that must be there. Reports what is wrong.
void read_string(const json::object& body, std::string_view name, size_t max_bytes, std::string& out,
                 error_list& errors);

/// The problem with this id; `refusal` when there is none.
std::optional<task_record> find_problem(service& s, const std::string& id, response& refusal);

// -- many tasks ------------------------------------------------------------------

inline constexpr size_t most_looked_at = 50'000; ///< tasks, by one request
inline constexpr size_t most_failures = 10'000;  ///< of which it is told apart whether they timed out

struct task_search {
  std::optional<task_state_name> state;
  std::string problem;
  std::string worker;               ///< a registered one
  bool of_internal_workers = false; ///< their tasks fit, and no others except those of `worker`
  uint32_t at_once = 1'000;         ///< tasks that each question to the node asks for: 1 to 1,000
};

/// Calls `visit` with those that fit, newest first and without payloads, until it returns false. The result is false
/// when there were more than `most`, or more to look through than 5 s allow.
caf::expected<bool> visit_tasks(service& s, const task_search& x, size_t most,
                                const std::function<bool(const task_record&)>& visit);

using task_counts = std::array<uint64_t, task_state_names.size()>;
caf::expected<task_counts> count_tasks(service& s);

/// Likewise, but those that timed out count as failed: it looks at no task.
caf::expected<task_counts> count_statuses(service& s);
uint64_t total_of(const task_counts& x);
inline uint64_t count_of(const task_counts& x, task_state_name state) { return x[static_cast<size_t>(state)]; }

/// completed / (completed + failed + timeout); nothing when none has ended.
std::optional<double> success_rate(const task_counts& x);

/// Seconds from the start of its newest attempt to its end.
std::optional<double> duration_of(const task_state& x);

/// A mean; nothing of nothing.
struct average {
  double sum = 0;
  size_t count = 0;
  void add(std::optional<double> x);
  void append(object_writer& json, std::string_view key) const; ///< or null
};

// -- routes ----------------------------------------------------------------------

std::vector<route> task_routes();
std::vector<route> worker_routes();
std::vector<route> internal_worker_routes();
std::vector<route> health_routes();

/// What `/metrics` has for Prometheus servers of its users. What cannot be had is left out.
std::vector<metric_family> metrics(service& s);

} // namespace overwatch::http::executor
