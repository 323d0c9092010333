#include "runtime/tasks/backup/data_backup.hpp"

#include "actors/state/documents/run_retry.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/text/strings.hpp"
#include "runtime/tasks/backup/backup_request.hpp"
#include "runtime/tasks/backup/backup_results.hpp"
#include "runtime/tasks/backup/completeness.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/inferred_mounts.hpp"
#include "runtime/tasks/backup/latest_backup.hpp"
#include "runtime/tasks/backup/listing.hpp"
#include "runtime/tasks/backup/node_backup.hpp"
#include "runtime/tasks/backup/postgres_dump.hpp"
#include "runtime/tasks/backup/restore.hpp"
#include "runtime/tasks/backup/verify.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/platform/system/low_priority.hpp"

#include <unistd.h>

#include <algorithm>
#include <ranges>

namespace overwatch {

namespace {

using namespace backup;
namespace json = boost::json;

constexpr std::chrono::milliseconds task_report_interval{200};
constexpr size_t max_named_candidates = 10; // in the error of a restore without an id

/// Why the backup is incomplete, in parentheses, and the fix.
std::string first_cause(const problem_list& problems, const manifest& made) {
  const auto& x = problems.first_unreadable();
  if (!x)
    return {};
  const auto is_named = made.counts.taken() > 0 && missing_parts(made) == std::vector{x->path};
  return " (" + printable_path((is_named ? "" : x->path + ": ") + x->reason) + ")" +
         (x->fix.empty() ? "" : ". " + x->fix);
}

/// One attempt on one repository.
class backup_attempt {
public:
  backup_attempt(const attempt_context& ctx, const settings& config, backup_request request)
    : ctx_{ctx}, request_{std::move(request)}, guard_{config}, configured_key_{config.backup.key_file},
      mounts_file_{expected_mounts_file(config.node.data_dir)} {
    if (!config.backup.destination.empty())
      configured_.push_back(place_guard::resolve(config.backup.destination, "backup.destination"));
  }

  outcome run() {
    auto writes = request_.what == action::create || request_.what == action::prune ||
                  (request_.what == action::verify && request_.mend);
    repository_access access;
    access.path = place_guard::resolve(request_.destination, "payload.destination");
    guard_.check(access.path, "payload.destination", configured_);
    if (request_.what != action::list && request_.what != action::restore)
      check_mount(access.path);
    if (!request_.key_file.empty())
      access.secret = read_key_file(request_.key_file);
    if (!configured_key_.empty())
      access.default_secret = [this] { return read_key_file(configured_key_); };
    access.create = request_.what == action::create;
    access.exclusive = writes;
    access.unlocked = request_.what == action::list && request_.backup.empty();
    access.purpose = std::string{name_of(request_.what)} + " (task " + to_string(ctx_.task().id) + ", process " +
                     std::to_string(::getpid()) + " on " + host_name() + ", since " + iso_time(now()) + ")";
    const auto opened = open(access);
    problem_list problems{opened, new_backup_id(now()) + "-" + std::string{name_of(request_.what)} + ".txt"};
    switch (request_.what) {
    case action::create:
      return create(opened, problems);
    case action::list:
      return list(opened, problems);
    case action::verify:
      return verify(opened, problems);
    case action::restore:
      return restore(opened, problems);
    default:
      return prune(opened, problems);
    }
  }

private:
  void check_mount(const std::string& destination) {
    mounts_.emplace(mounts_file_, destination, request_.accept_unmounted);
    infer_destination_mount(*mounts_, destination, request_.accept_unmounted);
    mounts_->check_destination();
  }

  /// `list` and `restore` read a repository wherever it is now. If they find none, a lost mount is the reason.
  repository open(const repository_access& access) {
    try {
      return repository{access};
    } catch (const backup_failed&) {
      if (!mounts_)
        check_mount(access.path);
      throw;
    }
  }

