#include "runtime/monitoring/monitors/http_response.hpp"

#include "config/text/digits.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/strings.hpp"
#include "runtime/handlers/output_lines.hpp"

#include <boost/json.hpp>
#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <utility>

namespace overwatch::monitors {

namespace {

constexpr size_t max_quoted_json_bytes = 100;
constexpr size_t max_response_json_depth = 128;

// The values of all headers with this name, joined by commas.
std::optional<std::string> response_header(const http_look& response, const char* name) {
  std::optional<std::string> result;
  for (const auto& field : response.headers)
    if (is_header_named(field.first, name))
      result = result ? *result + ", " + field.second : field.second;
  return result;
}

// The lower-case label after the first `key` that follows `start`.
std::string charset_label(std::string text, std::string_view start, std::string_view key) {
  text = strings::lower(text);
  auto at = text.find(key, text.find(start));
  if (at == std::string::npos)
    return {};
  text.erase(0, text.find_first_not_of(" \"'", at + key.size()));
  return text.substr(0, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_"));
}

// The one that a byte order mark, Content-Type or the document declares, in a browser's order; otherwise UTF-8.
std::string charset_of(const http_look& response) {
  const auto& body = response.body;
  if (body.starts_with("\xff\xfe") || body.starts_with("\xfe\xff"))
    return "utf-16";
  // Browsers read these labels as a larger character set.
  static const std::map<std::string, std::string> supersets{
    {"iso-8859-1", "cp1252"}, {"latin1", "cp1252"}, {"us-ascii", "cp1252"},     {"gb2312", "gb18030"},
    {"shift_jis", "cp932"},   {"euc-kr", "cp949"},  {"ks_c_5601-1987", "cp949"}};
  auto label = charset_label(response_header(response, "Content-Type").value_or(""), ";", "charset=");
  if (label.empty())
    label = charset_label(body, "<meta", "charset="); // browsers heed it after a long head too
  if (label.empty())
    label = charset_label(body.substr(0, body.find('>')), "<?xml", "encoding=");
  if (label.empty())
    return "utf-8";
  return supersets.contains(label) ? supersets.at(label) : label;
}

// The body in UTF-8, with U+FFFD for invalid bytes. Unchanged if the system does not know its character set.
std::string decoded_body(const http_look& response) {
  auto input = response.body;
  auto* converter = ::iconv_open("UTF-8", charset_of(response).c_str());
  if (reinterpret_cast<intptr_t>(converter) == -1)
    return input;
  std::string result;
  auto* from = input.data();
  for (auto left = input.size(); left > 0;) {
    std::array<char, 4096> chunk{};
    auto* to = chunk.data();
    auto capacity = chunk.size();
    auto is_invalid = ::iconv(converter, &from, &left, &to, &capacity) == static_cast<size_t>(-1) && errno != E2BIG;
    result.append(chunk.data(), to);
    if (is_invalid && left > 0) {
      result += "\xef\xbf\xbd";
      ++from;
      --left;
    }
  }
  ::iconv_close(converter);
  return result;
}

const boost::json::value* json_field_at(const boost::json::value& root, std::string_view path, bool is_loose);

// Null unless exactly one element has the field. The parser's limit of depth bounds the recursion.
const boost::json::value* only_json_field_in(const boost::json::array& elements, std::string_view path) {
  const boost::json::value* result = nullptr;
  for (const auto& element : elements)
    if (const auto* field = json_field_at(element, path, true);
        field != nullptr && std::exchange(result, field) != nullptr)
      return nullptr;
  return result;
}

// A member name can contain dots, so the longest name that exists is taken.
const boost::json::value* json_field_at(const boost::json::value& root, std::string_view path, bool is_loose) {
  const auto* value = &root;
  while (value != nullptr && !path.empty()) {
    auto step = path.substr(0, path.find('.'));
    if (const auto* object = value->if_object()) {
      for (step = path; !object->contains(step) && step.rfind('.') != std::string_view::npos;)
        step = step.substr(0, step.rfind('.'));
      value = object->if_contains(step);
    } else {
      size_t index = 0;
      auto read = std::from_chars(step.data(), step.data() + step.size(), index);
      auto is_index = read.ec == std::errc{} && read.ptr == step.data() + step.size();
      if (is_loose && !is_index && value->is_array())
        return only_json_field_in(value->get_array(), path);
      value = is_index && value->is_array() ? value->get_array().if_contains(index) : nullptr;
    }
    path.remove_prefix(std::min(step.size() + 1, path.size()));
  }
  return value;
}

bool json_field_equals(const boost::json::value& actual, const std::string& expected) {
  if (expected.empty())
    return !actual.is_null();
  if (auto text = if_text(actual))
    return *text == expected;
  boost::json::value wanted;
  if (parse_json(expected, {}, wanted))
    return false;
  if (auto integer = integer_of(actual); integer && integer_of(wanted)) // a double cannot hold every integer
    return integer == integer_of(wanted);
  return number_of(actual) ? number_of(actual) == number_of(wanted) : actual == wanted;
}

std::string wrong_json_field(const boost::json::value& root, const std::map<std::string, std::string>& fields,
                             bool is_loose) {
  for (const auto& [path, expected] : fields) {
    const auto* actual = json_field_at(root, path, is_loose);
    if (actual == nullptr)
      return "the response has no JSON field " + path;
    if (!json_field_equals(*actual, expected))
      return "JSON field " + path + " is " + valid_utf8(json_of(*actual), max_quoted_json_bytes) +
             (expected.empty() ? "" : ", expected " + expected);
  }
  return {};
}

// Prometheus and many APIs write numbers as strings.
std::optional<double> json_number_or_numeral(const boost::json::value& x) {
  const auto text = if_text(x);
  if (!text)
    return number_of(x);
  const auto result = strings::parse_number<double>(*text);
  return result && std::isfinite(*result) ? result : std::nullopt;
}

probe_finding::value json_metric(const boost::json::value& root, const std::string& name, const std::string& path,
                                 bool is_loose) {
  const auto* field = path == "." ? &root : json_field_at(root, path, is_loose);
  if (field == nullptr)
    return {name, std::nullopt, {}, "the response has no JSON field " + path};
  if (field->is_bool())
    return {name, field->get_bool() ? 1 : 0, "bool", {}};
  if (field->is_array())
    return {name, static_cast<double>(field->get_array().size()), {}, {}};
  auto number = json_number_or_numeral(*field);
  return {name, number, {}, number ? "" : "JSON field " + path + " is not a number or an array"};
}

std::string wrong_status_or_header(const http_expectations& expected, const http_look& response) {
  auto status = *response.status;
  auto accepts = [status](const auto& range) { return range.first <= status && status <= range.second; };
  if (std::ranges::none_of(expected.statuses, accepts))
    return "HTTP " + std::to_string(status);
  for (const auto& [name, text] : expected.headers) {
    auto value = response_header(response, name.c_str());
    if (!value)
      return "the response has no header " + name;
    if (!value->contains(text)) // the value is not quoted: it can be a session cookie
      return "response header " + name + " does not contain \"" + text + "\"";
  }
  return {};
}

} // namespace

void evaluate_response(const http_expectations& expected, const http_look& response, probe_finding& result) {
  result.problem = wrong_status_or_header(expected, response);
  if (!result.problem.empty() || !expected.needs_body())
    return;
  const auto body = decoded_body(response);
  auto needs_json = !expected.json_fields.empty() || !expected.json_metrics.empty();
  boost::json::value root;
  const auto error = needs_json || expected.loose_json
                       ? parse_json(is_utf8(response.body) ? response.body : body, {}, root, max_response_json_depth)
                       : std::nullopt;
  const auto compact = expected.loose_json && !error && root.is_structured() ? json_of(root) : std::string{};
  auto contains = [&](const std::string& text) {
    if (!compact.empty())
      return compact.contains(text);
    // Servers often declare the wrong character set for UTF-8.
    return body.contains(text) || response.body.contains(text);
  };
  if (!contains(expected.text)) {
    result.problem = "the response does not contain \"" + expected.text + "\"";
  } else if (!expected.absent_text.empty() && contains(expected.absent_text)) {
    result.problem = "the response contains \"" + expected.absent_text + "\"";
  } else if (response.truncated && (needs_json || !expected.absent_text.empty())) {
    result.unreachable = true;
    result.problem = "the response is larger than 1 MiB, so absent text and JSON fields cannot be checked";
  } else if (needs_json) {
    result.problem = error ? "the response is not JSON: " + error->message
                           : wrong_json_field(root, expected.json_fields, expected.loose_json);
    for (const auto& [name, path] : expected.json_metrics)
      result.values.push_back(json_metric(root, name, path, expected.loose_json));
  }
}

} // namespace overwatch::monitors
