#include "runtime/monitoring/notify/courier.hpp"

#include "config/settings/body_template.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/http_addresses.hpp"
#include "config/text/strings.hpp"
#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/apprise.hpp"
#include "runtime/monitoring/notify/chat_json.hpp"
#include "runtime/monitoring/notify/local_delivery.hpp"
#include "runtime/monitoring/notify/mail_text.hpp"
#include "runtime/monitoring/notify/replies.hpp"
#include "runtime/monitoring/notify/secrets.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <unistd.h>

#include <algorithm>
#include <cctype>

namespace overwatch {

namespace {

bool is_qualified_name(const std::string& name) {
  auto dot = name.rfind('.');
  return dot != std::string::npos && dot > 0 && std::isalpha(static_cast<unsigned char>(name[dot + 1])) != 0 &&
         std::all_of(name.begin(), name.end(),
                     [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '-'; });
}

/// Many mail servers refuse a greeting without a fully qualified name.
std::string greeting_name(const std::string& node, const std::string& sender) {
  for (const auto& name : {node, host_name(), sender.substr(sender.find('@') + 1)})
    if (is_qualified_name(name))
      return name;
  return host_name();
}

/// Without `wait=true`, Discord reports success for a message that it does not save.
std::string discord_url(const std::string& url) {
  if (url.find("?wait=") != std::string::npos || url.find("&wait=") != std::string::npos)
    return url;
  return url + (url.find('?') == std::string::npos ? "?" : "&") + "wait=true";
}

label_style label_style_of(const receiver_settings& x) {
  return x.standard_severities == "true" ? label_style::standard : label_style::released;
}

std::string template_body(const receiver_settings& receiver, const std::string& token, const alert_message& x) {
  constexpr size_t title_bytes = 250; // within the limits of Pushover, the strictest of the usual services
  constexpr size_t text_bytes = 1'024;
  const auto level = urgency_of(x);
  const auto link = x.alerts.size() == 1 ? link_of(x.alerts.front(), x.web_ui) : "";
  return fill_body_template(receiver.body, body_encoding_of(receiver.headers).value_or(body_encoding::json),
                            {{"title", shortened(title_of(x), title_bytes)},
                             {"text", text_of(x, text_bytes)},
                             {"severity", std::string{name_of(level)}},
                             {"status", level == urgency::resolved ? "resolved" : "firing"},
                             {"link", link.empty() && !x.web_ui.empty() ? x.web_ui + "/#/health/alerts" : link},
                             {"group", one_line(x.group)},
                             {"receiver", x.receiver},
                             {"id", x.id},
                             {"token", token}});
}

/// One message to one receiver, whose secrets are known.
struct errand {
  const receiver_settings& receiver;
  const receiver_secrets& secrets;
  const alert_message& message;
  const std::string& api;
  const std::shared_ptr<transfer_guard>& guard;

  server_access server() const {
    return {secrets.url, receiver.user, secrets.password, receiver.ca_file, message.trial, guard};
  }

  web_request request(std::string url, std::string body) const {
    web_request result;
    result.server = server();
    result.server.url = std::move(url);
    result.headers = {"X-Overwatch-Notification: " + message.id};
    if (find_receiver_header(receiver.headers, "Content-Type") == nullptr)
      result.headers.emplace_back("Content-Type: application/json");
    for (const auto& [name, value] : receiver.headers)
      result.headers.emplace_back(name).append(": ").append(value);
    if (!secrets.token.empty() && receiver.kind != "telegram" && !has_placeholder(receiver.body, "token"))
      result.headers.push_back("Authorization: Bearer " + secrets.token);
    result.body = std::move(body);
    return result;
  }

  /// The topic is the end of the address that people subscribe to; JSON goes to what stands before it, with the query.
  web_request ntfy() const {
    auto address = secrets.url.substr(0, secrets.url.find('?'));
    return request(address.substr(0, address.rfind(secrets.topic)) + secrets.url.substr(address.size()),
                   ntfy_body(message, secrets.topic));
  }

