#include "actors/log/member_disks.hpp"

#include "messages/codec.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

namespace {

// The first byte of a notice. Raft messages begin with their version, which counts up from 1.
constexpr char notice_tag = '\xFF';

struct disk_notice {
  member_id member = 0;
  bool full = false; ///< otherwise low
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, disk_notice& x) {
  return f(x.member, x.full);
}

} // namespace

void member_disks::set_own(disk_state x) {
  own_ = x;
  next_notice_ = log_time::min();
}

std::optional<std::string> member_disks::notice_due(member_id self, log_time now) {
  if (own_ == disk_state::ok || now < next_notice_)
    return std::nullopt;
  next_notice_ = now + notice_interval;
  return notice_tag + encode(disk_notice{self, own_ == disk_state::full});
}

bool member_disks::receive(std::string_view bytes, log_time now) {
  if (bytes.empty() || bytes.front() != notice_tag)
    return false;
  for (auto i = notices_.begin(); i != notices_.end();)
    i = i->second.until <= now ? notices_.erase(i) : std::next(i);
  if (disk_notice x; decode(bytes.substr(1), x) && (notices_.size() < max_members || notices_.contains(x.member)))
    notices_[x.member] = {x.full ? disk_state::full : disk_state::low, now + notice_lifetime};
  return true;
}

std::set<member_id> member_disks::unfit_to_lead(member_id self, const std::vector<member_id>& others,
                                                log_time now) const {
  std::map<member_id, disk_state> states{{self, own_}};
  auto best = own_;
  for (auto id : others) {
    auto i = notices_.find(id);
    states[id] = i != notices_.end() && now < i->second.until ? i->second.state : disk_state::ok;
    best = std::min(best, states[id]);
  }
  std::set<member_id> result;
  for (const auto& [id, state] : states)
    if (state > best)
      result.insert(id);
  return result;
}

} // namespace overwatch
