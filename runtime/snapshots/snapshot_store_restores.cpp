#include "actors/seams/restore_remark.hpp"
#include "messages/owed_database.hpp"
#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/owed_paths.hpp"
#include "runtime/snapshots/restore.hpp"
#include "runtime/snapshots/snapshot_store.hpp"

#include <sys/stat.h>

#include <format>
#include <utility>

/// The part of the store that restores snapshots.
namespace overwatch {

using snapshots::change_records;
using snapshots::guarded;
using snapshots::path_set;
using snapshots::path_tally;
using snapshots::work_record;
using snapshots::work_tracker;

/// One restore: of a plan's paths, or without a plan of the whole scope. It tells the other snapshots' records what it
/// changes. The files may be restored although a record of that cannot be kept.
class snapshot_store::restore_run {
public:
  restore_run(snapshot_store& store, std::string name, const work_record::plan* plan, const stop_check& stop)
    : store_{store}, name_{std::move(name)}, plan_{plan}, stop_{stop}, decision_{plan != nullptr ? plan->decision
                                                                                                 : undo_decision{}} {}

  /// Call it once.
  undo_result run(undo_cause cause);

private:
  void restore();
  void begin_change();
  void end_change(const path_set& owed);
  path_set present_paths();
  path_set restore_files(const snapshots::restorer::snapshot& from);
  void describe_files_of_others();
  std::string describe_owed_databases() const;

