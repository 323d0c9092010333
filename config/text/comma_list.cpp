#include "config/text/comma_list.hpp"

namespace overwatch {

std::vector<std::string> split_comma_list(std::string_view text) {
  std::vector<std::string> elements(1);
  char previous = 0;
  for (const char c : text) {
    if (c != ',')
      elements.back() += c;
    else if (previous == '\\')
      elements.back().back() = ',';
    else if (!elements.back().empty())
      elements.emplace_back();
    previous = c;
  }
  if (elements.back().empty())
    elements.pop_back();
  return elements;
}

std::string escape_commas(std::string_view element) {
  std::string result;
  for (const char c : element) {
    if (c == ',')
      result += '\\';
    result += c;
  }
  return result;
}

} // namespace overwatch
