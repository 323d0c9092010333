#include "actors/automation/judgement_queue.hpp"

#include <map>
#include <utility>

namespace overwatch {

void judgement_round::count_down() {
  if (--left > 0 || !done)
    return;
  if (fault && reply.receipts.empty())
    done(make_error(fault));
  else
    done(std::move(reply));
}

void judgement_queue::add(std::vector<std::string> rules, const std::shared_ptr<judgement_round>& round) {
  std::map<std::string, judgement*> present;
  for (auto& x : waiting_)
    if (!x.is_for_events())
      present[x.rule] = &x;
  round->left = rules.size() + 1;
  std::vector<std::string> added;
  for (auto& rule : rules)
    if (auto i = present.find(rule); i != present.end())
      i->second->rounds.push_back(round);
    else
      added.push_back(std::move(rule));
  for (auto& rule : added)
    waiting_.push_back({std::move(rule), {round}});
  round->count_down(); // one without rules ends at once
}

void judgement_queue::add_for_events(const std::string& rule) {
  if (for_events_.insert(rule).second)
    waiting_.push_back({rule, {}});
}

std::optional<judgement> judgement_queue::take() {
  if (waiting_.empty())
    return std::nullopt;
  auto x = std::move(waiting_.front());
  waiting_.pop_front();
  if (x.is_for_events())
    for_events_.erase(x.rule);
  return x;
}

} // namespace overwatch
