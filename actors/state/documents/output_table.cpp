#include "actors/state/documents/output_table.hpp"

#include "actors/state/values/keys.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace overwatch {

namespace {

constexpr uint64_t groups_in_limit = 64;

// Of an attempt that began before `output_format`: leaves room for the numbers of the lines that follow.
constexpr uint64_t max_local_line = INT32_MAX;

} // namespace

std::string output_table::key_of(const task_id& id, uint32_t attempt, uint64_t line) const {
  return keys::output_chunk(context_.partition, id, keys::sequence_of_line(attempt, line));
}

void output_table::add(const output_command& x, uint32_t newest_attempt, bool has_steps) {
  auto kept = has_steps ? stepped_attempts : keys::logged_attempts;
  auto is_kept = [&](uint32_t attempt) { return attempt <= newest_attempt && newest_attempt - attempt < kept; };
  if (!is_kept(x.attempt) || x.chunk.size.lines == 0)
    return;
  auto name = row_name(x.id);
  const auto* found = indexes_.find(name);
  auto index = found != nullptr ? *found : output_index{};
  auto& attempts = index.attempts;
  uint64_t bytes = 0;
  for (auto i = attempts.rbegin(); has_steps && i != attempts.rend(); ++i) {
    bytes += std::min(i->written.bytes, x.limit);
    if (bytes > keys::logged_attempts * x.limit)
      kept = std::clamp(newest_attempt - i->attempt, keys::logged_attempts, kept);
  }
  if (!is_kept(x.attempt))
    return;
  auto old = std::ranges::stable_partition(attempts, [&](const auto& y) { return is_kept(y.attempt); }).begin();
  std::for_each(old, attempts.end(), [&](const auto& y) { erase(x.id, y); });
  attempts.erase(old, attempts.end());
  auto own = std::ranges::find_if(attempts, [&](const auto& y) { return y.attempt == x.attempt; });
  if (own == attempts.end()) {
    const auto& start = x.chunk.start;
    own = attempts.insert(own, {x.attempt, start.lines == 0, std::min(start.lines, max_local_line), start, {}, {}});
  }
  if (x.append || x.chunk.start.lines >= own->written.lines)
    append(x, *own);
  indexes_.put(name, std::move(index));
}

// After lines that the sender dropped one number stays free, for the notice that readers put there.
void output_table::append(const output_command& x, attempt_output& to) {
  auto chunk = x.chunk;
  if (x.append)
    chunk.start = to.written;
  auto line = to.last_line + (chunk.start.lines > to.written.lines ? 2 : 1);
  if (line > UINT32_MAX || chunk.size.lines > UINT32_MAX - line)
    return; // pools stop sending long before; see `output_queue`
  context_.unwritten.put(key_space::state, key_of(x.id, x.attempt, line), encode(chunk));
  to.last_line = line + chunk.size.lines - 1;
  to.written = chunk.end();
  if (to.first.size() < listed_chunks)
    to.first.push_back(line);
  auto offset = chunk.start.bytes;
  if (offset >= x.limit / 2 && (to.tail.empty() || offset - to.tail.back().offset >= x.limit / groups_in_limit))
    to.tail.push_back({line, offset});
  trim(x.id, to, x.limit);
}

void output_table::trim(const task_id& id, attempt_output& x, uint64_t limit) {
  if (x.tail.empty())
    return;
  auto kept = std::find_if(x.tail.begin(), std::prev(x.tail.end()),
                           [&](const auto& group) { return keeps_output(group.offset, x.written.bytes, limit); });
  if (kept == x.tail.begin())
    return;
  context_.unwritten.erase_range(key_space::state, key_of(id, x.attempt, x.tail.front().line),
                                 key_of(id, x.attempt, kept->line));
  x.tail.erase(x.tail.begin(), kept);
}

// Not compressed: every replica must store the same bytes, whatever version of zstd it has.
void output_table::add(const task_id& id, const std::vector<log_entry>& lines, bool has_steps) {
  for (auto line = lines.begin(); line != lines.end();) {
    output_command x{id, line->attempt, default_output_limit, true, {}};
    for (; line != lines.end() && line->attempt == x.attempt && !x.chunk.is_full(); ++line)
      x.chunk.add(*line);
    add(x, x.attempt, has_steps);
  }
}

void output_table::erase(const task_id& id) {
  auto name = row_name(id);
  const auto* index = indexes_.find(name);
  if (index == nullptr)
    return;
  for (const auto& attempt : index->attempts)
    erase(id, attempt);
  indexes_.erase(name);
}

void output_table::erase(const task_id& id, const attempt_output& x) {
  if (x.first.size() == listed_chunks) {
    context_.unwritten.erase_range(key_space::state, key_of(id, x.attempt, 0), key_of(id, x.attempt, x.last_line + 1));
    return;
  }
  for (auto line : x.first)
    context_.unwritten.erase(key_space::state, key_of(id, x.attempt, line));
}

} // namespace overwatch
