#include "actors/scheduling/ready_range.hpp"

#include "actors/seams/invariant.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace overwatch {

namespace {

// A class with fewer tasks in the shared window stays there, because each own window reads the whole range.
constexpr size_t least_own_window = 64;

// Beyond this multiple of its usual size, the shared window gives up tasks. Those lose their order for a moment later.
constexpr size_t tolerated_growth = 16;

// No page follows while a window is crowded, so the tasks that it misses would not remain new.
bool is_caught_up(const window<ready_key>& tasks, const ready_page& page) {
  return page.exhausted && !tasks.is_crowded();
}

} // namespace

// -- the index of the shared window --------------------------------------------

void ready_range::index(const ready_key& key) {
  auto& head = classes_[key.constraints];
  if (head.count++ > 0 && *head.first < key)
    return;
  if (head.first)
    heads_.erase(head.first);
  heads_.insert(head.first = &key);
}

// The key is still in the window.
void ready_range::unindex(const ready_key& key) {
  const auto own = classes_.find(key.constraints);
  invariant(own != classes_.end(), "each task of the shared window is counted in its class");
  auto& head = own->second;
  --head.count;
  if (head.first != &key)
    return;
  auto node = heads_.extract(head.first);
  if (head.count == 0) {
    classes_.erase(own);
    return;
  }
  const auto& all = shared_.tasks.keys();
  const auto next = std::find_if(&key == &*all.begin() ? std::next(all.begin()) : all.upper_bound(key), all.end(),
                                 [&](const ready_key& x) { return x.constraints == key.constraints; });
  invariant(next != all.end(), "a class has as many tasks in the shared window as its count says");
  node.value() = head.first = &*next;
  heads_.insert(std::move(node));
}

void ready_range::reindex() {
  classes_.clear();
  heads_.clear();
  for (const auto& key : shared_.tasks.keys())
    index(key);
}

// -- tasks ---------------------------------------------------------------------

void ready_range::insert(const ready_key& key, uint64_t log_index) {
  if (auto own = own_.find(key.constraints); own != own_.end()) {
    auto& x = own->second;
    x.tasks.insert(
      key, log_index, [](const ready_key&) {}, [&](const ready_key&) { x.caught_up = false; });
    return;
  }
  auto drop = [this](const ready_key& x) {
    shared_.caught_up = false;
    unindex(x);
    note_hidden(x.constraints);
  };
  shared_.tasks.insert(
    key, log_index, [this](const ready_key& x) { index(x); }, drop);
  if (shared_.tasks.incomplete())
    note_hidden(key.constraints);
}

// A task of the class is behind the shared window.
void ready_range::note_hidden(uint64_t constraints) {
  if (classes_.count(constraints) == 0)
    may_hide_class_ = splits_next_ = true;
}

void ready_range::erase(const ready_key& key) {
  if (auto own = own_.find(key.constraints); own != own_.end()) {
    own->second.tasks.erase(key);
    drop_if_idle(own);
    return;
  }
  shared_.tasks.erase(key, [this](const ready_key& x) { unindex(x); });
  if (shared_.tasks.limit() > limit_ && shared_.tasks.size() <= limit_ / 2)
    shared_.tasks.set_limit(limit_);
}

void ready_range::drop_if_idle(std::map<uint64_t, lane>::iterator own) {
  if (own->second.tasks.empty() && !own->second.tasks.incomplete())
    own_.erase(own);
}

std::optional<ready_key> ready_range::lane::unread() const {
  if (!tasks.incomplete() || caught_up)
    return std::nullopt;
  return tasks.page_start().value_or(ready_key{});
}

ready_range::choice ready_range::choose(const fits& has_room, uint64_t round) const {
  choice result;
  auto from = heads_.begin();
  if (const auto& known = progress_.first_fitting; round != 0 && round == progress_.round) {
    const auto position = known ? ready_key{known->first, known->second} : ready_key{};
    from = known ? heads_.lower_bound(&position) : heads_.end();
  }
  const auto fitting = std::find_if(from, heads_.end(), [&](const auto* x) { return has_room(*x); });
  progress_ = {round};
  if (fitting != heads_.end()) {
    result.first = *fitting;
    progress_.first_fitting.emplace(result.first->order, result.first->id);
  } else {
    result.unread = shared_.unread();
    is_stuck_ |= is_crowded();
  }
  for (const auto& [constraints, own] : own_) {
    if (!own.tasks.empty()) {
      if (const auto& key = own.tasks.front(); (!result.first || key < *result.first) && has_room(key))
        result.first = &key;
    } else if (auto unread = own.unread();
               unread && (!result.unread || *unread < *result.unread) && has_room(own.sample)) {
      result.unread = std::move(unread);
    }
  }
  if (result.first)
    add_rivals(result, has_room);
  return result;
}

// Positions of different classes say little about whose turn it is. A later task of the same tenant cannot be next.
void ready_range::add_rivals(choice& to, const fits& has_room) const {
  const auto& first = *to.first;
  auto examine = [&](const ready_key& x) {
    if ((x.tenant != first.tenant || std::tie(x.queued, x.id) < std::tie(first.queued, first.id)) && has_room(x))
      to.rivals.push_back(&x);
  };
  auto head = heads_.upper_bound(&first);
  for (size_t i = 0; i < max_rivals && head != heads_.end(); ++i, ++head)
    examine(**head);
  for (const auto& [constraints, own] : own_)
    if (!own.tasks.empty() && first < own.tasks.front())
      examine(own.tasks.front());
}

