#include "actors/log/group_plan.hpp"

#include <algorithm>

namespace overwatch {

namespace {

const group_view::node* find_node(const group_view& x, const std::string& name) {
  auto i = std::find_if(x.nodes.begin(), x.nodes.end(), [&](const auto& node) { return node.name == name; });
  return i == x.nodes.end() ? nullptr : &*i;
}

const log_member_status* status_of(const group_view& x, member_id id) {
  auto i = std::find_if(x.members.begin(), x.members.end(), [&](const auto& one) { return one.member.id == id; });
  return i == x.members.end() ? nullptr : &*i;
}

bool is_heard(const group_view& x, member_id id) {
  const auto* status = status_of(x, id);
  return status && x.down.count(id) == 0 && status->last_contact && x.now - *status->last_contact <= heard_lately;
}

// Whether the voters that stay, and for which `works` holds, are a majority of those that stay.
template <class Stays, class Works>
bool is_working_majority(const group_view& x, Stays stays, Works works) {
  size_t voters = 0;
  size_t working = 0;
  for (const auto& member : x.configuration.members)
    if (member.voter && stays(member)) {
      ++voters;
      working += works(member.id) ? 1 : 0;
    }
  return 2 * working > voters;
}

template <class Stays>
bool keeps_quorum(const group_view& x, Stays stays) {
  return is_working_majority(x, stays, [&](member_id id) { return id == x.self || has_caught_up(x, id); });
}

bool keeps_quorum_without(const group_view& x, member_id leaving) {
  return keeps_quorum(x, [&](const log_member& member) { return member.id != leaving; });
}

// The others must elect and commit without the stalled disk. If their disks are slow too, a new leader would gain
// nothing, and its election could take long.
bool can_do_without_leader(const group_view& x) {
  return is_working_majority(
    x, [](const log_member&) { return true; },
    [&](member_id id) { return id != x.self && x.slow.count(id) == 0 && has_caught_up(x, id); });
}

// Who could lead instead of a node that has to go or is unfit. A prompt member is preferred.
std::optional<log_member> successor(const group_view& x) {
  std::optional<log_member> best;
  std::pair<bool, uint64_t> best_rank;
  for (const auto& one : x.members) {
    const std::pair rank{x.slow.count(one.member.id) == 0, one.match_index};
    if (one.member.voter && one.member.id != x.self && x.removed.count(node_of(one.member)) == 0 &&
        x.unfit.count(one.member.id) == 0 && has_caught_up(x, one.member.id) && rank >= best_rank) {
      best = one.member;
      best_rank = rank;
    }
  }
  return best;
}

} // namespace

std::string member_address(const std::string& node, const std::string& address) { return node + ' ' + address; }

std::string node_of(const log_member& x) { return x.address.substr(0, x.address.find(' ')); }

std::string address_of(const log_member& x) {
  auto space = x.address.find(' ');
  return space == std::string::npos ? std::string{} : x.address.substr(space + 1);
}

bool has_caught_up(const group_view& x, member_id id) {
  return is_heard(x, id) &&
         status_of(x, id)->match_index + (x.slow.count(id) > 0 ? 0 : promotion_lag) >= x.commit_index;
}

std::optional<group_change> next_group_change(const group_view& x) {
  const auto& members = x.configuration.members;
  using kind = group_change::kind;
  if (auto next = successor(x); next && (x.unfit.count(x.self) > 0 || (x.stalled && can_do_without_leader(x))))
    return group_change{kind::transfer, *next};
  for (const auto& member : members) { // who was told to go
    if (x.removed.count(node_of(member)) == 0 || !keeps_quorum_without(x, member.id))
      continue;
    if (member.id != x.self)
      return group_change{kind::remove, member};
    if (auto next = successor(x))
      return group_change{kind::transfer, *next};
  }
  for (const auto& member : members) {
    const auto* node = find_node(x, node_of(member));
    auto is_replaced = member.id != x.self && node && node->up && node->member != member.id;
    if (is_replaced && has_caught_up(x, node->member) && keeps_quorum_without(x, member.id))
      return group_change{kind::remove, member};
  }
  for (const auto& member : members) {
    auto has_predecessor = std::any_of(members.begin(), members.end(), [&](const auto& other) {
      return other.id != member.id && node_of(other) == node_of(member);
    });
    if (!member.voter && !has_predecessor && has_caught_up(x, member.id))
      return group_change{kind::promote, member};
  }
  for (const auto& node : x.nodes) {
    auto is_member =
      std::any_of(members.begin(), members.end(), [&](const auto& one) { return one.id == node.member; });
    if (node.up && !is_member && x.removed.count(node.name) == 0 && members.size() < max_members)
      return group_change{kind::add, {node.member, member_address(node.name, node.address), false}};
  }
  return std::nullopt;
}

std::string why_not_removable(const group_view& x, const std::string& node) {
  const auto stays = [&](const log_member& member) {
    return node_of(member) != node && x.removed.count(node_of(member)) == 0;
  };
  const auto& members = x.configuration.members;
  if (std::none_of(members.begin(), members.end(), stays))
    return '"' + node + "\" is the only node and cannot be removed";
  std::string missing;
  for (const auto& member : members)
    if (stays(member) && member.id != x.self && !has_caught_up(x, member.id))
      missing += (missing.empty() ? "\"" : " and \"") + node_of(member) +
                 (is_heard(x, member.id) ? "\" is still catching up" : "\" is down");
  if (missing.empty() || keeps_quorum(x, stays))
    return {};
  return "removing \"" + node + "\" would end the quorum, because " + missing +
         ". Wait until that changes, or remove a node that is lost for good first";
}

} // namespace overwatch
