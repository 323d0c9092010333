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

answer<task_record> drive_answers::drive(drive_request x) {
  if (ends_attempt(x) && !x.lines.empty()) { // they are of the attempt that it ends: nobody would hear them afterwards
    drive_request before;
    before.id = x.id;
    before.driver = x.driver;
    before.lines = std::exchange(x.lines, {});
    co_await take_step(std::move(before));
  }
  co_return co_await take_step(std::move(x));
}

// The client gets its response only when the lines can be read in the task's log.
answer<task_record> drive_answers::take_step(drive_request x) {
  drive_command step{x.id, x.step, x.driver, x.percent, x.message, nullptr, x.fence};
  if (!x.result.empty())
    step.result = std::make_shared<const std::string>(x.result);
  const auto applied = co_await gateway_.change(std::move(step));
  if (std::exchange(epoch_, applied.epoch) != applied.epoch)
    lines_.clear();
  auto task = co_await gateway_.ask(gateway_.links.replica, get_request{x.id});
  const auto attempt = task.state.fence.attempt;
  if (x.step == drive_step::start && !applied.existing)
    count_lines(x.id, {attempt, 0});
  if (ends_attempt(x))
    lines_.erase(x.id);
  answer<output_reply> stored = output_reply{};
  if (!x.lines.empty()) {
    co_await count_stored_lines(x.id, attempt);
    stored = gateway_.ask(gateway_.links.scheduler, output_batch{{number_lines(x, attempt)}});
  }
  tell(std::move(x), task.state);
  co_await std::move(stored);
  co_return task;
}

// Progress and lines are events.
void drive_answers::tell(drive_request x, const task_state& state) {
  attempt_progress report;
  report.id = x.id;
  report.fence = state.fence;
  report.has_progress = !ends_attempt(x) && (x.percent || !x.message.empty());
  report.percent = state.percent;
  report.message = x.message; // what was said before is told already
  report.lines = std::move(x.lines);
  if (!report.has_progress && report.lines.empty())
    return;
  progress_batch batch;
  batch.attempts.push_back(std::move(report));
  gateway_.self->send(gateway_.links.scheduler, std::move(batch));
}

output_command drive_answers::number_lines(drive_request& x, uint32_t attempt) {
  auto& count = lines_[x.id].count;
  output_command output{x.id, attempt, gateway_.options.output_limit, true, {}};
  output.chunk.start.lines = count;
  for (auto& line : x.lines) {
    line.attempt = output.attempt;
    line.sequence = keys::sequence_of_line(line.attempt, ++count);
    if (line.time == timestamp{})
      line.time = gateway_.options.clock();
    output.chunk.add(line);
  }
  output.chunk.compress();
  return output;
}

void drive_answers::count_lines(const task_id& id, const written_lines& x) {
  if (lines_.size() >= max_counted)
    lines_.clear();
  lines_[id] = x;
}

// Another node may have led when the earlier ones were written.
answer<done> drive_answers::count_stored_lines(task_id id, uint32_t attempt) {
  const auto is_counted = [&] { return lines_.contains(id) && lines_.at(id).attempt == attempt; };
  if (is_counted())
    co_return done{};
  const auto& links = gateway_.links;
  const log_request wanted{id, keys::sequence_of_line(attempt, 0), static_cast<uint32_t>(keys::log_slots)};
  auto request = links.front ? gateway_.request(links.front, wanted) : gateway_.request(links.reader, wanted);
  const auto page = (co_await std::move(request).or_error()).value_or(log_page{});
  uint64_t last = 0;
  for (const auto& line : page.entries)
    if (line.attempt == attempt)
      last = std::max(last, keys::line_of_sequence(line.sequence));
  if (!is_counted()) // another request may have been faster
    count_lines(id, {attempt, last});
  co_return done{};
}

} // namespace overwatch
