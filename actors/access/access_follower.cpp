#include "actors/access/access_follower.hpp"

#include "actors/state/documents/access_setting.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr uint32_t page_size = 1'000;

} // namespace

void access_follower_state::set_up(pointer self, access_follower_options options, std::shared_ptr<access_view> view,
                                   replica_actor replica, gateway_actor front) {
  self_ = self;
  options_ = std::move(options);
  view_ = std::move(view);
  replica_ = std::move(replica);
  front_ = std::move(front);
  self_->send(replica_, caf::subscribe_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self_));
  look();
  renew();
}

// -- confirmation --------------------------------------------------------------

// Requests overlap, so that one that waits for a lost leader does not delay the next.
void access_follower_state::renew() {
  self_->delayed_send(self_, options_.confirm_interval, caf::update_atom::value);
  if (!known_)
    return;
  if (!confirmations_.empty())
    look(); // the replica does not publish membership entries or an installed snapshot
  apply_confirmations();
  if (view_->grants_nothing()) // a request would keep the Raft group from quiescing
    view_->confirm_until(self_->clock().now() + options_.validity);
  else
    ask_leader([](bool) {});
}

void access_follower_state::ask_leader(const std::function<void(bool answered)>& then) {
  auto expires = self_->clock().now() + options_.validity;
  self_->request(front_, options_.request_timeout, cluster_request{control_partition})
    .then(
      [this, expires, then](const cluster_status& x) {
        if (!x.partitions.empty()) {
          auto committed = x.partitions.front().committed;
          needed_ = needed_.value_or(committed);
          confirmations_.push_back({committed, expires});
          apply_confirmations();
        }
        then(!x.partitions.empty());
      },
      [then](const caf::error&) { then(false); });
}

void access_follower_state::apply_confirmations() {
  if (!known_ || confirmations_.empty())
    return;
  for (const auto& x : confirmations_)
    if (x.committed <= position_)
      view_->confirm_until(x.expires);
  auto is_over = [this, now = self_->clock().now()](const access_confirmation& x) {
    return x.committed <= position_ || x.expires <= now;
  };
  confirmations_.erase(std::remove_if(confirmations_.begin(), confirmations_.end(), is_over), confirmations_.end());
}

// -- reading -------------------------------------------------------------------

void access_follower_state::look() {
  if (std::exchange(looking_, true))
    again_ = true;
  else if (needed_)
    read_state();
  else // a state that lags behind may have keys that were revoked
    ask_leader([this](bool answered) { answered ? read_state() : retry(); });
}

void access_follower_state::read_state() {
  self_->request(replica_, options_.request_timeout, control_state_request{})
    .then(
      [this](const control_state& x) {
        if (x.mark.position < *needed_) {
          retry();
          return;
        }
        std::string_view mode;
        for (const auto& one : x.values)
          if (one.kind == mirrored_kind::setting && one.name == access_setting && one.value)
            mode = *one.value;
        reading_ = access_reading{{}, access_mode_of(mode), x.mark.position};
        read_keys({});
      },
      [this](const caf::error&) { retry(); });
}

// The replica says in one order what it has and what changes, so nothing is missed between two pages.
void access_follower_state::read_keys(std::string after) {
  self_
    ->request(replica_, options_.request_timeout,
              documents_request{document_kind::access, {}, std::move(after), page_size})
    .then(
      [this](const document_page& page) {
        for (const auto& one : page.documents)
          take_key(one.name, one.value.get());
        if (page.more && !page.documents.empty())
          read_keys(page.documents.back().name);
        else
          read_all();
      },
      [this](const caf::error&) {
        reading_.reset();
        retry();
      });
}

void access_follower_state::read_all() {
  auto all = std::move(*reading_);
  reading_.reset();
  view_->replace(all.keys, all.mode);
  auto is_news = !std::exchange(known_, true) || told_ != all.mode;
  told_ = all.mode;
  position_ = all.position;
  apply_confirmations();
  if (is_news && options_.on_mode)
    options_.on_mode(all.mode);
  looking_ = false;
  if (std::exchange(again_, false))
    look();
}

void access_follower_state::retry() { self_->delayed_send(self_, options_.patience, caf::tick_atom::value); }

void access_follower_state::look_again() {
  looking_ = false;
  again_ = false;
  look();
}

// -- changes -------------------------------------------------------------------

void access_follower_state::applied(const applied_entry& entry) {
  if (!known_ && !reading_)
    return; // it will be read
  for (const auto& x : entry.documents)
    if (x.kind == document_kind::access)
      take_key(x.name, x.value.get());
  for (const auto& [key, value] : entry.settings)
    if (key == access_setting)
      take_mode(access_mode_of(value));
  if (reading_ && entry.index == reading_->position + 1)
    ++reading_->position;
  if (entry.index == position_ + 1)
    ++position_;
  apply_confirmations();
}

/// What the log has; null: nothing.
void access_follower_state::take_key(const std::string& name, const std::string* value) {
  access_key key;
  auto there = value != nullptr && decode(*value, key);
  if (reading_ && there)
    reading_->keys[name] = key;
  else if (reading_)
    reading_->keys.erase(name);
  if (known_ && there)
    view_->put(key);
  else if (known_)
    view_->remove(name);
}

void access_follower_state::take_mode(access_mode mode) {
  if (reading_)
    reading_->mode = mode;
  if (!known_)
    return;
  view_->set_mode(mode);
  if (std::exchange(told_, mode) != mode && options_.on_mode)
    options_.on_mode(mode);
}

// -- the actor -----------------------------------------------------------------

access_follower_actor::behavior_type access_follower(access_follower_state::pointer self,
                                                     access_follower_options options, std::shared_ptr<access_view> view,
                                                     replica_actor replica, gateway_actor front) {
  self->state.set_up(self, std::move(options), std::move(view), std::move(replica), std::move(front));
  return {
    [=](const applied_ptr& x) { self->state.applied(*x); },
    [=](const leader_report&) { self->state.look(); },
    [=](caf::tick_atom) { self->state.look_again(); },
    [=](caf::update_atom) { self->state.renew(); },
  };
}

access_follower_actor spawn_access_follower(caf::actor_system& system, access_follower_options options,
                                            std::shared_ptr<access_view> view, replica_actor replica,
                                            gateway_actor front) {
  return system.spawn(access_follower, std::move(options), std::move(view), std::move(replica), std::move(front));
}

} // namespace overwatch
