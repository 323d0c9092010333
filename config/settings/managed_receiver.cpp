#include "config/settings/managed_receiver.hpp"

#include "config/settings/body_template.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/receiver_checks.hpp"
#include "config/settings/url_host.hpp"
#include "config/text/address.hpp"
#include "config/text/glob.hpp"
#include "config/text/ip_address.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <cctype>

namespace overwatch {

namespace {

constexpr std::string_view secret_reference_prefix = "secret:";
constexpr std::string_view ca_text_option = "ca";
constexpr std::string_view file_option_suffix = "-file";

bool is_secret_reference(const std::string& value) { return value.starts_with(secret_reference_prefix); }

bool is_path_option(std::string_view name) {
  return name.size() > file_option_suffix.size() &&
         name.substr(name.size() - file_option_suffix.size()) == file_option_suffix;
}

receiver_settings managed_receiver_defaults() {
  receiver_settings result;
  result.standard_severities = "true";
  return result;
}

/// The row of `name`, or of the map that it is an entry of; null: none.
const receiver_option* find_receiver_option(std::string_view name) {
  const auto dot = name.find('.');
  receiver_settings any;
  for (const auto& x : receiver_options())
    if (x.name == name.substr(0, dot) && x.name != "kind" &&
        std::holds_alternative<receiver_texts*>(x.field(any)) == (dot != std::string_view::npos))
      return &x;
  return nullptr;
}

bool is_secret_receiver_option(const std::string& name) {
  const auto* option = find_receiver_option(name);
  if (option == nullptr) // a later release may have stored it
    return name != ca_text_option;
  return option->rules.secret && strings::lower(name) != "header.content-type";
}

// A template may have a key in its text, as the body of a monitor may.
bool is_hidden_receiver_value(const std::string& name, const std::string& value) {
  if (name == "body")
    return names_a_secret(value) && !has_placeholder(value, "token");
  return is_secret_receiver_option(name) && !is_secret_reference(value);
}

bool has_several_lines(std::string_view name) { return name == ca_text_option || name == "body"; }

std::string origin_of_receiver(const receiver_texts& options) {
  const auto found = options.find("url");
  return found == options.end() ? std::string{} : url_origin(found->second);
}

class managed_receiver_reader {
public:
  managed_receiver_reader(const receiver_policy& policy, const secret_file_reader& read)
    : policy_{policy}, read_{read} {}

  managed_receiver run(const std::string& kind, const receiver_texts& options) {
    const auto kinds = receiver_kind_names();
    if (std::ranges::find(kinds, kind) == kinds.end())
      refuse("kind", "must be one of " + strings::join(kinds, ", ", [](auto x) { return x; }));
    result_.values.kind = kind;
    if (receiver_uses("standard-severities", kind))
      result_.values.standard_severities = managed_receiver_defaults().standard_severities;
    for (const auto& [name, value] : options)
      take(name, value);
    if (result_.findings.empty())
      result_.findings = check_managed_receiver(result_.values, policy_.commands);
    if (result_.error() == nullptr && knows_url_)
      kind == "apprise" ? check_apprise_scheme() : check_host();
    return std::move(result_);
  }

private:
  void refuse(std::string name, std::string message) {
    result_.findings.push_back({std::move(name), std::move(message)});
  }

  void take(const std::string& name, std::string value) {
    auto is_control = [&name](unsigned char c) {
      return std::iscntrl(c) != 0 && (!has_several_lines(name) || std::isspace(c) == 0);
    };
    const auto* option = find_receiver_option(name);
    if (option == nullptr && name != ca_text_option)
      return refuse_unknown(name);
    if (name == "ca-file")
      return refuse(name, "is not accepted, because the API takes no paths: set `ca` to the certificates as PEM text");
    if (is_path_option(name))
      return refuse(name, "is not accepted, because the API takes no paths: set `" +
                            name.substr(0, name.size() - file_option_suffix.size()) +
                            "` to the value, or to secret:NAME for a file in notify.secrets-dir");
    if (is_secret_receiver_option(name) && is_secret_reference(value) && !resolve(name, value))
      return;
    if (std::ranges::any_of(value, is_control))
      return refuse(name, "has a line break or another control character: remove it");
    if (option == nullptr)
      return take_ca(std::move(value));
    const auto place = option->field(result_.values);
    std::string wrong;
    if (auto* const* entries = std::get_if<receiver_texts*>(&place))
      (*entries)->emplace(name.substr(option->name.size() + 1), std::move(value));
    else if (std::holds_alternative<std::string*>(place)) // a password may end in a space
      wrong = assign(place, option->rules, config_value{{}, std::move(value)});
    else
      wrong = assign_text(place, option->rules, value);
    if (!wrong.empty())
      refuse(name, std::move(wrong));
  }

