#include "runtime/cli/views/backup_view.hpp"

#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <ostream>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr size_t problems_shown = 20;
constexpr size_t plans_shown = 100; // of a dry run

// A node of an earlier release may not report `complete`.
bool is_incomplete_backup(const json::value& backup) {
  return find_field(backup, "missing") != nullptr ||
         (find_field(backup, "complete") != nullptr && !is_true(backup, "complete"));
}

std::string flaws_of(const json::value& backup) {
  std::string result;
  for (const auto& part : list_of(backup, "missing"))
    result += (result.empty() ? "INCOMPLETE without " : " and ") + text_of(part);
  if (result.empty() && is_incomplete_backup(backup))
    result = "INCOMPLETE";
  for (const char* name : {"unreadable", "vanished", "changed"})
    if (const auto count = count_of(backup, name); count > 0)
      result += (result.empty() ? "" : ", ") + std::to_string(count) + " " + name;
  if (find_field(backup, "read_bytes") != nullptr && count_of(backup, "files") + count_of(backup, "others") == 0)
    result += result.empty() ? "empty" : ", empty";
  return is_true(backup, "damaged") ? "damaged" : result;
}

colour colour_of_flaws(const json::value& backup) {
  return is_true(backup, "damaged") || is_incomplete_backup(backup) ? colour::red : colour::yellow;
}

std::string sources_of(const json::value& backup) {
  auto result = text_of(backup, "host") + ":";
  for (const auto& source : list_of(backup, "sources"))
    result += " " + text_of(source);
  for (const auto& dump : list_of(backup, "dumps"))
    result += " " + text_of(dump);
  return result;
}

std::string history_label(const json::value& backup) {
  const auto exclusions = joined_field(backup, "exclude");
  const auto schedule = text_of(backup, "schedule");
  return sources_of(backup) + (exclusions.empty() ? "" : " except " + exclusions) +
         (schedule.empty() ? "" : " (schedule " + schedule + ')');
}

void print_backups(const console& console, const json::value& result, std::string_view field) {
  table rows{{{"BACKUP", false, true},
              {"STARTED", false, true},
              {"TOOK", true, true, 4},
              {"FILES", true, true, 3},
              {"SIZE", true, true},
              {"STORED", true, true, 2},
              {"JOB"},
              {"FLAWS"}}};
  for (const auto& backup : list_of(result, field))
    rows.add(
      {text_of(backup, "backup"),
       short_time(text_of(backup, "started")),
       find_field(backup, "started") == nullptr ? "" : format_duration(number_of(backup, "duration_s").value_or(0)),
       text_of(backup, "files"),
       bytes_field(backup, "bytes"),
       bytes_field(backup, "stored_bytes"),
       history_label(backup),
       {flaws_of(backup), colour_of_flaws(backup)}});
  if (rows.empty())
    console.out << "no backups\n";
  else
    rows.print(console);
  if (find_field(result, "repository_bytes") != nullptr)
    console.out << format_count(count_of(result, "total")) << " total, " << bytes_field(result, "repository_bytes")
                << " stored\n";
}

void print_entries(const console& console, const json::value& result) {
  table rows{{{"MODE", false, true},
              {"OWNER", true, true, 2},
              {"GROUP", true, true, 3},
              {"SIZE", true, true},
              {"MODIFIED", false, true},
              {"KIND", false, true, 1},
              {"PATH"}}};
  for (const auto& x : list_of(result, "entries"))
    rows.add({text_of(x, "mode"), text_of(x, "owner"), text_of(x, "group"), bytes_field(x, "size"),
              short_time(text_of(x, "modified")), text_of(x, "kind"), text_of(x, "path")});
  rows.print(console);
  console.out << format_count(count_of(result, "total")) << " in backup " << printable(text_of(result, "backup"))
              << (find_field(result, "host") == nullptr ? "" : " of " + printable(sources_of(result))) << '\n';
}

// `11 (10 unchanged)`
std::string files_of(const json::value& result) {
  auto text = format_count(count_of(result, "files"));
  for (const auto& [field, note] : {std::pair{"unchanged_files", "unchanged"}, {"already_there", "already present"}})
    if (const auto count = count_of(result, field); count > 0)
      text += " (" + format_count(count) + " " + note + ")";
  return text;
}

void add_created(fact_list& facts, const json::value& result) {
  facts.add("size", bytes_field(result, "bytes"));
  facts.add("new", bytes_field(result, "new_bytes") + ", stored in " + bytes_field(result, "stored_bytes"));
  if (find_field(result, "encrypted") != nullptr)
    facts.add("encryption", is_true(result, "encrypted") ? "encrypted" : "not encrypted");
  facts.add("verified", is_true(result, "verified") ? "all checksums match" : "");
}

