#include "config/vehicles/pid_file.hpp"

#include "config/text/csv.hpp"
#include "config/text/encoding.hpp"
#include "config/text/text_file.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <deque>
#include <filesystem>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

namespace overwatch::vehicles {

namespace {

constexpr size_t max_pid_name_bytes = 100;
constexpr size_t max_pid_unit_bytes = 32;
constexpr size_t max_sibling_files = 64;

struct pid_cell {
  std::string text;    // trimmed, without quotes
  size_t position = 0; // of the text in its file
};

using pid_cells = std::vector<pid_cell>;

char pid_separator_of(std::string_view text) {
  constexpr std::string_view candidates = ",;\t|";
  return *std::ranges::max_element(candidates, [&](char a, char b) {
    return std::count(text.begin(), text.end(), a) < std::count(text.begin(), text.end(), b);
  });
}

// Moves `at` past the row. Quotes that do not enclose a whole cell are ordinary characters.
pid_cells read_pid_row(std::string_view text, char separator, size_t& at) {
  const auto next = [&] { return at < text.size() ? static_cast<unsigned char>(text[at++]) : -1; };
  pid_cells result;
  for (auto end = csv_end::separator; end == csv_end::separator;) {
    const auto start = std::min(text.find_first_not_of(' ', at), text.size());
    csv_cell cell;
    at = start;
    end = read_csv_cell(next, separator, csv_quotes::enclose, cell);
    if (end == csv_end::text_after_quote || end == csv_end::unclosed_quote) {
      cell = {};
      at = start;
      end = read_csv_cell(next, separator, csv_quotes::literal, cell);
    }
    result.push_back({std::string{trim_whitespace(cell.text)}, cell.quoted ? start + 1 : start});
  }
  return result;
}

// Lower-case ASCII letters and digits, with `between` in place of everything else.
std::string pid_words(std::string_view text, std::string_view between) {
  std::string result;
  auto is_gap = false;
  for (const unsigned char c : text) {
    if (c < 0x80 && std::isalnum(c) != 0)
      result.append(is_gap && !result.empty() ? between : "").push_back(static_cast<char>(std::tolower(c)));
    is_gap = c >= 0x80 || std::isalnum(c) == 0;
  }
  return result;
}

// `battery_current` for `000_Battery Current`: the digits only sort Torque's menus.
std::string pid_name_of(std::string_view title) {
  const auto digits = title.find_first_not_of("0123456789");
  return pid_words(digits != std::string_view::npos && title[digits] == '_' ? title.substr(digits) : title, "_");
}

// A value for a message: short, and on one line.
std::string quoted_pid_text(std::string_view text) {
  constexpr size_t max_shown = 60;
  std::string result;
  while (!text.empty() && result.size() < max_shown) {
    const auto size = character_size(text);
    result += size == 0 || static_cast<unsigned char>(text[0]) < ' ' ? " " : text.substr(0, size);
    text.remove_prefix(std::max<size_t>(size, 1));
  }
  return "`" + result + (text.empty() ? "`" : "...`");
}

/// The columns that are used, and where a file has them.
class pid_columns {
public:
  enum column : uint8_t { name, short_name, request, formula, unit, header, start, count };

  static constexpr std::array<std::string_view, count> titles{"Name",  "ShortName", "ModeAndPID",     "Equation",
                                                              "Units", "Header",    "startDiagnostic"};

  /// Adopts the order of a header row. Returns false for any other row.
  bool take_titles(const pid_cells& row) {
    static const std::map<std::string, column> known{
      {"name", name},       {"longname", name},    {"shortname", short_name}, {"modeandpid", request}, {"pid", request},
      {"request", request}, {"equation", formula}, {"formula", formula},      {"units", unit},         {"unit", unit},
      {"header", header},   {"obdheader", header}, {"startdiagnostic", start}};
    std::array<size_t, count> found{};
    found.fill(absent);
    for (size_t i = row.size(); i-- > 0;)
      if (const auto title = known.find(pid_words(row[i].text, "")); title != known.end())
        found[title->second] = i;
    if (found[name] == absent || (found[formula] == absent && found[request] == absent))
      return false;
    places_ = found;
    return true;
  }

