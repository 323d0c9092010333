#include "config/settings/env_file.hpp"

#include "config/text/text_file.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace overwatch {

namespace {

constexpr size_t max_env_value_bytes = size_t{128} * 1024; // Linux's limit for one variable
constexpr std::string_view env_name_characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";

// A `#` starts a comment only after whitespace: `a#b` is a value.
std::string_view without_env_comment(std::string_view value) {
  return trim_whitespace(value.substr(0, std::min(value.find(" #"), value.find("\t#"))));
}

bool starts_with_quote(std::string_view text) { return !text.empty() && (text[0] == '"' || text[0] == '\''); }

enum class env_references : uint8_t {
  dotenv, ///< the environment overrides earlier lines, and an unknown variable is empty
  strict  ///< earlier lines override the environment, and an unknown variable is an error
};

class env_parser {
public:
  env_parser(std::string_view text, const std::map<std::string, std::string>& environment, env_references references)
    : rest_{text}, environment_{environment}, references_{references} {}

  env_file parse() {
    while (!rest_.empty()) {
      const auto line = line_;
      if (auto error = parse_assignment(); !error.empty())
        result_.errors.push_back({line, std::move(error)});
      take(current_line().size() + 1);
    }
    return std::move(result_);
  }

private:
  std::string_view current_line() const { return rest_.substr(0, rest_.find('\n')); }

  std::string_view take(size_t bytes) {
    const auto taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    line_ += static_cast<unsigned>(std::count(taken.begin(), taken.end(), '\n'));
    return taken;
  }

  bool at_blank_or_comment() const {
    const auto line = trim_whitespace(current_line());
    return line.empty() || line.front() == '#';
  }

  // Returns the error, if any.
  std::string parse_assignment() {
    if (at_blank_or_comment())
      return {};
    const auto line = line_;
    const auto equals = current_line().find('=');
    auto name = trim_whitespace(current_line().substr(0, equals));
    if (const std::string_view prefix = "export "; name.starts_with(prefix))
      name = trim_whitespace(name.substr(prefix.size()));
    if (equals == std::string_view::npos || name.empty() ||
        name.find_first_not_of(env_name_characters) != std::string_view::npos)
      return "expected NAME=value, or a comment that starts with #";
    take(equals + 1);
    std::string value;
    has_unknown_reference_ = false;
    if (starts_with_quote(trim_whitespace(current_line()))) {
      take(rest_.find_first_of("\"'"));
      auto quoted = take_quoted();
      if (!quoted)
        return "the quote in the value of " + std::string{name} + " is not closed";
      if (!at_blank_or_comment())
        return "the value of " + std::string{name} + " continues after its closing quote";
      value = std::move(*quoted);
    } else {
      value = expand(without_env_comment(current_line()));
    }
    if (has_unknown_reference_ && references_ == env_references::strict)
      return "the value of " + std::string{name} +
             " refers to a variable that is not set; set it, write ${NAME:-default}, or use single quotes";
    if (value.size() > max_env_value_bytes)
      return "the value of " + std::string{name} + " has more than " + std::to_string(max_env_value_bytes) + " bytes";
    result_.variables[std::string{name}] = {std::move(value), line};
    return {};
  }

  std::optional<std::string> take_quoted() {
    constexpr std::string_view escapes = "nrt\"\\";
    constexpr std::string_view escaped = "\n\r\t\"\\";
    const char quote = take(1).front();
    std::string value;
    while (!rest_.empty()) {
      const char c = take(1).front();
      if (c == quote)
        return quote == '"' ? expand(value) : value;
      if (c == '\\' && quote == '"' && rest_.find_first_of(escapes) == 0)
        value += escaped[escapes.find(take(1).front())];
      else
        value += c;
    }
    return std::nullopt;
  }

  std::string expand(std::string_view text) {
    std::string result;
    while (result.size() <= max_env_value_bytes) {
      const auto open = text.find("${");
      const auto close = text.find('}', open);
      if (close == std::string_view::npos)
        break;
      const auto reference = text.substr(open + 2, close - open - 2);
      const auto fallback = reference.find(":-");
      const auto known = value_of_variable(std::string{reference.substr(0, fallback)});
      has_unknown_reference_ = has_unknown_reference_ || (!known && fallback == std::string_view::npos);
      auto value = known.value_or(std::string_view{});
      if (value.empty() && fallback != std::string_view::npos)
        value = reference.substr(fallback + 2);
      result.append(text.substr(0, open)).append(value);
      text.remove_prefix(close + 1);
    }
    return result.append(text);
  }

  std::optional<std::string_view> value_of_variable(const std::string& name) const {
    const auto outer = environment_.find(name);
    const auto earlier = result_.variables.find(name);
    const bool outer_wins =
      references_ == env_references::dotenv && outer != environment_.end() && !outer->second.empty();
    if (earlier != result_.variables.end() && !outer_wins)
      return earlier->second.value;
    if (outer != environment_.end())
      return outer->second;
    return std::nullopt;
  }

  std::string_view rest_;
  unsigned line_ = 1;
  const std::map<std::string, std::string>& environment_;
  env_references references_;
  bool has_unknown_reference_ = false; // in the current value
  env_file result_;
};

std::map<std::string, std::string> read_env_values(const std::string& path,
                                                   const std::map<std::string, std::string>& environment,
                                                   env_references references, std::string& error) {
  constexpr size_t max_bytes = size_t{1024} * 1024;
  const auto content = read_text_file(path, max_bytes);
  auto parsed = env_parser{content.text, environment, references}.parse();
  std::map<std::string, std::string> result;
  for (auto& [name, variable] : parsed.variables)
    result[name] = std::move(variable.value);
  if (!content.error.empty())
    error = quoted_secret_path(path) + ' ' + content.error;
  else if (!parsed.errors.empty())
    error = quoted_secret_path(path) + ", line " + std::to_string(parsed.errors.front().line) + ": " +
            parsed.errors.front().message;
  return result;
}

} // namespace

env_file parse_env_file(std::string_view text, const std::map<std::string, std::string>& environment) {
  return env_parser{text, environment, env_references::dotenv}.parse();
}

std::map<std::string, std::string> read_command_environment(const std::string& path, std::string& error) {
  return read_env_values(path, {}, env_references::dotenv, error);
}

std::map<std::string, std::string> read_command_environment(const std::string& path,
                                                            const std::map<std::string, std::string>& environment,
                                                            std::string& error) {
  return read_env_values(path, environment, env_references::strict, error);
}

std::string_view without_env_syntax(std::string_view value) {
  value = without_env_comment(value);
  const bool is_quoted = value.size() >= 2 && starts_with_quote(value) && value.back() == value.front();
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

} // namespace overwatch