  void refuse_unknown(const std::string& name) {
    std::vector<std::string> known;
    for (const auto& x : managed_receiver_fields())
      known.push_back(x.type == "map" ? x.name + ".NAME" : x.name);
    const auto nearest = nearest_name(name, known);
    refuse(name, "is not an option of a receiver: use " + (nearest ? *nearest : strings::join(known, ", ")));
  }

  void take_ca(std::string text) {
    if (!receiver_uses("ca-file", result_.values.kind))
      refuse("ca", "does not apply to a receiver of kind " + result_.values.kind);
    else if (text.contains("PRIVATE KEY-----"))
      refuse("ca", "contains a private key: give only the certificates");
    else if (!text.contains("-----BEGIN CERTIFICATE-----"))
      refuse("ca", "must be PEM text with -----BEGIN CERTIFICATE-----, not a path");
    else
      result_.ca = std::move(text);
  }

  /// Replaces the reference with the secret, or with a valid stand-in. False after an error.
  bool resolve(const std::string& name, std::string& value) {
    const auto file = value.substr(secret_reference_prefix.size());
    const auto errors = result_.findings.size();
    if (!is_node_name(file) || file.front() == '.')
      refuse(name, "must have the form secret:NAME, with up to 64 letters, digits, -, _ and . that do not begin with a "
                   "dot");
    else if (policy_.secrets_dir.empty())
      refuse(name, "refers to " + value + ", but notify.secrets-dir is not set in the node's configuration file");
    else if (!read_)
      value = stand_in(name);
    else if (auto secret = read_(policy_.secrets_dir + '/' + file); secret.error.empty())
      value = std::move(secret.text);
    else
      refuse(name, "refers to " + value + ", whose file in notify.secrets-dir " + secret.error);
    return result_.findings.size() == errors;
  }

  std::string stand_in(const std::string& name) {
    if (name != "url")
      return "1:secret";
    knows_url_ = false;
    const auto& kind = result_.values.kind;
    return std::string{kind == "email" ? "smtps" : kind == "apprise" ? "json" : "https"} + "://localhost/secret";
  }

  // Apprise makes its own connections, so only the scheme can limit where they go.
  void check_apprise_scheme() {
    const auto& url = result_.values.url;
    const auto scheme = strings::lower(url.substr(0, url.find("://")));
    const auto& allowed = policy_.apprise_schemes;
    if (url.find("://") != url.rfind("://"))
      refuse("url", "must be one Apprise URL, with :// only once");
    else if (std::ranges::find(allowed, scheme) == allowed.end())
      refuse("url", "has the scheme " + scheme.substr(0, max_node_name) +
                      ", which managed receivers may not use: add it to notify.apprise-schemes in the configuration "
                      "file of each server");
  }

  void check_host() {
    const auto& x = result_.values;
    if (!receiver_uses("url", x.kind))
      return;
    const auto host = x.url.empty() ? "api.telegram.org" : strings::lower(url_host(x.url));
    const auto address = parse_ip(host);
    auto matches = [&](const std::string& one) {
      return glob_pattern{strings::lower(one)}.matches_name(host) || (address && address == parse_ip(one));
    };
    const auto& allowed = policy_.allowed_hosts;
    if (address && is_link_local_or_metadata(*address))
      refuse("url", "has the link-local or metadata address " + host + ", which managed receivers may not use");
    else if (!allowed.empty() && host.empty())
      refuse("url", "is not a valid URL, so notify.allowed-hosts cannot allow it: check its host, port and password");
    else if (!allowed.empty() && std::ranges::none_of(allowed, matches))
      refuse("url", "has the host " + host +
                      ", which managed receivers may not use: add it to notify.allowed-hosts in the configuration file "
                      "of each server");
  }