  snapshot_store& store_;
  std::string name_;
  const work_record::plan* plan_;
  const stop_check& stop_;
  undo_decision decision_;
  restore_result result_;
  snapshots::restore_selection selection_;
  work_record::change change_;
  bool is_watched_ = false;
  bool has_later_snapshot_ = false;
  bool has_run_ = false;
  bool needs_alert_ = false;
  path_tally owed_databases_;
  timestamp captured_at_;
  std::string remark_;
};

// A repair owes nothing and raises no alert.
undo_result snapshot_store::restore_run::run(undo_cause cause) {
  result_.error = guarded([this] { restore(); });
  if (needs_alert_ && cause != undo_cause::repair)
    decision_.outcome = undo_outcome::restored_with_alert;
  store_.with_work(
    [this](work_tracker& work) { work.end_restore(name_, has_run_ ? &change_ : nullptr, decision_, remark_); });
  if (!result_.error && !owed_databases_.empty() && cause == undo_cause::repair)
    result_.error.message = "the restore left " + owed_databases_.describe("database in use", "databases in use");
  else if (!result_.error && !owed_databases_.empty())
    result_.error = {ec::conflict, "/snapshot/files", describe_owed_databases()};
  add_remark(result_.error.message, remark_);
  return {decision_, std::move(result_)};
}

void snapshot_store::restore_run::restore() {
  const auto records = std::make_shared<const snapshots::snapshot_records>(store_.records_of(name_));
  result_.found = true; // also if it is unreadable
  auto found = records->read_manifest();
  result_.found = found.has_value();
  if (!found)
    return;
  const auto x = std::make_shared<const snapshots::manifest>(std::move(*found));
  result_.hook_state = x->hook_state;
  captured_at_ = x->started;
  selection_.only = snapshots::read_owed_paths(store_.options_.directory, name_);
  if (!selection_.only && plan_ != nullptr && plan_->is_done) {
    remark_ = plan_->remark;
    return;
  }
  if (!selection_.only && plan_ != nullptr)
    selection_ = {plan_->paths, plan_->added};
  change_.capture = name_;
  change_.scopes = scope_paths_of(*x);
  begin_change();
  const auto owed = restore_files({name_, *x, *records, captured_source(x, records)});
  if (!owed.empty())
    snapshots::write_owed_paths(store_.options_.directory, name_, owed);
  end_change(owed);
  if (plan_ == nullptr)
    return;
  describe_files_of_others();
  if (!plan_->left.empty())
    add_remark(remark_,
               "the restore left " + plan_->left.describe("path that others changed", "paths that others changed"));
}

// -- the records ---------------------------------------------------------------

void snapshot_store::restore_run::begin_change() {
  store_.with_work([this](work_tracker& work) {
    store_.record_changes(work, name_, std::nullopt);
    work.begin_restore(name_, change_.scopes);
    is_watched_ = work.watches(name_, change_.scopes);
    has_later_snapshot_ = store_.with_changes([this](change_records& x) { return x.has_later_snapshot(name_); });
  });
  if (selection_.only)
    change_.paths = *selection_.only;
  else if ((is_watched_ || has_later_snapshot_) && guarded([this] { change_ = store_.read_change(name_); }))
    change_.paths = {change_.scopes.begin(), change_.scopes.end()};
}

void snapshot_store::restore_run::end_change(const path_set& owed) {
  for (const auto& path : owed) {
    change_.paths.erase(path);
    change_.touched.erase(path);
  }
  change_.is_partial = !owed.empty();
  guarded([this] {
    const auto reverted = has_later_snapshot_ ? change_.paths : path_set{};
    store_.with_changes([&](change_records& x) { x.add_restore(name_, {reverted.begin(), reverted.end()}); });
  });
  const auto read_stamps = [this] {
    change_.before = store_.read_stamps(name_).stamps;
    change_.after = stamps_of(store_.rescan(change_.scopes));
  };
  if (is_watched_ && guarded(read_stamps))
    store_.with_work([this](work_tracker& work) { work.forget_overlapping(change_.scopes); });
  has_run_ = true;
}

// -- the files -----------------------------------------------------------------

// If the scope cannot be scanned, its files are kept one by one.
path_set snapshot_store::restore_run::present_paths() {
  path_set result;
  guarded([&] {
    const auto x = store_.rescan(change_.scopes);
    for (uint32_t i = 0; i < x.entries.size(); ++i)
      result.insert(result.end(), x.path_of(i));
  });
  return result;
}

// Returns the paths that stay owed. Kept files give way when the disk is full, and the restore begins again.
path_set snapshot_store::restore_run::restore_files(const snapshots::restorer::snapshot& from) {
  const auto stamps_of_work = [this] {
    snapshots::path_stamps result;
    store_.with_work([&](work_tracker& work) { result = work.stamps_of_work(name_); });
    return result;
  };
  snapshots::file_keeper keeper{store_.kept_, name_, stamps_of_work, stop_};
  path_set owed;
  path_tally inexact;
  auto is_prepared = false;
  const auto attempt = [&] {
    snapshots::restorer files{from, selection_, keeper, store_.roots_, store_.options_.limits, stop_};
    if (!std::exchange(is_prepared, true))
      files.prepare(selection_.only ? *selection_.only : present_paths());
    files.run();
    result_.counts = files.counts();
    inexact = files.inexact();
    owed = files.owed_paths();
    for (const auto& path : files.owed_databases())
      owed_databases_.add(path);
  };
  auto error = guarded(attempt);
  while (error.code == ec::no_space && keeper.give_up_space())
    error = guarded(attempt);
  remark_ = keeper.finish();
  if (error)
    throw snapshots::trouble{error.code, error.message, false};
  if (!inexact.empty())
    add_remark(remark_,
               "the node's user may not restore the owner or the mode of " + inexact.describe("path", "paths"));
  return owed;
}

// -- the remark ----------------------------------------------------------------

void snapshot_store::restore_run::describe_files_of_others() {
  const auto exists = [](const std::string& path) {
    struct stat st {};
    return ::lstat(path.c_str(), &st) == 0;
  };
  path_tally removed;
  path_tally remaining;
  for (const auto& path : plan_->added)
    if (!exists(path))
      removed.add(path);
  path_tally foreign;
  for (const auto& path : plan_->foreign)
    if (!exists(path))
      foreign.add(path);
  if (!foreign.empty())
    add_remark(remark_, "the restore removed " + foreign.describe("file that this task did not create",
                                                                  "files that this task did not create"));
  for (const auto& path : plan_->created)
    if (struct stat st{}; ::lstat(path.c_str(), &st) == 0 && S_ISDIR(st.st_mode))
      remaining.add(path);
  if (!removed.empty())
    add_remark(remark_, "with the work's directories, the restore removed " +
                          removed.describe("file that others added", "files that others added"));
  if (!remaining.empty())
    add_remark(remark_, "files of others remain in " +
                          remaining.describe("directory that the work created", "directories that the work created"));
  needs_alert_ = !foreign.empty() || !removed.empty() || !remaining.empty();
}

std::string snapshot_store::restore_run::describe_owed_databases() const {
  return std::format("{}{}, where a rollback would displace all changes since {:%FT%TZ}: give the restore up with "
                     "`--give-up`, or stop the service first and then run `overwatch rollback` for this task",
                     owed_database_lead, owed_databases_.describe("SQLite database in use", "SQLite databases in use"),
                     std::chrono::floor<std::chrono::seconds>(captured_at_));
}

// -- the store -----------------------------------------------------------------

restore_result snapshot_store::restore(const std::string& name, const stop_check& stop) {
  return restore_run{*this, name, nullptr, stop}.run(undo_cause::failure).restored;
}

undo_result snapshot_store::undo(const std::string& name, undo_cause cause, const capture_filter& is_compensated,
                                 const stop_check& stop) {
  std::optional<work_record::plan> plan;
  with_work([&](work_tracker& work) { plan = work.plan_undo(name, cause, is_compensated); });
  if (!plan)
    return {};
  if (!restores_files(plan->decision.outcome))
    return {plan->decision, {{}, true, {}, {}}};
  return restore_run{*this, name, &*plan, stop}.run(cause);
}

} // namespace overwatch
