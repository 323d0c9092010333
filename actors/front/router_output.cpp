#include "actors/front/merged_replies.hpp"
#include "actors/front/router_requests.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/keys.hpp"

#include <algorithm>
#include <utility>

/// Reads of a task that may need the node that ran it: its log and its snapshot.
namespace overwatch {

namespace {

template <class Reply>
auto failing(caf::typed_response_promise<Reply> promise) {
  return [promise](caf::error why) mutable { promise.deliver(std::move(why)); };
}

// Sorts before the attempt's first line, so that a reader who continues after it skips none.
log_entry unreachable_notice(const attempt_record& x) {
  return {x.started_at.value_or(timestamp{}),
          log_level::warning,
          keys::sequence_of_line(x.attempt, 0),
          x.attempt,
          "the output of attempt " + std::to_string(x.attempt) + " is only on node " + x.node +
            ", which cannot be reached",
          {}};
}

} // namespace

void router_state::find_task(const task_id& id, std::function<void(partition_id, task_record&)> done, failer fail) {
  search<task_record>(id, std::make_shared<get_request>(get_request{id}), effect::none, milliseconds{0},
                      std::move(done), std::move(fail));
}

caf::result<log_page> router_state::log(const log_request& x) {
  auto promise = self_->make_response_promise<log_page>();
  auto deliver = [promise](output_page& page) mutable { promise.deliver(log_page{std::move(page.entries)}); };
  read_output({x.id, x.after, std::min(x.limit, output_request::max_limit), false}, deliver, failing(promise));
  return promise;
}

caf::result<output_page> router_state::output(const output_request& x) {
  auto promise = self_->make_response_promise<output_page>();
  read_output(
    x, [promise](output_page& page) mutable { promise.deliver(std::move(page)); }, failing(promise));
  return promise;
}

void router_state::read_output(const output_request& x, const taker<output_page>& done, const failer& fail) {
  auto with_task = [this, x, done, fail](partition_id partition, task_record& task) {
    auto complete = [this, partition, attempts = attempts_of(task), x, done, fail](output_page& page) {
      if (page.missing_attempts.empty())
        done(page);
      else
        read_local_output(partition, attempts, x, std::move(page), done, fail);
    };
    ask_leader<output_page>(operation_of(partition, effect::none), std::make_shared<output_request>(x), complete, fail);
  };
  find_task(x.id, with_task, fail);
}

void router_state::read_local_output(partition_id partition, std::vector<attempt_record> attempts,
                                     const output_request& x, output_page page, const taker<output_page>& done,
                                     const failer& fail) {
  auto merge = [this, partition, attempts = std::move(attempts), x, page = std::move(page),
                done](log_page& local) mutable {
    auto missing = std::exchange(page.missing_attempts, {});
    for (const auto& attempt : attempts) {
      auto may_have_lines = attempt.log_lines > 0 || !attempt.finished_at;
      if (!attempt.finished_at && offline_allowance_of(attempt.worker))
        continue; // an edge node sends its output to the cluster, and has sent none yet
      if (!may_have_lines || attempt.node.empty() || gateway_of(attempt.node, partition) ||
          std::count(missing.begin(), missing.end(), attempt.attempt) == 0)
        continue;
      page.missing_attempts.push_back(attempt.attempt);
      local.entries.push_back(unreachable_notice(attempt));
    }
    add_local_lines(page, std::move(local), x);
    done(page);
  };
  log_request all{x.id, x.after, keys::logged_attempts * static_cast<uint32_t>(keys::log_slots)};
  gather<log_page>(partition, std::make_shared<log_request>(all), add_lines, merge, fail);
}

caf::result<snapshot_record> router_state::snapshot(const get_snapshot_request& x) {
  auto promise = self_->make_response_promise<snapshot_record>();
  auto fail = failing(promise);
  auto with_task = [this, x, promise, fail](partition_id partition, task_record& task) mutable {
    const auto& node = task.state.node;
    auto is_kept = task.state.status == task_status::running || task.state.snapshot_until;
    if (is_kept && !task.spec.snapshot.files.empty() && !node.empty() && !gateway_of(node, partition)) {
      fail(make_error(ec::unavailable, "the captured files are on node " + node + ", which cannot be reached"));
      return;
    }
    gather<snapshot_record>(
      partition, std::make_shared<get_snapshot_request>(x), add_snapshot,
      [promise](snapshot_record& all) mutable { promise.deliver(std::move(all)); }, fail);
  };
  find_task(x.id, with_task, fail);
  return promise;
}

} // namespace overwatch
