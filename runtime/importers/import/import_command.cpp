#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "messages/import.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/importers/crontab/crontab_import.hpp"
#include "runtime/importers/import/import_records.hpp"
#include "runtime/importers/import/import_report.hpp"
#include "runtime/importers/import/log_shelf.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <ostream>
#include <set>

/// `overwatch import`: tasks that another system had.
namespace overwatch::cli {

namespace {

constexpr size_t request_bytes = 4 * 1024 * 1024; // one record may be larger
constexpr size_t most_repeats = 60;               // of a request that the node has no room for
constexpr milliseconds longest_request{60'000};   // beside the usual timeout

struct import_options {
  std::vector<std::string> files;
  std::string from;
  bool dry_run = false;
};

class import_run {
public:
  import_run(const command_context& context, const import_options& options)
    : context_{context}, options_{options}, client_{context.client()} {
    for (const auto& name : options.files) {
      files_.push_back(std::make_unique<import_file>(name, context.console.in));
      bytes_ += files_.back()->size();
    }
  }

  // Tasks may stand before or behind their logs, and in other files.
  void gather_lines() {
    uint64_t before = 0;
    for (auto& file : files_) {
      read_records(*file, [&](import_record&& record) {
        if (record.is_line)
          shelf_.add(record);
        show_progress("read", before + file->position());
      });
      before += file->size();
    }
  }

  // Shows all tasks to the node, which says what it would do.
  import_report look_at_all() {
    import_report report{lines()};
    send_round({}, report);
    clear_progress();
    return report;
  }

  // A task may stand far before those that it depends on, as lists have the newest first: then it is sent again when
  // they are here.
  import_report import_all() {
    import_report report{lines()};
    std::set<uint64_t> orphans;
    send_round({true, nullptr, &orphans}, report);
    while (!orphans.empty()) {
      const auto wanted = std::exchange(orphans, {});
      send_round({true, &wanted, &orphans}, report);
      if (orphans.size() == wanted.size()) { // what they need does not come
        send_round({true, &wanted, nullptr}, report);
        break;
      }
    }
    clear_progress();
    return report;
  }

  uint64_t lines() const { return shelf_.count(); }

private:
  struct round {
    bool store = false;
    const std::set<uint64_t>* only = nullptr; // numbers of tasks; null: all
    std::set<uint64_t>* orphans = nullptr;    // where the report puts them
  };

  void send_round(const round& how, import_report& report) {
    uint64_t before = 0;
    uint64_t number = 0;
    const auto is_wanted = [&how](uint64_t x) { return how.only == nullptr || how.only->count(x) > 0; };
    for (auto& file : files_) {
      read_records(*file, [&](import_record&& record) {
        if (!record.is_line && is_wanted(++number)) {
          shown_task task{number, place_of(record, *file)};
          add(std::move(record), std::move(task), how, report);
        }
        show_progress(how.store ? "imported" : "checked", before + file->position());
      });
      before += file->size();
    }
    send(how, report);
  }

  static std::string place_of(const import_record& record, const import_file& file) {
    return file.name() + ", line " + std::to_string(record.line) +
           (record.id.empty() ? "" : ", task " + printable(cut(record.id, id_columns)));
  }

  void add(import_record&& record, shown_task task, const round& how, import_report& report) {
    const auto log = shelf_.lines_of(record.id);
    task.log_lines = log.count;
    if (log.count > 0)
      record.text.insert(1, "\"logs\":" + log.json + (record.text.size() > 2 ? "," : ""));
    if (tasks_.size() == max_imported_tasks || body_.size() + record.text.size() > request_bytes)
      send(how, report);
    body_ += (body_.empty() ? "[" : ",") + record.text;
    tasks_.push_back(std::move(task));
  }

  void send(const round& how, import_report& report) {
    if (tasks_.empty())
      return;
    body_ += ']';
    std::string path = "/import?dry_run=" + std::string{how.store ? "false" : "true"};
    if (!options_.from.empty())
      path += "&from=" + options_.from;
    const auto reply = request(path);
    report.add(content_of(reply), tasks_, how.orphans);
    body_.clear();
    tasks_.clear();
  }

  // A node that has no room says when it will have some.
  rest_reply request(const std::string& path) {
    for (size_t repeats = 0;; ++repeats) {
      if (stop_.requested())
        throw command_failure{exit_code::failed,
                              "interrupted: run the same command again to continue; imported tasks are skipped"};
      auto reply = client_.send("POST", path, body_, longest_request);
      if (reply.good())
        return reply;
      if ((reply.status != 429 && reply.status != 503) || repeats == most_repeats)
        throw failure_of(reply);
      const auto wait = reply.headers.find("retry-after");
      const auto seconds = wait == reply.headers.end() ? 1 : std::strtol(wait->second.c_str(), nullptr, 10);
      stop_.wait_for(std::chrono::seconds{std::clamp(seconds, 0L, 60L)});
    }
  }

  void show_progress(const char* verb, uint64_t done) {
    const auto percent = bytes_ == 0 ? 100 : done * 100 / bytes_;
    if (!context_.console.terminal || context_.options.json || percent == percent_)
      return;
    percent_ = percent;
    context_.console.out << '\r' << verb << ' ' << percent << " %\x1b[K" << std::flush;
  }

  void clear_progress() {
    if (percent_)
      context_.console.out << "\r\x1b[K";
    percent_.reset();
  }

  static constexpr size_t id_columns = 40;

  const command_context& context_;
  const import_options& options_;
  rest_client client_;
  interrupt stop_;
  std::vector<std::unique_ptr<import_file>> files_;
  uint64_t bytes_ = 0;
  std::optional<uint64_t> percent_; // that is shown
  log_shelf shelf_;
  std::string body_;
  std::vector<shown_task> tasks_; // in it
};

void print_json(const command_context& context, const import_report& report, bool dry_run) {
  auto shown = report.to_json().as_object();
  shown["dry_run"] = dry_run;
  context.print_raw(json_of(shown));
}

exit_code import_tasks(const command_context& context, const import_options& options) {
  auto& out = context.console.out;
  import_run run{context, options};
  run.gather_lines();
  const auto plan = run.look_at_all();
  if (plan.tasks() == 0)
    throw command_failure{
      exit_code::usage,
      "the files contain no tasks" +
        std::string{run.lines() > 0 ? ", only log lines: also pass the file that contains their tasks" : ""}};
  const auto outcome = plan.refused() > 0 ? exit_code::failed : exit_code::good;
  if (options.dry_run && context.options.json) {
    print_json(context, plan, true);
    return outcome;
  }
  if (!context.options.json)
    plan.print(context.console);
  if (options.dry_run) {
    out << "nothing was imported: this was a dry run\n";
    return outcome;
  }
  if (!context.options.json)
    out << std::flush;
  const auto done = run.import_all();
  if (context.options.json) {
    print_json(context, done, false);
  } else {
    if (done.refused() > plan.refused())
      done.print_refusals(context.console);
    out << format_count(done.fresh()) << (done.fresh() == 1 ? " task was" : " tasks were") << " imported\n";
  }
  return done.refused() > 0 ? exit_code::failed : exit_code::good;
}

} // namespace

void add_import_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<import_options>();
  auto* command =
    app.add_subcommand("import", "Import a crontab, or tasks from Heady, a Task Executor or another Overwatch");
  command
    ->add_option("FILE", options->files,
                 "A crontab, saved API responses, a pg_dump file, or the tables tasks and task_logs as CSV; - reads "
                 "standard input")
    ->required();
  command
    ->add_option("--from", options->from, "crontab, or the only system to import tasks from [detected for each task]")
    ->type_name("SYSTEM")
    ->check(CLI::IsMember({"heady", "executor", "overwatch", "crontab"}));
  command->add_flag("--dry-run", options->dry_run, "Only report what would be imported");
  auto crontab = std::make_shared<crontab_options>();
  add_crontab_options(command, *crontab);
  command->footer(
    "Finished tasks are imported with their outcome and log. Unfinished tasks run here. Existing tasks are\n"
    "skipped, so the command is idempotent.\n"
    "Examples:\n"
    "  curl -s http://old:4100/api/tasks > heady.json\n"
    "  overwatch import --dry-run heady.json\n"
    "  overwatch import dump.sql\n"
    "  crontab -l | overwatch import --from crontab -");
  runs(command, context, [&context, options, crontab, command] {
    if (options->from == "crontab") {
      if (options->files.size() > 1)
        throw usage_failure("--from crontab takes one file: run the command once for each");
      return import_crontab(context, options->files.front(), *crontab, options->dry_run);
    }
    for (const auto* option : command->get_options())
      if (option->get_group() == crontab_option_group && option->count() > 0)
        throw usage_failure(option->get_name() + " needs --from crontab");
    return import_tasks(context, *options);
  });
}

} // namespace overwatch::cli
