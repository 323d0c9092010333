#include "actors/log/output_reader.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/output_search.hpp"
#include "actors/state/documents/output_table.hpp"
#include "actors/state/values/task_codec.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr uint64_t max_page_bytes = 2 << 20; // of output that one request decodes

struct stored_chunk {
  uint64_t sequence = 0; // of its first line
  output_chunk chunk;

  uint32_t attempt() const { return static_cast<uint32_t>(sequence >> 32); }
};

stored_chunk chunk_at(const store_cursor& at) {
  stored_chunk result;
  result.sequence = keys::read_u64(at.key().substr(at.key().size() - sizeof(uint64_t)));
  invariant(decode(at.value(), result.chunk), "a stored chunk of output is readable");
  return result;
}

log_entry drop_notice(uint64_t sequence, timestamp time, const output_size& dropped, const char* reason) {
  auto lines = std::to_string(dropped.lines);
  auto bytes = std::to_string(dropped.bytes);
  return {time,
          log_level::warning,
          sequence,
          static_cast<uint32_t>(sequence >> 32),
          lines + " lines (" + bytes + " bytes) were dropped here: " + reason,
          R"({"dropped_lines":)" + lines + R"(,"dropped_bytes":)" + bytes + '}'};
}

// The lines of a chunk, after a notice if lines between it and the chunk before were dropped.
std::vector<log_entry> entries_of(const stored_chunk& x, const std::optional<stored_chunk>& before) {
  const auto& chunk = x.chunk;
  auto entries = chunk.unpack().value_or(std::vector<log_entry>{});
  auto sequence = x.sequence;
  for (auto& entry : entries) {
    entry.sequence = sequence++;
    entry.attempt = x.attempt();
  }
  if (entries.empty())
    entries.push_back(drop_notice(x.sequence, chunk.first_time, chunk.size, "the leader's disk was almost full"));
  if (!before || before->attempt() != x.attempt())
    return entries;
  if (auto end = before->chunk.end(); end.lines < chunk.start.lines) {
    output_size dropped{chunk.start.lines - end.lines, chunk.start.bytes - end.bytes};
    entries.insert(entries.begin(), drop_notice(x.sequence - 1, chunk.first_time, dropped,
                                                "the attempt's output exceeds tasks.output-limit-mb"));
  }
  return entries;
}

// Begins with the chunk that holds `after`: a notice may follow it.
output_page read_oldest(const store_reader& db, partition_id partition, const output_request& x) {
  output_page page;
  page.next = x.after;
  auto first = keys::output_chunk(partition, x.id, 0);
  if (auto at = db.scan(key_space::state, first, keys::output_chunk(partition, x.id, x.after) + '\0', true);
      at->valid())
    first = at->key();
  std::optional<stored_chunk> before;
  uint64_t bytes = 0;
  for (auto at = db.scan(key_space::state, first, keys::output_chunk(partition, x.id, UINT64_MAX)); at->valid();
       at->next()) {
    page.more = bytes >= max_page_bytes;
    if (page.more)
      return page;
    auto chunk = chunk_at(*at);
    for (auto& entry : entries_of(chunk, before)) {
      if (entry.sequence <= x.after)
        continue;
      page.more = page.entries.size() == x.limit;
      if (page.more)
        return page;
      page.next = entry.sequence;
      if (contains_text(entry, x.contains))
        page.entries.push_back(std::move(entry));
    }
    bytes += chunk.chunk.size.bytes + at->key().size();
    before = std::move(chunk);
  }
  return page;
}

output_page read_newest(const store_reader& db, partition_id partition, const output_request& x) {
  output_page page; // newest first until the end
  auto at = db.scan(key_space::state, keys::output_chunk(partition, x.id, 0),
                    keys::output_chunk(partition, x.id, UINT64_MAX), true);
  auto current = [&at] { return at->valid() ? std::optional{chunk_at(*at)} : std::nullopt; };
  uint64_t bytes = 0;
  for (auto chunk = current(); chunk && !page.more;) {
    at->next();
    auto before = current();
    auto entries = entries_of(*chunk, before);
    for (auto entry = entries.rbegin(); entry != entries.rend() && entry->sequence > x.after; ++entry) {
      page.more = page.entries.size() == x.limit || bytes >= max_page_bytes;
      if (page.more)
        break;
      bytes += entry->message.size() + entry->data.size();
      page.entries.push_back(std::move(*entry));
    }
    chunk = chunk->sequence > x.after ? std::move(before) : std::nullopt;
  }
  std::ranges::reverse(page.entries);
  page.next = page.entries.empty() ? x.after : page.entries.back().sequence;
  return page;
}

// One for each attempt after `x.after` whose chunks this node has deleted to save space, oldest first. They precede all
// stored chunks.
std::vector<log_entry> deletion_notices(const store_reader& db, partition_id partition, const output_request& x) {
  auto index =
    read_stored<output_index>(db, keys::output_index(partition, x.id), "a stored index of output is readable");
  if (!index)
    return {};
  auto first =
    db.scan(key_space::state, keys::output_chunk(partition, x.id, 0), keys::output_chunk(partition, x.id, UINT64_MAX));
  std::vector<log_entry> result;
  task_state state;
  for (const auto& attempt : index->attempts) {
    auto sequence = keys::sequence_of_line(attempt.attempt, attempt.last_line);
    if (sequence <= x.after || (first->valid() && first->key() <= keys::output_chunk(partition, x.id, sequence)))
      continue;
    if (auto record = result.empty() ? db.get(key_space::state, keys::state(partition, x.id)) : std::nullopt)
      decode_state(*record, state);
    auto notice = drop_notice(sequence, state.finished_at.value_or(timestamp{}), attempt.written,
                              "task output exceeded tasks.output-budget-mb, or the disk was almost full");
    if (!x.oldest || contains_text(notice, x.contains))
      result.push_back(std::move(notice));
  }
  std::ranges::sort(result, [](const auto& a, const auto& b) { return a.sequence < b.sequence; });
  return result;
}

} // namespace

output_page read_output(const store_reader& db, partition_id partition, const output_request& x) {
  auto page = x.oldest ? read_oldest(db, partition, x) : read_newest(db, partition, x);
  auto notices = page.more && !x.oldest ? std::vector<log_entry>{} : deletion_notices(db, partition, x);
  if (notices.empty())
    return page;
  auto& entries = page.entries;
  entries.insert(entries.begin(), notices.begin(), notices.end());
  page.next = std::max(page.next, entries.back().sequence);
  if (entries.size() > x.limit) {
    auto surplus = static_cast<std::ptrdiff_t>(entries.size() - x.limit);
    auto first = x.oldest ? entries.end() - surplus : entries.begin();
    entries.erase(first, first + surplus);
    page.more = true;
    page.next = entries.empty() ? x.after : entries.back().sequence;
  }
  return page;
}

std::vector<uint32_t> attempts_without_output(const store_reader& db, partition_id partition, const task_id& id) {
  task_state state;
  if (auto record = db.get(key_space::state, keys::state(partition, id)))
    decode_state(*record, state);
  output_index index;
  if (auto record = db.get(key_space::state, keys::output_index(partition, id)))
    invariant(decode(*record, index), "a stored index of output is readable");
  auto newest = state.fence.attempt;
  std::vector<uint32_t> result;
  for (uint32_t age = 0; age < std::clamp(newest, 1U, keys::logged_attempts); ++age) {
    auto is_whole = [&](const auto& x) { return x.attempt == newest - age && x.from_start; };
    if (std::ranges::none_of(index.attempts, is_whole))
      result.insert(result.begin(), newest - age);
  }
  return result;
}

} // namespace overwatch
