#include "runtime/importers/kuma/kuma_checks.hpp"

#include "config/settings/url_host.hpp"
#include "config/settings/values.hpp"
#include "config/text/address.hpp"
#include "config/text/json.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "config/url/url.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <arpa/inet.h>
#include <boost/json.hpp>
#include <openssl/evp.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <set>

namespace overwatch::cli {

namespace {

// The node's limits.
constexpr int64_t longest_kuma_interval_s = 86'400;
constexpr int64_t longest_kuma_push_interval_s = 32 * longest_kuma_interval_s;
constexpr double longest_kuma_timeout_s = 300;
constexpr int64_t most_kuma_failures = 100;
constexpr int64_t most_kuma_redirects = 20;
constexpr int64_t most_kuma_pings = 20;
constexpr size_t most_kuma_options = 58; // leaves room for tags and the status page
constexpr size_t max_kuma_option_bytes = 4'096;
constexpr size_t max_kuma_option_name_bytes = 256;
constexpr double usual_certificate_warning_days = 21;

// Up to this interval, a monitor with retries keeps at least one, so that a single lost request raises no alert.
constexpr int64_t longest_added_kuma_retry_s = 300;

// As in Kuma's `server/model/monitor.js`. Many applications choose their response by it.
constexpr const char* kuma_accept_header = "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,"
                                           "image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.9";

std::string kuma_duration(int64_t seconds) { return format_duration(static_cast<double>(seconds)); }

bool is_kuma_ip(const std::string& text, int family) {
  in6_addr address{};
  return ::inet_pton(family, text.c_str(), &address) == 1;
}

std::string kuma_host(const std::string& text) {
  std::string host{strings::trim(text, " \t\r\n[]")};
  if (!strings::is_alphanumeric_or(host, ".-_") && !is_kuma_ip(host, AF_INET6))
    throw kuma_omission{"its host is neither an IP address nor a name in ASCII"};
  return host;
}

std::string kuma_base64(const std::string& text) {
  std::vector<unsigned char> out(((text.size() + 2) / 3 * 4) + 1);
  const auto size =
    EVP_EncodeBlock(out.data(), reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  return {out.begin(), out.begin() + size};
}

// A Redis command, with the escapes of the option `send`.
std::string escaped_redis_command(const std::vector<std::string>& words) {
  auto result = '*' + std::to_string(words.size()) + "\\r\\n";
  for (const auto& word : words) {
    result += '$' + std::to_string(word.size()) + "\\r\\n";
    for (const auto c : percent_encode(word))
      result += c == '%' ? std::string{"\\x"} : std::string{c};
    result += "\\r\\n";
  }
  return result;
}

// A JSONata query that only selects a field, such as `$.checks[0].status`, as `checks.0.status`.
std::string kuma_json_path(std::string query) {
  constexpr auto unsupported = "its JSON query is more than the path of a field";
  if (query.starts_with("$.") || query.starts_with("$["))
    query.erase(0, query[1] == '.' ? 2 : 1);
  else if (query.starts_with('[')) // constructs an array
    throw kuma_omission{unsupported};
  std::vector<std::string> steps;
  for (const auto& step : strings::split(query, ".")) {
    const auto parts = strings::split(step, "[");
    if (strings::is_alphanumeric_or(parts.front(), "_") && std::isdigit(static_cast<unsigned char>(step.front())) == 0)
      steps.push_back(parts.front());
    else if (!steps.empty() || !parts.front().empty() || parts.size() == 1)
      throw kuma_omission{unsupported};
    for (auto index = parts.begin() + 1; index != parts.end(); ++index) {
      if (index->size() < 2 || index->back() != ']' || index->find_first_not_of("0123456789") != index->size() - 1)
        throw kuma_omission{unsupported};
      steps.push_back(index->substr(0, index->size() - 1));
    }
  }
  return strings::join(steps, ".");
}

class kuma_check {
public:
  kuma_check(const kuma_row& monitor, const kuma_database& database, std::vector<std::string>& changes)
    : x_{monitor}, database_{database}, changes_{changes}, type_{monitor.text("type")},
      conditions_{x_.trimmed("conditions") == "[]" ? std::string{} : x_.trimmed("conditions")} {}

  boost::json::object convert() {
    static const std::map<std::string, void (kuma_check::*)()> types{{"http", &kuma_check::http},
                                                                     {"keyword", &kuma_check::keyword},
                                                                     {"json-query", &kuma_check::json_query},
                                                                     {"port", &kuma_check::port},
                                                                     {"ping", &kuma_check::ping},
                                                                     {"dns", &kuma_check::dns},
                                                                     {"push", &kuma_check::push},
                                                                     {"smtp", &kuma_check::smtp},
                                                                     {"redis", &kuma_check::redis},
                                                                     {"postgres", &kuma_check::postgres},
                                                                     {"system-service", &kuma_check::unit}};
    const auto type = types.find(type_);
    if (type == types.end())
      throw kuma_omission{"Overwatch has no check of the type \"" + type_ + "\"; a custom command can replace it"};
    if (x_.is_set("upside_down"))
      throw kuma_omission{"it is upside down, and Overwatch has no check that must fail"};
    (this->*type->second)();
    const auto interval = convert_times();
    if (x_.is_set("domain_expiry_notification") && kind_ == "service")
      changes_.emplace_back("the expiry of the domain is not checked");
    if (x_.integer("resend_interval") > 0)
      changes_.emplace_back("reminders follow the receiver's option repeat, 4 hours by default");
    boost::json::object result{{"kind", kind_}, {"target", target_}, {"interval", interval}};
    if (timeout_s_ > 0)
      result["timeout"] = std::clamp(timeout_s_, 1.0, longest_kuma_timeout_s);
    result["options"] = checked_options();
    if (!thresholds_.empty())
      result["thresholds"] = thresholds_;
    return result;
  }

private:
  int64_t convert_times() {
    const auto wanted = std::max<int64_t>(x_.integer("interval"), 1);
    const auto interval = std::min(wanted, type_ == "push" ? longest_kuma_push_interval_s : longest_kuma_interval_s);
    if (interval != wanted)
      changes_.push_back("the interval is the maximum of " + kuma_duration(interval));
    const auto retries = std::max<int64_t>(x_.integer("maxretries"), 0);
    const auto before = retries * (x_.integer("retry_interval") > 0 ? x_.integer("retry_interval") : wanted);
    if (const auto delay = type_ == "push" ? wait_as_grace(before) : wait_as_failures(before, interval);
        delay != before)
      changes_.push_back("the alert comes " + (delay == 0 ? "at" : kuma_duration(delay) + " after") +
                         " the first failure instead of " + kuma_duration(before) + " after it");
    return interval;
  }

  // Both make the alert wait for about as long as Kuma's retries take, and return for how long it does.
  int64_t wait_as_grace(int64_t seconds) {
    const auto grace = std::min(seconds, longest_kuma_push_interval_s);
    options_["grace"] = duration_text(std::chrono::seconds{std::max<int64_t>(grace, 1)}); // Kuma always allows 1 s
    if (seconds > 0)
      changes_.emplace_back("a push with status=down raises the alert at once; only a missing push has the grace time");
    return grace;
  }

  int64_t wait_as_failures(int64_t seconds, int64_t interval) {
    const int64_t least = seconds > 0 && interval <= longest_added_kuma_retry_s ? 1 : 0;
    const auto retries = std::clamp((seconds + (interval / 2)) / interval, least, most_kuma_failures - 1);
    if (retries > 0)
      options_["failures"] = std::to_string(retries + 1);
    return retries * interval;
  }

  boost::json::object checked_options() const {
    if (options_.size() > most_kuma_options || target_.size() > max_kuma_option_bytes)
      throw kuma_omission{"it has too many headers, or an address of more than 4 KiB"};
    if (target_.contains("***"))
      throw kuma_omission{"its address contains ***, which stands for a stored secret"};
    boost::json::object result;
    for (const auto& [name, value] : options_) {
      if (name.size() > max_kuma_option_name_bytes || value.size() > max_kuma_option_bytes || value == "***")
        throw kuma_omission{"its option " + name.substr(0, max_kuma_option_name_bytes) +
                            " is longer than 4 KiB, or is ***"};
      result[name] = value;
    }
    return result;
  }

  void http() {
    target_ = x_.trimmed("url");
    const auto origin = url_origin(without_secrets(target_)); // the monitor escapes the other parts
    const auto scheme = parse_url(origin).scheme;
    if ((scheme != "http" && scheme != "https") || !origin.contains("://") || url_host(origin).empty())
      throw kuma_omission{"its URL does not begin with http:// or https:// and a host"};
    target_.replace(0, scheme.size(), scheme);
    for (auto at = target_.find(' '); at != std::string::npos; at = target_.find(' ', at))
      target_.replace(at, 1, "%20");
    constexpr double share_of_interval = 0.8;
    timeout_s_ = x_.number("timeout") > 0 ? x_.number("timeout") : std::ceil(x_.number("interval") * share_of_interval);
    options_["status"] = statuses();
    options_["redirects"] = std::to_string(std::clamp<int64_t>(x_.integer("maxredirects", 10), 0, most_kuma_redirects));
    if (x_.integer("maxredirects") > most_kuma_redirects || timeout_s_ > longest_kuma_timeout_s)
      changes_.emplace_back("it follows at most 20 redirects, and waits at most 300 s");
    request();
    certificate();
    proxy();
    if (scheme == "https")
      changes_.emplace_back("a server that lacks secure TLS renegotiation (RFC 5746) counts as down");
    if (x_.is_set("cache_bust"))
      changes_.emplace_back("no random parameter is added to the URL, so a cache may respond");
    if (const auto family = x_.text("ip_family"); family == "ipv4" || family == "ipv6")
      changes_.push_back("it connects over IPv4 or IPv6, not only over " + family);
  }

  std::string statuses() const {
    const auto list = parse_json(x_.values.contains("accepted_statuscodes_json") ? x_.text("accepted_statuscodes_json")
                                                                                 : R"(["200-299"])");
    if (!list || !list->is_array() || list->get_array().empty())
      throw kuma_omission{"it has no list of accepted status codes"};
    return strings::join(list->get_array(), ",", [](const boost::json::value& entry) {
      const auto ends = strings::split(text_of(entry), "-");
      const kuma_row range{{{"low", ends.front()}, {"high", ends.back()}}};
      const auto low = range.integer("low");
      const auto high = range.integer("high");
      if (ends.size() > 2 || low < 100 || high > 599 || low > high)
        throw kuma_omission{"it accepts a status code outside 100 to 599"};
      return std::to_string(low) + (low == high ? "" : '-' + std::to_string(high));
    });
  }

  void request() {
    static const std::set<std::string> methods{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"};
    const auto method = x_.trimmed("method").empty() ? "GET" : strings::upper(x_.trimmed("method"));
    const auto has_body = !x_.trimmed("body").empty();
    if (!methods.contains(method) || (has_body && (method == "GET" || method == "HEAD")) ||
        (method == "HEAD" && type_ != "http"))
      throw kuma_omission{"the method " + method + " is not supported, or not with this body or condition"};
    if (method != "GET")
      options_["method"] = method;
    header("Accept", kuma_accept_header);
    if (has_body) {
      options_["body"] = x_.text("body");
      const auto encoding = x_.text("http_body_encoding");
      header("Content-Type", encoding == "xml"    ? "text/xml; charset=utf-8"
                             : encoding == "form" ? "application/x-www-form-urlencoded"
                                                  : "application/json");
    }
    if (const auto login = x_.text("auth_method"); login == "basic")
      header("Authorization", "Basic " + kuma_base64(x_.text("basic_auth_user") + ':' + x_.text("basic_auth_pass")));
    else if (login == "bearer")
      header("Authorization", "Bearer " + x_.text("bearer_token"));
    else if (!login.empty() && login != "null")
      throw kuma_omission{"the authentication method " + login + " is not supported"};
    for (const auto& [name, value] : kuma_object(x_.text("headers"), "its headers").values)
      if (strings::lower(name) != "content-length" && strings::lower(name) != "transfer-encoding")
        header(name, value);
  }

  // Replaces a header of this name in any letter case.
  void header(const std::string& name, const std::string& value) {
    if (!strings::is_alphanumeric_or(name, "!#$%&'*+-.^_`|~") ||
        std::ranges::any_of(value, [](unsigned char c) { return std::iscntrl(c) != 0 && c != '\t'; }))
      throw kuma_omission{"one of its headers has an invalid name or a control character"};
    for (auto i = options_.begin(); i != options_.end();)
      i = strings::lower(i->first) == "header." + strings::lower(name) ? options_.erase(i) : std::next(i);
    options_["header." + name] = value;
  }

  void certificate() {
    if (x_.is_set("ignore_tls") && type_ != "port" && type_ != "smtp") { // Kuma then ignores the expiry too
      options_["verify"] = "no";
      thresholds_["certificate_days"] = boost::json::object{{"warning", nullptr}, {"critical", nullptr}};
      return;
    }
    auto days = usual_certificate_warning_days;
    for (const auto& setting : database_.settings)
      if (setting.text("key") == "tlsExpiryNotifyDays")
        if (const auto list = parse_json(setting.text("value")); list && list->is_array())
          for (const auto& entry : list->get_array())
            days = std::max(days, overwatch::number_of(entry).value_or(0));
    if (days > usual_certificate_warning_days && x_.is_set("expiry_notification"))
      thresholds_["certificate_days"] = boost::json::object{{"warning", days}, {"critical", 7}};
  }

  void proxy() {
    static const std::set<std::string> schemes{"http", "https", "socks4", "socks5", "socks5h"};
    for (const auto& row : database_.proxies) {
      if (row.text("id") != x_.text("proxy_id") || !row.is_set("active"))
        continue;
      const auto scheme = row.text("protocol") == "socks" ? "socks5h" : row.text("protocol");
      if (!schemes.contains(scheme))
        throw kuma_omission{"the protocol of its proxy is not supported"};
      const auto login = percent_encode(row.text("username")) + ':' + percent_encode(row.text("password")) + '@';
      options_["proxy"] =
        scheme + "://" + (row.is_set("auth") ? login : "") + kuma_endpoint(row.text("host"), row.integer("port"));
    }
  }

  void keyword() {
    http();
    const auto word = x_.text("keyword");
    if (word.empty())
      throw kuma_omission{"it has no keyword"};
    options_[x_.is_set("invert_keyword") ? "absent-text" : "text"] = word;
    options_["loose-json"] = "yes";
    changes_.emplace_back("the keyword is searched only in the first MiB of the response");
  }

  void json_query() {
    http();
    options_["loose-json"] = "yes";
    const auto relation = x_.text("json_path_operator").empty() ? "==" : x_.text("json_path_operator");
    const auto path = kuma_json_path(x_.trimmed("json_path"));
    if (x_.is_set("retry_only_on_status_code_failure") && x_.integer("maxretries") > 0)
      changes_.emplace_back("a wrong JSON value is retried too before it raises an alert");
    if (relation == "==" && !x_.text("expected_value").empty()) {
      options_["json." + path] = x_.text("expected_value");
      return;
    }
    auto limit = x_.number("expected_value", NAN);
    if ((relation != "<" && relation != "<=" && relation != ">" && relation != ">=") || std::isnan(limit))
      throw kuma_omission{"its JSON condition \"" + relation + "\" is not supported with this value"};
    const auto is_high_bad = relation.front() == '<';
    if (relation.size() == 2) // a threshold includes its own value
      limit = std::nextafter(limit, is_high_bad ? HUGE_VAL : -HUGE_VAL);
    options_["json." + path] = "";
    options_["metric.value"] = path;
    thresholds_["value"] =
      boost::json::object{{"critical", limit}, {"clear", limit}, {"bad_when", is_high_bad ? "high" : "low"}};
    changes_.emplace_back(
      "the JSON comparison is a critical threshold of the metric value, which does not count as downtime");
  }

  void port() {
    if (const auto alert = x_.text("expected_tls_alert"); !alert.empty() && alert != "none")
      throw kuma_omission{"it expects a TLS alert"};
    const auto security = x_.is_set("expiry_notification") ? x_.text("smtp_security") : "";
    connect(security == "secure", x_.text("hostname"), x_.integer("port"));
    if (security == "starttls")
      changes_.emplace_back("STARTTLS and its certificate are not checked");
  }

  void connect(bool has_tls, const std::string& host, int64_t number) {
    target_ = (has_tls ? "tls://" : "tcp://") + kuma_endpoint(host, number);
    if (has_tls)
      certificate();
  }

  void ping() {
    target_ = "ping:" + kuma_host(x_.text("hostname"));
    options_["count"] = std::to_string(std::clamp<int64_t>(x_.integer("ping_count"), 1, most_kuma_pings));
    timeout_s_ = std::min(x_.number("timeout") > 0 ? x_.number("timeout") : 10, 10.0);
    constexpr int64_t usual_packet_bytes = 56;
    if (x_.integer("packet_size", usual_packet_bytes) != usual_packet_bytes)
      changes_.emplace_back("the packet size is not carried over");
  }

  void dns() {
    static const std::set<std::string> records{"A", "AAAA", "CAA", "CNAME", "MX", "NS", "PTR", "SOA", "SRV", "TXT"};
    const auto record = options_["record"] = x_.text("dns_resolve_type");
    auto name = kuma_host(x_.text("hostname"));
    if (record == "PTR" && is_kuma_ip(name, AF_INET)) {
      auto parts = strings::split(name, ".");
      std::ranges::reverse(parts);
      name = strings::join(parts, ".") + ".in-addr.arpa";
    }
    if (!records.contains(record) || is_kuma_ip(name, AF_INET) || is_kuma_ip(name, AF_INET6))
      throw kuma_omission{"it asks for an unknown record type, or for an address instead of a name"};
    target_ = "dns:" + name;
    options_["lookup"] = "dns";
    const auto servers = strings::words(x_.text("dns_resolve_server"), ", \t[]");
    if (servers.empty() || !(is_kuma_ip(servers.front(), AF_INET) || is_kuma_ip(servers.front(), AF_INET6)))
      throw kuma_omission{"its resolver is not an IP address"};
    constexpr int64_t dns_port = 53;
    options_["resolver"] = kuma_endpoint(servers.front(), x_.integer("port", dns_port));
    if (servers.size() > 1)
      changes_.emplace_back("only the first resolver is asked");
    if (!conditions_.empty())
      dns_condition(record);
  }

  void dns_condition(const std::string& record) {
    const auto all = parse_json(conditions_);
    const auto is_single = all && all->is_array() && all->get_array().size() == 1;
    const auto only = is_single ? all->get_array().front() : boost::json::value{};
    const auto value = text_of(only, "value");
    const auto relation = text_of(only, "type") == "expression" && !value.empty() ? text_of(only, "operator") : "";
    if (relation == "equals" && (record == "A" || record == "AAAA") &&
        is_kuma_ip(value, record == "A" ? AF_INET : AF_INET6))
      options_["address"] = value;
    else if (relation == "contains" || relation == "equals")
      options_["text"] = value;
    else
      throw kuma_omission{"only a single condition \"equals\" or \"contains\" on the record is supported"};
    if (options_.contains("text") &&
        (relation == "equals" || record == "MX" || record == "SOA" || record == "SRV" || record == "CAA"))
      changes_.emplace_back("the expected text may occur anywhere in a record");
  }

  void push() {
    kind_ = "heartbeat";
    changes_.emplace_back(
      "it has a new ping URL, which `overwatch monitors show` prints; change the job to request it");
  }

  void smtp() {
    constexpr int64_t smtp_port = 25;
    const auto security = x_.text("smtp_security");
    connect(security == "secure", x_.text("hostname"), x_.integer("port", smtp_port));
    options_["expect"] = "220";
    changes_.emplace_back("only the SMTP greeting is checked, without EHLO and STARTTLS");
  }

  // redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]
  void redis() {
    constexpr int64_t default_redis_port = 6379;
    const auto url = x_.trimmed("database_connection_string");
    const auto has_tls = url.starts_with("rediss://");
    if (!has_tls && !url.starts_with("redis://"))
      throw kuma_omission{"its connection string does not begin with redis:// or rediss://"};
    const auto origin = url_origin(without_secrets(url)); // Redis clients accept a password that libcurl does not
    const auto port = parse_url(origin).port;
    connect(has_tls, url_host(origin), port == 0 ? default_redis_port : port);
    auto& send = options_["send"];
    if (const auto login = login_of(url); !login.empty()) {
      const auto user = percent_decode(login.substr(0, login.find(':')));
      const auto password = percent_decode(login.substr(std::min(login.find(':'), login.size() - 1) + 1));
      if (!user || !password)
        throw kuma_omission{"the credentials in its connection string are not percent-encoded"};
      send =
        user->empty() ? escaped_redis_command({"AUTH", *password}) : escaped_redis_command({"AUTH", *user, *password});
    }
    options_["expect"] = send.empty() ? "+PONG" : "+OK\\r\\n+PONG";
    send += escaped_redis_command({"PING"});
  }

  void postgres() {
    kind_ = "database";
    target_ = x_.trimmed("database_connection_string");
    const auto query = strings::lower(strings::trim(x_.text("database_query"), " \t\r\n;"));
    if ((!query.empty() && query != "select 1") || !conditions_.empty())
      throw kuma_omission{"it runs a query of its own; a custom command can replace it"};
    if (target_.starts_with("postgres://"))
      target_.replace(0, target_.find(':'), "postgresql");
    if (!target_.starts_with("postgresql://") || target_.contains("password="))
      throw kuma_omission{"its connection string is not postgres://USER:PASSWORD@HOST/DATABASE"};
    changes_.emplace_back("the node needs psql, and also reports connections, old transactions and replication lag");
  }

  void unit() {
    kind_ = "process";
    target_ = x_.trimmed("system_service_name");
    if (!strings::is_alphanumeric_or(target_, "._-@"))
      throw kuma_omission{"its service name is not that of a systemd unit"};
    options_["by"] = "unit";
    thresholds_["memory_mb"] = boost::json::object{{"warning", nullptr}, {"critical", nullptr}};
    changes_.emplace_back("in a cluster, set the node that has this unit; a one-shot job is healthy between its runs");
  }

  const kuma_row& x_;
  const kuma_database& database_;
  std::vector<std::string>& changes_;
  const std::string type_;
  const std::string conditions_; // empty: none
  std::string kind_ = "service";
  std::string target_;
  double timeout_s_ = 0; // 0: the default
  std::map<std::string, std::string> options_;
  boost::json::object thresholds_;
};

} // namespace

boost::json::object convert_kuma_check(const kuma_row& monitor, const kuma_database& database,
                                       std::vector<std::string>& changes) {
  return kuma_check{monitor, database, changes}.convert();
}

std::string kuma_endpoint(const std::string& host, int64_t port) {
  const auto name = kuma_host(host);
  if (port < 1 || port > UINT16_MAX)
    throw kuma_omission{"its port is not from 1 to 65535"};
  return (!name.contains(':') ? name : '[' + name + ']') + ':' + std::to_string(port);
}

} // namespace overwatch::cli
