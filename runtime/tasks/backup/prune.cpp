#include "runtime/tasks/backup/prune.hpp"

#include "runtime/tasks/backup/chunk_writer.hpp"
#include "runtime/tasks/backup/chunker.hpp"
#include "runtime/tasks/backup/completeness.hpp"
#include "runtime/tasks/backup/tree_stream.hpp"

#include <algorithm>
#include <set>

namespace overwatch::backup {

namespace {

/// A pack with less in use is written again.
constexpr double least_used_share = 0.7;

/// So many packs are written again before the old ones go: bounds the space that is needed meanwhile.
constexpr size_t packs_at_once = 8;

/// Stays free while a pack is written again. It also covers the table of the new pack.
constexpr uint64_t repacking_margin_bytes = 2 << 20;

std::function<void()> space_check(const repository& which) {
  return [&which] {
    if (which.free_bytes() < pack_target_bytes + max_chunk_bytes + spare_bytes)
      throw backup_failed{"'" + which.path() + "' has no space for repacking; free some space", true};
  };
}

class prune_run {
public:
  prune_run(const repository& which, const prune_options& options, problem_list& problems)
    : which_{which}, options_{options}, problems_{problems} {}

  prune_result run() {
    auto kept = choose();
    known_.emplace(which_.packs(), which_.packs_path(), which_.secret(), options_.stop);
    used_.assign(known_->places().size(), false);
    for (size_t i = 0; i < kept.size(); ++i) {
      report(i, kept.size(), "finding the chunks that backup " + kept[i].id + " needs");
      mark(kept[i]);
    }
    result_.kept = kept.size();
    if (!options_.dry_run)
      for (const auto& id : result_.removed)
        which_.remove_backup(id);
    sweep();
    return result_;
  }

private:
  /// All that are kept can be read: else nothing can be removed, as nobody knows what they need.
  std::vector<manifest> choose() {
    std::set<std::string> asked{options_.remove.begin(), options_.remove.end()};
    std::vector<manifest> all;
    for (const auto& id : which_.backups()) {
      if (asked.erase(id) > 0) {
        result_.removed.push_back(id);
        continue;
      }
      all.push_back(which_.read_backup(id));
    }
    if (!asked.empty())
      throw backup_failed{"there is no backup '" + *asked.begin() +
                          "' to remove; the list action shows the existing backups"};
    if (options_.keep.any())
      infer_parts(which_, all, options_.stop);
    const auto keep = backups_to_keep(options_.keep, all, which_.known_damage(), options_.only);
    std::vector<manifest> kept;
    for (size_t i = 0; i < all.size(); ++i) {
      if (keep[i] || (options_.only && backup_history_of(all[i], options_.only) != *options_.only))
        kept.push_back(std::move(all[i]));
      else
        result_.removed.push_back(all[i].id);
    }
    std::sort(result_.removed.begin(), result_.removed.end());
    return kept;
  }

  void mark(const manifest& x) {
    for (const auto& block : x.tree)
      mark(block);
    try {
      tree_reader list{x.tree, [this](const chunk_id& id) { return known_->get(id); }};
      for (entry found; list.next(found);) {
        check_stopped(options_.stop);
        for (const auto& part : found.pieces)
          if (!part.hole)
            mark(part.id);
      }
    } catch (const repository_damaged& error) {
      throw backup_failed{"the file list of backup " + x.id +
                          " is damaged, so its chunks are unknown and nothing was removed: " + error.what() +
                          "; remove that backup by its id (remove), then prune again"};
    }
  }

  /// Of a chunk that is in several packs, the first copy that is whole counts.
  void mark(const chunk_id& id) {
    const auto& places = known_->places();
    auto first = known_->find(id);
    auto is_twice = first + 1 < places.size() && places[first + 1].chunk.id == id;
    if (first == places.size())
      return; // lost already: verify says so
    if (!is_twice) {
      used_[first] = true;
      return;
    }
    for (auto i = first; i < places.size() && places[i].chunk.id == id; ++i)
      if (used_[i])
        return;
    for (auto i = first; i < places.size() && places[i].chunk.id == id; ++i)
      if (known_->content_at(places[i])) {
        used_[i] = true;
        return;
      }
    used_[first] = true;
  }

