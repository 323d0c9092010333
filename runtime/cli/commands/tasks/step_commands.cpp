#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/commands/tasks/step_sends.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"
#include "runtime/platform/system/pidfd.hpp"
#include "runtime/platform/system/step_socket.hpp"

#include <boost/json.hpp>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

// -- signal ----------------------------------------------------------------------

struct signal_arguments {
  std::string id;
  std::string name;
  std::string data = "null";
  std::string message_id;
};

exit_code send_task_signal(const command_context& context, const signal_arguments& arguments) {
  if (arguments.name.empty())
    throw usage_failure("NAME: a signal's name cannot be empty");
  const auto data = text_argument(arguments.data, "DATA", task_limits::result_bytes, context.console.in);
  boost::json::value parsed;
  if (const auto error = parse_bounded_json(data, {}, parsed, user_data::whole))
    throw usage_failure("DATA: " + error->message + R"(; JSON is expected, such as '{"ok": true}' or '"text"')");
  const auto client = context.client();
  const auto id = whole_id(client, arguments.id);
  auto message_id = arguments.message_id;
  if (message_id.empty())
    message_id = message_id_of_send({parse_task_id(id).value_or(task_id{}), arguments.name, data});
  const auto path = "/tasks/" + percent_encode(id) + "/signals/" + percent_encode(arguments.name) +
                    "?message_id=" + percent_encode(message_id);
  return answer(context, client.request("POST", path, data), [&](const boost::json::value& receipt) {
    context.console.out << printable(id) << "  signal " << printable(arguments.name)
                        << (is_true(receipt, "existing")
                              ? " was already sent; to send it again, give it a new --message-id\n"
                              : " sent\n");
  });
}

// -- value -----------------------------------------------------------------------

struct value_arguments {
  std::string id;
  std::string name;
  std::string wait = "0";
};

exit_code print_published_value(const command_context& context, const value_arguments& arguments) {
  constexpr milliseconds longest_request{60'000};
  if (arguments.name.empty())
    throw usage_failure("NAME: a value's name cannot be empty");
  const milliseconds limit{static_cast<int64_t>(seconds_of(arguments.wait, "--wait") * 1000)};
  const auto client = context.client();
  const auto path =
    "/tasks/" + percent_encode(whole_id(client, arguments.id)) + "/values/" + percent_encode(arguments.name);
  for (const auto until = std::chrono::steady_clock::now() + limit;;) {
    const auto left = std::chrono::ceil<milliseconds>(until - std::chrono::steady_clock::now());
    const auto part = std::clamp(left, milliseconds{0}, longest_request);
    const auto reply = client.request("GET", path + "?wait=" + std::to_string(part.count()) + "ms", {}, part);
    const auto content = content_of(reply);
    if (const auto& values = list_of(content, "values"); !values.empty()) {
      const auto* value = find_field(values.front(), "value");
      context.print_raw(context.options.json ? reply.body : value != nullptr ? json_of(*value) : "null");
      return exit_code::good;
    }
    const auto status = text_of(content, "status");
    if (const auto parsed = parse_name<task_status>(task_status_names, status);
        part.count() == 0 || !parsed || is_terminal(*parsed))
      throw command_failure{exit_code::failed, printable("task " + text_of(content, "id") + " is " + status +
                                                         " and has not published \"" + arguments.name + '"')};
  }
}

// -- step ------------------------------------------------------------------------

struct step_arguments {
  std::string name;
  std::vector<std::string> command;
  std::string undo;
  std::string sleep;
  bool waits = false;
  std::string timeout;
  std::string children;
  std::vector<std::string> first_of;
  uint32_t max_attempts = 1;
  std::string backoff;
};

command_failure step_failure(const std::string& message) {
  return {static_cast<exit_code>(step_error_status), message};
}

// Standard output of a step. A reader that is slow or gone does not keep the step from being stored.
class step_printer {
public:
  explicit step_printer(bool muted = false) : error_{muted ? EPIPE : 0} {}

  void add(std::string_view bytes) { text_ += bytes; }
  const std::string& text() const { return text_; }
  bool pending() const { return printed_ < text_.size() && error_ == 0; }

  // Does not block if standard output is writable.
  void print_some() {
    const auto n = ::write(STDOUT_FILENO, text_.data() + printed_, std::min<size_t>(text_.size() - printed_, PIPE_BUF));
    if (n >= 0)
      printed_ += static_cast<size_t>(n);
    else if (errno != EINTR && errno != EAGAIN)
      error_ = errno;
  }

  void flush() {
    for (pollfd out{STDOUT_FILENO, POLLOUT, 0}; pending(); print_some())
      ::poll(&out, 1, -1);
    text_.clear();
    printed_ = 0;
  }

  int error() const { return error_ == EPIPE ? 0 : error_; }

private:
  std::string text_;
  size_t printed_ = 0;
  int error_;
};

// The command stays in the script's process group, which the node kills, so its descendants are found through /proc.
// Each is stopped first, so that it starts no more.
void kill_step_processes(pid_t command) {
  std::vector<pid_t> found{command};
  for (size_t i = 0; i < found.size(); ++i) {
    ::kill(found[i], SIGSTOP);
    std::error_code error;
    for (std::filesystem::directory_iterator thread{"/proc/" + std::to_string(found[i]) + "/task", error}, end;
         !error && thread != end; thread.increment(error)) {
      std::ifstream children{thread->path() / "children"};
      for (pid_t child = 0; children >> child;)
        found.push_back(child);
    }
  }
  for (const auto pid : found)
    ::kill(pid, SIGKILL);
}

// Until the process ends, even if one that it started keeps the pipe open. Sets `overflowed` and `timed_out`.
void collect_step_output(const owned_fd& pipe, pid_t pid, std::optional<milliseconds> timeout, step_printer& output,
                         step_report& report) {
  constexpr milliseconds longest_poll{60'000};
  const auto deadline = std::chrono::steady_clock::now() + timeout.value_or(step_limits::duration);
  const auto process = open_process(pid);
  bool closed = false;
  std::vector<char> piece(size_t{64} << 10);
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) {
      kill_step_processes(pid);
      report.timed_out = true;
      return;
    }
    std::array<pollfd, 3> waited{{{closed ? -1 : pipe.get(), POLLIN, 0},
                                  {process.get(), POLLIN, 0},
                                  {output.pending() ? STDOUT_FILENO : -1, POLLOUT, 0}}};
    if (::poll(waited.data(), waited.size(), static_cast<int>(std::min(left, longest_poll).count())) < 0)
      continue;
    if (waited[2].revents != 0)
      output.print_some();
    if (waited[0].revents == 0 && waited[1].revents == 0)
      continue;
    const auto n = ::read(pipe.get(), piece.data(), piece.size());
    closed = n <= 0;
    if (closed && (waited[1].revents != 0 || !process))
      return;
    if (closed)
      continue;
    output.add({piece.data(), static_cast<size_t>(n)});
    report.overflowed = report.overflowed || output.text().size() > step_output_bytes;
    if (report.overflowed)
      output.flush();
  }
}