void add_verified(fact_list& facts, const json::value& result) {
  const bool whole = is_true(result, "whole");
  facts.add("result", whole ? "intact: all checksums match" : "DAMAGED: --mend salvages the intact data",
            whole ? colour::green : colour::red);
  for (const char* what : {"backups", "files", "packs", "chunks"}) {
    const auto damaged = count_of(result, std::string{"damaged_"} + what);
    if (find_field(result, what) != nullptr || damaged > 0)
      facts.add(what,
                format_count(count_of(result, what)) + (damaged > 0 ? " (" + format_count(damaged) + " damaged)" : ""),
                damaged > 0 ? colour::red : colour::plain);
  }
  if (const auto incomplete = count_of(result, "incomplete_backups"); incomplete > 0)
    facts.add("incomplete", format_count(incomplete) + " backups lack unreadable paths", colour::red);
  if (find_field(result, "bytes") != nullptr)
    facts.add("read", bytes_field(result, "bytes"));
}

void add_pruned(fact_list& facts, const json::value& result) {
  const auto* pruned = find_field(result, "pruned");
  if (pruned == nullptr)
    return;
  const bool dry_run = is_true(result, "dry_run");
  facts.add(dry_run ? "would remove" : "removed", format_count(count_of(*pruned, "removed_backups")) +
                                                    " old backups, " + bytes_field(*pruned, "freed_bytes"));
  facts.add("kept", format_count(count_of(*pruned, "kept_backups")) + " backups");
}

void print_problems(const console& console, const json::value& result) {
  const auto* problems = find_field(result, "problems");
  if (problems == nullptr)
    return;
  const auto dry_run = is_true(result, "dry_run");
  table rows{{{dry_run ? "WOULD" : "PROBLEM", false, true}, {"PATH", false, dry_run}, {"REASON"}}};
  const auto most = dry_run ? plans_shown : problems_shown;
  size_t shown = 0;
  for (const auto& x : list_of(*problems, "first")) {
    const auto kind = text_of(x, "kind");
    if (++shown <= most)
      rows.add({{kind, kind == "note"      ? colour::dim
                       : kind == "damaged" ? colour::red
                                           : colour::yellow},
                text_of(x, "path"),
                text_of(x, "reason")});
  }
  if (rows.empty())
    return;
  console.out << '\n';
  rows.print(console);
  const auto total = count_of(*problems, "total");
  const auto report = text_of(*problems, "report");
  if (total > std::min(shown, most))
    console.out << "and " << format_count(total - std::min(shown, most)) << " more"
                << (report.empty() ? "" : "; full list: ") << printable(report) << '\n';
}

} // namespace

bool print_backup(const console& console, const json::value& result) {
  const auto action = text_of(result, "action");
  if (action.empty())
    return false;
  if (action == "list") {
    if (find_field(result, "entries") != nullptr)
      print_entries(console, result);
    else
      print_backups(console, result, "backups");
    print_problems(console, result);
    return true;
  }
  if (const auto refusal = text_of(result, "refusal"); !refusal.empty()) {
    console.err << "error: " << printable(refusal) << '\n';
    if (!list_of(result, "candidates").empty())
      print_backups(console, result, "candidates");
    return true;
  }
  // What its summary says in a sentence, each thing once and in the units of all other answers.
  fact_list facts;
  if (action == "verify")
    add_verified(facts, result);
  facts.add("backup", text_of(result, "backup"));
  if (action == "restore" && find_field(result, "host") != nullptr) {
    facts.add("sources", sources_of(result));
    facts.add("started", short_time(text_of(result, "started")));
  }
  facts.add("problems", flaws_of(result), colour_of_flaws(result));
  facts.add("fix", text_of(result, "fix"));
  facts.add("repository", text_of(result, "destination"));
  facts.add("target", text_of(result, "target"));
  if (action == "restore" && is_true(result, "dry_run"))
    facts.add("dry run", "nothing was changed");
  if (action == "create" || action == "restore")
    facts.add("files", files_of(result));
  if (action == "create")
    add_created(facts, result);
  else if (action == "restore")
    facts.add("size", bytes_field(result, "bytes"));
  add_pruned(facts, result);
  facts.print(console);
  if (const auto* pruned = find_field(result, "pruned"); pruned != nullptr && is_true(result, "dry_run"))
    for (const auto& id : list_of(*pruned, "removed"))
      console.out << "would remove  " << printable(text_of(id)) << '\n';
  print_problems(console, result);
  return true;
}

} // namespace overwatch::cli
