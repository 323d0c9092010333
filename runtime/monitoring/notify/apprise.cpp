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

/// What some services accept. Vendors count characters, and bytes are never fewer.
struct apprise_service {
  std::string_view schemes{}; ///< separated by blanks
  size_t text_bytes = 4'000;
  size_t title_bytes = 0;       ///< 0: Apprise may put the title in front of the text, where it counts too
  bool opens_incidents = false; ///< each message opens one, and Apprise cannot close it
};

constexpr size_t longest_apprise_title = 250;

// The limits at which Debian's Apprise 1.2.0 truncates; some vendors accept more. It does not know PagerDuty's.
constexpr std::array apprise_services{
  apprise_service{"opsgenie", 15'000, 130, true},
  apprise_service{"pagerduty", 1'024, 0, true},
  apprise_service{"dapnet", 80},
  apprise_service{"bulksms clicksend d7sms kavenegar msg91 msgbird nexmo pushed sinch sns twilio vonage", 160},
  apprise_service{"kumulos", 240, 64},
  apprise_service{"strmlabs", 255, longest_apprise_title},
  apprise_service{"tweet twitter", 280},
  apprise_service{"mastodon mastodons notifico toot toots", 500},
  apprise_service{"pover", 512, longest_apprise_title},
  apprise_service{"enigma2 enigma2s rocket rockets smseagle smseagles wxteams", 1'000},
  apprise_service{"fcm join matrix matrixs msteams push ryver twist", 1'000, longest_apprise_title},
  apprise_service{"discord guilded", 2'000, longest_apprise_title},
};

// `http` and `https` are the services' own webhook URLs, which Apprise recognizes.
constexpr std::array<std::string_view, 24> apprise_chat_schemes{
  "chime",   "discord", "flock",   "gchat", "gitter", "guilded",   "http",    "https",
  "lark",    "matrix",  "matrixs", "mmost", "mmosts", "msteams",   "revolt",  "rocket",
  "rockets", "ryver",   "slack",   "twist", "webex",  "workflows", "wxteams", "zulip"};

std::string apprise_scheme_of(std::string_view url) { return strings::lower(url.substr(0, url.find("://"))); }

apprise_service apprise_service_of(std::string_view url) {
  const auto scheme = apprise_scheme_of(url);
  for (const auto& x : apprise_services)
    for (const auto& one : strings::words(x.schemes, " "))
      if (one == scheme)
        return x;
  return {};
}

// A message also lists the alerts of its group that stay open. Its reason is the most important one.
bool reports_no_new_problem(const alert_message& x) {
  return !x.trial && (urgency_of(x) == urgency::resolved || x.reason == "resolved" ||
                      x.reason == "severity decreased" || x.reason == "flapping" || x.reason == "still open");
}

const char* apprise_type_of(const alert_message& x) {
  if (x.trial)
    return "info";
  const auto level = urgency_of(x);
  return level == urgency::critical ? "failure" : level == urgency::warning ? "warning" : "success";
}

// By default, Apprise sends a text that is too long for the service, which then refuses it for ever.
std::string with_truncation(const std::string& url) {
  if (url.contains("?overflow=") || url.contains("&overflow="))
    return url;
  return url + (!url.contains('?') ? '?' : '&') + "overflow=truncate";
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
  if (std::ranges::find(apprise_chat_schemes, scheme) == apprise_chat_schemes.end())
    return std::string{text};
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    result += text[i];
    if (text[i] == '@' || text[i] == '<' || text.substr(i, 2) == "](")
      result += zero_width_space;
  }
  return result;
}

bool apprise_opens_incidents(std::string_view url) { return apprise_service_of(url).opens_incidents; }

apprise_message apprise_message_of(std::string_view url, const alert_message& x) {
  constexpr size_t title_markup = std::string_view{"# \r\n"}.size();
  constexpr size_t short_text = 512; // the text begins with the names, so a title would only repeat them
  const auto service = apprise_service_of(url);
  const auto is_shared = service.title_bytes == 0;
  const auto title_bytes = is_shared ? std::min(longest_apprise_title, service.text_bytes / 2) : service.title_bytes;
  apprise_message result;
  if (!is_shared || service.text_bytes > short_text || x.alerts.size() + x.left_out <= 1)
    result.title = shortened(apprise_text(url, title_of(x)), title_bytes);
  const auto limit = service.text_bytes - (is_shared && !result.title.empty() ? result.title.size() + title_markup : 0);
  result.text = apprise_text(url, text_of(x, limit));
  for (auto budget = limit; result.text.size() > limit; result.text = apprise_text(url, text_of(x, budget)))
    budget = budget * 7 / 8;
  return result;
}

delivery run_apprise(const receiver_secrets& secrets, const alert_message& x, const stop_signal& stop) {
  if (apprise_opens_incidents(secrets.url) && reports_no_new_problem(x))
    return {true, false, "not sent, because it reports no new problem and would open an incident", {}};
  auto message = apprise_message_of(secrets.url, x);
  process_options options;
  const auto program = find_system_program("apprise");
  if (program.empty())
    return delivery::failed("the program apprise is not installed on this node: run `apt install apprise`", true);
  options.argv = {program, "-vv", "--input-format=text", std::string{"--notification-type="} + apprise_type_of(x),
                  "--title=" + message.title};
  options.environment = apprise_environment(secrets.url);
  options.input = std::move(message.text);
  const auto end = run_program(stop.fd, options, x.trial ? awaited_limit : apprise_limit);
  const auto failures = apprise_log(end.output, {" - WARNING - ", " - ERROR - "});
  auto answer = one_line(secrets.hidden_in(apprise_log(end.output, {" - INFO - ", " - WARNING - ", " - ERROR - "})),
                         max_answer_bytes);
  if (!end.problem.empty())
    return delivery::failed(end.problem, true, std::move(answer));
  if (end.exit_status == 0)
    return {true, false, std::move(answer), {}};
  // Its exit status is 1 for every failure, and it prints its help if it has loaded no URL.
  if (end.output.contains("Usage:"))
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
