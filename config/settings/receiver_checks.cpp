#include "config/settings/receiver_checks.hpp"

#include "config/settings/body_template.hpp"
#include "config/settings/options.hpp"
#include "config/settings/secret_file_check.hpp"
#include "config/text/address.hpp"
#include "config/text/pem.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"
#include "config/settings/url_host.hpp"

#include <algorithm>
#include <cctype>
#include <ranges>
#include <set>

/// What a receiver of alerts lacks is said when the node starts, not in the night when it is needed.
namespace overwatch {

namespace {

using std::string_view;

constexpr size_t most_headers = 32;
constexpr size_t longest_header_name = 64;
constexpr size_t longest_header_value = 4'096;

bool is_any(string_view text, std::initializer_list<string_view> list) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

/// Whether an option means anything for a kind.
bool is_used(string_view option, string_view kind) {
  if (is_any(option,
             {"kind", "from", "after", "group-wait", "group-interval", "repeat", "monitors", "schedules", "tags"}))
    return true;
  if (option == "command")
    return kind == "command";
  if (option == "to")
    return is_any(kind, {"email", "telegram"});
  if (is_any(option, {"sender", "encryption"}))
    return kind == "email";
  if (option == "standard-severities")
    return is_any(kind, {"webhook", "alertmanager", "command"});
  if (is_any(option, {"header", "body"}))
    return kind == "webhook";
  if (is_any(kind, {"command", "syslog"}))
    return false;
  if (kind == "apprise")
    return is_any(option, {"url", "url-file"});
  if (is_any(option, {"token", "token-file"}))
    return is_any(kind, {"webhook", "alertmanager", "ntfy", "telegram"});
  if (is_any(option, {"user", "password", "password-file"}))
    return is_any(kind, {"webhook", "alertmanager", "ntfy", "email"});
  return true; // url, url-file, ca-file
}

/// ASCII with one @: what every mail server takes.
bool is_mail_address(string_view text) {
  auto at = text.find('@');
  return at != string_view::npos && at > 0 && at + 1 < text.size() && text.find('@', at + 1) == string_view::npos &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 127 && c != '<' && c != '>'; });
}

/// `-1001234567890`, `-1001234567890:42` for a topic, or `@channel`.
bool is_telegram_chat(string_view text) {
  auto is_number = [](string_view x, size_t most_digits) {
    return !x.empty() && x.size() <= most_digits && x.find_first_not_of("0123456789") == string_view::npos;
  };
  const auto colon = text.find(':');
  const auto chat = text.substr(0, colon);
  return (colon == string_view::npos || is_number(text.substr(colon + 1), 10)) &&
         (chat.starts_with("@") ? chat.size() > 1 : is_number(chat.substr(chat.starts_with("-") ? 1 : 0), 19));
}

struct receiver_check {
  std::string prefix; ///< of the option names in findings
  const receiver_settings& receiver;
  bool is_managed;
  std::vector<check_finding>& findings;

  void refuse(const char* option, std::string message) const {
    findings.push_back({prefix + option, std::move(message)});
  }
  void warn(const char* option, std::string message) const {
    findings.push_back({prefix + option, std::move(message), false});
  }

  /// `advice` is for a configuration file, where the value may also come from a file.
  void require(const char* option, const std::string& advice) const {
    refuse(option, is_managed ? "is required for a receiver of kind " + receiver.kind : "is required: " + advice);
  }

  void unused() const {
    receiver_settings defaults;
    auto copy = receiver;
    for (const auto& option : receiver_options()) {
      if (value_text(option.field(copy)) == value_text(option.field(defaults)))
        continue;
      if (!is_used(option.name, receiver.kind))
        refuse(std::string{option.name}.c_str(), "does not apply to a receiver of kind " + receiver.kind);
      else if (receiver.kind == "alertmanager" && is_any(option.name, {"group-wait", "group-interval", "repeat"}))
        warn(std::string{option.name}.c_str(), "has no effect: Alertmanager does its own grouping and repeating");
    }
  }

  void file(const char* option, const std::string& path, const std::string& instead) const {
    if (path.empty())
      return;
    auto direct = std::string{option}.substr(0, std::string_view{option}.rfind('-'));
    if (!instead.empty())
      refuse(option, "and `" + direct + "` are both set: set only one");
    else if (auto error = direct == "ca" ? pem_file_error(path) : secret_file_error(path); !error.empty())
      warn(option, quoted_secret_path(path) + ' ' + error + "; notifications will fail");
  }

