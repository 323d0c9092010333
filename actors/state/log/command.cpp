#include "actors/state/log/command.hpp"

#include "actors/state/values/format.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <numeric>

namespace overwatch {

template <class Inspector>
bool inspect(Inspector& f, start_command& x) {
  return f(x.id, x.node, x.worker);
}
template <class Inspector>
bool inspect(Inspector& f, violate_command& x) {
  return f(x.id, x.kind, x.message);
}
template <class Inspector>
bool inspect(Inspector& f, cancel_command& x) {
  return f(x.id, x.reason);
}
template <class Inspector>
bool inspect(Inspector& f, park_command& x) {
  return f(x.id, x.node);
}
template <class Inspector>
bool inspect(Inspector& f, step_aside_command& x) {
  return f(x.blocking_class, x.steps_aside);
}
template <class Inspector>
bool inspect(Inspector& f, free_keys_command& x) {
  return f(x.id, x.fence);
}
template <class Inspector>
bool inspect(Inspector& /*f*/, continue_command& /*x*/) {
  return true;
}
template <class Inspector>
bool inspect(Inspector& f, promote_command& x) {
  return f(x.id);
}
template <class Inspector>
bool inspect(Inspector& f, remove_command& x) {
  return f(x.id);
}
template <class Inspector>
bool inspect(Inspector& f, setting_command& x) {
  return f(x.key, x.value);
}
template <class Inspector>
bool inspect(Inspector& f, lead_command& x) {
  return f(x.epoch, x.node);
}

template <class Inspector>
bool inspect(Inspector& f, put_command& x) {
  return f(x.kind, x.name, x.value, x.expected);
}
template <class Inspector>
bool inspect(Inspector& f, patch_command& x) {
  return f(x.id, x.importance, x.scheduled_at, x.deadline, x.tags);
}
template <class Inspector>
bool inspect(Inspector& f, approve_command& x) {
  return f(x.id, x.consent);
}
template <class Inspector>
bool inspect(Inspector& f, rollback_command& x) {
  const auto done = f(x.id, x.status, x.message);
  return Inspector::reads_state && !x.is_automatic ? done : f(x.is_automatic); // the bytes of earlier releases
}
template <class Inspector>
bool inspect(Inspector& f, overdue_undo_command& x) {
  return f(x.id, x.message);
}
template <class Inspector>
bool inspect(Inspector& f, defer_undo_command& x) {
  return f(x.id, x.node, x.is_owed, x.message);
}
template <class Inspector>
bool inspect(Inspector& f, undo_verdict_command& x) {
  return f(x.id, x.verdict);
}
template <class Inspector>
bool inspect(Inspector& f, cancel_workflow_command& x) {
  return f(x.id, x.reason);
}
template <class Inspector>
bool inspect(Inspector& f, compensated_command& x) {
  return f(x.id, x.done);
}
template <class Inspector>
bool inspect(Inspector& f, forget_command& x) {
  return f(x.kind, x.name);
}

template <class Inspector>
bool inspect(Inspector& f, clock_command& x) {
  return f(x.step);
}
template <class Inspector>
bool inspect(Inspector& f, move_times_command& x) {
  return f(x.id);
}

// Shared values are stored by value. A spec has its length before it, so that it may grow.
void put_submission(encoder& f, const submission& x) {
  f.put_with_length(*x.spec);
  f(*x.payload);
}

bool get_submission(decoder& f, submission& x) {
  const auto bytes = f.get_bytes();
  auto spec = std::make_shared<task_spec>();
  auto payload = std::make_shared<std::string>();
  auto done = f(*payload) && decode(bytes, *spec);
  x = {std::move(spec), std::move(payload)};
  return done;
}

void inspect(encoder& f, submit_command& x) {
  f(x.check_id);
  put_submission(f, x.task);
}

bool inspect(decoder& f, submit_command& x) { return f(x.check_id) && get_submission(f, x.task); }

void inspect(encoder& f, workflow_command& x) {
  f(encode(x.record));
  f.put_size(x.tasks.size());
  for (const auto& task : x.tasks)
    put_submission(f, task);
}

bool inspect(decoder& f, workflow_command& x) {
  std::string bytes;
  if (!f(bytes) || !decode(bytes, x.record))
    return false;
  auto count = f.get_size();
  if (!f.ok() || count > f.rest().size())
    return false;
  for (uint64_t i = 0; i < count; ++i) // damaged bytes may claim more than there are
    if (f.rest().empty() || !get_submission(f, x.tasks.emplace_back()))
      return false;
  return true;
}

void inspect(encoder& f, finish_command& x) {
  static const std::string none;
  f(x.id, x.fence, x.kind, x.message, x.result ? *x.result : none, x.retry_at, x.percent, x.progress, x.requeue,
    x.started_at, x.execution, x.usage, x.rollback, x.rollback_message);
  if (x.log_lines > 0 || x.exhausted)
    f(x.log_lines);
  if (x.exhausted)
    f(x.exhausted);
}

bool inspect(decoder& f, finish_command& x) {
  std::string result;
  auto done = f(x.id, x.fence, x.kind, x.message, result, x.retry_at, x.percent, x.progress, x.requeue, x.started_at,
                x.execution, x.usage, x.rollback, x.rollback_message, x.log_lines, x.exhausted);
  x.result = result.empty() ? nullptr : std::make_shared<const std::string>(std::move(result));
  return done;
}

void inspect(encoder& f, drive_command& x) {
  static const std::string none;
  f(x.id, x.step, x.driver, x.percent, x.message, x.result ? *x.result : none, x.fence);
}

bool inspect(decoder& f, drive_command& x) {
  std::string result;
  auto done = f(x.id, x.step, x.driver, x.percent, x.message, result, x.fence);
  x.result = result.empty() ? nullptr : std::make_shared<const std::string>(std::move(result));
  return done;
}

// Like the spec, the state and each line have their lengths before them.
void inspect(encoder& f, import_command& x) {
  static const std::string none;
  put_submission(f, x.task);
  f(encode(x.state), x.result ? *x.result : none);
  f.put_size(x.log.size());
  for (const auto& line : x.log)
    f(encode(line));
}

bool inspect(decoder& f, import_command& x) {
  std::string bytes;
  std::string result;
  if (!get_submission(f, x.task) || !f(bytes, result) || !decode(bytes, x.state))
    return false;
  x.result = result.empty() ? nullptr : std::make_shared<const std::string>(std::move(result));
  auto count = f.get_size();
  if (!f.ok() || count > f.rest().size())
    return false;
  for (uint64_t i = 0; i < count; ++i) // damaged bytes may claim more than there are
    if (f.rest().empty() || !f(bytes) || !decode(bytes, x.log.emplace_back()))
      return false;
  return true;
}

size_t size_of_log(const std::vector<log_entry>& log) {
  size_t bytes = 0;
  for (const auto& line : log)
    bytes += line.message.size() + line.data.size();
  return bytes;
}

namespace {

/// 1: commands of the first release, one behind the other. 2: each with its length before it, so that it may grow.
constexpr uint64_t batch_format = 2;

// As version 1 had them.
bool decode_version_1(decoder& f, submit_command& x) {
  auto spec = std::make_shared<task_spec>();
  auto payload = std::make_shared<std::string>();
  auto& y = *spec;
  auto done = f(x.check_id, y.id, y.name, y.description, y.task_type, y.subsystem, y.importance, y.tags, y.assigned_to,
                y.context, y.scheduled_at, y.deadline, y.timeout, y.retry, y.required_gates, y.on_closed_gate,
                y.depends_on, y.on_dependency_failure, y.resources, y.unique_key, y.unique_for, y.concurrency,
                y.snapshot, y.origin, y.created_at, *payload);
  x.task = {std::move(spec), std::move(payload)};
  return done;
}

bool decode_version_1(decoder& f, finish_command& x) {
  std::string result;
  auto done = f(x.id, x.fence, x.kind, x.message, result, x.retry_at, x.percent, x.progress, x.requeue, x.started_at,
                x.execution);
  x.result = result.empty() ? nullptr : std::make_shared<const std::string>(std::move(result));
  return done;
}

bool decode_version_1(decoder& f, rollback_command& x) { return f(x.id, x.status, x.message); }

template <class Command>
bool decode_version_1(decoder& f, Command& x) {
  return inspect(f, x);
}

// Calls `read` with the alternative that `tag` names.
template <size_t I = 0, class Read>
bool read_alternative(uint64_t tag, command& x, Read read) {
  if constexpr (I < std::variant_size_v<command>)
    return tag == I ? read(x.emplace<I>()) : read_alternative<I + 1>(tag, x, read);
  else
    return false;
}

// A command of version 1 is no outermost struct: none of its fields may be missing, not even at the end.
struct command_in_batch {
  uint64_t tag;
  command& x;
  bool done;
};

void inspect(decoder& f, command_in_batch& x) {
  x.done = read_alternative(x.tag, x.x, [&](auto& alternative) { return decode_version_1(f, alternative); });
}

void encode_body(encoder& f, const command& x) {
  std::visit(
    [&](const auto& alternative) { inspect(f, const_cast<std::decay_t<decltype(alternative)>&>(alternative)); }, x);
}

size_t body_size(const command& x) {
  encoder counter;
  encode_body(counter, x);
  return counter.size();
}

} // namespace

uint32_t needed_format(const command& x) {
  if (const auto* put = std::get_if<put_command>(&x); put != nullptr && put->kind == document_kind::declarations)
    return type_rules_format;
  return std::holds_alternative<free_keys_command>(x) ? kept_arrival_format : oldest_served_format;
}

bool brings_served_format(const mirror_command& x) {
  return std::any_of(x.values.begin(), x.values.end(), [](const mirrored_value& one) {
    return one.kind == mirrored_kind::setting && one.name == format_setting && one.value &&
           is_served(format_of({{one.name, *one.value}}));
  });
}

size_t encoded_size(const command& x) {
  const auto body = body_size(x);
  encoder head;
  head.put_size(x.index());
  head.put_size(body);
  return head.size() + body;
}

// The bodies are measured first, so each payload is copied once.
std::string encode_batch(const command_batch& batch) {
  constexpr size_t max_head_bytes = 11; // a tag and a length
  std::vector<size_t> bodies(batch.commands.size());
  std::transform(batch.commands.begin(), batch.commands.end(), bodies.begin(), body_size);
  std::string out;
  out.reserve(std::accumulate(bodies.begin(), bodies.end(), batch_header_bytes + bodies.size() * max_head_bytes));
  encoder f{out};
  f.put_size(batch_format);
  f(batch.time);
  f.put_size(batch.commands.size());
  for (size_t i = 0; i < bodies.size(); ++i) {
    f.put_size(batch.commands[i].index());
    f.put_size(bodies[i]);
    encode_body(f, batch.commands[i]);
  }
  return out;
}

bool decode_batch(std::string_view bytes, command_batch& batch) {
  decoder f{bytes};
  auto version = f.get_size();
  if (version < 1 || version > batch_format || !f(batch.time))
    return false;
  auto count = f.get_size();
  if (!f.ok() || count > bytes.size())
    return false;
  batch.commands.clear();
  for (uint64_t i = 0; i < count; ++i) { // damaged bytes may claim more than there are
    auto& x = batch.commands.emplace_back();
    auto tag = f.get_size();
    if (version == 1) {
      command_in_batch next{tag, x, false};
      if (!f(next) || !next.done)
        return false;
      continue;
    }
    const auto body = f.get_bytes();
    if (!f.ok() || !read_alternative(tag, x, [&](auto& alternative) { return decode(body, alternative); }))
      return false;
  }
  return f.rest().empty();
}

std::vector<std::string_view> large_values_in_batch(std::string_view bytes, size_t min_bytes) {
  static const auto submit_tag = command{submit_command{}}.index();
  static const auto finish_tag = command{finish_command{}}.index();
  std::vector<std::string_view> result;
  decoder f{bytes};
  if (timestamp time; bytes.size() < min_bytes || f.get_size() != batch_format || !f(time))
    return result;
  for (auto count = f.get_size(); count > 0 && f.ok(); --count) {
    const auto tag = f.get_size();
    decoder body{f.get_bytes()};
    if (body.rest().size() < min_bytes || (tag != submit_tag && tag != finish_tag))
      continue;
    if (submit_command submit; tag == submit_tag && body(submit.check_id))
      body.get_bytes(); // the spec
    else if (finish_command finish; !body(finish.id, finish.fence, finish.kind, finish.message))
      continue;
    if (const auto value = body.get_bytes(); value.size() >= min_bytes)
      result.push_back(value);
  }
  return result;
}

} // namespace overwatch
