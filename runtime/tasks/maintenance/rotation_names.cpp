#include "runtime/tasks/maintenance/rotation_names.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace overwatch::maintenance {

namespace {

constexpr size_t number_digits = 6;
constexpr ptrdiff_t date_digits = 8; // 20251130

bool has_only(std::string_view text, std::string_view letters) {
  return !text.empty() && text.find_first_not_of(letters) == std::string_view::npos;
}

std::optional<unsigned> number_in(const std::string& digits) {
  if (digits.size() > number_digits || !has_only(digits, "0123456789") || digits.front() == '0')
    return std::nullopt;
  return static_cast<unsigned>(std::stoul(digits));
}

} // namespace

std::optional<rotated_name> parse_rotated(const std::string& name) {
  rotated_name result;
  auto rest = name;
  for (const char* ending : {".zst", ".gz"}) {
    std::string text{ending};
    if (rest.ends_with(text)) {
      result.ending = text;
      rest.resize(rest.size() - text.size());
      break;
    }
  }
  auto dot = rest.rfind('.');
  auto number = dot == std::string::npos || dot == 0 ? std::nullopt : number_in(rest.substr(dot + 1));
  if (!number)
    return std::nullopt;
  result.base = rest.substr(0, dot);
  result.number = *number;
  return result;
}

bool is_archive(const std::string& name) {
  constexpr std::array<std::string_view, 10> packed{".gz", ".zst",  ".xz", ".bz2", ".lz4",
                                                    ".Z",  ".lzma", ".br", ".zip", ".7z"};
  if (std::any_of(packed.begin(), packed.end(), [&](auto ending) { return name.ends_with(ending); }))
    return true;
  auto tail = name.substr(name.find_last_not_of("0123456789-_.") + 1);
  auto digits = std::count_if(tail.begin(), tail.end(), [](char c) { return c >= '0' && c <= '9'; });
  auto dot = tail.rfind('.');
  return digits >= date_digits || (dot != std::string::npos && has_only(tail.substr(dot + 1), "0123456789-_"));
}

std::set<unsigned> numbers_of(const std::string& base, const std::vector<std::string>& names) {
  std::set<unsigned> result;
  for (const auto& name : names)
    if (name.size() > base.size() + 1 && name.compare(0, base.size() + 1, base + ".") == 0) {
      auto end = std::min(name.find('.', base.size() + 1), name.size());
      if (auto number = number_in(name.substr(base.size() + 1, end - base.size() - 1)))
        result.insert(*number);
    }
  return result;
}

unsigned first_place(const std::set<unsigned>& taken) {
  unsigned result = 1;
  while (taken.count(result) != 0)
    ++result;
  return result;
}

std::vector<rotation_step> make_room(std::vector<rotated_name> own, const std::set<unsigned>& taken,
                                     unsigned max_files) {
  std::sort(own.begin(), own.end(), [](const auto& x, const auto& y) { return x.number < y.number; });
  std::vector<rotation_step> steps;
  auto last = first_place(taken);
  for (auto& x : own) {
    auto from = x.text();
    x.number = std::max(x.number, last) + 1;
    while (taken.count(x.number) != 0)
      ++x.number;
    last = x.number;
    auto before = std::distance(taken.begin(), taken.lower_bound(x.number));
    steps.push_back({from, x.number - static_cast<unsigned>(before) > max_files ? std::string{} : x.text()});
  }
  std::reverse(steps.begin(), steps.end());
  return steps;
}

} // namespace overwatch::maintenance