  void url() const {
    auto mail = receiver.kind == "email";
    if (receiver.url.empty() && receiver.url_file.empty() && receiver.kind != "telegram")
      return mail ? refuse("url", "must name the mail server: url = \"smtp://mail.example.org:587\"")
                  : require("url", "set url = \"https://...\" or url-file");
    if (receiver.url.empty())
      return;
    if (mail ? !receiver.url.starts_with("smtp://") && !receiver.url.starts_with("smtps://")
             : !receiver.url.starts_with("https://") && !receiver.url.starts_with("http://"))
      return refuse("url", mail ? "must begin with smtp:// or smtps://" : "must begin with https:// or http://");
    if (auto finding = url_host_finding(prefix + "url", receiver.url))
      return findings.push_back(std::move(*finding));
    if (const auto path = receiver.url.substr(0, receiver.url.find('?')).substr(url_origin(receiver.url).size());
        receiver.kind == "ntfy" && (path == "/" || !path.starts_with('/')))
      return refuse("url", "has no topic: url = \"https://ntfy.sh/TOPIC\"");
    if (receiver.url.starts_with("http://") && !is_local_url(receiver.url))
      warn("url", "does not use TLS, so notifications and their secrets can be read in transit: use https://");
  }

  void mail() const {
    if (receiver.to.empty())
      refuse("to", "must list the recipients: to = [\"ops@example.org\"]");
    for (const auto& address : receiver.to)
      if (!is_mail_address(address))
        refuse("to",
               "\"" + address.substr(0, 80) + "\" must be an address such as ops@example.org, without a display name");
    if (!receiver.sender.empty() && !is_mail_address(receiver.sender))
      refuse("sender", "must be an address such as overwatch@example.org, without a display name");
    auto has_password = !(receiver.password.empty() && receiver.password_file.empty());
    const auto cannot_connect = !receiver.url.empty() && url_host(receiver.url).empty();
    if (receiver.encryption == "none" && has_password && !is_local_url(receiver.url) && !cannot_connect)
      refuse("encryption", "must be \"required\": otherwise the password is sent unencrypted");
  }

  void telegram() const {
    if (receiver.token.empty() && receiver.token_file.empty())
      require("token", "set token or token-file to the bot's token from @BotFather");
    if (receiver.to.size() != 1 || !is_telegram_chat(receiver.to.front()))
      refuse("to",
             "must name one chat: to = [\"-1001234567890\"], with :TOPIC after it for a topic, or [\"@channel\"]");
  }

  void apprise() const {
    if (receiver.url.empty() && receiver.url_file.empty())
      require("url", "set url = \"gotifys://HOST/TOKEN\" or another Apprise URL, or url-file");
    else if (auto error = receiver.url.empty() ? "" : apprise_url_error(receiver.url); !error.empty())
      refuse("url", std::move(error));
  }

  void header(const std::string& field, const std::string& value) const {
    const auto lower = strings::lower(field);
    const auto has_bearer =
      !(receiver.token.empty() && receiver.token_file.empty()) && !has_placeholder(receiver.body, "token");
    auto is_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
    auto is_control = [](unsigned char c) { return std::iscntrl(c) != 0; };
    if (field.empty() || field.size() > longest_header_name || !std::all_of(field.begin(), field.end(), is_name))
      refuse("header", "has an invalid name: use up to " + std::to_string(longest_header_name) +
                         " letters, digits, - and _, as in header.X-Api-Key");
    else if (strings::trim(value).empty() || value.size() > longest_header_value ||
             std::any_of(value.begin(), value.end(), is_control))
      refuse("header", field + " must have 1 to " + std::to_string(longest_header_value) +
                         " bytes, without line breaks or other control characters");
    else if (is_any(lower, {"content-length", "transfer-encoding", "expect", "via", "x-overwatch-notification"}))
      refuse("header", field + " is set by the node: remove it");
    else if (lower == "authorization" && (has_bearer || !receiver.user.empty()))
      refuse("header", field + " conflicts with `" + (has_bearer ? "token" : "user") + "`: set only one");
  }