  /// `amounts`: what is done is bytes.
  progress_report progress(double from, double to, bool amounts = true) const {
    auto reported = std::make_shared<std::chrono::steady_clock::time_point>();
    return [this, reported, from, to, amounts](uint64_t done, uint64_t planned, const std::string& what) {
      auto time = std::chrono::steady_clock::now();
      if (time - *reported < task_report_interval)
        return;
      *reported = time;
      auto share = planned == 0 ? 0.0 : static_cast<double>(done) / static_cast<double>(planned);
      auto text = amounts && done > 0 ? size_text(done) + " of " + size_text(planned) + ": " : std::string{};
      ctx_.progress(from + (to - from) * share, text + printable_path(what));
    };
  }

  stop_check stop() const {
    return [this] { return ctx_.stopping(); };
  }

  /// What was seen of the operation, in a line of the log and as the result.
  outcome finish(json::object&& result, const std::string& summary, const problem_list& problems, bool good) const {
    result["summary"] = summary;
    result["problems"] = to_json(problems);
    auto would_do = problems.count(problem_kind::create) + problems.count(problem_kind::replace) +
                    problems.count(problem_kind::remove);
    auto spotless = problems.total() == problems.count(problem_kind::note) + would_do;
    ctx_.log(!good ? log_level::error : spotless ? log_level::info : log_level::warning, summary);
    ctx_.progress(100, summary);
    if (good)
      return outcome::completed(json_text(result));
    auto failed = outcome::failed(summary, json_text(result));
    failed.retryable = false;
    return failed;
  }

  json::object result_on(const repository& where) const {
    return {{"action", name_of(request_.what)}, {"destination", printable_path(where.path())}};
  }

  outcome create(const repository& to, problem_list& problems) {
    const auto lacks_encryption = !configured_key_.empty() && !to.secret().sealed();
    if (lacks_encryption && std::ranges::contains(configured_, to.path()))
      throw backup_failed{"backup.destination '" + to.path() +
                          "' is not encrypted, but backup.key-file is set; set backup.destination to a new directory, "
                          "or unset backup.key-file. The existing backups can still be restored"};
    create_options options;
    options.sources = request_.sources;
    options.excludes = request_.exclude;
    options.dumps = postgres_dumps(request_.postgresql, ctx_.stop_fd());
    options.host = host_name();
    options.schedule = schedule_of(ctx_.task());
    options.level = static_cast<int>(request_.level);
    options.one_file_system = request_.one_file_system;
    options.sqlite = request_.sqlite;
    options.check_space = request_.check_space;
    options.progress = progress(1, request_.keep.any() ? 90 : 99);
    options.stop = stop();
    options.mounts = &*mounts_;
    if (!request_.configured_sources)
      options.check_source = [this](const std::string& path) { guard_.check(path, "payload.sources"); };
    infer_source_mounts(to, options, request_.accept_unmounted);
    auto made = create_backup(to, options, problems);
    if (const auto error = mounts_->save(is_complete(made)); !error.empty())
      problems.add(problem_kind::note, mounts_file_, error);
    auto result = result_on(to);
    add(result, made);
    result["encrypted"] = to.secret().sealed();
    auto summary = summary_of(made);
    if (!is_complete(made)) {
      summary += first_cause(problems, made) + ". No old backup was removed";
      if (const auto& first = problems.first_unreadable(); first && !first->fix.empty())
        result["fix"] = first->fix;
    } else if (request_.keep.any()) {
      auto own = pruning();
      own.only = backup_history_of(made);
      auto pruned = prune_repository(to, own, problems);
      result["pruned"] = to_json(pruned);
      if (!pruned.removed.empty())
        summary += "; " + std::to_string(pruned.removed.size()) + " old backups removed";
    }
    if (lacks_encryption)
      summary += "; NOT ENCRYPTED, because the repository was created without a key";
    return finish(std::move(result), summary, problems, is_complete(made));
  }

