#include "runtime/tasks/user_task/command_steps.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "messages/front_bytes.hpp"
#include "messages/masked_step_output.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <boost/json.hpp>
#include <sodium.h>

#include <sys/socket.h>

#include <sstream>
#include <system_error>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t step_envelope_bytes = size_t{1} << 20; // of a message, beside its input or output

// What fits into a result beside the largest output, even if each of its bytes is escaped.
constexpr size_t shortened_output_bytes = size_t{48} << 10;

std::string base64_of_output(const std::string& output) {
  std::string text(sodium_base64_encoded_len(output.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(output.data()), output.size(),
                    sodium_base64_VARIANT_ORIGINAL);
  text.pop_back(); // the terminator
  return text;
}

// A JSON string if that is possible, so that people can read it; else {"base64": "..."}.
std::string step_result_of(const std::string& output) {
  std::string result;
  if (is_utf8(output))
    append_quoted(result, output);
  if (!result.empty() && result.size() <= task_limits::result_bytes)
    return result;
  return std::string{binary_output_start} + base64_of_output(output) + R"("})";
}

// The same, with a masked form for readers if the output contains a secret.
std::string step_result_of(const std::string& output, const secret_mask& secrets) {
  const auto masked = secrets.hide(output);
  if (masked == output)
    return step_result_of(output);
  const auto exact = base64_of_output(output);
  if (auto whole = masked_step_result(exact, step_result_of(masked)); whole.size() <= task_limits::result_bytes)
    return whole;
  return masked_step_result(exact, step_result_of(std::string{front_bytes(masked, shortened_output_bytes)} + "[...]"));
}

submission child_of_command(const task_spec& parent, const step_call& call, const std::string& line, size_t number) {
  const auto subject = "--children: line " + std::to_string(number) + " of the input ";
  if (line.size() > task_limits::payload_bytes)
    throw attempt_failed{subject + "exceeds the " + std::to_string(task_limits::payload_bytes) + " bytes of a payload",
                         false};
  boost::json::value payload;
  if (const auto error = parse_json(line, {}, payload); error || !payload.is_object())
    throw attempt_failed{subject + "is not a JSON object" + (error ? ": " + error->message : ""), false};
  payload.get_object()["command"] = call.command;
  auto spec = std::make_shared<task_spec>();
  spec->name = call.name;
  spec->subsystem = parent.subsystem;
  spec->importance = parent.importance;
  spec->timeout = parent.timeout;
  spec->retry = parent.retry;
  spec->fairness_key = parent.fairness_key;
  spec->placement = parent.placement;
  return {std::move(spec), std::make_shared<const std::string>(json_of(payload))};
}

std::string why_child_failed(const step_record& child) {
  return "child task " + to_string(child.child) + ' ' + std::string{name_of(child.status)} +
         (child.error.empty() ? "" : ": " + child.error);
}

} // namespace

std::string output_of_step(const std::string& result) {
  boost::json::value value;
  if (parse_json(result, {}, value))
    return result;
  if (const auto text = if_text(value))
    return std::string{*text};
  const auto* member = value.is_object() ? value.get_object().if_contains("base64") : nullptr;
  const auto text = member != nullptr ? if_text(*member) : std::nullopt;
  if (!text)
    return result;
  std::string bytes(text->size(), '\0');
  size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text->data(), text->size(),
                        nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
    return result;
  bytes.resize(size);
  return bytes;
}

command_steps::command_steps(durable_steps& steps, const task_spec& task, const named_command& command,
                             const std::map<std::string, named_command>& commands, const secret_mask& secrets,
                             std::function<void()> kill)
  : steps_{steps}, task_{task}, command_{command}, commands_{commands}, secrets_{secrets}, kill_{std::move(kill)} {
  listener_.emplace([this](owned_fd connection, uid_t user) { accept(std::move(connection), user); });
}