void ready_range::for_each_head(const std::function<void(const ready_key&, size_t)>& each) const {
  for (const auto* key : heads_)
    each(*key, classes_.at(key->constraints).count);
  for (const auto& [constraints, own] : own_)
    if (!own.tasks.empty())
      each(own.tasks.front(), own.tasks.size());
}

void ready_range::for_each_task(const std::function<void(const ready_key&)>& each) const {
  std::for_each(shared_.tasks.keys().begin(), shared_.tasks.keys().end(), each);
  for (const auto& [constraints, own] : own_)
    std::for_each(own.tasks.keys().begin(), own.tasks.keys().end(), each);
}

bool ready_range::is_oversized() const { return shared_.tasks.size() > tolerated_growth * limit_; }

std::vector<ready_key> ready_range::crowding(const fits& selects, size_t limit) const {
  std::vector<ready_key> result;
  if (!is_oversized() || std::none_of(heads_.begin(), heads_.end(), [&](const auto* x) { return selects(*x); }))
    return result;
  for (const auto& key : shared_.tasks.keys())
    if (result.size() < limit && selects(key))
      result.push_back(key);
  return result;
}

bool ready_range::idle(uint64_t constraints) const {
  return own_.count(constraints) == 0 && classes_.count(constraints) == 0 && !shared_.tasks.incomplete();
}

size_t ready_range::size() const {
  auto total = shared_.tasks.size();
  for (const auto& [constraints, own] : own_)
    total += own.tasks.size();
  return total;
}

// -- pages ---------------------------------------------------------------------

void ready_range::split_large_classes() {
  const auto least = std::clamp<size_t>(limit_ / 2, 2, least_own_window);
  std::map<uint64_t, ready_key> large;
  for (const auto* key : heads_)
    if (classes_.at(key->constraints).count >= least)
      large.emplace(key->constraints, *key);
  for (auto& [constraints, sample] : large) {
    auto tasks = shared_.tasks.split([wanted = constraints](const ready_key& x) { return x.constraints == wanted; });
    tasks.set_limit(std::max(least, limit_ / (own_.size() + 1)));
    sample.losses = 0;
    own_.emplace(constraints, lane{std::move(tasks), false, std::move(sample)});
  }
  if (!large.empty())
    reindex();
}

void ready_range::want_pages(ready_request request, std::vector<ready_request>& to) {
  const auto is_stuck = std::exchange(is_stuck_, false);
  if ((std::exchange(splits_next_, false) || is_stuck) && is_crowded())
    split_large_classes();
  if (is_stuck && is_crowded())
    shared_.tasks.set_limit(2 * std::max(shared_.tasks.limit(), shared_.tasks.size()));
  auto add = [&](const window<ready_key>& tasks) -> ready_classes& {
    auto& x = to.emplace_back(request);
    if (const auto& start = tasks.page_start())
      x.after.emplace(start->order, start->id);
    x.limit = static_cast<uint32_t>(std::min(tasks.page_size(), limit_));
    return x.classes;
  };
  if (shared_.tasks.wants_page()) {
    auto& others = add(shared_.tasks).others;
    for (const auto& [constraints, own] : own_)
      others.insert(others.end(), constraints);
  }
  for (auto& [constraints, own] : own_)
    if (own.tasks.wants_page())
      add(own.tasks).one = constraints;
}

void ready_range::add_page(const ready_page& page, std::vector<ready_key> keys) {
  std::optional<ready_key> reached;
  if (page.reached)
    reached = ready_key{page.reached->first, page.reached->second};
  if (page.classes.one) {
    if (auto own = own_.find(*page.classes.one); own != own_.end()) {
      own->second.tasks.add_page(keys, page.exhausted, page.applied, reached);
      own->second.caught_up = is_caught_up(own->second.tasks, page);
      drop_if_idle(own);
    }
    return;
  }
  auto has_own = [this](uint64_t constraints) { return own_.count(constraints) > 0; };
  if (!std::all_of(page.classes.others.begin(), page.classes.others.end(), has_own)) {
    shared_.tasks.page_failed(); // it lacks a class that has returned to the shared window since
    return;
  }
  keys.erase(std::remove_if(keys.begin(), keys.end(), [&](const ready_key& x) { return has_own(x.constraints); }),
             keys.end());
  shared_.tasks.add_page(keys, page.exhausted, page.applied, reached);
  shared_.caught_up = is_caught_up(shared_.tasks, page);
  may_hide_class_ = may_hide_class_ && shared_.tasks.incomplete();
  splits_next_ = may_hide_class_;
  reindex();
}

void ready_range::page_failed(const ready_classes& which) {
  if (!which.one)
    shared_.tasks.page_failed();
  else if (auto own = own_.find(*which.one); own != own_.end())
    own->second.tasks.page_failed();
}

} // namespace overwatch