  const receiver_policy& policy_;
  const secret_file_reader& read_;
  managed_receiver result_;
  bool knows_url_ = true;
};

receiver_field describe_receiver_option(const receiver_option& option) {
  auto defaults = managed_receiver_defaults();
  const auto place = option.field(defaults);
  receiver_field x{std::string{option.name}, "text", option.rules.secret, value_text(place), option.rules.allowed};
  x.meaning = option.meaning;
  if (option.name == "ca-file") {
    x.name = ca_text_option;
    x.meaning = "CA certificates as PEM text, for verifying the server; empty: the system trust store";
  }
  if (has_several_lines(x.name))
    x.type = "lines";
  else if (!x.choices.empty())
    x.type = "choice";
  else if (std::holds_alternative<std::chrono::seconds*>(place))
    x.type = "duration";
  else if (is_collection(place))
    x.type = std::holds_alternative<receiver_texts*>(place) ? "map" : "list";
  for (const auto kind : receiver_kind_names())
    if (receiver_uses(option.name, kind))
      x.kinds.push_back(kind);
  return x;
}

} // namespace

receiver_policy receiver_policy_of(const settings& values) {
  const auto& x = values.notify;
  receiver_policy result{x.managed_receivers == "yes" || x.managed_receivers == "true", x.allowed_hosts,
                         x.apprise_schemes, x.secrets_dir};
  for (const auto& command : values.commands)
    result.commands.insert(command.first);
  return result;
}

const check_finding* managed_receiver::error() const {
  const auto found = std::ranges::find_if(findings, [](const auto& x) { return x.fatal; });
  return found == findings.end() ? nullptr : &*found;
}

managed_receiver read_managed_receiver(const std::string& kind, const receiver_texts& options,
                                       const receiver_policy& policy, const secret_file_reader& read) {
  return managed_receiver_reader{policy, read}.run(kind, options);
}

std::optional<check_finding> restore_receiver_secrets(const std::string& stored_kind, const receiver_texts& stored,
                                                      const std::string& kind, receiver_texts& options) {
  std::string kept;
  for (auto& [name, value] : options) {
    if (value != hidden_receiver_secret || !(name == "body" || is_secret_receiver_option(name)))
      continue;
    const auto found = stored.find(name);
    if (found == stored.end())
      return check_finding{name, "is ***, which stands for a stored secret, but none is stored: enter the secret"};
    value = found->second;
    if (kept.empty() || kept == "url")
      kept = name;
  }
  if (kept.empty() || (kind == stored_kind && origin_of_receiver(options) == origin_of_receiver(stored)))
    return std::nullopt;
  return check_finding{kept, "has a stored secret, which is not used for another server or kind: enter it again, or "
                             "remove it"};
}

receiver_texts shown_receiver_options(receiver_texts options) {
  for (auto& [name, value] : options)
    if (is_hidden_receiver_value(name, value))
      value = hidden_receiver_secret;
  return options;
}

void normalize_receiver_options(receiver_texts& options) {
  for (auto i = options.begin(); i != options.end();) {
    receiver_settings scratch;
    if (const auto* option = find_receiver_option(i->first); option != nullptr && !option->rules.secret) {
      const auto place = option->field(scratch);
      const auto is_free_text = std::holds_alternative<std::string*>(place) && option->rules.allowed.empty();
      if (!is_free_text && !i->second.empty() && assign_text(place, option->rules, i->second).empty())
        i->second = value_text(place);
    }
    i = i->second.empty() ? options.erase(i) : std::next(i);
  }
}

bool is_routing_option(std::string_view name) {
  return name != "kind" && receiver_uses(name, "syslog"); // a kind without options of its own
}

receiver_texts routing_options_of(receiver_settings x) {
  receiver_settings defaults;
  receiver_texts result;
  for (const auto& option : receiver_options())
    if (auto text = value_text(option.field(x));
        is_routing_option(option.name) && text != value_text(option.field(defaults)))
      result.emplace(option.name, std::move(text));
  return result;
}

std::optional<std::vector<std::string>> receiver_option_entries(const std::string& name, const std::string& text) {
  receiver_settings scratch;
  const auto* option = find_receiver_option(name);
  if (option == nullptr || !std::holds_alternative<std::vector<std::string>*>(option->field(scratch)))
    return std::nullopt;
  std::vector<std::string> result;
  if (!assign_text(&result, option->rules, text).empty())
    return std::nullopt;
  return result;
}

std::vector<std::string_view> receiver_kind_names() { return receiver_options().front().rules.allowed; }

const std::vector<receiver_field>& managed_receiver_fields() {
  static const auto fields = [] {
    std::vector<receiver_field> result;
    for (const auto& x : receiver_options())
      if (x.name != "kind" && (x.name == "ca-file" || !is_path_option(x.name)))
        result.push_back(describe_receiver_option(x));
    return result;
  }();
  return fields;
}

} // namespace overwatch
