#include "actors/seams/handler.hpp"

#include "messages/durable_steps.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_output.hpp"

#include <algorithm>
#include <cmath>
#include <stdexcept>
#include <utility>

namespace overwatch {

namespace {

std::string cut(std::string text) {
  if (text.size() > task_limits::message_bytes) {
    text.resize(task_limits::message_bytes - 3);
    while (!text.empty() && (static_cast<unsigned char>(text.back()) & 0xC0) == 0x80)
      text.pop_back(); // never inside a UTF-8 sequence
    if (!text.empty() && static_cast<unsigned char>(text.back()) >= 0xC0)
      text.pop_back();
    text += "...";
  }
  return text;
}

} // namespace

caf::expected<task_record> node_services::get_task(const task_id& id) {
  return make_error(ec::unavailable, "task " + to_string(id) + " cannot be read here");
}

caf::expected<step_page> node_services::write_steps(const write_steps_request& request) {
  return make_error(ec::invalid, "the steps of task " + to_string(request.id) + " cannot be stored here");
}

caf::expected<step_page> node_services::read_steps(const steps_request& request) {
  return make_error(ec::invalid, "the steps of task " + to_string(request.id) + " cannot be read here");
}

outcome attempt_context::with_steps(const durable_steps::handler& handler) const {
  if (!may_block_)
    return outcome::failed_for_good("durable steps block, but the handler of \"" + task().task_type +
                                    "\" is registered with blocking = false; register it with blocking = true");
  step_transport transport;
  if (services_)
    transport = {[this](const write_steps_request& request) { return services_->write_steps(request); },
                 [this](const steps_request& request) { return services_->read_steps(request); }};
  try {
    return outcome::completed(durable_steps::execute(
      {task(), payload(), fence_, std::move(transport), [this](milliseconds duration) { return wait_for(duration); },
       [this](log_level level, std::string text) { log(level, std::move(text)); }},
      handler));
  } catch (const attempt_released& error) {
    return outcome::handed_back(error.what());
  } catch (const attempt_failed& error) {
    auto result = outcome::failed(error.what());
    result.retryable = error.retryable();
    result.retry_after = error.retry_after();
    return result;
  }
}

void attempt_report::progress(double percent, std::string message) {
  std::lock_guard lock{mutex_};
  content_.has_progress = true;
  content_.percent = std::isfinite(percent) ? std::clamp(percent, 0.0, 100.0) : 0.0;
  content_.message = cut(std::move(message));
}

void attempt_report::log(log_level level, std::string message, std::string data) {
  if (data.size() > task_limits::message_bytes)
    data = R"({"dropped_data_bytes":)" + std::to_string(data.size()) + '}';
  auto time = clock_();
  std::lock_guard lock{mutex_};
  if (closed_)
    return;
  std::string_view rest = message;
  while (rest.size() > task_limits::message_bytes) {
    auto size = front_bytes(rest, task_limits::message_bytes).size();
    if (size == 0) // not UTF-8
      size = task_limits::message_bytes;
    add({time, level, 0, 0, std::string{rest.substr(0, size)}, std::string{continued_line}});
    rest.remove_prefix(size);
  }
  message.erase(0, message.size() - rest.size());
  add({time, level, 0, 0, std::move(message), std::move(data)});
}

void attempt_report::add(log_entry line) {
  output_.add(line);
  if (content_.lines.size() < max_lines) {
    content_.lines.push_back(std::move(line));
    return;
  }
  content_.lines[oldest_] = std::move(line);
  oldest_ = (oldest_ + 1) % max_lines;
  ++content_.dropped;
}

std::optional<output_chunk> attempt_report::take_output() {
  std::unique_lock lock{mutex_};
  auto chunk = output_.take();
  lock.unlock();
  if (chunk)
    chunk->compress();
  return chunk;
}

uint64_t attempt_report::pending_output() {
  std::lock_guard lock{mutex_};
  return output_.pending_bytes();
}

uint64_t attempt_report::close() {
  std::lock_guard lock{mutex_};
  closed_ = true;
  return output_.pending_bytes();
}

attempt_report::content attempt_report::take() {
  std::lock_guard lock{mutex_};
  auto result = std::exchange(content_, {});
  auto first = result.lines.begin() + static_cast<std::ptrdiff_t>(oldest_);
  std::rotate(result.lines.begin(), first, result.lines.end());
  oldest_ = 0;
  return result;
}

bool is_task_type(std::string_view text) {
  auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
  };
  return !text.empty() && text.size() <= task_limits::type_bytes && std::all_of(text.begin(), text.end(), allowed);
}

void handler_registry::add(std::string task_type, handler_function run, handler_options options) {
  if (!is_task_type(task_type))
    throw std::invalid_argument("task type \"" + task_type +
                                "\": 1 to 64 characters of a-z, 0-9, '_', '.', '-' are allowed");
  entries_[std::move(task_type)] = {std::move(run), std::move(options)};
}

} // namespace overwatch