  prune_options pruning() const {
    prune_options options;
    options.keep = request_.keep;
    options.remove = request_.remove;
    options.dry_run = request_.dry_run;
    options.level = static_cast<int>(request_.level);
    options.progress = progress(request_.what == action::prune ? 1 : 90, 99, false);
    options.stop = stop();
    return options;
  }

  /// Listing changes nothing, so where a restore would need an id, it shows the newest candidate.
  std::string listed_backup(const repository& which) const {
    if (request_.backup != latest_id)
      return request_.backup;
    const auto choice = choose_latest(which, host_name(), request_.paths, stop());
    return choice.candidates.empty() ? which.backups().back() : choice.candidates.front().id;
  }

  outcome list(const repository& which, problem_list& problems) {
    auto result = result_on(which);
    auto summary = request_.backup.empty()
                     ? list_backups(which, request_.limit, stop(), problems, result)
                     : list_entries(which, listed_backup(which), request_.paths, request_.limit, stop(), result);
    return finish(std::move(result), summary, problems, true);
  }

  outcome verify(const repository& which, problem_list& problems) {
    auto checked = verify_repository(which, progress(1, 99), stop(), problems);
    auto result = result_on(which);
    add(result, checked);
    auto summary = summary_of(checked);
    if (request_.mend && !checked.packs_to_mend.empty()) {
      auto mended = mend_repository(which, checked.packs_to_mend, static_cast<int>(request_.level), stop());
      result["mended"] = json::object{{"packs", mended.packs}, {"chunks", mended.chunks}};
      summary += "; " + std::to_string(mended.chunks) + " chunks salvaged from " + std::to_string(mended.packs) +
                 " damaged packs: run a backup now to store the missing chunks again";
    }
    for (const auto& x : read_evaluated_backups(which, stop()))
      if (!is_complete(x))
        problems.add(problem_kind::incomplete, "backup " + x.id, incompleteness_of(x));
    const auto incomplete = problems.count(problem_kind::incomplete);
    result["incomplete_backups"] = incomplete;
    if (incomplete > 0)
      summary += "; " + std::to_string(incomplete) + " backups are INCOMPLETE";
    return finish(std::move(result), summary, problems, checked.whole());
  }

  outcome restore(const repository& from, problem_list& problems) {
    restore_options options;
    options.target = place_guard::resolve(request_.target, "payload.target");
    if (options.target == "/")
      options.check_path = [this](const std::string& path) { guard_.check(path, "a path to restore in place"); };
    else
      guard_.check(options.target, "payload.target");
    options.paths = request_.paths;
    options.overwrite = request_.overwrite;
    options.dry_run = request_.dry_run;
    options.progress = progress(1, 99);
    options.stop = stop();
    const auto choice = request_.backup == latest_id ? choose_latest(from, host_name(), request_.paths, stop())
                                                     : latest_choice{{}, {from.read_backup(request_.backup)}};
    if (!choice.doubt.empty())
      return ask_for_id(from, choice, problems);
    const auto& which = choice.candidates.front();
    const auto warning = incompleteness_warning(from, which);
    if (!warning.empty()) // first, because only the first problems are shown
      problems.add(problem_kind::incomplete, "backup " + which.id, warning);
    const auto suffix = warning.empty() ? "" : "; " + warning;
    backup::restore_counts counts;
    try {
      counts = restore_backup(from, which, options, problems);
    } catch (const backup_failed& error) { // a path may be missing because the backup could not read it
      if (suffix.empty())
        throw;
      throw backup_failed{error.what() + suffix, error.retryable()};
    }
    auto result = result_on(from);
    add_origin(result, which);
    result["complete"] = warning.empty();
    result["target"] = printable_path(options.target);
    result["dry_run"] = request_.dry_run;
    add(result, counts);
    auto failed = problems.count(problem_kind::damaged) + problems.count(problem_kind::failed);
    const auto summary = summary_of(counts, problems, request_.dry_run) + "; from backup " + origin_of(which) + suffix;
    return finish(std::move(result), summary, problems, failed == 0);
  }