void command_steps::finish() {
  listener_.reset();
  {
    const std::lock_guard lock{mutex_};
    for (const auto& x : sessions_)
      if (x.connection)
        ::shutdown(x.connection.get(), SHUT_RDWR); // what has arrived can still be read
  }
  for (const auto& x : sessions_)
    x.done.wait();
  sessions_.clear();
}

void command_steps::accept(owned_fd connection, uid_t user) {
  const std::lock_guard lock{mutex_};
  sessions_.remove_if([](const session& x) { return !x.connection; });
  const auto refuse = [](const owned_fd& peer, const std::string& why) {
    send_step_message(peer, encode(step_reply{step_error_status, {}, why})); // too short to block
  };
  if (sessions_.size() >= most_at_once) {
    refuse(connection, "at most " + std::to_string(most_at_once) + " steps of a task can run at once");
    return;
  }
  auto& x = sessions_.emplace_back();
  x.connection = std::move(connection);
  try {
    x.done = std::async(std::launch::async, [this, &x, user] { serve(x, user); });
    ++active_;
  } catch (const std::system_error& error) {
    refuse(x.connection, std::string{"the node cannot start a thread: "} + error.what());
    sessions_.pop_back();
  }
}

void command_steps::serve(session& x, uid_t user) {
  step_reply reply{step_error_status};
  bool held = false;
  try {
    const auto owner = command_.user.empty() ? std::nullopt : find_user(command_.user);
    step_call call;
    if (user != ::geteuid() && (!owner || owner->user != user))
      reply.message = "user " + std::to_string(user) + " cannot use this task's steps; only its command's user can";
    else if (!receive_step_message(x.connection, step_input_bytes + step_envelope_bytes, call))
      reply.message = "the node cannot read the request; use the node's own version of overwatch";
    else
      reply = perform(x.connection, call);
  } catch (const durable_steps::interrupted&) {
    held = true;
  } catch (const attempt_failed& error) {
    reply.message = error.what();
    if (const auto* failed = dynamic_cast<const step_failed*>(&error); failed != nullptr && failed->code() != 0)
      reply.exit_status = static_cast<uint32_t>(failed->code());
    if (!error.retryable())
      failed_for_good_ = true;
  } catch (const std::exception& error) {
    reply.message = error.what();
  }
  if (!held)
    send_step_message(x.connection, encode(reply));
  const std::lock_guard lock{mutex_};
  if (!held) // a held process gets no reply, so the script cannot pass this step
    x.connection.reset();
  interrupted_ = interrupted_ || held;
  if (--active_ == 0 && interrupted_) {
    killed_ = true;
    kill_();
  }
}

// Without a node there are no steps, and so no replay.
step_reply command_steps::name_signal(const step_call& call) try {
  return {.key = steps_.message_id_for(std::string{front_bytes(call.name, task_limits::type_bytes)})};
} catch (const attempt_failed&) {
  return {};
}

step_reply command_steps::perform(const owned_fd& connection, const step_call& call) {
  if (call.kind == step_kind::signal)
    return name_signal(call);
  if (call.kind == step_kind::run && (call.retry.max_attempts == 1 || command_.interrupted != "count"))
    return run(connection, call);
  if (command_.interrupted == "count")
    throw attempt_failed{"this command has interrupted = count, so it cannot be suspended and started again", false};
  if (call.kind == step_kind::mark)
    return wait_for_first(call);
  if (call.kind == step_kind::child)
    return run_children(call);
  if (call.kind == step_kind::sleep && call.duration) {
    steps_.sleep(call.name, *call.duration);
    return {};
  }
  if (call.kind != step_kind::wait)
    throw attempt_failed{"the node does not know this kind of step; use the node's own version of overwatch", false};
  const auto data = steps_.wait_for_signal(call.name, call.duration);
  if (!data)
    return {step_timed_out_status, {}, "timed out waiting for the signal"};
  return {0, (data->empty() ? "null" : *data) + '\n'};
}

