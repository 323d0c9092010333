#include "runtime/cli/render/table.hpp"

#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr size_t gap = 2;              // spaces between columns
constexpr size_t narrowest_column = 6; // a column is not cut below it
constexpr size_t readable_column = 24; // before one is cut below it, others are left out

void write_line(std::ostream& out, std::string line) {
  line.erase(line.find_last_not_of(' ') + 1);
  out << line << '\n';
}

} // namespace

void table::add(std::vector<cell> cells) {
  cells.resize(columns_.size(), cell{""});
  for (auto& cell : cells)
    cell.text = printable(cell.text);
  rows_.push_back(std::move(cells));
}

std::vector<std::pair<size_t, size_t>> table::layout_for(size_t limit) const {
  std::vector<std::pair<size_t, size_t>> all;
  for (size_t i = 0; i < columns_.size(); ++i) {
    auto width = display_width(columns_[i].title);
    for (const auto& row : rows_)
      width = std::max(width, display_width(row[i].text));
    all.emplace_back(i, width);
  }
  // The width of all of them, each at most `widest` unless it is never cut.
  std::vector<std::pair<size_t, size_t>> shown;
  const auto total = [&](size_t widest) {
    size_t result = 0;
    for (const auto& [i, width] : shown)
      result += gap + (columns_[i].fixed ? width : std::min(width, widest));
    return result - gap;
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](const auto& x, const auto& y) { return columns_[x.first].spare < columns_[y.first].spare; });
  for (const auto& column : all) {
    shown.push_back(column);
    if (limit > 0 && columns_[column.first].spare > 0 && total(readable_column) > limit)
      shown.pop_back();
  }
  std::sort(shown.begin(), shown.end());
  const auto can_shrink = [&](const auto& x) { return !columns_[x.first].fixed && x.second > narrowest_column; };
  while (limit > 0 && total(SIZE_MAX) > limit) {
    const auto widest = std::max_element(shown.begin(), shown.end(), [&](const auto& x, const auto& y) {
      return (can_shrink(x) ? x.second : 0) < (can_shrink(y) ? y.second : 0);
    });
    if (!can_shrink(*widest))
      break;
    --widest->second;
  }
  return shown;
}

void table::print(const console& console) const {
  const auto layout = layout_for(console.width);
  const auto separator = std::string(gap, ' ');
  const auto line_of = [&](auto text_of, auto shade_of) {
    std::string line;
    for (const auto& [i, width] : layout) {
      const auto text = pad(cut(text_of(i), width), width, columns_[i].right_aligned);
      line += (line.empty() ? "" : separator) + paint(console, shade_of(i), text);
    }
    return line;
  };
  write_line(console.out, line_of([&](size_t i) -> const std::string& { return columns_[i].title; },
                                  [](size_t) { return colour::bold; }));
  for (const auto& row : rows_)
    write_line(console.out, line_of([&](size_t i) -> const std::string& { return row[i].text; },
                                    [&](size_t i) { return row[i].shade; }));
}

void fact_list::add(std::string name, std::string_view value, colour shade) {
  if (!value.empty())
    facts_.push_back({std::move(name), printable(value), shade});
}

void fact_list::print(const console& console) const {
  size_t widest = 0;
  for (const auto& fact : facts_)
    widest = std::max(widest, display_width(fact.name));
  const auto indent = widest + gap;
  for (const auto& fact : facts_) {
    const bool wraps = console.width > indent + narrowest_column;
    std::string_view rest = fact.value;
    auto label = paint(console, colour::bold, pad(fact.name, indent));
    while (!rest.empty()) {
      const auto part = wraps ? front_columns(rest, console.width - indent) : rest;
      write_line(console.out, label + paint(console, fact.shade, part));
      rest.remove_prefix(part.size());
      label = std::string(indent, ' ');
    }
  }
}

} // namespace overwatch::cli
