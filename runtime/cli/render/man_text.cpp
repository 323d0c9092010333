#include "runtime/cli/render/man_text.hpp"

#include <sstream>

namespace overwatch::cli {

namespace {

// Where a line begins with one of these, it would be a command.
std::string as_line(std::string text) {
  const bool is_command = !text.empty() && (text.front() == '.' || text.front() == '\'');
  return (is_command ? "\\&" : "") + std::move(text) + '\n';
}

} // namespace

std::string man_text(std::string_view text) {
  std::string result;
  for (const char c : text) {
    switch (c) {
    case '\\':
      result += "\\e";
      break;
    case '-':
      result += "\\-"; // else it may be shown as a hyphen, which no shell takes
      break;
    case '\'':
      result += "\\(aq";
      break;
    case '`':
      result += "\\(ga";
      break;
    case '^':
      result += "\\(ha";
      break;
    case '~':
      result += "\\(ti";
      break;
    default:
      result += c;
    }
  }
  return result;
}

std::string man_bold(std::string_view text) { return "\\fB" + man_text(text) + "\\fR"; }

std::string man_sentence(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const auto open = text.find('`');
    const auto close = open == std::string_view::npos ? open : text.find('`', open + 1);
    if (close == std::string_view::npos)
      return result + man_text(text);
    result += man_text(text.substr(0, open)) + man_bold(text.substr(open + 1, close - open - 1));
    text.remove_prefix(close + 1);
  }
  return result;
}

std::string man_paragraphs(std::string_view text) {
  std::string result;
  bool as_it_is = false;
  std::istringstream lines{std::string{text}};
  for (std::string line; std::getline(lines, line);) {
    const bool indented = !line.empty() && line.front() == ' ';
    if (indented != as_it_is)
      result += indented ? ".RS 2\n.EX\n" : ".EE\n.RE\n";
    as_it_is = indented;
    if (line.empty())
      result += ".PP\n";
    else
      result +=
        as_line(indented ? man_text(line.substr(line.find_first_not_of(' ') >= 2 ? 2 : 1)) : man_sentence(line));
  }
  return result + (as_it_is ? ".EE\n.RE\n" : "");
}

} // namespace overwatch::cli
