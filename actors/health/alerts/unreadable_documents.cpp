#include "actors/health/alerts/unreadable_documents.hpp"

#include "actors/health/alerts/problem_report.hpp"
#include "actors/rollouts/rollout.hpp"
#include "actors/state/documents/rollout_hold.hpp"
#include "messages/access.hpp"
#include "messages/codec.hpp"
#include "messages/gate.hpp"
#include "messages/rule.hpp"

namespace overwatch {

namespace {

template <class Record>
bool decodes_as(std::string_view value) {
  Record record;
  return decode(value, record);
}

} // namespace

bool unreadable_documents::can_decode(document_kind kind, std::string_view name, std::string_view value) {
  if (kind == document_kind::rollout && !name.starts_with(rollout_hold_prefix))
    return !name.contains('/') ? decodes_as<rollout_header>(value) : decodes_as<rollout_part>(value);
  return (kind != document_kind::gate || decodes_as<gate_record>(value)) &&
         (kind != document_kind::rule || decodes_as<rule_record>(value)) &&
         (kind != document_kind::access || decodes_as<access_key>(value));
}

bool unreadable_documents::set(document_kind kind, const std::string& name, bool readable) {
  if (readable)
    return !names_.empty() && names_.erase(describe(kind, name)) > 0;
  return names_.insert(describe(kind, name)).second;
}

void unreadable_documents::report(alert_book& alerts, timestamp now) const {
  const auto has_ended = [this](const alert_record& x) {
    return is_document_alert(x) && !names_.contains(x.resource_id);
  };
  forget_problems(alerts, has_ended, "the document was replaced or removed", now);
  for (const auto& name : names_)
    report_problem(alerts, document_resource_type, name, {},
                   "its stored form is unreadable: define it again, or restore a backup", now);
}

} // namespace overwatch
