#include "runtime/importers/import/import_report.hpp"

#include "runtime/importers/import/log_shelf.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <array>
#include <boost/json.hpp>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr size_t refusals_shown = 20;
constexpr std::array<const char*, 4> shown_statuses{"completed", "failed", "cancelled", "pending"};

bool lacks_parent(const boost::json::value& error) {
  const auto& errors = list_of(error, "errors");
  return !errors.empty() && text_of(errors.front(), "field").rfind("/depends_on/", 0) == 0;
}

} // namespace

void import_report::add(const boost::json::value& answer, const std::vector<shown_task>& tasks,
                        std::set<uint64_t>* orphans) {
  size_t index = 0;
  for (const auto& task : list_of(answer, "tasks")) {
    const auto& shown = tasks.at(std::min(index++, tasks.size() - 1));
    const auto* error = find_field(task, "error");
    if (error != nullptr && orphans != nullptr && lacks_parent(*error)) {
      orphans->insert(shown.number);
      continue;
    }
    ++tasks_;
    lines_without_task_ -= std::min(lines_without_task_, shown.log_lines); // a task may occur twice
    if (error != nullptr) {
      ++refused_;
      if (refusals_.size() < refusals_shown)
        refusals_.push_back({shown.place, text_of(*error, "message")});
      continue;
    }
    auto& system = systems_[text_of(task, "from")];
    ++system.tasks;
    if (is_true(task, "existing")) {
      ++system.known;
      lines_of_existing_ += shown.log_lines;
    } else {
      ++fresh_;
      lines_over_limit_ += shown.log_lines - std::min<uint64_t>(shown.log_lines, log_shelf::lines_kept);
      ++system.statuses[text_of(task, "status")];
    }
  }
}

void import_report::print(const console& console) const {
  table rows{{{"FROM", false, true},
              {"TASKS", true, true},
              {"HERE ALREADY", true, true},
              {"COMPLETED", true, true},
              {"FAILED", true, true},
              {"CANCELLED", true, true},
              {"TO RUN HERE", true, true}}};
  for (const auto& [name, system] : systems_) {
    std::vector<table::cell> cells{name, format_count(system.tasks), format_count(system.known)};
    for (const auto* status : shown_statuses) {
      const auto found = system.statuses.find(status);
      cells.emplace_back(format_count(found == system.statuses.end() ? 0 : found->second));
    }
    rows.add(std::move(cells));
  }
  if (!rows.empty())
    rows.print(console);
  print_refusals(console);
  const auto print_skipped = [&](uint64_t lines, const std::string& reason) {
    if (lines > 0)
      console.out << paint(console, colour::yellow, "skipped") << "  " << format_count(lines)
                  << (lines == 1 ? " log line: " : " log lines: ") << reason << '\n';
  };
  print_skipped(lines_of_existing_, "an import does not change an existing task. To add a missing log, delete the task "
                                    "and import it again with its log");
  print_skipped(lines_without_task_, "the task is in none of the files. Pass tasks and logs in one command");
  print_skipped(lines_over_limit_,
                "only the newest " + std::to_string(log_shelf::lines_kept) + " lines of a task are imported");
}

void import_report::print_refusals(const console& console) const {
  for (const auto& [place, reason] : refusals_)
    console.out << paint(console, colour::red, "refused") << "  " << place << ": " << printable(reason) << '\n';
  if (refused_ > refusals_.size())
    console.out << "         and " << format_count(refused_ - refusals_.size()) << " more\n";
}

boost::json::value import_report::to_json() const {
  boost::json::object systems;
  for (const auto& [name, system] : systems_) {
    boost::json::object shown{{"tasks", system.tasks}, {"existing", system.known}};
    for (const auto* status : shown_statuses) {
      const auto found = system.statuses.find(status);
      shown[status] = found == system.statuses.end() ? 0 : found->second;
    }
    systems[name] = std::move(shown);
  }
  boost::json::array refusals;
  for (const auto& [place, reason] : refusals_)
    refusals.push_back(boost::json::object{{"place", place}, {"reason", reason}});
  return boost::json::object{{"tasks", tasks_},
                             {"accepted", fresh_},
                             {"existing", tasks_ - fresh_ - refused_},
                             {"refused", refused_},
                             {"refusals", std::move(refusals)},
                             {"skipped_log_lines", boost::json::object{{"task_exists", lines_of_existing_},
                                                                       {"task_missing", lines_without_task_},
                                                                       {"over_limit", lines_over_limit_}}},
                             {"from", std::move(systems)}};
}

} // namespace overwatch::cli