  web_request web() const {
    const auto& kind = receiver.kind;
    if (kind == "ntfy")
      return ntfy();
    if (kind == "telegram")
      return request(secrets.url.substr(0, secrets.url.find_last_not_of('/') + 1) + "/bot" + secrets.token +
                       "/sendMessage",
                     telegram_body(message, receiver.to.at(0)));
    if (kind == "discord")
      return request(discord_url(secrets.url), discord_body(message));
    if (kind == "alertmanager")
      return request(secrets.url.substr(0, secrets.url.find_last_not_of('/') + 1) + "/api/v2/alerts",
                     alertmanager_body(message, now(), api, label_style_of(receiver)));
    return request(secrets.url, kind == "slack"         ? slack_body(message)
                                : kind == "teams"       ? teams_body(message)
                                : receiver.body.empty() ? webhook_body(message, api, label_style_of(receiver))
                                                        : template_body(receiver, secrets.token, message));
  }

  delivery mail(const std::string& node, const stop_check& stop) const {
    mail_request x;
    x.server = server();
    x.encrypted = receiver.encryption != "none";
    x.sender = receiver.sender.empty() ? "overwatch@" + host_name() : receiver.sender;
    x.greeting = greeting_name(node, x.sender);
    const auto& only = message.only_to;
    for (const auto& address : receiver.to)
      if (only.empty() || std::find(only.begin(), only.end(), address) != only.end())
        x.recipients.push_back(address);
    if (x.recipients.empty())
      return delivery::failed("none of the addresses in payload.only_to is configured for this receiver", false);
    x.text = mail_text(message, x.sender, receiver.to);
    auto reply = send_mail(x, stop);
    auto answer = secrets.hidden_in(one_line(reply.answer, max_answer_bytes));
    const auto refused =
      strings::join(reply.refused, "; ", [&](const auto& one) { return secrets.hidden_in(one_line(one)); });
    if (reply.taken)
      return {true,   false,
              answer, refused.empty() ? "" : "some recipients were rejected: " + shortened(refused, max_answer_bytes),
              {},     reply.deferred};
    const auto is_refusal = !answer.empty() && (answer.front() == '4' || answer.front() == '5');
    const auto reason = !refused.empty() ? refused : is_refusal ? answer : "";
    return delivery::failed(reply.problem + (reason.empty() ? "" : ": " + shortened(reason, max_answer_bytes)),
                            !reply.for_good, answer);
  }
};

} // namespace

std::string courier::why_unknown(const std::string& receiver) const {
  if (options_.receivers.count(receiver) > 0)
    return {};
  const auto known = strings::join_keys(options_.receivers, ", ");
  return "\"" + one_line(receiver, 100) +
         "\" is not a receiver of this node (configured: " + (known.empty() ? "none" : known) +
         "). Add it to the node's configuration file: receivers { NAME { kind = \"email\" ... } }";
}

delivery courier::deliver(alert_message x, const stop_signal& stop) const {
  x.web_ui = options_.api;
  if (auto unknown = why_unknown(x.receiver); !unknown.empty())
    return delivery::failed(unknown, true); // another node may know it, or this one after a restart
  const auto& receiver = options_.receivers.at(x.receiver);
  if (receiver.kind == "syslog")
    return write_syslog(x, stop.asked);
  if (receiver.kind == "command") {
    auto command = options_.commands.find(receiver.command);
    if (command == options_.commands.end())
      return delivery::failed("\"" + receiver.command + "\" is not a named command of this node", true);
    return run_command(receiver.command, command->second, x, options_.api, label_style_of(receiver), stop);
  }
  auto secrets = read_secrets(receiver);
  if (!secrets.problem.empty())
    return delivery::failed(secrets.problem, true);
  if (receiver.kind == "apprise")
    return run_apprise(secrets, x, stop);
  errand one{receiver, secrets, x, options_.api, options_.guard};
  if (receiver.kind == "email")
    return one.mail(options_.node, stop.asked);
  return classify_reply(receiver.kind, ask_web(one.web(), stop.asked), secrets);
}

courier_options make_courier_options(const settings& config) {
  courier_options x;
  x.receivers = config.receivers;
  x.commands = config.commands;
  x.node = config.node.name;
  if (const auto& url = config.notify.public_url; !url.empty())
    x.api = url.substr(0, url.find_last_not_of('/') + 1);
  else if (config.http.port != 0) // else it is only known once the node listens
    x.api = shown_api_url(config, host_name());
  return x;
}

} // namespace overwatch
