#include "runtime/monitoring/notify/apprise.hpp"

#include "config/text/strings.hpp"
#include "runtime/monitoring/notify/sentences.hpp"
#include "runtime/platform/system/system_program.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <vector>

namespace overwatch {

namespace {

constexpr milliseconds apprise_limit{60'000};

/// What a service accepts. Vendors count characters, and bytes are never fewer.
struct apprise_service {
  std::string_view scheme{};
  size_t title_bytes = 250;
  size_t text_bytes = 4'000;
  bool has_title = true;        ///< false: Apprise puts the title in front of the text, where it counts too
  bool opens_incidents = false; ///< each message opens one, and Apprise cannot close it
};

// Apprise does not know PagerDuty's limit, and the URL's `overflow` can turn its other limits off.
constexpr std::array apprise_services{
  apprise_service{"opsgenie", 130, 15'000, true, true},
  apprise_service{"pagerduty", 250, 1'024, false, true},
  apprise_service{"pover", 250, 1'024},
  apprise_service{"twilio", 250, 1'600, false},
};

// `http` and `https` are the services' own webhook URLs, which Apprise recognizes.
constexpr std::array<std::string_view, 24> apprise_chat_schemes{
  "chime",   "discord", "flock",   "gchat", "gitter", "guilded",   "http",    "https",
  "lark",    "matrix",  "matrixs", "mmost", "mmosts", "msteams",   "revolt",  "rocket",
  "rockets", "ryver",   "slack",   "twist", "webex",  "workflows", "wxteams", "zulip"};

std::string apprise_scheme_of(std::string_view url) { return strings::lower(url.substr(0, url.find("://"))); }

apprise_service apprise_service_of(std::string_view url) {
  const auto* found = std::find_if(apprise_services.begin(), apprise_services.end(),
                                   [scheme = apprise_scheme_of(url)](const auto& x) { return x.scheme == scheme; });
  return found == apprise_services.end() ? apprise_service{} : *found;
}

// The message about a recovery also lists the alerts of its group that stay open. Its reason is the most important one.
bool reports_only_recovery(const alert_message& x) {
  return !x.trial && (urgency_of(x) == urgency::resolved || x.reason == "resolved" || x.reason == "severity decreased");
}

const char* apprise_type_of(const alert_message& x) {
  if (x.trial)
    return "info";
  const auto level = urgency_of(x);
  return level == urgency::critical ? "failure" : level == urgency::warning ? "warning" : "success";
}

// By default, Apprise sends a text that is too long for the service, which then refuses it for ever.
std::string with_truncation(const std::string& url) {
  if (url.find("?overflow=") != std::string::npos || url.find("&overflow=") != std::string::npos)
    return url;
  return url + (url.find('?') == std::string::npos ? '?' : '&') + "overflow=truncate";
}

/// With the node's proxy settings, which libcurl uses for the other kinds.
std::map<std::string, std::string> apprise_environment(const std::string& url) {
  std::map<std::string, std::string> result{{"APPRISE_URLS", with_truncation(url)}};
  for (const std::string name : {"http_proxy", "https_proxy", "all_proxy", "no_proxy"})
    for (const auto& spelling : {name, strings::upper(name)})
      if (const auto* value = std::getenv(spelling.c_str()))
        result[spelling] = value;
  return result;
}

/// The messages of these levels in Apprise's log, whose lines are `TIME - LEVEL - MESSAGE`. It masks a URL only partly.
std::string apprise_log(const std::string& output, std::initializer_list<std::string_view> levels) {
  std::vector<std::string> messages;
  for (const auto& line : strings::words(output, "\n"))
    for (const auto level : levels)
      if (const auto at = line.find(level); at != std::string::npos)
        messages.push_back(
          strings::join(strings::words(line.substr(at + level.size()), " "), " ", [](const auto& word) {
            const auto scheme = word.find("://");
            return scheme == std::string::npos ? word : word.substr(0, scheme) + "://***";
          }));
  return strings::join(messages, " ");
}

} // namespace

std::string apprise_text(std::string_view url, std::string_view text) {
  constexpr std::string_view zero_width_space = "\xE2\x80\x8B";
  const auto scheme = apprise_scheme_of(url);
  if (std::find(apprise_chat_schemes.begin(), apprise_chat_schemes.end(), scheme) == apprise_chat_schemes.end())
    return std::string{text};
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    result += text[i];
    if (text[i] == '@' || text[i] == '<' || text.substr(i, 2) == "](")
      result += zero_width_space;
  }
  return result;
}

delivery run_apprise(const receiver_secrets& secrets, const alert_message& x, const stop_signal& stop) {
  const auto service = apprise_service_of(secrets.url);
  if (service.opens_incidents && reports_only_recovery(x))
    return {true, false, "not sent, because a recovery would open an incident", {}};
  const auto title = shortened(title_of(x), service.title_bytes);
  const auto text_bytes = service.text_bytes - (service.has_title ? 0 : title.size() + std::string_view{"\r\n"}.size());
  process_options options;
  const auto program = find_system_program("apprise");
  if (program.empty())
    return delivery::failed("the program apprise is not installed on this node: run `apt install apprise`", true);
  options.argv = {program, "-vv", "--input-format=text", std::string{"--notification-type="} + apprise_type_of(x),
                  "--title=" + apprise_text(secrets.url, title)};
  options.environment = apprise_environment(secrets.url);
  options.input = apprise_text(secrets.url, text_of(x, text_bytes));
  const auto end = run_program(stop.fd, options, x.trial ? awaited_limit : apprise_limit);
  const auto failures = apprise_log(end.output, {" - WARNING - ", " - ERROR - "});
  auto answer = one_line(secrets.hidden_in(apprise_log(end.output, {" - INFO - ", " - WARNING - ", " - ERROR - "})),
                         max_answer_bytes);
  if (!end.problem.empty())
    return delivery::failed(end.problem, true, std::move(answer));
  if (end.exit_status == 0)
    return {true, false, std::move(answer), {}};
  // Its exit status is 1 for every failure, and it prints its help if it has loaded no URL.
  if (end.output.find("Usage:") != std::string::npos)
    return delivery::failed(
      "apprise cannot use the URL: " +
        one_line(secrets.hidden_in(failures.substr(0, failures.find("You must specify"))), max_reason_bytes) +
        "(`apprise --details` lists its services and their URLs)",
      false, std::move(answer));
  const auto crash = strings::words(end.errors, "\n");
  const auto reason = !failures.empty() ? failures
                      : !crash.empty()  ? crash.back()
                                        : "exit status " + std::to_string(end.exit_status);
  return delivery::failed("apprise failed: " + one_line(secrets.hidden_in(reason), max_reason_bytes), true,
                          std::move(answer));
}

} // namespace overwatch