// Returns the exit status as a shell reports it.
int run_step_command(std::vector<std::string> command, const std::string& key, std::optional<milliseconds> timeout,
                     step_printer& output, step_report& report) {
  constexpr int cannot_run = 126;
  constexpr int not_found = 127;
  constexpr int signalled = 128;
  static const auto inherited_sigpipe = std::signal(SIGPIPE, SIG_IGN); // for the command of every try
  ::setenv(step_key_variable, key.c_str(), 1);
  ::unsetenv(step_address_variable); // a replay would skip nested steps
  const auto sends = count_sends_of_step();
  std::vector<char*> argv;
  for (auto& argument : command)
    argv.push_back(argument.data());
  argv.push_back(nullptr);

  std::signal(SIGPIPE, inherited_sigpipe);
  std::array<int, 2> ends{-1, -1};
  int error = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? 0 : errno;
  const owned_fd reading{ends[0]};
  pid_t pid = 0;
  if (const owned_fd writing{ends[1]}; error == 0) {
    ::fcntl(reading.get(), F_SETFL, O_NONBLOCK);
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, writing.get(), STDOUT_FILENO);
    error = ::posix_spawnp(&pid, argv[0], &actions, nullptr, argv.data(), environ);
    ::posix_spawn_file_actions_destroy(&actions);
  }
  std::signal(SIGPIPE, SIG_IGN);
  const auto subject = '"' + command[0] + "\" ";
  if (error != 0) {
    report.error = subject + "cannot be run: " + std::strerror(error);
    return error == ENOENT ? not_found : cannot_run;
  }

  collect_step_output(reading, pid, timeout, output, report);
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFSIGNALED(status) && report.timed_out) {
    report.error = subject + "timed out";
    return step_timed_out_status;
  }
  if (WIFSIGNALED(status)) {
    report.error = subject + "was killed by signal " + std::to_string(WTERMSIG(status));
    return signalled + WTERMSIG(status);
  }
  if (WEXITSTATUS(status) != 0)
    report.error = subject + "ended with exit status " + std::to_string(WEXITSTATUS(status));
  else
    report.output = output.text();
  return WEXITSTATUS(status);
}

milliseconds step_duration_of(const std::string& text, const char* flag) {
  return milliseconds{std::llround(seconds_of(text, flag) * 1000)};
}