  void sweep() {
    std::vector<uint64_t> used_bytes(known_->packs().size(), 0);
    std::vector<std::vector<size_t>> used_places(known_->packs().size());
    std::vector<uint64_t> all_bytes(known_->packs().size(), 0);
    for (const auto& place : known_->places())
      all_bytes[place.pack] += place.chunk.stored;
    for (size_t i = 0; i < used_.size(); ++i)
      if (used_[i]) {
        const auto& place = known_->places()[i];
        used_bytes[place.pack] += place.chunk.stored;
        used_places[place.pack].push_back(i);
      }
    std::vector<uint32_t> again;
    for (uint32_t i = 0; i < used_bytes.size(); ++i) {
      const auto& pack = known_->packs()[i];
      if (!pack.damage.empty()) {
        problems_.add(problem_kind::damaged, known_->path_of(i), pack.damage + "; skipped");
      } else if (used_places[i].empty()) {
        remove(i);
      } else if (static_cast<double>(used_bytes[i]) < least_used_share * static_cast<double>(all_bytes[i])) {
        again.push_back(i);
      } else {
        result_.garbage_bytes += all_bytes[i] - used_bytes[i];
      }
    }
    // Those that need the least space go first, and make room for the others.
    std::stable_sort(again.begin(), again.end(), [&](auto x, auto y) { return used_bytes[x] < used_bytes[y]; });
    for (size_t i = 0; i < again.size();) {
      report(i, again.size(), "repacking");
      const auto some = next_batch(again, i, used_bytes);
      rewrite(some, used_places, used_bytes);
      i += some.size();
    }
  }

  /// The packs from `first` on that are written again together. Only a single pack may use the space at which backups
  /// stop.
  std::vector<uint32_t> next_batch(const std::vector<uint32_t>& packs, size_t first,
                                   const std::vector<uint64_t>& used_bytes) const {
    const auto free_bytes = which_.free_bytes();
    auto needed = used_bytes[packs[first]] + repacking_margin_bytes;
    if (needed > free_bytes && !options_.dry_run)
      throw backup_failed{"'" + which_.path() + "' has no space for repacking, which needs " +
                            std::to_string((needed >> 20) + 1) + " MB; free some space, then prune again",
                          true};
    std::vector<uint32_t> result{packs[first]};
    for (auto i = first + 1; i < packs.size() && result.size() < packs_at_once; ++i) {
      needed += used_bytes[packs[i]];
      if (needed + spare_bytes > free_bytes)
        break;
      result.push_back(packs[i]);
    }
    return result;
  }

  void remove(uint32_t pack) {
    ++result_.removed_packs;
    result_.freed_bytes += known_->packs()[pack].bytes;
    known_->close(pack);
    if (!options_.dry_run)
      which_.remove_pack(known_->packs()[pack].name);
  }

  void rewrite(const std::vector<uint32_t>& packs, const std::vector<std::vector<size_t>>& used_places,
               const std::vector<uint64_t>& used_bytes) {
    if (options_.dry_run) {
      for (auto pack : packs) {
        ++result_.rewritten_packs;
        result_.freed_bytes += known_->packs()[pack].bytes - used_bytes[pack];
      }
      return;
    }
    chunk_writer writer{*known_, which_.packs(), which_.aside(), which_.secret(), {options_.level, {}}};
    std::vector<uint32_t> moved;
    for (auto pack : packs)
      if (move(pack, used_places[pack], writer))
        moved.push_back(pack);
    writer.finish();
    for (auto pack : moved) {
      remove(pack);
      ++result_.rewritten_packs;
    }
    result_.freed_bytes -= std::min(result_.freed_bytes, writer.counts().stored_bytes);
  }

  /// False when something in the pack is damaged: then it stays, with what it has.
  bool move(uint32_t pack, const std::vector<size_t>& places, chunk_writer& writer) {
    for (auto i : places) {
      check_stopped(options_.stop);
      auto content = known_->content_at(known_->places()[i]);
      if (!content) {
        problems_.add(problem_kind::damaged, known_->path_of(pack),
                      "skipped because it contains damaged chunks; run verify");
        return false;
      }
      writer.move(known_->places()[i].chunk.id, std::move(*content));
    }
    return true;
  }

  void report(size_t done, size_t planned, const std::string& what) const {
    if (options_.progress)
      options_.progress(done, planned, what);
  }

  const repository& which_;
  const prune_options& options_;
  problem_list& problems_;
  prune_result result_;
  std::optional<chunk_table> known_;
  std::vector<bool> used_; // of the places
};

} // namespace

prune_result prune_repository(const repository& which, const prune_options& options, problem_list& problems) {
  return prune_run{which, options, problems}.run();
}

mend_result mend_repository(const repository& which, const std::vector<std::string>& packs, int level,
                            const stop_check& stop) {
  mend_result result;
  chunk_table known{which.packs(), which.packs_path(), which.secret(), stop};
  chunk_writer writer{known, which.packs(), which.aside(), which.secret(), {level, space_check(which)}};
  for (const auto& place : known.places()) {
    check_stopped(stop);
    if (std::find(packs.begin(), packs.end(), known.packs()[place.pack].name) == packs.end())
      continue;
    if (auto content = known.content_at(place)) {
      writer.move(place.chunk.id, std::move(*content));
      ++result.chunks;
    }
  }
  writer.finish();
  for (const auto& name : packs)
    which.set_aside_pack(name);
  result.packs = packs.size();
  return result;
}

} // namespace overwatch::backup
