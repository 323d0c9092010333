#include "http/api/failure_workers.hpp"

#include "messages/worker_identity.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch::http {

failure_workers::failure_workers(service& s, const std::vector<failure_group>& groups) {
  std::vector<task_id> ids;
  for (const auto& group : groups)
    for (const auto& task : group.newest)
      ids.push_back(task.id);
  for (const auto part : std::views::chunk(ids, max_task_statuses)) {
    auto reply = s.ask<task_statuses_reply>(task_statuses_request{{part.begin(), part.end()}, 0, true});
    if (!reply)
      return;
    by_task_.merge(reply->workers);
  }
}

void failure_workers::append(std::string& out, const failure_group& group) const {
  struct counted_worker {
    worker_identity who;
    std::string id; // of its newest registration
    uint64_t count = 0;
  };
  std::vector<counted_worker> all;
  for (const auto& task : group.newest) {
    const auto found = by_task_.find(task.id);
    auto who = found != by_task_.end() ? identity_of(found->second) : worker_identity{};
    if (const auto known = std::ranges::find(all, who, &counted_worker::who); known != all.end())
      ++known->count;
    else if (!who.name.empty())
      all.push_back({std::move(who), found->second, 1});
  }
  std::ranges::stable_sort(all, std::ranges::greater{}, &counted_worker::count);
  append_array(out, all, [&](const counted_worker& x) {
    object_writer{out}
      .text("id", x.id)
      .text("name", x.who.name)
      .text_or_null("host", x.who.host)
      .text_or_null("version", x.who.version)
      .integer("count", x.count)
      .close();
  });
}

} // namespace overwatch::http
