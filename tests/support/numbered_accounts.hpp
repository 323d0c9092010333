#pragma once

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/line_name.hpp"
#include "actors/state/values/shared_limit.hpp"

#include <array>
#include <functional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace overwatch::test {

/// Draws the limits of transfers among 1,000 numbered accounts: two or three for each task.
///
/// Two random transfers share an older line name once in 50 million times, so a real bank meets that within 10,000
/// transfers. A short test would not. Most draws therefore take the accounts of a few such pairs of transfers.
class numbered_accounts {
public:
  using random = std::function<size_t(size_t)>; ///< returns a number below its argument
  static constexpr size_t count = 1'000;

  /// `like` has the type, priority and constraints of the transfers.
  numbered_accounts(const task_spec& like, random below) : below_{std::move(below)} {
    constexpr size_t wanted = 3;
    stable_hash lock;
    lock.add(like.task_type).add(static_cast<uint64_t>(like.importance)).add(constraint_class_of(like));
    const auto group = lock.add(uint64_t{1}).add(uint64_t{0}).value();
    std::unordered_map<std::string, transfer> by_line;
    const auto first = below_(count);
    for (size_t i = 1; i < count && twins_.size() < wanted; ++i)
      for (size_t k = 0; k < i && twins_.size() < wanted; ++k) {
        const transfer x{(first + i) % count, (first + k) % count};
        const auto from = reason_of_limit(limit_kind::exclusive, name_of_account(x[0]));
        const auto to = reason_of_limit(limit_kind::exclusive, name_of_account(x[1]));
        if (const auto [other, is_new] = by_line.emplace(older_line_name_of({{{from, group}, {to, group}}}), x);
            !is_new)
          twins_.push_back({other->second, x});
      }
  }

  static std::string name_of_account(size_t number) { return "account" + std::to_string(number); }

  /// Sets the task's locks, and sometimes a concurrency key that is never full.
  void draw(task_spec& x) const {
    auto accounts = twins_.at(below_(twins_.size())).at(below_(2));
    if (below_(4) == 0)
      accounts.at(below_(2)) = below_(count);
    if (below_(2) == 0)
      std::swap(accounts[0], accounts[1]);
    auto& locks = x.resources.exclusive = {name_of_account(accounts[0])};
    if (accounts[1] != accounts[0])
      locks.push_back(name_of_account(accounts[1]));
    if (const auto third = below_(count); below_(10) == 0 && third != accounts[0] && third != accounts[1])
      locks.push_back(name_of_account(third));
    else if (locks.size() == 1 || below_(5) == 0)
      x.concurrency = {"bank", 1'000};
  }

private:
  using transfer = std::array<size_t, 2>;

  random below_;
  std::vector<std::array<transfer, 2>> twins_; // these have the same older line name
};

} // namespace overwatch::test