  pid_cell cell(const pid_cells& row, column which) const {
    return places_[which] < row.size() ? row[places_[which]] : pid_cell{{}, row.back().position};
  }

private:
  static constexpr size_t absent = SIZE_MAX;

  std::array<size_t, count> places_{0, 1, 2, 3, 6, 7, absent}; // Torque's order
};

struct pid_row {
  enum class status : uint8_t { unresolved, resolving, usable, skipped };

  size_t file = 0;
  std::array<pid_cell, pid_columns::count> cells;
  custom_pid pid;
  status state = status::unresolved;
};

std::vector<std::string> csv_files_in(const std::filesystem::path& directory) {
  std::vector<std::string> result;
  std::error_code failed;
  for (std::filesystem::directory_iterator i{directory, failed}, end; !failed && i != end; i.increment(failed))
    if (std::error_code ignored; pid_words(i->path().extension().string(), "") == "csv" && i->is_regular_file(ignored))
      result.push_back(i->path().string());
  std::ranges::sort(result);
  result.resize(std::min(result.size(), max_sibling_files));
  return result;
}

class pid_reader {
public:
  pid_reader(const std::vector<pid_source>& files, bool reads_siblings)
    : files_{files.begin(), files.end()}, reads_siblings_{reads_siblings} {}

  pid_set run() {
    for (size_t file = 0; file < files_.size(); ++file)
      read_rows(file);
    for (size_t i = 0; i < rows_.size(); ++i)
      resolve(i);
    std::vector<size_t> places;
    for (auto& row : rows_) {
      places.push_back(result_.pids.size());
      if (row.state == status::usable)
        result_.pids.push_back(std::move(row.pid));
    }
    for (auto& pid : result_.pids)
      for (auto& input : pid.inputs)
        input.index = places[input.index];
    std::ranges::sort(warnings_);
    for (auto& [file, position, message] : warnings_)
      result_.warnings.push_back(location(file, position) + ": " + message);
    return std::move(result_);
  }

private:
  using status = pid_row::status;
  using column = pid_columns::column;

  std::string location(size_t file, size_t position) const {
    const auto before = std::string_view{files_[file].text}.substr(0, position);
    const auto line = before.substr(before.rfind('\n') + 1);
    const auto characters = std::count_if(line.begin(), line.end(), [](char c) { return (c & 0xC0) != 0x80; });
    return files_[file].path + ':' + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) + ':' +
           std::to_string(characters + 1);
  }

  void warn(const pid_row& row, column which, const std::string& message, size_t offset = 0) {
    const auto& cell = row.cells[which];
    warnings_.emplace_back(row.file, cell.position + offset,
                           std::string{pid_columns::titles[which]} + ' ' +
                             (cell.text.empty() ? "is empty" : quoted_pid_text(cell.text)) + ": " + message);
  }

  void skip(pid_row& row, column which, const std::string& message, size_t offset = 0) {
    warn(row, which, message + ". The row is skipped", offset);
    row.state = status::skipped;
  }

  /// Not yet parsed. It stops after one row more than a vehicle can have.
  std::vector<pid_row> rows_of(size_t file) const {
    const std::string_view text = files_[file].text;
    const auto separator = pid_separator_of(text);
    std::vector<pid_row> result;
    pid_columns columns;
    for (size_t at = 0; at < text.size() && result.size() <= pid_set::max_rows;) {
      const auto cells = read_pid_row(text, separator, at);
      if (cells.front().text.starts_with("#") || columns.take_titles(cells))
        continue;
      pid_row row;
      row.file = file;
      for (size_t i = 0; i < row.cells.size(); ++i)
        row.cells[i] = columns.cell(cells, static_cast<column>(i));
      if (!row.cells[column::request].text.empty() || !row.cells[column::formula].text.empty())
        result.push_back(std::move(row)); // else it is a title, a credit or a blank line
    }
    return result;
  }

  bool add_row(pid_row row) {
    if (rows_.size() == pid_set::max_rows) {
      result_.errors.push_back(location(row.file, row.cells[column::name].position) + ": a vehicle can have at most " +
                               std::to_string(pid_set::max_rows) + " PIDs: remove rows that you do not need");
      return false;
    }
    parse(row);
    rows_.push_back(std::move(row));
    return true;
  }

