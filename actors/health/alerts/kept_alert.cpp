#include "actors/health/alerts/kept_alert.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/state/documents/alert_document.hpp"
#include "messages/codec.hpp"
#include "messages/delivery.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto longest_wait_for_look = std::chrono::minutes{10};
constexpr auto two_reports = std::chrono::seconds{20};

/// The stored form of `alert_memory`. Before 0.4.0 it ended with `id_on_edge`, and only `words` and `messages`
/// recorded what was sent.
struct stored_alert_memory {
  alert_memory common;                                   ///< without `receivers`
  std::vector<alert_word> words;                         ///< the newest that each receiver was sent
  std::vector<std::pair<task_id, std::string>> messages; ///< unfinished tasks, with their receivers
  timestamp free_since;
  std::optional<std::vector<std::string>> receivers; ///< each encoded by itself, so that it can grow
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, stored_alert_memory& stored) {
  auto& x = stored.common;
  return f(x.group, x.interval, stored.words, stored.messages, x.messages_made, x.flaps, x.repairs, x.gave_up,
           x.dismissed, stored.free_since, x.merged_for, x.on_edge, x.owed, x.id_on_edge, stored.receivers,
           x.covered_status, x.dismissed_until, x.unacknowledged_at);
}

// What an earlier release has sent counts as accepted, so an upgrade sends nothing again.
void inherit_deliveries(const stored_alert_memory& stored, kept_alert& x) {
  for (const auto& word : stored.words) {
    auto& to = x.edit_memory_of(word.receiver);
    for (const auto& [task, receiver] : stored.messages)
      if (receiver == word.receiver)
        to.pending.push_back({task, word});
    if (to.pending.empty()) {
      to.accepted = word;
      to.accepted_at = word.time;
    }
    to.is_muted = !x.record.held_by.empty();
    to.free_since = stored.free_since;
    to.is_inherited = true;
  }
  x.memory.covered_status = x.record.severity;
  x.memory.dismissed_until = x.record.changed_at + default_resolve_time;
}

} // namespace

const receiver_memory* kept_alert::memory_of(const std::string& receiver) const {
  const auto& all = memory.receivers;
  auto i = std::find_if(all.begin(), all.end(), [&](const auto& x) { return x.receiver == receiver; });
  return i == all.end() ? nullptr : &*i;
}

const receiver_memory* kept_alert::memory_of_task(const task_id& notification) const {
  for (const auto& to : memory.receivers)
    if (std::any_of(to.pending.begin(), to.pending.end(), [&](const auto& x) { return x.task == notification; }))
      return &to;
  return nullptr;
}

receiver_memory& kept_alert::edit_memory_of(const std::string& receiver) {
  for (auto& x : memory.receivers)
    if (x.receiver == receiver)
      return x;
  auto& added = memory.receivers.emplace_back();
  added.receiver = receiver;
  return added;
}

bool kept_alert::is_known_to_receivers() const {
  return std::any_of(memory.receivers.begin(), memory.receivers.end(),
                     [](const auto& x) { return x.may_be_firing() || !x.pending.empty(); });
}

const alert_repair* kept_alert::repair_under_way(timestamp now) const {
  const auto& all = memory.repairs;
  return all.empty() || all.back().judged || now - all.back().started_at >= repair_patience ? nullptr : &all.back();
}

bool kept_alert::is_known_since(timestamp time, timestamp now) const {
  auto patience = std::min<std::chrono::microseconds>(2 * memory.interval, longest_wait_for_look) + two_reports;
  return !is_open() || (seen && (seen_at > time || now - time > patience));
}

std::string encode_alert(const kept_alert& x) {
  stored_alert_memory stored{x.memory, {}, {}, {}, std::vector<std::string>{}};
  for (const auto& to : x.memory.receivers) {
    stored.receivers->push_back(encode(to));
    if (const auto* word = to.expected())
      stored.words.push_back(*word);
    for (const auto& one : to.pending)
      stored.messages.emplace_back(one.task, to.receiver);
    stored.free_since = std::max(stored.free_since, to.free_since);
  }
  return encode(alert_document{encode(x.record), encode(stored), x.news});
}

bool decode_alert(std::string_view bytes, kept_alert& x) {
  alert_document parts;
  stored_alert_memory stored;
  if (!decode(bytes, parts) || !decode(parts.record, x.record) || !decode(parts.memory, stored))
    return false;
  x.memory = std::move(stored.common);
  if (!stored.receivers) {
    inherit_deliveries(stored, x);
    return true;
  }
  return std::all_of(stored.receivers->begin(), stored.receivers->end(),
                     [&x](const auto& one) { return decode(one, x.memory.receivers.emplace_back()); });
}

void kept_alert::tell(alert_step step, timestamp time, std::string text, std::string by, task_id task) {
  auto& story = record.story;
  if (story.size() >= (memory.on_edge ? max_edge_story : max_alert_story))
    story.erase(story.begin() + 1);
  ++news;
  story.push_back({time, step, cut(std::move(text), max_story_text), std::move(by), task});
}

} // namespace overwatch
