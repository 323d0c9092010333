#include "runtime/importers/kuma/kuma_receivers.hpp"

#include "config/settings/managed_receiver.hpp"
#include "config/settings/value_lists.hpp"
#include "config/text/json.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "messages/receiver.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/importers/kuma/kuma_checks.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <array>

namespace overwatch::cli {

namespace {

std::string kuma_server(const std::string& url) { return url.substr(0, url.find_last_not_of('/') + 1); }

// `Ann <ann@example.org>, bob@example.org` without the display names.
std::vector<std::string> kuma_addresses(const std::string& text) {
  auto result = strings::words(text, "<>,; \t\"");
  std::erase_if(result, [](const auto& x) { return x.find('@') == x.npos; });
  return result;
}

// Kuma's `msg` has the monitor's name, its state and the cause.
constexpr std::string_view kuma_message = "{{title}}: {{text}}";

// Of Liquid, only `{{ msg }}` has an equivalent.
std::string kuma_webhook_body(std::string text) {
  for (auto at = text.find("{{"); at != std::string::npos; at = text.find("{{", at + kuma_message.size())) {
    const auto end = text.find("}}", at);
    if (end == std::string::npos || strings::trim(std::string_view{text}.substr(at + 2, end - at - 2)) != "msg")
      throw kuma_omission{"its body has other placeholders than {{ msg }}"};
    text.replace(at, end + 2 - at, kuma_message);
  }
  if (text.contains("{%"))
    throw kuma_omission{"its body has Liquid tags"};
  return text;
}

class kuma_channel {
public:
  kuma_channel(const kuma_row& notification, std::vector<std::string>& changes)
    : x_{kuma_object(notification.text("config"), "its settings")}, changes_{changes} {}

  boost::json::object convert() {
    static const std::map<std::string, void (kuma_channel::*)()> types{
      {"smtp", &kuma_channel::email},        {"ntfy", &kuma_channel::ntfy},
      {"slack", &kuma_channel::slack},       {"mattermost", &kuma_channel::mattermost},
      {"discord", &kuma_channel::discord},   {"teams", &kuma_channel::teams},
      {"telegram", &kuma_channel::telegram}, {"webhook", &kuma_channel::webhook},
      {"gotify", &kuma_channel::gotify},     {"apprise", &kuma_channel::apprise},
      {"pushover", &kuma_channel::apprise},  {"pushbullet", &kuma_channel::apprise}};
    const auto type = types.find(x_.text("type"));
    if (type == types.end())
      throw kuma_omission{"no receiver kind fits the type \"" + x_.text("type") +
                          "\"; try the kind apprise, or a webhook with a body"};
    (this->*type->second)();
    list_dropped_settings();
    const auto converted = options();
    validate(converted);
    return {{"kind", out_.kind}, {"options", converted}};
  }

private:
  // Those that decide who is reached, or how urgently, and message templates.
  void list_dropped_settings() {
    constexpr std::array names{"customSubject",
                               "customBody",
                               "smtpDkimDomain",
                               "smtpAdditionalHeaders",
                               "ntfyCall",
                               "ntfyUseTemplate",
                               "slackchannel",
                               "slackchannelnotify",
                               "slackUseTemplate",
                               "discordPrefixMessage",
                               "discordUseMessageTemplate",
                               "telegramUseTemplate",
                               "telegramSendSilently",
                               "telegramProtectContent"};
    for (const std::string name : names)
      if (!x_.trimmed(name).empty() && x_.text(name) != "false")
        changes_.push_back("the setting " + name + " is not carried over");
  }

  // As a node with default settings would.
  void validate(const boost::json::object& options) const {
    receiver_texts texts;
    size_t bytes = 0;
    for (const auto& x : options) {
      const auto& text = texts[std::string{x.key()}] = x.key() == "to" ? list_text(out_.to) : text_of(x.value());
      bytes += x.key().size() + text.size();
    }
    if (bytes > max_receiver_option_bytes)
      throw kuma_omission{"its settings have more than 64 KiB"};
    const auto receiver = read_managed_receiver(out_.kind, texts, receiver_policy_of(settings{}));
    if (const auto* wrong = receiver.error())
      throw kuma_omission{"as a receiver, its option " + wrong->name + ' ' + wrong->message};
  }

  boost::json::object options() const {
    std::map<std::string, std::string> texts{{"url", out_.url},           {"token", out_.token},   {"user", out_.user},
                                             {"password", out_.password}, {"sender", out_.sender}, {"body", out_.body}};
    for (const auto& [name, value] : out_.headers)
      texts["header." + name] = value;
    if (out_.encryption == "none")
      texts["encryption"] = out_.encryption;
    boost::json::object result;
    for (const auto& [name, value] : texts) {
      if (value == "***" || value.starts_with("secret:"))
        throw kuma_omission{"its option " + name + " would be taken for a reference to a secret of the node"};
      if (!value.empty())
        result[name] = value;
    }
    if (!out_.to.empty())
      result["to"] = to_array(out_.to);
    return result;
  }

  void set(const char* kind, std::string url) {
    out_.kind = kind;
    out_.url = std::move(url);
  }