  void read_rows(size_t file) {
    auto rows = rows_of(file);
    for (auto& row : rows)
      if (!add_row(std::move(row)))
        return;
    if (rows.empty())
      result_.errors.push_back(files_[file].path +
                               " defines no PID: write one per line, with the columns "
                               "Name,ShortName,ModeAndPID,Equation,Min Value,Max Value,Units,Header");
  }

  /// The rows of all CSV files in the directory of `file`.
  const std::vector<pid_row>& sibling_rows(size_t file) {
    const auto directory = std::filesystem::path{files_[file].path}.parent_path();
    const auto [place, is_new] = siblings_.try_emplace(directory.string());
    if (!is_new || !reads_siblings_)
      return place->second;
    for (const auto& path : csv_files_in(directory.empty() ? "." : directory)) {
      const auto shown = directory.empty() ? path.substr(2) : path;
      auto content = read_text_file(path, pid_set::max_file_bytes);
      if (!content.error.empty()) {
        result_.warnings.push_back(shown + ": no references are looked up in this file, because it " + content.error);
        continue;
      }
      files_.push_back({shown, std::move(content.text)});
      for (auto& row : rows_of(files_.size() - 1))
        place->second.push_back(std::move(row));
    }
    return place->second;
  }

  /// The different definitions of a name beside `file`.
  std::vector<const pid_row*> sibling_candidates(size_t file, const std::string& title) {
    const auto name = pid_name_of(title);
    std::vector<const pid_row*> found;
    for (const auto& row : sibling_rows(file)) {
      const auto is_same = [&](const pid_row* other) {
        const auto same = [&](column x) { return row.cells[x].text == other->cells[x].text; };
        return same(column::request) && same(column::formula) && same(column::header);
      };
      if (!name.empty() && found.size() < 2 && pid_name_of(row.cells[column::name].text) == name &&
          std::ranges::none_of(found, is_same))
        found.push_back(&row);
    }
    return found;
  }

  void parse(pid_row& row) {
    const auto text = [&](column which) -> const std::string& { return row.cells[which].text; };
    auto& pid = row.pid;
    pid.description = text(column::name);
    auto name = pid_name_of(pid.description);
    const auto non_ascii =
      std::count_if(pid.description.begin(), pid.description.end(), [](char c) { return (c & 0x80) != 0; });
    if (static_cast<size_t>(non_ascii) > name.size()) // written in another script
      name = pid_name_of(text(column::short_name));
    name = name.empty() ? pid_name_of(pid.description) : name;
    if (name.empty() || name.size() > max_pid_name_bytes)
      return skip(row, column::name, "use 1 to " + std::to_string(max_pid_name_bytes) + " ASCII letters and digits");
    pid.name = std::string{custom_value_prefix} + name;
    for (const auto& other : rows_)
      if (other.pid.name == pid.name && other.state != status::skipped)
        return skip(row, column::name,
                    pid.name + " is already defined at " + location(other.file, other.cells[column::name].position) +
                      ": rename one of them");
    if (const auto error = pid.formula.parse(text(column::formula)))
      return skip(row, column::formula, error->message, error->position);
    for (const auto& warning : pid.formula.warnings())
      warn(row, column::formula, warning.message, warning.position);
    pid.unit = text(column::unit) == "°C" || text(column::unit) == "degC" ? "C" : text(column::unit);
    const auto is_number =
      !pid.unit.empty() && pid.unit != "-" && pid.unit.find_first_not_of("-.0123456789") == std::string::npos;
    if (is_number || pid.unit.size() > max_pid_unit_bytes || pid.unit.contains('\n'))
      return skip(row, column::unit,
                  "write a unit such as kW; if the columns have shifted, quote the values that contain a separator");
    if (pid.formula.needed_bytes() == 0)
      return; // Torque's files repeat some request here, which need not be sent
    if (const auto error = parse_pid_request(text(column::request), pid.request); !error.empty())
      return skip(row, column::request, error);
    if (const auto error = parse_ecu_header(text(column::header), pid.header); !error.empty())
      return skip(row, column::header, error);
    if (!text(column::start).empty())
      warn(row, column::start, "it is never sent, because it may change the vehicle; the ECU may reject the request");
  }