retry_policy step_retry_of(const step_arguments& arguments) {
  retry_policy retry{arguments.max_attempts};
  if (arguments.backoff.empty())
    return retry;
  boost::json::object fields;
  add_backoff(fields, arguments.backoff);
  retry.backoff = fields["backoff"] == "exponential" ? backoff_kind::exponential : backoff_kind::fixed;
  for (auto [name, delay] : {std::pair{"base", &retry.base}, std::pair{"max", &retry.max}})
    if (const auto* seconds = fields.if_contains(name))
      *delay = milliseconds{std::llround(seconds->to_number<double>() * 1000)};
  if (!fields.contains("max"))
    retry.max = std::max(retry.max, retry.base);
  return retry;
}

step_alternative step_alternative_of(const std::string& text) {
  const auto colon = text.find(':');
  const auto kind = text.substr(0, colon);
  const auto name = colon != std::string::npos ? text.substr(colon + 1) : std::string{};
  if (name.empty() || (kind != "signal" && kind != "sleep" && kind != "child"))
    throw usage_failure("--first-of: '" + printable(text) + "' is not signal:NAME, sleep:DURATION or child:COMMAND");
  if (kind == "sleep")
    return {step_kind::sleep, name, step_duration_of(name, "--first-of")};
  return {kind == "signal" ? step_kind::wait : step_kind::child, name};
}

step_call step_call_of(const step_arguments& arguments, bool has_command) {
  const std::array<bool, 5> kinds{has_command, !arguments.sleep.empty(), arguments.waits, !arguments.children.empty(),
                                  !arguments.first_of.empty()};
  if (std::count(kinds.begin(), kinds.end(), true) != 1)
    throw usage_failure("exactly one of --sleep, --wait-for-signal, --first-of, --children and -- COMMAND is required");
  if (!has_command && !arguments.undo.empty())
    throw usage_failure("--undo: only a step with a COMMAND can have an undo");
  if (!has_command && (arguments.max_attempts != 1 || !arguments.backoff.empty()))
    throw usage_failure("--max-attempts and --backoff: only a step with a COMMAND is tried again");
  if (!has_command && !arguments.waits && !arguments.timeout.empty())
    throw usage_failure("--timeout requires --wait-for-signal or a COMMAND");
  if (!arguments.sleep.empty())
    return {step_kind::sleep, arguments.name, {}, step_duration_of(arguments.sleep, "--sleep")};
  if (!arguments.children.empty())
    return {step_kind::child, arguments.name, arguments.children};
  const auto kind = arguments.waits ? step_kind::wait : step_kind::mark;
  step_call call{has_command ? step_kind::run : kind, arguments.name, arguments.undo};
  if (!arguments.timeout.empty())
    call.duration = step_duration_of(arguments.timeout, "--timeout");
  call.retry = step_retry_of(arguments);
  for (const auto& text : arguments.first_of)
    call.alternatives.push_back(step_alternative_of(text));
  return call;
}

owned_fd connect_to_own_attempt() {
  const char* address = std::getenv(step_address_variable);
  if (address == nullptr && std::getenv(step_key_variable) != nullptr)
    throw step_failure("a step cannot run inside another step or an undo");
  if (address == nullptr)
    throw step_failure(std::string{"`overwatch step` works only in a named command that runs as a task: "} +
                       step_address_variable + " is not set");
  auto connection = connect_to_attempt(address);
  if (!connection)
    throw step_failure(std::string{"the node is not reachable at "} + step_address_variable +
                       "; steps must run in the node's network namespace");
  return connection;
}

// A refusal can arrive although the message could not be sent.
step_reply exchange_step_message(const owned_fd& connection, const std::string& message) {
  send_step_message(connection, message);
  step_reply reply;
  if (!receive_step_message(connection, 2 * step_limits::total_bytes, reply))
    throw step_failure("the attempt that started this process has ended");
  return reply;
}

exit_code perform_step(const command_context& context, const step_arguments& arguments) {
  // Not `arguments.command`: CLI11 splits an argument in brackets into a list.
  const auto mark = std::ranges::find(context.arguments, "--");
  if (mark == context.arguments.end() && !arguments.command.empty())
    throw usage_failure("put -- in front of the command: overwatch step NAME -- COMMAND");
  const std::vector<std::string> command{mark == context.arguments.end() ? mark : mark + 1, context.arguments.end()};
  auto call = step_call_of(arguments, !command.empty());
  if (call.kind == step_kind::child && std::getenv(step_address_variable) != nullptr)
    call.input = read_source("-", "--children", step_input_bytes, context.console.in);

  const auto connection = connect_to_own_attempt();
  auto reply = exchange_step_message(connection, encode(call));
  step_printer output;
  int status = 0;
  while (!reply.key.empty()) {
    step_report report;
    step_printer muted{true}; // the node returns the output of the successful try
    status = run_step_command(command, reply.key, call.duration, call.retry.max_attempts > 1 ? muted : output, report);
    report.exit_status = static_cast<uint32_t>(status);
    reply = exchange_step_message(connection, encode(report));
  }
  std::signal(SIGPIPE, SIG_IGN);
  output.add(reply.output);
  output.flush();
  if (status == 0)
    status = static_cast<int>(reply.exit_status);
  if (status != 0)
    throw command_failure{static_cast<exit_code>(status), printable("step \"" + call.name + "\": " + reply.message)};
  if (output.error() != 0)
    throw step_failure(std::string{"the step's output cannot be written: "} + std::strerror(output.error()));
  return exit_code::good;
}