  void email() {
    const auto has_tls = x_.is_set("smtpSecure");
    set("email", (has_tls ? "smtps://" : "smtp://") +
                   kuma_endpoint(x_.text("smtpHost"), x_.integer("smtpPort", has_tls ? 465 : 587)));
    out_.user = x_.text("smtpUsername");
    out_.password = x_.text("smtpPassword");
    out_.to = kuma_addresses(x_.text("smtpTo") + ',' + x_.text("smtpCC") + ',' + x_.text("smtpBCC"));
    if (const auto senders = kuma_addresses(x_.text("smtpFrom")); !senders.empty())
      out_.sender = senders.back();
    if (!x_.trimmed("smtpBCC").empty())
      changes_.emplace_back("the BCC addresses are visible recipients");
    if (!has_tls && x_.is_set("smtpIgnoreSTARTTLS"))
      out_.encryption = "none";
    else if (x_.is_set("smtpIgnoreTLSError"))
      changes_.emplace_back("the mail server's certificate is verified; give its CA as the option ca");
    else if (!has_tls)
      changes_.emplace_back("STARTTLS is required; set encryption=none if the mail server lacks it");
  }

  void ntfy() {
    set("ntfy", kuma_server(x_.trimmed("ntfyserverurl")) + '/' + percent_encode(x_.trimmed("ntfytopic")));
    if (!x_.text("ntfyPriority").empty())
      changes_.emplace_back("the priority follows the alert: 5 for an outage, 4 for a warning and 3 for a recovery");
    if (const auto login = x_.text("ntfyAuthenticationMethod"); login == "accessToken") {
      out_.token = x_.trimmed("ntfyaccesstoken");
    } else if (login == "usernamePassword") {
      out_.user = x_.text("ntfyusername");
      out_.password = x_.text("ntfypassword");
    }
  }

  void slack() { set("slack", x_.trimmed("slackwebhookURL")); }

  // Mattermost ignores Slack's blocks. In a code block, it reads neither Markdown nor mentions.
  void mattermost() {
    set("webhook", x_.trimmed("mattermostWebhookUrl"));
    const std::string fence(10, '`'); // a shorter one in a program's output does not end it
    boost::json::object body{{"text", fence + "\n{{title}}\n{{text}}\n" + fence + "\n{{link}}"}};
    if (const auto channel = x_.trimmed("mattermostchannel"); !channel.empty())
      body["channel"] = strings::lower(channel);
    out_.body = json_of(body);
  }

  void discord() {
    set("discord", x_.trimmed("discordWebhookUrl"));
    if (x_.text("discordChannelType") == "createNewForumPost")
      throw kuma_omission{"it creates forum posts"};
    if (x_.text("discordChannelType") == "postToThread")
      out_.url += (!out_.url.contains('?') ? "?thread_id=" : "&thread_id=") + percent_encode(x_.trimmed("threadId"));
  }

  void teams() { set("teams", x_.trimmed("webhookUrl")); }

  void telegram() {
    const auto server = kuma_server(x_.trimmed("telegramServerUrl"));
    set("telegram", server == "https://api.telegram.org" ? "" : server);
    out_.token = x_.trimmed("telegramBotToken");
    const auto topic = x_.trimmed("telegramMessageThreadID");
    out_.to = {x_.trimmed("telegramChatID") + (topic.empty() ? "" : ':' + topic)};
  }

  void webhook() {
    set("webhook", x_.trimmed("webhookURL"));
    const auto content = x_.text("webhookContentType");
    if (strings::lower(x_.text("httpMethod")) == "get" || content == "form-data")
      throw kuma_omission{"it sends a GET request or multipart form data"};
    out_.headers = kuma_object(x_.text("webhookAdditionalHeaders"), "its headers").values;
    out_.body = content == "custom" ? kuma_webhook_body(x_.text("webhookCustomBody"))
                                    : json_of(boost::json::object{{"msg", std::string{kuma_message}}});
    if (content != "custom")
      changes_.emplace_back("the body has the field msg, but not heartbeat and monitor");
  }

  void gotify() {
    set("webhook", kuma_server(x_.trimmed("gotifyserverurl")) + "/message");
    out_.headers["X-Gotify-Key"] = x_.trimmed("gotifyapplicationToken");
    out_.body = R"({"title": "{{title}}", "message": "{{text}}", "priority": )" +
                std::to_string(x_.integer("gotifyPriority", 8)) + '}';
  }

  void apprise() {
    const auto encoded = [this](const char* name) { return percent_encode(x_.trimmed(name)); };
    changes_.emplace_back("every server needs the program apprise");
    if (const auto type = x_.text("type"); type == "pushover") {
      set("apprise", "pover://" + encoded("pushoveruserkey") + '@' + encoded("pushoverapptoken"));
      for (const auto& device : strings::words(x_.text("pushoverdevice"), ", "))
        out_.url += '/' + percent_encode(device);
      constexpr std::array priorities{"low", "moderate", "normal", "high", "emergency"}; // -2 to 2
      out_.url.append("?priority=")
        .append(priorities.at(static_cast<size_t>(std::clamp<int64_t>(x_.integer("pushoverpriority") + 2, 0, 4))));
    } else if (type == "pushbullet") {
      set("apprise", "pbul://" + encoded("pushbulletAccessToken"));
    } else {
      set("apprise", x_.trimmed("appriseURL"));
    }
  }

  const kuma_row x_;
  std::vector<std::string>& changes_;
  receiver_settings out_;
};

} // namespace

boost::json::object convert_kuma_channel(const kuma_row& notification, std::vector<std::string>& changes) {
  return kuma_channel{notification, changes}.convert();
}

} // namespace overwatch::cli