  /// The rows that a reference may mean: usable ones, or else skipped ones.
  std::vector<size_t> candidates(const pid_formula::reference& x) const {
    std::vector<uint8_t> request;
    if (x.is_request && !parse_pid_request(x.text, request).empty())
      return {};
    const auto name = std::string{custom_value_prefix} + pid_name_of(x.text);
    const auto find = [&](auto matches) {
      std::vector<size_t> found;
      for (size_t i = 0; i < rows_.size(); ++i)
        if (matches(rows_[i]))
          found.push_back(i);
      std::vector<size_t> usable;
      std::copy_if(found.begin(), found.end(), std::back_inserter(usable),
                   [&](size_t i) { return rows_[i].state != status::skipped; });
      found.resize(std::min<size_t>(found.size(), 1));
      return usable.empty() ? found : usable;
    };
    if (x.is_request)
      return find([&](const pid_row& row) { return row.pid.request == request; });
    auto found = find([&](const pid_row& row) { return row.pid.description == x.text; });
    if (found.empty())
      found = find([&](const pid_row& row) { return row.pid.name == name || row.pid.name == x.text; });
    if (found.empty() && !x.text.empty())
      found = find([&](const pid_row& row) { return row.cells[column::short_name].text == x.text; });
    return found;
  }

  void resolve(size_t index) {
    auto& row = rows_[index];
    if (row.state != status::unresolved)
      return;
    row.state = status::resolving;
    for (const auto& x : row.pid.formula.references()) {
      std::vector<uint8_t> standard;
      if (x.is_request && parse_pid_request(x.text.size() == 2 ? "01" + x.text : x.text, standard).empty() &&
          standard.size() == 2 && standard[0] == 0x01) {
        row.pid.inputs.push_back({standard[1], 0});
        continue;
      }
      auto found = candidates(x);
      const auto fail = [&](const std::string& why) {
        skip(row, column::formula, quoted_pid_text(x.text) + why, x.position);
      };
      if (found.empty() && !x.is_request) {
        const auto beside = sibling_candidates(row.file, x.text);
        if (beside.size() > 1)
          return fail(" has different definitions in " + files_[beside[0]->file].path + " and " +
                      files_[beside[1]->file].path + ": add the file that fits the vehicle");
        if (!beside.empty() && add_row(*beside.front()))
          found.push_back(rows_.size() - 1);
      }
      if (found.empty())
        return fail(" is not defined: add the file that defines it, or refer to a standard PID as in [0D]");
      if (found.size() > 1)
        return fail(" matches several rows: refer to one by its full name, as in val{NAME}");
      resolve(found.front());
      if (rows_[found.front()].state == status::resolving)
        return fail(" depends on this row: remove the circular reference");
      if (rows_[found.front()].state == status::skipped)
        return fail(" was skipped: fix that row first");
      row.pid.inputs.push_back({std::nullopt, found.front()});
    }
    row.state = status::usable;
  }

  std::deque<pid_source> files_; // those that were named, then their siblings
  bool reads_siblings_;
  std::map<std::string, std::vector<pid_row>> siblings_;          // by directory
  std::deque<pid_row> rows_;                                      // grows while references to its rows are in use
  std::vector<std::tuple<size_t, size_t, std::string>> warnings_; // file, position, message
  pid_set result_;
};

} // namespace

pid_set parse_pid_files(const std::vector<pid_source>& files) { return pid_reader{files, false}.run(); }

pid_set read_pid_files(const std::vector<std::string>& paths) {
  std::vector<pid_source> files;
  std::vector<std::string> errors;
  for (const auto& path : paths) {
    if (auto file = read_text_file(path, pid_set::max_file_bytes); file.error.empty())
      files.push_back({path, std::move(file.text)});
    else
      errors.push_back(path + ' ' + file.error);
  }
  auto result = pid_reader{files, true}.run();
  result.errors.insert(result.errors.begin(), errors.begin(), errors.end());
  return result;
}

} // namespace overwatch::vehicles
