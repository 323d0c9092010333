#include "tests/tidy/rules.hpp"

#include <regex>

namespace overwatch::tidy {

namespace {

constexpr int last_old_format = 16;

/// The constants of `format.hpp` that name such a format, as alternatives of a regular expression.
std::string old_format_names(const files& tree) {
  const std::regex constant{R"(uint32_t (\w+_format) = (\d+);)"};
  std::string names;
  for (const auto& file : tree)
    for (size_t i = 0; file.path == "actors/state/values/format.hpp" && i < file.lines.size(); ++i)
      if (std::smatch x; std::regex_search(file.lines[i], x, constant) && std::stoi(x[2]) <= last_old_format &&
                         x[1] != "newest_format" && x[1] != "oldest_served_format")
        names += (names.empty() ? "" : "|") + x[1].str();
  return names;
}

} // namespace

findings old_formats(const files& tree) {
  const auto names = old_format_names(tree);
  if (names.empty())
    return {{"actors/state/values/format.hpp", 0, "has no format up to 16; update this rule if they have moved"}};
  // A name, or a comparison of a format with a number from 2 to 16. The number 1 also stands for a backup that
  // does not state its format.
  const std::regex use{"\\b(" + names + R"()\b|\bformat(_|\(\)|_of\(\w*\))? *([<>]=?|[=!]=) *([2-9]|1[0-6])\b)"};
  findings result;
  for (const auto& file : tree) {
    if (!is_cpp(file) || is_below(file.path, "actors/state") || is_below(file.path, "tests"))
      continue;
    for (size_t i = 0; i < file.lines.size(); ++i)
      if (std::smatch x; file.lines[i].contains("format") && std::regex_search(file.lines[i], x, use))
        result.push_back(
          {file.path, i + 1, x.str() + ": no node leads or serves in a format before 16; assume that format"});
  }
  return result;
}

} // namespace overwatch::tidy
