#include "runtime/importers/crontab/crontab_shell.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <string_view>

namespace overwatch::cli {

namespace {

/// A pipeline or compound command that is not nested in another.
struct shell_step {
  size_t begin = 0;
  size_t end = 0;
  std::string_view after; ///< `&&`, `||`, `;`, `&`, or empty at the end of the line
};

bool is_one_of_words(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// The position after the word that starts at `at`; beyond the text if a quote is not closed.
size_t end_of_shell_word(std::string_view text, size_t at) {
  char quote = '\0';
  for (const auto begin = at; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_redirection =
      (at > begin && (text[at - 1] == '>' || text[at - 1] == '<') && (c == '&' || c == '|')) ||
      text.substr(at, 2) == "&>";
    if (c == '\\' && quote != '\'')
      ++at;
    else if (quote != '\0')
      quote = c == quote ? '\0' : quote;
    else if (c == '\'' || c == '"' || c == '`')
      quote = c;
    else if (std::string_view{" \t;&|()"}.contains(c) && !is_redirection)
      return at;
  }
  return quote == '\0' ? text.size() : text.size() + 1;
}

// How a word changes the depth of nesting.
int nesting_of_shell_word(std::string_view word, bool starts_command) {
  if (word == "]]" || (starts_command && is_one_of_words(word, {"fi", "done", "esac", "}"})))
    return -1;
  return starts_command && is_one_of_words(word, {"if", "for", "while", "until", "case", "{", "[["}) ? 1 : 0;
}

// Empty if the line is not understood.
std::vector<shell_step> split_shell_steps(std::string_view text) {
  std::vector<shell_step> result;
  shell_step step;
  int depth = 0;
  bool starts_command = true;
  for (auto at = text.find_first_not_of(" \t"); at < text.size() && text[at] != '#';
       at = text.find_first_not_of(" \t", at)) {
    auto size = end_of_shell_word(text, at) - at;
    if (size == 0)
      size = is_one_of_words(text.substr(at, 2), {"&&", "||", "|&"}) ? 2 : 1;
    if (at + size > text.size())
      return {};
    const auto token = text.substr(at, size);
    const bool ends_step = is_one_of_words(token, {"&&", "||", ";", "&"});
    if (ends_step && depth == 0) {
      result.push_back({step.begin, step.end, token});
      step = {};
    } else {
      step = {step.end == 0 ? at : step.begin, at + size, {}};
      depth += token == "(" ? 1 : token == ")" ? -1 : nesting_of_shell_word(token, starts_command);
    }
    starts_command =
      ends_step || is_one_of_words(token, {"|", "|&", "("}) ||
      (starts_command && is_one_of_words(token, {"if", "then", "else", "elif", "do", "while", "until", "{", "!"}));
    at += size;
  }
  if (step.end > 0)
    result.push_back(step);
  return depth == 0 ? result : std::vector<shell_step>{};
}

enum class shell_condition : uint8_t {
  none,
  test,   ///< status 1 is false, and a higher one is an error
  lookup, ///< of a program
  other   ///< its failure may or may not be worth an alert
};

shell_condition condition_of_step(const std::string& text) {
  auto words = strings::words(text, " \t");
  const bool is_negated = !words.empty() && words.front() == "!";
  if (is_negated)
    words.erase(words.begin());
  words.resize(std::max<size_t>(words.size(), 2));
  const auto program = words[0].substr(words[0].rfind('/') + 1);
  if (is_one_of_words(program, {"test", "[", "[["}))
    return shell_condition::test;
  if (is_one_of_words(program, {"which", "type", "hash"}) || (program == "command" && words[1] == "-v"))
    return shell_condition::lookup;
  const bool is_query =
    is_one_of_words(program, {"grep", "pgrep", "pidof", "mountpoint", "ping", "cmp", "on_ac_power"}) ||
    (program == "systemctl" && text.contains(" is-"));
  return is_negated || is_query ? shell_condition::other : shell_condition::none;
}

} // namespace

adapted_command adapt_crontab_command(const std::string& command, const std::string& shell) {
  adapted_command result{command, {}};
  auto steps = split_shell_steps(command);
  if (steps.empty())
    return result;
  const auto text_of_step = [&](const shell_step& x) { return command.substr(x.begin, x.end - x.begin); };
  if (std::ranges::any_of(steps, [](const auto& x) { return x.after == "&"; }) && text_of_step(steps.back()) != "wait")
    result.notes.emplace_back("& leaves a program in the background, where its output is discarded and its failure "
                              "raises no alert; a schedule needs no &");
  // Only the last list decides the exit status.
  const auto first = std::find_if(std::next(steps.rbegin()), steps.rend(),
                                  [](const auto& x) { return x.after == ";" || x.after == "&"; });
  steps.erase(steps.begin(), first.base());
  if (steps.size() < 2 || steps.back().after == "&" || steps[steps.size() - 2].after != "&&")
    return result;
  const bool can_rewrite = is_one_of_words(shell.substr(shell.rfind('/') + 1), {"sh", "bash", "dash", "ksh", "zsh"}) &&
                           std::ranges::none_of(steps, [](const auto& x) { return x.after == "||"; });
  for (auto step = std::next(steps.rbegin()); step != steps.rend(); ++step) { // backwards, so that positions stay
    const auto condition = condition_of_step(text_of_step(*step));
    if (condition == shell_condition::none)
      continue;
    if (!can_rewrite || condition == shell_condition::other) {
      result.notes.emplace_back("if a condition in front of && is false, the run fails and raises an alert; to skip "
                                "such runs silently, write `if CONDITION; then PROGRAM; fi`");
      continue;
    }
    result.command.insert(step->end, condition == shell_condition::test ? " || exit $(($? > 1)); }" : " || exit 0; }");
    result.command.insert(step->begin, "{ ");
    result.notes.emplace_back("if the test in front of && is false, the run succeeds without an alert, as in cron");
  }
  return result;
}

bool is_shell_builtin(const std::string& word) {
  return is_one_of_words(word, {"cd",  ".",     ":",     "!",      "source", "exec",  "eval", "command", "export",
                                "set", "unset", "umask", "ulimit", "trap",   "type",  "hash", "time",    "if",
                                "for", "while", "until", "case",   "shopt",  "pushd", "read", "exit"});
}

} // namespace overwatch::cli