// A command that is confined to a user must not start one with other privileges.
void command_steps::check_command(const char* option, const std::string& name) const {
  const auto subject = std::string{option} + ": \"" + name + "\" ";
  const auto found = commands_.find(name);
  if (found == commands_.end())
    throw attempt_failed{subject + "is not a named command of this node; add it to the configuration file", false};
  if (!command_.user.empty() && found->second.user != command_.user)
    throw attempt_failed{subject + "must run as user \"" + command_.user + "\", like the command that names it", false};
}

step_reply command_steps::run(const owned_fd& connection, const step_call& call) {
  bool printed = false; // with several tries, only the output of the successful one may be printed
  const auto action = [&](const std::string& key) {
    printed = call.retry.max_attempts == 1;
    step_report report;
    send_step_message(connection, encode(step_reply{0, {}, {}, key}));
    if (!receive_step_message(connection, step_output_bytes + step_envelope_bytes, report))
      throw attempt_failed{"the step was killed before its command ended"};
    if (!report.error.empty())
      throw step_failed{secrets_.hide(report.error), {true, static_cast<int>(report.exit_status)}};
    if (report.overflowed || report.output.size() > step_output_bytes)
      throw attempt_failed{"the output exceeds the " + std::to_string(step_output_bytes) +
                             " bytes that a step can store; make the command write to a file or to standard error",
                           false};
    return step_result_of(report.output, secrets_);
  };
  if (!call.command.empty()) {
    check_command("--undo", call.command);
    steps_.define_undo(call.command, {}); // only the rollback task needs the function
  }
  const auto result = steps_.run_with(call.name, {call.retry, call.duration, call.command}, action);
  return {0, printed ? std::string{} : output_of_step(result)};
}

// The children of `--first-of` have no payload that a replay could confuse, so they are numbered like their wait.
std::string command_steps::next_contender(const std::string& race) {
  const std::lock_guard lock{mutex_};
  const auto number = ++contenders_[race];
  return number == 1 ? race : race + '#' + std::to_string(number);
}

step_reply command_steps::wait_for_first(const step_call& call) {
  std::vector<step_event> events;
  for (const auto& x : call.alternatives) {
    if (x.kind != step_kind::child) {
      events.push_back(x.kind == step_kind::wait ? step_event::signal(x.name) : step_event::sleep(x.duration));
      continue;
    }
    check_command("--first-of", x.name);
    auto child = child_of_command(task_, {x.kind, call.name, x.name}, "{}", 1);
    events.push_back(step_event::child(steps_.start_child(next_contender(call.name), std::move(child))));
  }
  const auto [index, step] = steps_.wait_for_first(call.name, events);
  const auto& first = call.alternatives[index];
  const auto kind = first.kind == step_kind::wait ? step_kind::signal : first.kind;
  step_reply reply{0, std::string{name_of(kind)} + ':' + first.name + '\n' +
                        (step.result.empty() ? "null" : step.result) + '\n'};
  if (step.status != step_status::completed) {
    reply.exit_status = 1;
    reply.message = why_child_failed(step);
  }
  return reply;
}

step_reply command_steps::run_children(const step_call& call) {
  check_command("--children", call.command);
  std::vector<submission> tasks;
  std::istringstream input{call.input};
  size_t number = 1;
  for (std::string line; std::getline(input, line); ++number) {
    if (line.find_first_not_of(" \t\r") == std::string::npos)
      continue;
    if (tasks.size() == step_limits::steps)
      throw attempt_failed{"--children: a task can have at most " + std::to_string(step_limits::steps) + " steps",
                           false};
    tasks.push_back(child_of_command(task_, call, line, number));
  }
  step_reply reply;
  for (const auto& child : steps_.run_children(call.name, std::move(tasks))) {
    const auto completed = child.status == step_status::completed;
    reply.output += (completed && !child.result.empty() ? child.result : "null") + '\n';
    if (!completed && std::exchange(reply.exit_status, 1) == 0)
      reply.message = why_child_failed(child);
  }
  return reply;
}

} // namespace overwatch
