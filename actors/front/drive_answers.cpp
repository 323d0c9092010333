#include "actors/front/drive_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/seams/handler.hpp"
#include "actors/state/documents/output_table.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_counted = 10'000; // tasks; of others the lines are looked up again

bool ends_attempt(const drive_request& x) { return x.step != drive_step::start && x.step != drive_step::progress; }

} // namespace

caf::result<task_record> drive_answers::drive(drive_request& x) {
  auto promise = gateway_.self->make_response_promise<task_record>();
  auto answer = [promise](task_record& task) mutable { promise.deliver(std::move(task)); };
  auto request = std::make_shared<drive_request>(std::move(x));
  if (!ends_attempt(*request) || request->lines.empty()) {
    take_step(request, answer, promise);
    return promise;
  }
  // Its lines are of the attempt that it ends: nobody would hear them afterwards.
  auto before = std::make_shared<drive_request>();
  before->id = request->id;
  before->driver = request->driver;
  before->lines = std::exchange(request->lines, {});
  take_step(
    before, [this, request, answer, promise](task_record&) { take_step(request, answer, promise); }, promise);
  return promise;
}

void drive_answers::take_step(const request_ptr& x, taker then, task_promise promise) {
  drive_command step{x->id, x->step, x->driver, x->percent, x->message, nullptr, x->fence};
  if (!x->result.empty())
    step.result = std::make_shared<const std::string>(x->result);
  gateway_.change(
    std::move(step),
    [this, x, then, promise](const command_result& done) mutable {
      if (std::exchange(epoch_, done.epoch) != done.epoch)
        lines_.clear();
      auto begins = x->step == drive_step::start && !done.existing;
      gateway_.ask(
        gateway_.links.replica, get_request{x->id},
        [this, x, then, begins, promise](task_record& task) {
          if (begins)
            count_lines(x->id, {task.state.fence.attempt, 0});
          if (ends_attempt(*x))
            lines_.erase(x->id);
          if (x->lines.empty()) {
            tell(x, task);
            then(task);
            return;
          }
          auto held = std::make_shared<task_record>(std::move(task));
          with_last_line(*held, [this, x, then, held, promise] {
            store_lines(
              x, *held, [then, held] { then(*held); }, promise);
            tell(x, *held);
          });
        },
        promise);
    },
    promise);
}

// Progress and lines are events.
void drive_answers::tell(const request_ptr& x, const task_record& task) {
  const auto& state = task.state;
  attempt_progress report;
  report.id = x->id;
  report.fence = state.fence;
  report.has_progress = !ends_attempt(*x) && (x->percent || !x->message.empty());
  report.percent = state.percent;
  report.message = x->message; // what was said before is told already
  report.lines = std::move(x->lines);
  if (!report.has_progress && report.lines.empty())
    return;
  progress_batch batch;
  batch.attempts.push_back(std::move(report));
  gateway_.self->send(gateway_.links.scheduler, std::move(batch));
}

// Numbers the lines. The client gets its response only when they can be read in the task's log.
void drive_answers::store_lines(const request_ptr& x, const task_record& task, std::function<void()> then,
                                task_promise promise) {
  auto& count = lines_[x->id].count;
  output_command output{x->id, task.state.fence.attempt, gateway_.options.output_limit, true, {}};
  output.chunk.start.lines = count;
  for (auto& line : x->lines) {
    line.attempt = output.attempt;
    line.sequence = keys::sequence_of_line(line.attempt, ++count);
    if (line.time == timestamp{})
      line.time = gateway_.options.clock();
    output.chunk.add(line);
  }
  output.chunk.compress();
  auto stored = [then = std::move(then)](const output_reply&) { then(); };
  gateway_.ask(gateway_.links.scheduler, output_batch{{output}}, stored, promise);
}

void drive_answers::count_lines(const task_id& id, const written_lines& x) {
  if (lines_.size() >= max_counted)
    lines_.clear();
  lines_[id] = x;
}

// Another node may have led when the earlier ones were written.
void drive_answers::with_last_line(const task_record& task, std::function<void()> then) {
  const auto& id = task.spec.id;
  auto attempt = task.state.fence.attempt;
  if (auto known = lines_.find(id); known != lines_.end() && known->second.attempt == attempt) {
    then();
    return;
  }
  auto count_from = [this, id, attempt, then](uint64_t last) {
    if (auto known = lines_.find(id); known == lines_.end() || known->second.attempt != attempt)
      count_lines(id, {attempt, last}); // else another request was faster
    then();
  };
  auto read = [count_from, attempt](const log_page& page) {
    uint64_t last = 0;
    for (const auto& line : page.entries)
      if (line.attempt == attempt)
        last = std::max(last, keys::line_of_sequence(line.sequence));
    count_from(last);
  };
  auto not_read = [count_from](const caf::error&) { count_from(0); };
  log_request question{id, keys::sequence_of_line(attempt, 0), static_cast<uint32_t>(keys::log_slots)};
  if (gateway_.links.front)
    gateway_.self->request(gateway_.links.front, gateway_.options.request_timeout, question).then(read, not_read);
  else
    gateway_.self->request(gateway_.links.reader, gateway_.options.request_timeout, question).then(read, not_read);
}

} // namespace overwatch
