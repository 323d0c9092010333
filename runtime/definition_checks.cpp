#include "runtime/definition_checks.hpp"

#include "actors/automation/gate_rules.hpp"
#include "actors/automation/rule_book.hpp"
#include "actors/automation/schedule_book.hpp"
#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/checks/node_labels.hpp"
#include "actors/health/checks/ping_tokens.hpp"
#include "actors/health/delivery/silence_book.hpp"
#include "actors/state/documents/declared_types.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "http/json/task_document.hpp"

namespace overwatch {

namespace {

class node_definition_validator : public http::definition_validator {
public:
  explicit node_definition_validator(definition_check_options options) : options_{std::move(options)} {}

  caf::expected<schedule_record> validate(const put_schedule_request& x, const live_settings& live) const override {
    if (auto fault = check_task(x.definition.task, live))
      return task_error(fault);
    schedule_book empty{[](timestamp) { return task_id{}; }};
    auto change = empty.put(x.name, x.definition, now());
    if (!change)
      return change.error();
    return std::move(*change->record);
  }

  caf::expected<monitor_record> validate(const put_monitor_request& x, const live_settings& live) const override {
    monitor_book empty{{[&](const submission& task) { return check_task(task, live); },
                        [&](const monitor_definition& definition) {
                          return why_not_looked_at(*options_.probes, definition, options_.node);
                        }}};
    while (!empty.all().empty()) // the built-in ones
      empty.set(std::string{empty.all().begin()->first}, monitor_document{});
    auto alone = x;
    alone.definition.depends_on.clear();
    if (std::string token; auto fault = strip_ping_token(alone, token))
      return make_error(fault);
    const auto document = empty.check(alone, now());
    if (!document)
      return document.error();
    empty.set(x.name, *document);
    auto record = empty.record_of(x.name);
    record.definition.depends_on = x.definition.depends_on;
    return record;
  }

  caf::expected<silence_record> validate(const put_silence_request& x) const override {
    return silence_book{}.check(x, now());
  }

  caf::expected<rule_record> validate(const put_rule_request& x, const rule_record* stored,
                                      const live_settings& live) const override {
    rule_book book;
    if (stored != nullptr && stored->built_in)
      book.ship(*stored);
    auto record = book.put(x.name, x.definition);
    if (!record || record->built_in)
      return record;
    if (auto fault = options_.make_judge()->check(x.definition))
      return make_error(fault);
    if (x.definition.task_json.empty())
      return record;
    const auto task = task_of_json(x.definition.task_json);
    if (auto fault = task ? check_task(*task, live) : describe(task.error()))
      return task_error(fault);
    return record;
  }

  caf::expected<gate_record> validate(const set_gate_request& x, const gate_record* stored) const override {
    return changed_gate(stored, x, now());
  }

private:
  static caf::error task_error(const failure& x) { return make_error(x.code, x.message, "/task" + x.field); }

  failure check_task(const submission& task, const live_settings& live) const {
    auto types = declared_types(live);
    types.insert(options_.task_types.begin(), options_.task_types.end());
    return check_submission(task, types, options_.snapshot_roots);
  }

  definition_check_options options_;
};

} // namespace

std::shared_ptr<const http::definition_validator> make_definition_validator(definition_check_options options) {
  return std::make_shared<const node_definition_validator>(std::move(options));
}

failure why_not_looked_at(const probe_registry& probes, const monitor_definition& x, const std::string& node) {
  auto how = probes.find(x.kind);
  if (how == probes.end())
    return {ec::invalid, "/kind", "this node does not support monitors of kind " + std::string{name_of(x.kind)}};
  auto made = how->second.make(x, {});
  auto fault = made ? failure{} : describe(made.error());
  auto is_elsewhere = (!x.node.empty() && x.node != node) || has_node_labels(x);
  auto needs_its_configuration =
    fault.field == "/options/command" ||
    (x.kind == monitor_kind::vehicle && (fault.field == "/target" || fault.field == "/options/values"));
  return is_elsewhere && needs_its_configuration ? failure{} : fault;
}

} // namespace overwatch
