#include "actors/front/partition_answers.hpp"

#include "actors/front/gateway_requests.hpp"

#include <algorithm>

namespace overwatch {

namespace {

snapshot_entry_kind kind_of(captured_kind x) {
  switch (x) {
  case captured_kind::absent:
    return snapshot_entry_kind::absent;
  case captured_kind::file:
    return snapshot_entry_kind::file;
  case captured_kind::directory:
    return snapshot_entry_kind::directory;
  case captured_kind::symlink:
    return snapshot_entry_kind::link;
  default:
    return snapshot_entry_kind::special;
  }
}

} // namespace

// -- tasks ---------------------------------------------------------------------

caf::result<task_record> partition_answers::change(command x, const task_id& id) {
  auto promise = gateway_.self->make_response_promise<task_record>();
  gateway_.change_and_get(std::move(x), get_request{id}, promise);
  return promise;
}

caf::result<task_record> partition_answers::remove(const remove_request& x) {
  auto promise = gateway_.self->make_response_promise<task_record>();
  gateway_.look_up(
    gateway_.links.replica, get_request{x.id},
    [this, promise, id = x.id](const task_record& record) mutable {
      gateway_.change(
        remove_command{id},
        [promise, record = record](const command_result&) mutable { promise.deliver(std::move(record)); }, promise);
    },
    promise);
  return promise;
}

caf::result<task_record> partition_answers::wait(const wait_request& x) {
  return gateway_.read<task_record>(gateway_.links.replica, x, consistency::current, x.limit);
}

caf::result<log_page> partition_answers::log(const log_request& x) {
  auto promise = gateway_.self->make_response_promise<log_page>();
  gateway_.ask( // a task that is not there has no log either: say which of the two it is
    gateway_.links.replica, get_request{x.id},
    [this, promise, x](const task_record&) mutable {
      gateway_.ask(
        gateway_.links.reader, x, [promise](log_page& page) mutable { promise.deliver(std::move(page)); }, promise);
    },
    promise);
  return promise;
}

caf::result<output_page> partition_answers::output(const output_request& x) {
  auto promise = gateway_.self->make_response_promise<output_page>();
  auto read = [this, promise, x](uint64_t) mutable {
    gateway_.ask(
      gateway_.links.reader, x, [promise](output_page& page) mutable { promise.deliver(std::move(page)); }, promise);
  };
  gateway_.look_up(gateway_.links.replica, flush_request{}, read, promise);
  return promise;
}

template <class Request, class Reply, class Then>
void partition_answers::search(const Request& x, Then then, caf::typed_response_promise<Reply> promise) {
  auto read = [this, x, then, promise](uint64_t) { gateway_.ask(gateway_.links.reader, x, then, promise); };
  gateway_.when_current(
    x.level, [this, read, promise]() mutable { gateway_.ask(gateway_.links.replica, flush_request{}, read, promise); },
    promise);
}

caf::result<task_page> partition_answers::list(const list_request& x) {
  auto promise = gateway_.self->make_response_promise<task_page>();
  auto deliver = [promise](task_page& page) mutable { promise.deliver(std::move(page)); };
  auto add_progress = [this, promise, deliver](task_page& page) mutable {
    auto runs = [](const auto& task) { return task.state.status == task_status::running; };
    if (std::any_of(page.tasks.begin(), page.tasks.end(), runs))
      gateway_.ask(gateway_.links.replica, page, deliver, promise);
    else
      deliver(page);
  };
  search(x, add_progress, promise);
  return promise;
}

caf::result<failure_page> partition_answers::failures(const failures_request& x) {
  auto promise = gateway_.self->make_response_promise<failure_page>();
  search(
    x, [promise](failure_page& page) mutable { promise.deliver(std::move(page)); }, promise);
  return promise;
}

caf::result<type_health_reply> partition_answers::type_health(const type_health_request& x) {
  if (!x.with_stalls)
    return gateway_.read<type_health_reply>(gateway_.links.replica, x, x.level);
  auto promise = gateway_.self->make_response_promise<type_health_reply>();
  auto add_stalls = [this, promise](type_health_reply& health) {
    auto deliver = [promise, all = std::move(health)](type_health_reply& found) mutable {
      all.stalled = std::move(found.stalled);
      promise.deliver(std::move(all));
    };
    gateway_.ask(gateway_.links.scheduler, stalls_request{}, std::move(deliver), promise);
  };
  gateway_.look_up(gateway_.links.replica, x, add_stalls, promise);
  return promise;
}

caf::result<task_record> partition_answers::approve(const approve_request& x) {
  if (!x.gate.empty())
    return change(approve_command{x.id, {x.gate, x.by, x.reason, {}}}, x.id);
  auto promise = gateway_.self->make_response_promise<task_record>();
  auto with_gates = [this, promise, x](const task_record& task, const gates_reply& all) mutable {
    std::vector<std::string> wanted;
    for (const auto& gate : all.gates) {
      const auto& required = task.spec.required_gates;
      if (gate.definition.kind == gate_kind::approval &&
          std::find(required.begin(), required.end(), gate.name) != required.end())
        wanted.push_back(gate.name);
    }
    if (wanted.size() != 1) {
      promise.deliver(make_error(ec::invalid,
                                 "the task requires " + std::to_string(wanted.size()) +
                                   " approval gates: specify the gate to approve",
                                 "/gate"));
      return;
    }
    gateway_.change_and_get(approve_command{x.id, {wanted.front(), x.by, x.reason, {}}}, get_request{x.id}, promise);
  };
  gateway_.look_up(
    gateway_.links.replica, get_request{x.id},
    [this, promise, with_gates](const task_record& task) mutable {
      auto judge = [task, with_gates](const gates_reply& all) mutable { with_gates(task, all); };
      if (gateway_.links.front)
        gateway_.ask(gateway_.links.front, gates_request{}, judge, promise);
      else
        gateway_.ask(gateway_.links.gates, gates_request{}, judge, promise);
    },
    promise);
  return promise;
}

caf::result<task_record> partition_answers::roll_back(const rollback_request& x) {
  auto named = x;
  if (named.by.empty())
    named.by = "api";
  if (named.reason.empty())
    named.reason = "no reason given";
  return gateway_.forward<task_record>(gateway_.links.scheduler, named);
}

caf::result<snapshot_record> partition_answers::snapshot(const get_snapshot_request& x) {
  auto promise = gateway_.self->make_response_promise<snapshot_record>();
  auto with_files = [this, promise, x](snapshot_record& keys) mutable {
    gateway_.self->request(gateway_.links.snapshotter, gateway_.options.request_timeout, describe_snapshot{x.id})
      .then(
        [promise, keys](const snapshot_files& files) mutable {
          auto& result = keys;
          result.stored = true;
          result.attempt = files.attempt;
          result.kept_until = files.keep_until == until_released ? std::nullopt : files.keep_until;
          result.entries = files.total_entries;
          result.bytes = files.total_bytes;
          result.truncated = files.truncated;
          result.handler_state = files.hook_state;
          for (const auto& entry : files.entries)
            result.files.push_back({entry.path, kind_of(entry.kind), entry.size, entry.mode});
          promise.deliver(std::move(result));
        },
        [promise, keys](caf::error& error) mutable {
          if (describe(error).code == ec::not_found) // keys only, or nothing
            promise.deliver(std::move(keys));
          else
            promise.deliver(std::move(error));
        });
  };
  gateway_.ask(gateway_.links.replica, x, with_files, promise);
  return promise;
}

// -- other partitions ------------------------------------------------------------

// No scheduler leads in a format that is not served, so the replica takes the entry that ends it. The scheduler refuses
// this request then, and answers its repetition.
caf::result<mirror_reply> partition_answers::mirror(mirror_request& x) {
  if (gateway_.links.replica && brings_served_format(x.news))
    gateway_.self->send(gateway_.links.replica, proposal{format_proposal, {gateway_.options.clock(), {x.news}}});
  auto promise = gateway_.self->make_response_promise<mirror_reply>();
  gateway_.propose(
    {std::move(x.news)},
    [promise](const propose_reply& done) mutable {
      const auto& fault = done.results.front().error;
      if (fault && fault.code != ec::conflict)
        promise.deliver(make_error(fault));
      else
        promise.deliver(mirror_reply{!fault});
    },
    promise);
  return promise;
}

// That a task is missing must be true now, wherever it was submitted: only who leads can say so. What is missing where
// its id points to may be in the control partition.
caf::result<statuses_reply> partition_answers::statuses(const statuses_request& x) {
  auto promise = gateway_.self->make_response_promise<statuses_reply>();
  gateway_.look_up(
    gateway_.links.replica, x,
    [this, promise](statuses_reply& reply) mutable {
      if (reply.missing.empty() || gateway_.options.partition == control_partition || !gateway_.links.front) {
        promise.deliver(std::move(reply));
        return;
      }
      auto ended = std::make_shared<std::vector<parent_result>>(std::move(reply.ended));
      gateway_.ask(
        gateway_.links.front, statuses_request{control_partition, std::move(reply.missing)},
        [promise, ended](statuses_reply& others) mutable {
          std::move(others.ended.begin(), others.ended.end(), std::back_inserter(*ended));
          promise.deliver(statuses_reply{std::move(*ended), std::move(others.missing)});
        },
        promise);
    },
    promise);
  return promise;
}

} // namespace overwatch
