#include "actors/automation/node_histories.hpp"

#include "actors/automation/schedule_slots.hpp"
#include "actors/state/documents/edge_time.hpp"
#include "messages/codec.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

constexpr uint64_t max_reported_count = uint64_t{1} << 40U;

bool is_left_out(const schedule_slot& x) { return x.how != slot_outcome::submitted && x.how != slot_outcome::waiting; }

// Outcomes come only with the runs themselves.
void sanitize_slots(std::vector<schedule_slot>& slots, timestamp now) {
  slots.resize(std::min(slots.size(), max_node_history));
  for (auto& x : slots) {
    if (x.how > slot_outcome::refused || (x.how == slot_outcome::submitted && x.task.is_nil()))
      x.how = slot_outcome::refused;
    x.time = corrected_time(x.time, {}, now);
    x.by_hand = false;
    x.count = std::clamp<uint64_t>(x.count, 1, max_reported_count);
    x.note = is_left_out(x) ? std::string{front_bytes(x.note, max_run_error_bytes)} : std::string{};
    if (x.how != slot_outcome::submitted)
      x.task = {};
  }
}

// An entry gathers consecutive slots, so the one that follows the newest known entry may include it.
std::vector<schedule_slot> newly_left_out(const std::vector<schedule_slot>& known,
                                          const std::vector<schedule_slot>& reported) {
  const auto last = std::ranges::find_if(known, is_left_out);
  auto is_gathered =
    last != known.end() && std::ranges::none_of(reported, [&](const auto& x) { return x.time == last->time; });
  std::vector<schedule_slot> result;
  for (const auto& x : std::views::reverse(reported)) {
    if (!is_left_out(x) || (last != known.end() && x.time <= last->time))
      continue;
    auto& added = result.emplace_back(x);
    if (std::exchange(is_gathered, false) && added.how == last->how && added.count > last->count)
      added.count -= last->count;
  }
  return result;
}

} // namespace

void trim_node_history(std::vector<schedule_slot>& history) {
  auto first_task = [&](auto matches) {
    auto found =
      std::find_if(history.begin(), history.end(), [&](const auto& x) { return !x.task.is_nil() && matches(x); });
    return found == history.end() ? task_id{} : found->task;
  };
  const auto run = first_task([](const schedule_slot& x) { return !x.by_hand; });
  const auto ended = first_task([](const schedule_slot& x) { return !x.note.empty(); });
  for (auto i = history.size(); i-- > 0 && history.size() > max_node_history;)
    if (const auto task = history[i].task; task.is_nil() || (task != run && task != ended))
      history.erase(history.begin() + static_cast<std::ptrdiff_t>(i));
}

// -- changing ------------------------------------------------------------------

void node_histories::load(const std::string& name, const std::string& value) {
  node_history stored;
  if (const auto key = read_node_history_name(name); key && decode(value, stored))
    histories_[key->schedule][key->node] = std::move(stored.history);
}

// The node's history follows the same rules as that of a schedule with one target.
void node_histories::record(const schedule_record& schedule, ended_run run) {
  const node_history_key key{schedule.name, run.node};
  schedule_record own;
  own.created_at = schedule.created_at;
  own.history = copy_of(key);
  run.reported = false;
  record_run(own, run);
  store(key, std::move(own.history));
}

void node_histories::note(const node_history_key& key, schedule_slot slot) {
  schedule_record own;
  own.history = copy_of(key);
  if (!slot.task.is_nil() && slot_of(own, slot.task) != nullptr) // it has ended already
    return;
  note_slot(own, std::move(slot));
  store(key, std::move(own.history));
}

std::vector<schedule_slot> node_histories::merge(const node_history_key& key, std::vector<schedule_slot> reported,
                                                 timestamp now) {
  sanitize_slots(reported, now);
  if (reported.empty())
    return {};
  const auto known = copy_of(key);
  auto news = newly_left_out(known, reported);
  const auto oldest = reported.back().time;
  for (const auto& x : known) {
    auto same = std::ranges::find_if(reported, [&](const auto& y) { return !x.task.is_nil() && y.task == x.task; });
    if (same != reported.end())
      same->note = x.note;
    else if (!x.task.is_nil() || x.time < oldest)
      reported.push_back(x);
  }
  std::ranges::stable_sort(reported, [](const auto& x, const auto& y) { return x.time > y.time; });
  store(key, std::move(reported));
  return news;
}

void node_histories::keep_only(const std::string& schedule, const std::function<bool(const std::string&)>& stays) {
  const auto found = histories_.find(schedule);
  if (found == histories_.end())
    return;
  std::vector<std::string> gone;
  for (const auto& [node, history] : found->second)
    if (!stays(node))
      gone.push_back(node);
  for (const auto& node : gone)
    remove({schedule, node});
}

void node_histories::remove(const node_history_key& key) {
  const auto found = histories_.find(key.schedule);
  if (found == histories_.end() || found->second.erase(key.node) == 0)
    return;
  if (found->second.empty())
    histories_.erase(found);
  enqueue(key);
}

void node_histories::store(const node_history_key& key, std::vector<schedule_slot> history) {
  trim_node_history(history);
  if (encode(node_history{{}, history}) == encode(node_history{{}, copy_of(key)}))
    return;
  histories_[key.schedule][key.node] = std::move(history);
  enqueue(key);
}

// -- reading -------------------------------------------------------------------

const std::vector<schedule_slot>* node_histories::find(const node_history_key& key) const {
  const auto schedule = histories_.find(key.schedule);
  if (schedule == histories_.end())
    return nullptr;
  const auto node = schedule->second.find(key.node);
  return node == schedule->second.end() ? nullptr : &node->second;
}

std::vector<schedule_slot> node_histories::copy_of(const node_history_key& key) const {
  const auto* found = find(key);
  return found != nullptr ? *found : std::vector<schedule_slot>{};
}

std::vector<std::string> node_histories::schedules() const {
  std::vector<std::string> result;
  result.reserve(histories_.size());
  for (const auto& [schedule, nodes] : histories_)
    result.push_back(schedule);
  return result;
}

std::vector<node_history> node_histories::list(const std::string& schedule, const std::string& node) const {
  std::vector<node_history> result;
  if (const auto* one = find({schedule, node}))
    result.push_back({node, *one});
  else if (const auto all = histories_.find(schedule); node.empty() && all != histories_.end())
    for (const auto& [name, history] : all->second)
      result.push_back({name, history});
  return result;
}

// -- storing -------------------------------------------------------------------

void node_histories::enqueue(const node_history_key& key) {
  if (!in_queue_.insert(node_history_name(key)).second)
    return;
  queue_.push_back(key);
  ++queued_;
}

std::vector<command> node_histories::take_batch() {
  std::vector<command> result;
  if (!has_batch())
    return result;
  for (; !queue_.empty() && batch_.size() < max_batch; queue_.pop_front()) {
    const auto& key = batch_.emplace_back(std::move(queue_.front()));
    const auto* history = find(key);
    auto value = history != nullptr ? std::optional{encode(node_history{key.node, *history})} : std::nullopt;
    in_queue_.erase(node_history_name(key));
    result.emplace_back(put_command{document_kind::edge, node_history_name(key), std::move(value), std::nullopt});
  }
  return result;
}

void node_histories::settle(bool is_stored) {
  settled_ += batch_.size();
  for (const auto& key : std::exchange(batch_, {}))
    if (!is_stored)
      enqueue(key);
}

} // namespace overwatch