constexpr const char* step_footer =
  R"(Each attempt runs the script from the top, and a completed step prints its stored output (at most 512 KiB) without
running. COMMAND gets OVERWATCH_IDEMPOTENCY_KEY. To suspend the task, the node kills the script.

Exit codes: that of COMMAND; 1 if a child did not complete; 124 after a timeout; 125 if the step is refused
or cannot be stored.

Examples:
  overwatch step charge --undo refund -- ./charge-card 42
  overwatch step upload --max-attempts 5 --backoff exponential:2s --timeout 1m -- ./upload
  overwatch step cooling-off --sleep 1h
  overwatch step shipped --wait-for-signal --timeout 2d
  overwatch step decision --first-of signal:approved --first-of signal:rejected --first-of sleep:3d
  overwatch step thumbnails --children resize < payloads.jsonl)";

} // namespace

void add_step_commands(CLI::App& app, command_context& context) {
  auto sent = std::make_shared<signal_arguments>();
  auto* signal = app.add_subcommand("signal", "Send a signal to a task that waits for it, or will");
  signal->add_option("ID", sent->id, "Task id")->required();
  signal->add_option("NAME", sent->name, "Signal name; each wait takes the next signal with its name")->required();
  signal->add_option("DATA", sent->data, "JSON of at most 1 MiB, @FILE, or - for standard input");
  signal
    ->add_option("--message-id", sent->message_id, "Identifies the signal; a repeat with this id is ignored [a new id]")
    ->type_name("ID");
  signal->footer("Example:\n  overwatch signal 019ab3d2 shipped '{\"tracking\": \"X1\"}'");
  runs(signal, context, [&context, sent] { return send_task_signal(context, *sent); });

  auto asked = std::make_shared<value_arguments>();
  auto* value = app.add_subcommand("value", "Print a value that a task has published, as JSON");
  value->add_option("ID", asked->id, "Task id")->required();
  value->add_option("NAME", asked->name, "Name of the value; `overwatch show` lists them")->required();
  value->add_option("--wait", asked->wait, "Wait this long for the value, unless the task ends")->type_name("DURATION");
  value->footer(
    "The exit code is 1 if there is no such value.\n\nExample:\n  overwatch value 019ab3d2 payment_url --wait 30s");
  runs(value, context, [&context, asked] { return print_published_value(context, *asked); });

  auto given = std::make_shared<step_arguments>();
  auto* step = app.add_subcommand("step", "Run a durable step in the script of a named command");
  step->add_option("NAME", given->name, "Step name; in a loop, put the item's id into it")->required();
  step->add_option("COMMAND", given->command, "Program and arguments to run once, after --");
  step->add_option("--undo", given->undo, "Named command that undoes the step; its input is the step's output")
    ->type_name("NAME");
  step->add_option("--sleep", given->sleep, "Suspend the task for this long")->type_name("DURATION");
  step->add_flag("--wait-for-signal", given->waits, "Suspend the task until it has the signal NAME; print its data");
  step->add_option("--timeout", given->timeout, "Kill COMMAND, or stop waiting for the signal, after this long")
    ->type_name("DURATION");
  step->add_option("--max-attempts", given->max_attempts, "Tries of COMMAND before the step fails")
    ->check(CLI::Range(1U, task_limits::max_attempts));
  step->add_option("--backoff", given->backoff, "Delay between tries: fixed:1s, exponential:1s:10m [fixed:1s]")
    ->type_name("KIND[:DELAY[:LONGEST]]");
  step
    ->add_option(
      "--first-of", given->first_of,
      "Wait for the first of signal:NAME, sleep:DURATION and child:COMMAND; print it, then its data; repeatable")
    ->allow_extra_args(false)
    ->type_name("EVENT");
  step
    ->add_option("--children", given->children,
                 "Run this named command as a child task for each JSON line of standard input; print the results")
    ->type_name("NAME");
  step->footer(step_footer);
  runs(step, context, [&context, given] { return perform_step(context, *given); });
}

} // namespace overwatch::cli
