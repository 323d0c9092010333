#include "runtime/importers/crontab/crontab.hpp"

#include "config/settings/document.hpp"
#include "config/text/text_file.hpp"
#include "runtime/importers/crontab/crontab_times.hpp"

#include <algorithm>
#include <functional>
#include <optional>

namespace overwatch::cli {

namespace {

constexpr size_t bytes_around_variable = 12; // indentation, `=`, quotes and the line ending
constexpr std::string_view crontab_blanks = " \t";
constexpr std::array<std::string_view, 8> crontab_nicknames{"@reboot", "@yearly", "@annually", "@monthly",
                                                            "@weekly", "@daily",  "@midnight", "@hourly"};

void skip_crontab_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(crontab_blanks), text.size()));
}

// A quoted string, or the text up to one of `ends`. Nothing if the quote is not closed. There are no escapes.
std::optional<std::string_view> take_crontab_string(std::string_view& text, std::string_view ends) {
  const bool quoted = !text.empty() && (text.front() == '"' || text.front() == '\'');
  const auto end = quoted ? text.find(text.front(), 1) : std::min(text.find_first_of(ends), text.size());
  if (end == std::string_view::npos)
    return std::nullopt;
  const auto result = quoted ? text.substr(1, end - 1) : text.substr(0, end);
  text.remove_prefix(quoted ? end + 1 : end);
  skip_crontab_blanks(text);
  return result;
}

// Every further unescaped `%` is a line ending, and the last line gets one.
std::string crontab_input(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escapes = text[i] == '\\' && i + 1 < text.size();
    if (escapes && text[i + 1] == '%')
      result += text[++i];
    else
      result += text[i] == '%' ? '\n' : text[i];
  }
  if (!result.empty() && result.back() != '\n')
    result += '\n';
  return result;
}

class crontab_parser {
public:
  explicit crontab_parser(bool has_users) : has_users_{has_users} {}

  crontab run(std::string_view text) {
    while (!text.empty()) {
      auto line = text.substr(0, text.find('\n'));
      text.remove_prefix(std::min(line.size() + 1, text.size()));
      ++line_;
      notes_.clear();
      skip_crontab_blanks(line);
      if (const auto visible = trim_whitespace(line); visible.empty() || visible.front() == '#')
        continue;
      auto error = read_line(line);
      if (line.contains("\u00A0")) {
        const std::string cause = "the line has a no-break space, which cron does not read as a space: retype it";
        notes_.push_back(cause);
        if (!error.empty())
          error.insert(0, cause + ". As written: ");
      }
      if (!error.empty())
        result_.errors.push_back({line_, std::move(error)});
      else
        for (auto& note : notes_)
          result_.notes.push_back({line_, std::move(note)});
    }
    return std::move(result_);
  }

private:
  // This and the other `read_` functions return the error, if any.
  std::string read_line(std::string_view line) {
    auto rest = line;
    const auto name = take_crontab_string(rest, " \t=");
    if (name && !name->empty() && !name->contains('=') && rest.starts_with("="))
      return read_variable(std::string{*name}, rest.substr(1));
    if (name == "export")
      return "cron has no `export`: write NAME=value";
    if (line.find_first_of("0123456789*@~-") != 0 && static_cast<unsigned char>(line.front()) < 0x80)
      return "expected five time fields and a command, NAME=value, or a comment that starts with #";
    return read_entry(line);
  }