  std::string restore_command(const manifest& x) const {
    auto result = "`overwatch backup restore " + x.id;
    const auto add = [&result](const char* flag, const std::string& path) {
      if (!path.empty())
        result += std::string{" "} + flag + ' ' + strings::shell_quoted(printable_path(path));
    };
    add("--destination", request_.destination);
    add("--key-file", request_.key_file);
    add("--target", request_.target);
    for (const auto& path : request_.paths | std::views::take(max_named_candidates))
      add("--path", path);
    return result + (request_.overwrite ? " --overwrite" : "") + (request_.dry_run ? " --dry-run`" : "`");
  }

  outcome ask_for_id(const repository& from, const latest_choice& choice, const problem_list& problems) const {
    auto result = result_on(from);
    const auto refusal =
      "nothing was restored, because " + printable_path(choice.doubt) +
      (choice.offers_both
         ? ". To get those files back, run " + restore_command(choice.candidates.back()) +
             ". To restore the newest backup all the same, run " + restore_command(choice.candidates.front())
         : ". Name a backup: `overwatch backup restore ID`, or payload.backup");
    result["refusal"] = refusal;
    const auto damaged = from.known_damage();
    auto& listed = result["candidates"].emplace_array();
    for (const auto& x : choice.candidates | std::views::take(request_.limit))
      listed.push_back(list_entry(x, damaged));
    const auto named = strings::join(choice.candidates | std::views::take(max_named_candidates), ", ", origin_of);
    return finish(std::move(result), named.empty() ? refusal : refusal + ". Candidates: " + named, problems, false);
  }

  /// Empty if the backup is complete.
  std::string incompleteness_warning(const repository& from, const manifest& which) const {
    if (is_complete(which))
      return {};
    const auto all = read_evaluated_backups(from, stop());
    const auto restored = std::find_if(all.begin(), all.end(), [&](const auto& x) { return x.id == which.id; });
    if (restored == all.end())
      return {};
    const auto complete = std::find_if(all.rbegin(), all.rend(), [&](const auto& x) {
      return x.host == restored->host && x.sources == restored->sources && is_complete(x);
    });
    return incompleteness_of(*restored) +
           (complete == all.rend() ? "" : "; the newest complete backup is " + complete->id);
  }

  outcome prune(const repository& which, problem_list& problems) {
    auto pruned = prune_repository(which, pruning(), problems);
    auto result = result_on(which);
    result["dry_run"] = request_.dry_run;
    result["pruned"] = to_json(pruned);
    return finish(std::move(result), summary_of(pruned, request_.dry_run), problems, true);
  }

  const attempt_context& ctx_;
  backup_request request_;
  place_guard guard_;
  std::vector<std::string> configured_;
  std::string configured_key_; // the path of its file
  std::string mounts_file_;
  std::optional<expected_mounts> mounts_;
};

} // namespace

outcome run_data_backup(const attempt_context& ctx, const settings& config) {
  backup_request request;
  if (auto error = parse_request(ctx.payload(), config, request); !error.empty())
    return outcome::failed_for_good(error);
  outcome result;
  run_at_low_priority([&] {
    try {
      result = backup_attempt{ctx, config, std::move(request)}.run();
    } catch (const stopped&) {
      result = outcome::failed("stopped before completion; the next run reuses the data already stored");
    } catch (const backup_failed& error) {
      result = error.retryable() ? outcome::failed(error.what()) : outcome::failed_for_good(error.what());
    }
  });
  return result;
}

void add_backup_handler(handler_registry& registry, const settings& config, rocks_store* store) {
  registry.add(
    "data_backup",
    [config, store](const attempt_context& ctx) {
      return store != nullptr && is_node_backup(ctx.payload()) ? run_node_backup(ctx, config, *store)
                                                               : run_data_backup(ctx, config);
    },
    {"Backs up files and databases to a deduplicating repository; lists, verifies, restores and prunes backups."});
}

} // namespace overwatch