  void webhook() const {
    if (receiver.headers.size() > most_headers)
      return refuse("header", "has " + std::to_string(receiver.headers.size()) + " entries; the limit is " +
                                std::to_string(most_headers));
    std::set<std::string> names;
    for (const auto& [field, value] : receiver.headers)
      if (names.insert(strings::lower(field)).second)
        header(field, value);
      else
        refuse("header", field.substr(0, longest_header_name) + " is set twice, in different letter case: remove one");
    const auto encoding = body_encoding_of(receiver.headers);
    if (!encoding || (receiver.body.empty() && encoding != body_encoding::json))
      refuse("header",
             "Content-Type must be application/json or, with `body`, application/x-www-form-urlencoded or text/plain");
    else if (auto error = receiver.body.empty() ? "" : body_template_error(receiver.body, *encoding); !error.empty())
      refuse("body", std::move(error));
    else if (has_placeholder(receiver.body, "token") && receiver.token.empty() && receiver.token_file.empty())
      refuse("token", "is required, because `body` has {{token}}");
  }

  void patterns(const char* option, const std::vector<std::string>& list) const {
    if (std::find(list.begin(), list.end(), "") != list.end())
      refuse(option, "has an empty entry: remove it, or write \"*\" to match every name");
  }

  void run(const std::set<std::string>& commands) const {
    if (receiver.kind.empty())
      return refuse("kind", "is required, for example kind = \"email\"");
    unused();
    patterns("monitors", receiver.monitors);
    patterns("schedules", receiver.schedules);
    patterns("tags", receiver.tags);
    if (receiver.kind == "command") {
      if (!commands.contains(receiver.command))
        refuse("command", receiver.command.empty() ? "must name a command from `commands`"
                                                   : "\"" + receiver.command + "\" is not defined in `commands`");
    } else if (receiver.kind == "apprise") {
      apprise();
    } else if (receiver.kind != "syslog") {
      url();
    }
    if (receiver.kind == "webhook")
      webhook();
    if (receiver.kind == "email")
      mail();
    if (receiver.kind == "telegram")
      telegram();
    file("url-file", receiver.url_file, receiver.url);
    file("token-file", receiver.token_file, receiver.token);
    file("password-file", receiver.password_file, receiver.password);
    file("ca-file", receiver.ca_file, {});
    if (receiver.user.empty() && !(receiver.password.empty() && receiver.password_file.empty()))
      refuse("user", "is required when a password is set");
  }
};

// Managed receivers are stored in the cluster, so it is unknown here which of the files they use.
void check_secrets_directory(const std::string& directory, std::vector<check_finding>& findings) {
  constexpr size_t max_files = 1000;
  std::error_code failed;
  std::filesystem::directory_iterator entry{directory, failed};
  for (size_t i = 0; i < max_files && !failed && entry != std::default_sentinel; ++i, entry.increment(failed))
    if (std::error_code ignored; entry->is_regular_file(ignored))
      if (const auto error = secret_file_error(entry->path()); !error.empty())
        findings.push_back({"notify.secrets-dir",
                            quoted_secret_path(entry->path()) + ' ' + error + "; receivers that use it will fail",
                            false});
}

} // namespace

bool receiver_uses(std::string_view option, std::string_view kind) { return is_used(option, kind); }

std::vector<check_finding> check_managed_receiver(const receiver_settings& receiver,
                                                  const std::set<std::string>& commands) {
  std::vector<check_finding> findings;
  receiver_check{"", receiver, true, findings}.run(commands);
  return findings;
}

void check_receivers(const settings& values, std::vector<check_finding>& findings) {
  const auto commands = values.commands | std::views::keys | std::ranges::to<std::set<std::string>>();
  for (const auto& [name, receiver] : values.receivers)
    receiver_check{"receivers." + name + ".", receiver, false, findings}.run(commands);
  const auto& notify = values.notify;
  if (!notify.heartbeat_url.empty() && !notify.heartbeat_url.starts_with("https://") &&
      !notify.heartbeat_url.starts_with("http://"))
    findings.push_back({"notify.heartbeat-url", "must begin with https:// or http://"});
  if (!notify.public_url.empty() && !notify.public_url.starts_with("https://") &&
      !notify.public_url.starts_with("http://"))
    findings.push_back({"notify.public-url", "must begin with https:// or http://"});
  if (!notify.heartbeat_url.empty() && !notify.heartbeat_url_file.empty())
    findings.push_back(
      {"notify.heartbeat-url", "is ignored because notify.heartbeat-url-file is also set: set only one", false});
  if (const auto& path = notify.heartbeat_url_file; !path.empty())
    if (auto error = secret_file_error(path); !error.empty())
      findings.push_back(
        {"notify.heartbeat-url-file", quoted_secret_path(path) + ' ' + error + "; no heartbeat will be sent", false});
  check_secrets_directory(notify.secrets_dir, findings);
}

} // namespace overwatch
