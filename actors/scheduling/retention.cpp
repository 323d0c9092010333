#include "actors/scheduling/retention.hpp"

#include "actors/state/documents/schedule_runs.hpp"
#include "messages/codec.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr auto look_timeout = std::chrono::seconds{60}; // of each question and proposal
constexpr uint32_t removals_per_page = 2'000;
constexpr uint32_t values_per_page = 2'000;

// Old tasks that must stay, such as failed ones, are examined by every look. One look is left out for this many of
// them, which bounds their share of the processor.
constexpr uint64_t passed_over_per_look = 50'000;

// After a look that has removed fewer tasks, stepping over their keys costs nothing that matters.
constexpr uint64_t many_removals = 500;

// Unless the operator has shortened a retention, a failure outlasts a weekend.
std::chrono::seconds failed_retention(std::chrono::seconds keep, std::chrono::seconds keep_failed) {
  return keep_failed.count() == 0 && keep >= retention_options{}.keep ? std::chrono::hours{7 * 24} : keep_failed;
}

} // namespace

void retention_state::set_up(pointer self, retention_options options, scheduler_actor scheduler) {
  self_ = self;
  options_ = std::move(options);
  scheduler_ = std::move(scheduler);
}

void retention_state::set_leader(const leader_report& x, replica_actor replica) {
  replica_ = std::move(replica);
  if (std::exchange(leads_, x.here) == x.here)
    return;
  wait_ = options_.interval;
  if (leads_)
    look_later();
  else
    ++alarm_;
}

void retention_state::set_keep(std::chrono::seconds keep, std::chrono::seconds keep_failed) {
  options_.keep = keep;
  options_.keep_failed = keep_failed;
}

void retention_state::look_later() { self_->delayed_send(self_, wait_, caf::tick_atom::value, ++alarm_); }

// Until one finds something, the looks become rare: a partition in which nothing happens is not read all the time.
void retention_state::look(uint64_t alarm) {
  if (alarm != alarm_)
    return; // a newer one is in force, or none
  look_later();
  wait_ = std::min(2 * wait_, options_.idle_interval);
  if (under_way_ > 0)
    return;
  ++under_way_;
  self_->request(scheduler_, look_timeout, retention_request{})
    .then(
      [this](const retention_terms& terms) {
        --under_way_;
        if (!terms.may_remove)
          return;
        remove_finished(terms);
        forget_expired(terms);
      },
      [this](const caf::error&) { --under_way_; });
}

void retention_state::remove_finished(const retention_terms& by) {
  auto keep = by.keep.value_or(options_.keep);
  if (keep.count() == 0)
    return;
  auto time = options_.clock();
  auto old = older_than(keep, by.clock, time);
  const auto resumes = std::exchange(removed_, 0) >= many_removals && old.size() == 1 && time >= looked_from_start_ &&
                       time - looked_from_start_ < options_.idle_interval;
  if (!resumes && passed_over_ >= passed_over_per_look) {
    passed_over_ -= passed_over_per_look;
    wait_ = options_.interval;
    return;
  }
  if (!resumes) {
    passed_over_ = 0;
    looked_from_start_ = time;
  }
  auto old_if_failed = older_than(std::max(keep, failed_retention(keep, options_.keep_failed)), by.clock, time);
  for (size_t i = 0; i < old.size(); ++i) {
    const auto& [from, to] = old[i];
    finished_request wanted{to, removals_per_page, resumes ? std::max(from, looked_until_) : from, {}, from};
    looked_until_ = to;
    if (i < old_if_failed.size())
      wanted.failed_before = old_if_failed[i].to;
    remove_from(wanted);
  }
}

void retention_state::remove_from(const finished_request& wanted) {
  ++under_way_;
  self_->request(replica_, look_timeout, wanted)
    .then(
      [this, next = wanted](const id_page& page) mutable {
        --under_way_;
        next.after = page.next;
        if (!page.next.empty())
          passed_over_ += removals_per_page - page.ids.size();
        remove_unless_kept({page.ids.begin(), page.ids.end()}, [this, next] {
          if (leads_ && !next.after.empty())
            remove_from(next);
        });
      },
      [this](const caf::error&) { --under_way_; });
}

// Reads the schedules page by page. Their tasks are in the partition that has their documents.
void retention_state::remove_unless_kept(std::set<task_id> ids, std::function<void()> then,
                                         std::string after_schedule) {
  if (ids.empty()) {
    then();
    return;
  }
  ++under_way_;
  self_->request(replica_, look_timeout, documents_request{document_kind::schedule, {}, std::move(after_schedule)})
    .then(
      [this, ids = std::move(ids), then = std::move(then)](const document_page& page) mutable {
        --under_way_;
        for (const auto& one : page.documents)
          if (schedule_record schedule; decode(*one.value, schedule))
            for (const auto& id : kept_runs(schedule))
              ids.erase(id);
        if (page.more && !page.documents.empty()) {
          remove_unless_kept(std::move(ids), then, page.documents.back().name);
          return;
        }
        std::vector<command> found;
        for (const auto& id : ids)
          found.emplace_back(remove_command{id});
        removed_ += found.size();
        propose(std::move(found), then);
      },
      [this](const caf::error&) { --under_way_; });
}

// A look at some of what has a time to end, from where the last one ended. It goes on at once while much is found.
void retention_state::forget_expired(const retention_terms& by) {
  ++under_way_;
  expired_request wanted{options_.clock() - by.clock.offset, look_on_at_, values_per_page};
  self_->request(replica_, look_timeout, std::move(wanted))
    .then(
      [this, by](expired_page& page) {
        --under_way_;
        look_on_at_ = std::move(page.next);
        if (!look_on_at_.empty())
          wait_ = options_.interval;
        std::vector<command> found;
        for (auto& [kind, name] : page.names)
          found.emplace_back(forget_command{kind, std::move(name)});
        auto many = found.size() > values_per_page / 4;
        propose(std::move(found), [this, by, many] {
          if (many)
            forget_expired(by);
        });
      },
      [this](const caf::error&) { --under_way_; });
}

// What is refused is found again by a later look. `then` is called unless the proposal fails.
void retention_state::propose(std::vector<command> x, std::function<void()> then) {
  if (x.empty()) {
    then();
    return;
  }
  wait_ = options_.interval;
  ++under_way_;
  propose_request request{std::move(x)};
  request.background = true;
  self_->request(scheduler_, look_timeout, std::move(request))
    .then(
      [this, then = std::move(then)](const propose_reply&) {
        --under_way_;
        then();
      },
      [this](const caf::error&) { --under_way_; });
}

retention_state::interface::behavior_type retention(retention_state::pointer self, retention_options options,
                                                    scheduler_actor scheduler) {
  self->state.set_up(self, std::move(options), std::move(scheduler));
  return {
    [=](const leader_report& x) { self->state.set_leader(x, caf::actor_cast<replica_actor>(self->current_sender())); },
    [=](caf::tick_atom, uint64_t alarm) { self->state.look(alarm); },
    [=](caf::update_atom, uint64_t keep, uint64_t keep_failed) {
      self->state.set_keep(std::chrono::seconds{keep}, std::chrono::seconds{keep_failed});
    },
  };
}

retention_state::interface spawn_retention(caf::actor_system& system, retention_options options,
                                           scheduler_actor scheduler) {
  return system.spawn(retention, std::move(options), std::move(scheduler));
}

} // namespace overwatch
