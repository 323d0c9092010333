#include "actors/health/delivery/reconcile.hpp"

#include "actors/health/delivery/receiver_memory.hpp"
#include "actors/health/alerts/kept_alert.hpp"
#include "actors/seams/notification.hpp"
#include "messages/alert.hpp"
#include "messages/delivery.hpp"
#include "messages/monitor.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

constexpr milliseconds escalation_wait{5'000};
constexpr size_t longest_outage_chain = 64; // bounds the recursion; beyond it, an outage mutes nothing

/// In descending order of importance.
enum class notice_reason : uint8_t { person_needed, worse, raised, flapping, missed, resolved, eased, still_open };
constexpr std::array<std::string_view, 8> notice_reason_texts{
  "needs attention", "severity increased", "new",       "flapping", "occurred while the node was offline",
  "resolved",        "severity decreased", "still open"};

/// What a notification would report about an alert.
struct notice_wish {
  notice_reason why = notice_reason::still_open;
  timestamp due = timestamp::max(); ///< then it causes a notification
  timestamp ripe{};                 ///< from then on it joins a notification that is sent anyway
};

/// The result for one alert and one receiver.
struct delivery_verdict {
  const kept_alert* alert = nullptr;
  const receiver_memory* memory = nullptr; ///< never null
  delivery_state state = delivery_state::not_routed;
  std::optional<notice_wish> wish{}; ///< none: no notification may mention the alert
  std::string muted_by{};            ///< an outage, a silence or a repair, even if there is nothing to send
  bool is_covered = false;           ///< the receiver will learn of it, or of its cause, without anybody's action
};

using mutes_by_alert = std::unordered_map<const kept_alert*, alert_mutes>;

const alert_mutes& cached_mutes(mutes_by_alert& cache, const delivery_facts& facts, const kept_alert& x) {
  const auto found = cache.find(&x);
  return found != cache.end() ? found->second : cache.emplace(&x, facts.mutes_of(x)).first->second;
}

timestamp resend_time(const receiver_memory& x) {
  constexpr uint32_t most_doublings = 16;
  const auto pause = first_resend_pause * (1U << std::min(x.rejections - 1, most_doublings));
  return x.last_rejected_at + std::min<milliseconds>(pause, longest_resend_pause);
}

bool is_firing_word(const alert_word* x) { return x != nullptr && x->severity != health_status::healthy; }

/// Evaluates alerts for one receiver, each of them once.
class receiver_evaluation {
public:
  receiver_evaluation(const delivery_facts& facts, const receiver_rule& to, mutes_by_alert& mutes)
    : facts_{&facts}, to_{&to}, mutes_{&mutes} {}

  // An alert that is still being evaluated covers nothing, so in a cycle of dependencies one alert is sent.
  const delivery_verdict& of(const kept_alert& x, size_t depth = 0) {
    const auto [found, is_new] = verdicts_.try_emplace(&x);
    auto& stored = found->second;
    if (!is_new)
      return stored;
    auto result = compare(x);
    if (result.state != delivery_state::not_routed || result.wish)
      apply_mutes(result, depth);
    stored = std::move(result);
    return stored;
  }

  /// True if an incident that was reported late, and is over, still has to be sent.
  bool is_owed(const kept_alert& x) const {
    const auto& owed = x.memory.owed;
    const auto& record = x.record;
    return std::ranges::find(owed, to_->name) != owed.end() && facts_->is_selected(*to_, record) &&
           is_severe_enough(record.severity, *to_) &&
           record.resolved_at.value_or(record.changed_at) - record.started_at >= to_->after;
  }

private:
  timestamp free_since(const receiver_memory& x) const { return x.is_muted ? facts_->now : x.free_since; }

  timestamp after_group_interval(const kept_alert& x, timestamp time) const {
    const auto last = facts_->last->find({to_->name, x.memory.group});
    return last == facts_->last->end() ? time : std::max<timestamp>(time, last->second + to_->group_interval);
  }

  bool needs_person(const kept_alert& x, const receiver_memory& memory) const {
    const auto* word = memory.expected();
    return x.memory.gave_up && !(is_firing_word(word) && word->called);
  }

  /// How the receiver's state differs from an open alert that is routed to it; none: it does not.
  std::optional<notice_wish> difference(const kept_alert& x, const receiver_memory& memory) const {
    const auto& record = x.record;
    const auto* word = memory.expected();
    const auto since = std::max(record.changed_at, free_since(memory));
    const timestamp waited = since + to_->group_wait;
    if (needs_person(x, memory))
      return notice_wish{notice_reason::person_needed, since};
    if (!is_firing_word(word)) {
      const timestamp ripe = std::max(record.started_at, x.memory.unacknowledged_at) + to_->after;
      const timestamp first = std::max(record.started_at, free_since(memory)) + to_->group_wait;
      return notice_wish{notice_reason::raised, after_group_interval(x, std::max(first, ripe)), ripe};
    }
    if (record.severity > word->severity) // the severity of a flapping alert never falls, so this cannot repeat
      return notice_wish{notice_reason::worse, since + std::min(to_->group_wait, escalation_wait)};
    if (record.flapping && !word->flapping)
      return notice_wish{notice_reason::flapping, after_group_interval(x, waited)};
    if (record.severity < word->severity && !memory.is_inherited)
      return notice_wish{notice_reason::eased, after_group_interval(x, waited)};
    if (memory.needs_retry() || (word->flapping && !record.flapping && !word->called))
      return notice_wish{notice_reason::still_open, waited};
    return std::nullopt;
  }

  void compare_resolved(delivery_verdict& out) const {
    const auto& x = *out.alert;
    const timestamp due = std::max(x.record.changed_at, free_since(*out.memory)) + to_->group_wait;
    if (out.memory->may_be_firing() || is_owed(x)) {
      out.state = delivery_state::waiting;
      out.wish = {out.memory->may_be_firing() ? notice_reason::resolved : notice_reason::missed, due};
    } else if (const auto* word = out.memory->expected(); word != nullptr && word->time >= x.record.started_at) {
      out.state = delivery_state::delivered;
    }
  }

  void compare_open(delivery_verdict& out) const {
    const auto& x = *out.alert;
    const auto& memory = *out.memory;
    if (memory.may_be_firing())
      out.wish = notice_wish{}; // it is listed with its group, which would otherwise appear to be resolved
    if (!facts_->is_selected(*to_, x.record) || !(is_severe_enough(x.record.severity, *to_) || needs_person(x, memory)))
      return;
    const auto change = difference(x, memory);
    if (x.record.state == alert_state::acknowledged) {
      out.state = change ? delivery_state::muted : delivery_state::delivered;
      return;
    }
    out.state = change ? delivery_state::waiting : delivery_state::delivered;
    if (change)
      out.wish = change;
    else if (const auto* word = memory.expected(); word != nullptr && to_->repeat > milliseconds{0})
      out.wish = {notice_reason::still_open, std::max(word->time, free_since(memory)) + to_->repeat};
    // What the end of a mute releases does not repeat the alerts that were delivered before it.
    if (!change && out.wish && !to_->tracks_groups && free_since(memory) > memory.expected()->time)
      out.wish->ripe = std::min<timestamp>(out.wish->due, free_since(memory) + to_->group_wait + to_->group_interval +
                                                            escalation_wait);
  }

  /// The verdict without the mutes of `alert_mutes`.
  delivery_verdict compare(const kept_alert& x) const {
    static const receiver_memory nothing_sent;
    const auto* memory = x.memory_of(to_->name);
    delivery_verdict out{&x, memory != nullptr ? memory : &nothing_sent};
    if (x.is_open())
      compare_open(out);
    else
      compare_resolved(out);
    if (out.wish && out.state == delivery_state::waiting && out.memory->needs_retry()) {
      out.state = delivery_state::retrying;
      out.wish->due = std::max(out.wish->ripe, resend_time(*out.memory));
    }
    if (out.wish && x.is_open() && !x.seen) { // it may have recovered while there was no leader
      const timestamp known_at = facts_->leading_since + first_check_patience;
      out.wish->due = std::max(out.wish->due, known_at);
      if (!out.memory->may_be_firing())
        out.wish->ripe = std::max(out.wish->ripe, known_at);
    }
    if (out.state == delivery_state::delivered && !out.memory->pending.empty())
      out.state = delivery_state::sending;
    return out;
  }

  void apply_mutes(delivery_verdict& out, size_t depth) {
    const auto& mutes = cached_mutes(*mutes_, *facts_, *out.alert);
    for (const auto* outage : mutes.outages)
      if (out.muted_by.empty() && depth < longest_outage_chain)
        out.muted_by = covering_alert(*outage, depth + 1);
    const auto* word = out.memory->expected();
    const auto knows =
      word != nullptr && word->severity >= std::min(out.alert->record.severity, health_status::unhealthy);
    out.is_covered = knows || !out.muted_by.empty() || (out.state == delivery_state::waiting && mutes.silence.empty());
    if (to_->is_paused)
      out.muted_by = "pause of receiver " + to_->name;
    if (out.muted_by.empty())
      out.muted_by = mutes.silence.empty() ? mutes.repair : mutes.silence;
    if (!out.muted_by.empty() || mutes.is_replaying)
      out.wish.reset();
    if (!out.muted_by.empty() && (out.state == delivery_state::waiting || out.state == delivery_state::retrying))
      out.state = delivery_state::muted;
  }

  /// `alert ID` of an alert through which the receiver learns of the outage; empty: there is none.
  std::string covering_alert(const dependency_outage& outage, size_t depth) {
    const auto [found, is_new] = outages_.try_emplace(&outage);
    auto& result = found->second;
    for (auto id = outage.alerts.begin(); is_new && result.empty() && id != outage.alerts.end(); ++id) {
      const auto* x = facts_->alerts->find(*id);
      if (x != nullptr && (outage.ended_at ? facts_->is_selected(*to_, x->record) : of(*x, depth).is_covered))
        result = "alert " + to_string(*id);
    }
    return result;
  }

  const delivery_facts* facts_;
  const receiver_rule* to_;
  mutes_by_alert* mutes_;
  std::unordered_map<const kept_alert*, delivery_verdict> verdicts_;
  std::unordered_map<const dependency_outage*, std::string> outages_;
};

// -- notifications ---------------------------------------------------------------

struct notice_entry {
  const kept_alert* alert = nullptr;
  const receiver_memory* memory = nullptr;
  notice_wish wish;

  bool is_news(timestamp now) const { return wish.why != notice_reason::still_open || wish.due <= now; }

  /// True if it ends something that the receiver may show as firing: the alert, or its earlier severity.
  bool is_ending() const {
    const auto* word = memory->expected();
    return alert->is_open() ? is_firing_word(word) && word->severity != alert->record.severity
                            : memory->may_be_firing();
  }
};
using notice_groups = std::map<std::string, std::vector<notice_entry>>;

/// Until when the receiver gets no further notification, because too many are undelivered.
timestamp backlog_end(const std::vector<const delivery_verdict*>& verdicts) {
  std::set<task_id> undelivered;
  timestamp newest;
  for (const auto* x : verdicts)
    for (const auto& one : x->memory->pending) {
      undelivered.insert(one.task);
      newest = std::max(newest, one.word.time);
    }
  return undelivered.size() >= notification_backlog ? newest + backlog_interval : timestamp{};
}

// An alert that the receiver has only ever rejected waits for its retry, in case its content is the reason.
std::vector<notice_entry> ripe_entries(const std::vector<const delivery_verdict*>& verdicts, timestamp now) {
  const auto is_retry_due = std::ranges::any_of(
    verdicts, [now](const auto* x) { return x->wish && x->state == delivery_state::retrying && x->wish->due <= now; });
  std::vector<notice_entry> result;
  for (const auto* x : verdicts)
    if (x->wish && x->wish->ripe <= now &&
        (is_retry_due || !x->memory->needs_retry() || is_firing_word(x->memory->expected())))
      result.push_back({x->alert, x->memory, *x->wish});
  return result;
}

// One entry for each notification: the groups that have a change or a due repetition, with their other open alerts.
// They are merged into one, except that a receiver that tracks groups gets known alerts in the group it knows.
notice_groups group_entries(const receiver_rule& to, const std::vector<notice_entry>& entries, timestamp now) {
  auto is_fixed = [&](const notice_entry& x) { return to.tracks_groups && x.memory->may_be_firing(); };
  auto own_group = [&](const notice_entry& x) -> std::string_view {
    const auto& merged = x.alert->memory.merged_for;
    const auto was_merged = is_fixed(x) && std::ranges::find(merged, to.name) != merged.end();
    return was_merged ? group_of_many : x.alert->memory.group;
  };
  auto is_news = [now](const notice_entry& x) { return x.is_news(now); };
  std::set<std::string_view> mergeable;
  for (const auto& x : entries)
    if (is_news(x) && !is_fixed(x))
      mergeable.insert(own_group(x));
  notice_groups result;
  for (const auto& x : entries) {
    const auto merges = !is_fixed(x) && mergeable.size() > 1 && mergeable.contains(own_group(x));
    result[std::string{merges ? group_of_many : own_group(x)}].push_back(x);
  }
  for (auto i = result.begin(); i != result.end();)
    i = std::any_of(i->second.begin(), i->second.end(), is_news) ? std::next(i) : result.erase(i);
  return result;
}

// A notification that only counts some of its alerts must not have an ending. So other news goes first, in one
// notification, and the endings follow in complete lists. Each list has an open alert, if there is one, because the
// group would otherwise appear to be resolved.
void keep_endings_listed(std::vector<notice_entry>& members, size_t most_listed, timestamp now) {
  if (members.size() <= most_listed)
    return;
  const auto others = std::ranges::stable_partition(members, [](const auto& x) { return x.is_ending(); }).begin();
  if (std::any_of(others, members.end(), [now](const auto& x) { return x.is_news(now); })) {
    members.erase(members.begin(), others);
    return;
  }
  if (others != members.end())
    std::rotate(members.begin(), others, std::next(others));
  members.resize(most_listed);
}

void plan_notifications(const receiver_rule& to, const std::vector<const delivery_verdict*>& verdicts, timestamp now,
                        size_t& budget, delivery_plan& out) {
  auto due = timestamp::max();
  for (const auto* x : verdicts)
    if (x->wish)
      due = std::min(due, x->wish->due);
  due = std::max(due, backlog_end(verdicts));
  out.next = std::min(out.next, due);
  if (due > now)
    return;
  for (auto& [group, members] : group_entries(to, ripe_entries(verdicts, now), now)) {
    auto rank = [&](const notice_entry& x) { return std::tuple{x.wish.due > now, x.wish.why, x.alert->record.id}; };
    std::ranges::sort(members, [&](const auto& x, const auto& y) { return rank(x) < rank(y); });
    keep_endings_listed(members, to.most_listed, now);
    members.resize(std::min(members.size(), to.most_alerts));  // the others follow in the next pass
    if (members.size() > budget && !out.notifications.empty()) // each part would open an incident of its own
      return;
    members.resize(std::min(members.size(), budget));
    budget -= members.size();
    if (members.empty())
      return;
    std::ranges::stable_sort(members, [](const auto& x, const auto& y) { return x.wish.why < y.wish.why; });
    planned_notification next{&to, group, notice_reason_texts.at(static_cast<size_t>(members.front().wish.why)), {}};
    for (const auto& x : members)
      next.alerts.push_back(x.alert->record.id);
    out.notifications.push_back(std::move(next));
  }
}

// The newest one stays: its retries are what detects the receiver's recovery.
void abandon_old_resolutions(const receiver_rule& to, std::vector<const delivery_verdict*>& verdicts, timestamp now,
                             delivery_plan& out) {
  auto is_kept = [now](const delivery_verdict* x) {
    return x->alert->is_open() || !x->memory->needs_retry() || now - x->memory->first_rejected_at < keep_telling_for;
  };
  const auto old = std::ranges::stable_partition(verdicts, is_kept).begin();
  if (old == verdicts.end())
    return;
  const auto newest = std::prev(verdicts.end());
  for (auto i = old; i != newest; ++i)
    out.abandoned.emplace_back((*i)->alert->record.id, to.name);
  verdicts.erase(old, newest);
}

/// What mutes the alert for all receivers that it is routed to; empty: nothing.
std::string common_mute(const kept_alert& x, const alert_mutes& mutes, std::vector<receiver_evaluation>& receivers) {
  std::string result;
  for (auto& receiver : receivers)
    if (const auto& verdict = receiver.of(x); verdict.state != delivery_state::not_routed) {
      if (verdict.muted_by.empty())
        return {};
      if (result.empty())
        result = verdict.muted_by;
    }
  if (!result.empty())
    return result;
  if (!mutes.outages.empty())
    return "alert " + to_string(mutes.outages.front()->alerts.front());
  return mutes.silence.empty() ? mutes.repair : mutes.silence;
}

std::vector<receiver_evaluation> make_evaluations(const delivery_facts& facts, mutes_by_alert& mutes) {
  std::vector<receiver_evaluation> result;
  for (const auto& to : *facts.receivers)
    result.emplace_back(facts, to, mutes);
  return result;
}

receiver_delivery describe_verdict(const std::string& receiver, const delivery_verdict& x) {
  const auto& memory = *x.memory;
  receiver_delivery out{receiver, x.state};
  if (x.state == delivery_state::sending && memory.rejections > 0)
    out.state = delivery_state::retrying;
  if (out.state == delivery_state::retrying)
    out.error = memory.error;
  if (out.state == delivery_state::muted)
    out.muted_by = x.muted_by.empty() ? "acknowledgement by " + x.alert->record.acknowledged_by : x.muted_by;
  if (memory.accepted) {
    out.accepted = memory.accepted->severity;
    out.accepted_at = memory.accepted_at;
  }
  if (x.wish && x.wish->due != timestamp::max() && out.state != delivery_state::sending && memory.pending.empty())
    out.due_at = x.wish->due;
  if (!memory.pending.empty())
    out.task = memory.pending.front().task;
  return out;
}

} // namespace

