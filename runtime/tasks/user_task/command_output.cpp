#include "runtime/tasks/user_task/command_output.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/strings.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_output.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/tasks/user_task/result_secrets.hpp"

#include <boost/json.hpp>

namespace overwatch {

namespace {

// A longer line is logged in parts. It cannot be the command's result.
constexpr size_t max_open_bytes = task_limits::result_bytes + 4;

// `literal` is a JSON string with its quotes. A secret may be escaped in it, or printed as it is.
std::string masked_json_string(std::string_view literal, const secret_mask& secrets) {
  const auto written = literal.substr(1, literal.size() - 2);
  boost::json::value parsed;
  const bool has_escapes = written.contains('\\') && !parse_json(literal, {}, parsed);
  const auto text = has_escapes ? if_text(parsed).value_or(written) : written;
  for (const auto form : {text, written})
    if (const auto masked = secrets.hide(form); masked != form)
      return json_of(boost::json::value(masked));
  return std::string{literal};
}

// `json` is valid. Its numbers, names and layout stay as they are.
std::string with_masked_json_strings(std::string_view json, const secret_mask& secrets) {
  std::string result;
  for (auto begin = json.find('"'); begin != std::string_view::npos; begin = json.find('"')) {
    auto end = begin + 1;
    while (json[end] != '"')
      end += json[end] == '\\' ? 2U : 1U;
    const auto literal = json.substr(begin, end + 1 - begin);
    result += json.substr(0, begin);
    json.remove_prefix(end + 1);
    const auto next = json.find_first_not_of(" \t\r");
    const bool is_name = next != std::string_view::npos && json[next] == ':';
    result += is_name ? std::string{literal} : masked_json_string(literal, secrets);
  }
  return result.append(json);
}

} // namespace

std::optional<std::string> command_output::json_result() const {
  const auto line = without_mark(last_output());
  if (boost::json::value value; parse_json(line, {}, value))
    return std::nullopt;
  secret_mask all;
  std::vector<std::string> names; // of the variables whose secrets the line contains
  for (const auto& [name, value] : variables_) {
    secret_mask own;
    for (const auto& secret : secrets_in_result(name, value, line)) {
      own.add(secret);
      all.add(secret);
    }
    if (!own.empty() && (own.finds_quoted_secret(line) || with_masked_json_strings(line, own) != line))
      names.push_back(name);
  }
  if (names.empty())
    return std::string{line};
  auto result = with_masked_json_strings(line, all);
  const auto is_dropped = all.finds_quoted_secret(result); // the secret is JSON itself
  ctx_.log(log_level::warning,
           std::string{is_dropped ? "the result was dropped" : "the result was masked"} +
             ", because it contains a secret from the environment file: " + strings::join(names, ", "));
  return is_dropped ? std::nullopt : std::optional{std::move(result)};
}

void command_output::take(process::stream from, std::string_view bytes) {
  auto& open = open_[static_cast<size_t>(from)].text;
  for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    auto line = bytes.substr(0, end);
    take_part(from, open.empty() ? line : std::string_view{open.append(line)}, true);
    open.clear();
    bytes.remove_prefix(end + 1);
  }
  open.append(bytes);
  while (open.size() > max_open_bytes) {
    auto size = front_bytes(open, task_limits::result_bytes).size();
    if (size == 0) // not UTF-8
      size = task_limits::result_bytes;
    take_part(from, std::string_view{open}.substr(0, size), false);
    open.erase(0, size);
  }
}

void command_output::finish() {
  for (auto from : {process::stream::output, process::stream::error})
    if (!open_[static_cast<size_t>(from)].text.empty())
      take(from, "\n");
}

void command_output::take_part(process::stream from, std::string_view text, bool ends_line) {
  if (ends_line && !text.empty() && text.back() == '\r')
    text.remove_suffix(1);
  auto& logged = open_[static_cast<size_t>(from)].logged;
  if (auto progress = logged == 0 && ends_line ? parse_progress_line(text) : std::nullopt) {
    ctx_.progress(progress->percent, valid_utf8(secrets_.hide(progress->message), task_limits::message_bytes));
    return;
  }
  auto& mask = masks_[static_cast<size_t>(from)];
  std::string masked{mask.feed(text)};
  if (ends_line) { // no secret spans lines
    const auto rest = mask.feed("\n");
    masked += rest.substr(0, rest.size() - 1);
  }
  ctx_.log(from == process::stream::output ? log_level::info : log_level::warning, valid_utf8(masked, masked.size()),
           ends_line ? std::string{} : std::string{continued_line});
  if (logged == 0)
    remember(from, from == process::stream::output ? text : std::string_view{masked});
  else if (from == process::stream::output)
    last_output_size_ += text.size();
  logged = ends_line ? 0 : logged + text.size();
}

void command_output::remember(process::stream from, std::string_view text) {
  text = strings::trim(text, " \t");
  if (text.empty())
    return;
  if (from == process::stream::output) {
    last_output_.assign(text.substr(0, task_limits::result_bytes));
    last_output_size_ = text.size();
  } else {
    last_error_.assign(text.substr(0, task_limits::message_bytes / 4)); // a sentence goes around it
  }
}

} // namespace overwatch
