#include "runtime/monitoring/notify/local_delivery.hpp"

#include "actors/seams/cancellation.hpp"
#include "config/fs/owned_fd.hpp"
#include "config/text/json.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/sentences.hpp"
#include "runtime/platform/system/process.hpp"
#include "runtime/tasks/user_task/command_options.hpp"

#include <boost/json.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace overwatch {

namespace {

constexpr milliseconds command_limit{60'000};
constexpr milliseconds syslog_limit{20'000};
constexpr int stop_check_ms = 250;
constexpr size_t longest_text = 64 * 1024;
constexpr size_t syslog_bytes = 2'000; // many servers cut longer lines

std::string input_of(const alert_message& x, const std::string& api, label_style style) {
  boost::json::value body;
  parse_json(webhook_body(x, api, style), {}, body);
  auto& object = body.as_object();
  object["id"] = x.id;
  object["reason"] = x.reason;
  object["urgency"] = name_of(urgency_of(x));
  object["title"] = title_of(x);
  object["text"] = text_of(x, longest_text);
  return json_of(body);
}

int priority_of(const alert_record& x) {
  const auto level = urgency_of(x);
  return level == urgency::critical ? LOG_CRIT : level == urgency::warning ? LOG_WARNING : LOG_NOTICE;
}

/// What a program said at last.
class last_words {
public:
  void take(std::string_view bytes) {
    text_.append(bytes);
    if (text_.size() > max_answer_bytes)
      text_.erase(0, text_.size() - max_answer_bytes);
  }
  std::string text() const {
    auto end = text_.find_last_not_of(" \r\n\t");
    return end == std::string::npos ? std::string{}
                                    : valid_utf8(std::string_view{text_}.substr(0, end + 1), text_.size());
  }

private:
  std::string text_;
};

} // namespace

delivery run_command(const std::string& name, const named_command& command, const alert_message& x,
                     const std::string& api, label_style style, const stop_signal& stop) {
  cancellation limit;
  limit.let_run_for(command_limit);
  auto options = options_of(command);
  options.environment["OVERWATCH_NOTIFICATION"] = x.id;
  if (!api.empty())
    options.environment["OVERWATCH_API"] = api;
  options.input = input_of(x, api, style);
  options.lease = limit.lease_fd();
  process program;
  if (auto error = program.start(options); !error.empty())
    return delivery::failed("command \"" + name + "\" did not start: " + error, true);
  last_words said;
  auto end = program.run(stop.fd, [&](process::stream, std::string_view bytes) { said.take(bytes); });
  if (end.succeeded() && !end.stopped)
    return {true, false, said.text(), {}};
  auto how = end.stopped         ? " was stopped"
             : !end.lost.empty() ? " timed out after 1 minute and was killed"
             : end.signal != 0   ? " was terminated by signal " + std::to_string(end.signal)
                                 : " failed with exit status " + std::to_string(end.exit_status);
  const auto output = said.text();
  const auto last_line = one_line(output.substr(output.rfind('\n') + 1), max_reason_bytes);
  return delivery::failed("command \"" + name + "\"" + how + (last_line.empty() ? "" : ": " + last_line), true, output);
}

std::string syslog_line(const alert_record& x, const alert_context& context) {
  auto text = headline_of(x) + ": " + details_of(x, {}, context);
  return "<" + std::to_string(LOG_DAEMON | priority_of(x)) + ">overwatch[" + std::to_string(::getpid()) +
         "]: " + one_line(text, syslog_bytes);
}

// Not syslog(3), which drops a line without an error when no service reads it.
delivery write_syslog(const alert_message& x, const stop_check& stop, const std::string& socket_path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket_path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  owned_fd socket{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  auto failed = [&](int error) {
    return delivery::failed(
      "cannot write to " + socket_path + ": " + std::strerror(error) + "; is a syslog service running?", true);
  };
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0)
    return failed(errno);
  auto until = std::chrono::steady_clock::now() + syslog_limit;
  for (const auto& alert : x.alerts) {
    auto line = syslog_line(alert, x.context_of(alert));
    while (::send(socket.get(), line.data(), line.size(), MSG_NOSIGNAL) < 0) {
      if (auto error = errno; error != EAGAIN || std::chrono::steady_clock::now() > until || (stop && stop()))
        return failed(error);
      pollfd writable{socket.get(), POLLOUT, 0};
      ::poll(&writable, 1, stop_check_ms);
    }
  }
  return {true, false, std::to_string(x.alerts.size()) + " lines written", {}};
}

} // namespace overwatch