delivery_plan reconcile(const delivery_facts& facts, size_t most_alerts) {
  delivery_plan plan;
  mutes_by_alert mutes;
  auto evaluations = make_evaluations(facts, mutes);
  std::vector<const kept_alert*> active;
  for (const auto& id : facts.alerts->active())
    active.push_back(facts.alerts->find(id));
  for (size_t i = 0; i < evaluations.size(); ++i) {
    const auto& to = facts.receivers->at(i);
    std::vector<const delivery_verdict*> verdicts;
    for (const auto* x : active) {
      const auto& verdict = evaluations[i].of(*x);
      verdicts.push_back(&verdict);
      if (verdict.memory->is_muted == verdict.muted_by.empty())
        plan.toggled.emplace_back(x->record.id, to.name);
    }
    abandon_old_resolutions(to, verdicts, facts.now, plan);
    plan_notifications(to, verdicts, facts.now, most_alerts, plan);
  }
  for (const auto* x : active) {
    if (auto mute = common_mute(*x, cached_mutes(mutes, facts, *x), evaluations); mute != x->record.held_by)
      plan.held_by.emplace_back(x->record.id, std::move(mute));
    if (!x->memory.owed.empty() && !x->is_open() &&
        std::ranges::none_of(evaluations, [x](const auto& one) { return one.is_owed(*x); }))
      plan.forgiven.push_back(x->record.id);
  }
  return plan;
}

std::vector<alert_deliveries> describe_deliveries(const delivery_facts& facts, const std::vector<task_id>& alerts) {
  mutes_by_alert mutes;
  auto evaluations = make_evaluations(facts, mutes);
  std::vector<alert_deliveries> result;
  for (const auto& id : alerts) {
    const auto* x = facts.alerts->find(id);
    if (x == nullptr)
      continue;
    alert_deliveries one{id};
    for (size_t i = 0; i < evaluations.size(); ++i)
      one.receivers.push_back(describe_verdict(facts.receivers->at(i).name, evaluations[i].of(*x)));
    if (x->memory.dismissed && x->memory.dismissed_until > facts.now)
      one.reopens_at = x->memory.dismissed_until;
    result.push_back(std::move(one));
  }
  return result;
}

} // namespace overwatch
