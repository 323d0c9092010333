#pragma once

#include "runtime/cli/render/console.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch::cli {

/// A table for people: aligned columns that fit the console. Cells are made printable when they are added,
/// so task data cannot drive the terminal. When the whole is too wide, columns that matter less are left out, then
/// others give up width, the widest first; what is cut shows as `…`.
class table {
public:
  struct column {
    std::string title;
    bool right_aligned = false;
    bool fixed = false; ///< never cut: ids, numbers
    unsigned spare = 0; ///< left out when there is no room, the highest first; 0: always shown
  };

  explicit table(std::vector<column> columns) : columns_{std::move(columns)} {}

  struct cell {
    cell(std::string_view text, colour shade = colour::plain) : text{text}, shade{shade} {}
    cell(const std::string& text, colour shade = colour::plain) : text{text}, shade{shade} {}
    cell(const char* text, colour shade = colour::plain) : text{text}, shade{shade} {}

    std::string text;
    colour shade;
  };

  /// One cell per column.
  void add(std::vector<cell> cells);

  bool empty() const { return rows_.empty(); }

  /// Titles and rows, each line without trailing spaces.
  void print(const console& console) const;

private:
  /// The columns that are shown, with their widths.
  std::vector<std::pair<size_t, size_t>> layout_for(size_t limit) const;

  std::vector<column> columns_;
  std::vector<std::vector<cell>> rows_;
};

/// `name: value` lines with the values under each other; empty values are left out. A value that is too long
/// for the console goes on in the next line.
class fact_list {
public:
  void add(std::string name, std::string_view value, colour shade = colour::plain);
  void print(const console& console) const;

private:
  struct fact {
    std::string name;
    std::string value;
    colour shade;
  };

  std::vector<fact> facts_;
};

} // namespace overwatch::cli
