#include "actors/health/checks/expected_nodes.hpp"

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/kept_alert.hpp"

namespace overwatch {

std::vector<command> forget_expected_nodes(const document_table& documents, timestamp now) {
  std::vector<command> result;
  if (documents.find(document_kind::monitor, expected_nodes_document))
    result.emplace_back(put_command{document_kind::monitor, expected_nodes_document, {}, {}});
  for (auto [i, last] = documents.with_prefix(document_kind::alert, {}); i != last; ++i) {
    kept_alert alert;
    if (!i->second.value || !decode_alert(*i->second.value, alert) || !alert.is_open())
      continue;
    auto& record = alert.record;
    if (record.resource_type != "node" || record.metric != report_age_metric)
      continue;
    record.state = alert_state::resolved;
    record.resolved_at = now;
    record.changed_at = now;
    record.flapping = false;
    alert.tell(alert_step::resolved, now, "node " + record.resource_id + " is not a member of the restored cluster");
    result.emplace_back(put_command{document_kind::alert, i->first.second, encode_alert(alert), {}});
  }
  return result;
}

} // namespace overwatch
