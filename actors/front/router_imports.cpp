#include "actors/front/router_requests.hpp"
#include "messages/task_spread.hpp"

/// How tasks of another system are spread over the partitions.
namespace overwatch {

namespace {

partition_id home_of(const imported_task& x, uint32_t partitions) {
  return x.task.spec ? choose_partition(*x.task.spec, control_partition, partitions) : control_partition;
}

} // namespace

// A task that is here already may be in the control partition although its id names another one, or the other way
// round: it may have shared something with others when it was submitted, or not.
caf::result<import_reply> router_state::import(import_request& x) {
  if (partitions_ <= 1)
    return to_leader<import_reply>(control_partition, x, effect::repeatable);
  auto promise = self_->make_response_promise<import_reply>();
  auto request = std::make_shared<import_request>(std::move(x));
  std::map<partition_id, std::vector<task_id>> doubtful;
  for (const auto& one : request->tasks) {
    if (!one.task.spec)
      continue;
    const auto& id = one.task.spec->id;
    auto home = home_of(one, partitions_);
    auto other = home == control_partition ? named_partition(id, partitions_) : control_partition;
    if (other != home)
      doubtful[other].push_back(id);
  }
  auto known = std::make_shared<std::set<task_id>>();
  if (doubtful.empty()) {
    import_new(request, *known, promise);
    return promise;
  }
  auto missing = std::make_shared<size_t>(doubtful.size());
  for (auto& [partition, ids] : doubtful)
    ask_leader<submit_reply>(
      operation_of(partition, effect::none),
      std::make_shared<receipts_request>(receipts_request{partition, std::move(ids)}),
      [this, request, known, missing, promise](const submit_reply& found) {
        for (const auto& receipt : found.receipts)
          known->insert(receipt.id);
        if (--*missing == 0)
          import_new(request, *known, promise);
      },
      [promise](caf::error why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void router_state::import_new(std::shared_ptr<import_request> request, const std::set<task_id>& known,
                              caf::typed_response_promise<import_reply> promise) {
  std::map<partition_id, request_part<import_request>> parts;
  import_reply all;
  for (size_t i = 0; i < request->tasks.size(); ++i) {
    auto& one = request->tasks[i];
    auto id = one.task.spec ? one.task.spec->id : task_id{};
    all.receipts.push_back({id, known.count(id) > 0, {}});
    if (!all.receipts.back().known)
      parts[home_of(one, partitions_)].add(std::move(one), i);
  }
  gather_receipts(parts, std::move(all), promise,
                  [this](partition_id partition, const auto& part, auto done, auto fail) {
                    import_to(partition, part, std::move(done), std::move(fail));
                  });
}

void router_state::import_to(partition_id partition, std::shared_ptr<import_request> request, taker<import_reply> done,
                             failer fail) {
  auto with_receipts = [this, partition, request, done = std::move(done)](import_reply& reply) {
    if (partition == control_partition)
      done(reply);
    else
      pass_to_control<import_reply>(request, reply, done, &router_state::import_to);
  };
  ask_leader<import_reply>(operation_of(partition, effect::repeatable), request, with_receipts, std::move(fail));
}

} // namespace overwatch