  std::string read_variable(const std::string& name, std::string_view rest) {
    if (std::ranges::any_of(name, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
      return "the variable's name has a non-ASCII character, such as a no-break space: retype it";
    skip_crontab_blanks(rest);
    rest = rest.substr(0, rest.find_last_not_of(crontab_blanks) + 1);
    const auto value = take_crontab_string(rest, "");
    if (!value)
      return "the quote in the value of " + name + " is not closed";
    if (!rest.empty())
      return "the value of " + name + " continues after its closing quote; a comment needs a line of its own";
    if (value->contains('$') && name == "PATH")
      notes_.emplace_back("cron does not expand variables in PATH, and neither does the import");
    else if (value->contains(" #"))
      notes_.push_back("the # and the text after it are part of the value of " + name + ", as in cron");
    auto [variable, is_new] = variables_.try_emplace(name);
    variable_bytes_ += (is_new ? name.size() + bytes_around_variable : 0) + value->size();
    variable_bytes_ -= variable->second.value.size();
    variable->second = {std::string{*value}, line_};
    return {};
  }

  std::string read_entry(std::string_view rest) {
    if (result_.entries.size() == max_crontab_entries)
      return "a crontab may have at most " + std::to_string(max_crontab_entries) + " commands: split the file";
    if (copied_bytes_ + variable_bytes_ > config_limits::file_bytes)
      return "each command gets a copy of the variables above it, and together they exceed " +
             std::to_string(config_limits::file_bytes) + " bytes: split the file";
    crontab_entry entry;
    entry.line = line_;
    if (rest.front() == '-') // cronie: do not log the run
      rest.remove_prefix(1);
    if (auto error = read_times(rest, entry.cron); !error.empty())
      return error;
    if (has_users_)
      entry.user = take_crontab_word(rest);
    if (auto after = rest; take_crontab_word(after) == "-n") // cronie: mail only on failure, which is what alerts do
      rest = after;
    if (auto error = read_command(rest, entry); !error.empty())
      return error;
    entry.variables = variables_;
    copied_bytes_ += variable_bytes_;
    result_.entries.push_back(std::move(entry));
    return {};
  }

  std::string read_times(std::string_view& rest, std::string& cron) {
    if (rest.starts_with("@")) {
      cron = take_crontab_word(rest);
      if (std::ranges::find(crontab_nicknames, cron) != crontab_nicknames.end())
        return {};
      return "unknown nickname: cron has @reboot, @yearly, @annually, @monthly, @weekly, @daily, @midnight and "
             "@hourly, in lower case and followed by a space";
    }
    const auto seed = std::hash<std::string_view>{}(rest.substr(0, rest.find_last_not_of(crontab_blanks) + 1));
    std::array<std::string_view, 5> fields;
    for (auto& field : fields) {
      field = take_crontab_word(rest);
      if (std::ranges::any_of(field, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
        return "the time fields have a non-ASCII character, such as a no-break space or a long dash: retype them";
    }
    if (fields.back().empty())
      return "expected five time fields and a command";
    if (rest.find_first_of("*?") == 0)
      return "there are more than five time fields; cron has none for seconds or years";
    auto times = convert_crontab_times(fields, seed);
    cron = std::move(times.cron);
    notes_ = std::move(times.notes);
    return times.error;
  }

  std::string read_command(std::string_view text, crontab_entry& entry) {
    bool has_double_backslash = false;
    size_t i = 0;
    for (; i < text.size() && text[i] != '%'; ++i) {
      if (text[i] == '\\' && i + 1 == text.size())
        return "the line ends with a backslash, but cron does not continue lines: join them";
      if (text[i] == '\\' && (text[i + 1] == '%' || text[i + 1] == '\\'))
        has_double_backslash |= text[++i] == '\\';
      entry.command += text[i];
    }
    if (trim_whitespace(entry.command).empty())
      return has_users_ ? "expected a user name and a command after the times" : "the command is missing";
    if (has_double_backslash)
      notes_.emplace_back("\\\\ becomes one backslash, as in Debian's cron; cronie keeps both");
    if (i < text.size()) {
      entry.input = crontab_input(text.substr(i + 1));
      notes_.emplace_back("the command ends at the first %, and the rest is its input, as in cron; \\% is a literal %");
    }
    return {};
  }

  bool has_users_;
  unsigned line_ = 0;
  std::vector<std::string> notes_; // of this line
  std::map<std::string, crontab_variable> variables_;
  size_t variable_bytes_ = 0; // that one command needs for them in a configuration file
  size_t copied_bytes_ = 0;   // that all commands so far need
  crontab result_;
};

} // namespace

std::string_view take_crontab_word(std::string_view& text) {
  const auto word = text.substr(0, text.find_first_of(crontab_blanks));
  text.remove_prefix(word.size());
  skip_crontab_blanks(text);
  return word;
}

crontab parse_crontab(std::string_view text, bool has_users) { return crontab_parser{has_users}.run(text); }

} // namespace overwatch::cli
