#include "actors/health/checks/expected_nodes.hpp"

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/kept_alert.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

TEST(ExpectedNodesTest, ARestoreClearsTheListAndResolvesOnlyMissingReports) {
  auto alert_on = [](std::string_view metric) {
    kept_alert x;
    x.record.resource_type = "node";
    x.record.resource_id = "b";
    x.record.metric = metric;
    x.record.state = alert_state::open;
    return put_command{document_kind::alert, std::string{metric}, encode_alert(x), {}};
  };
  played_partition restored;
  restored.apply({put_command{document_kind::monitor, expected_nodes_document, "names", {}},
                  put_command{document_kind::monitor, "site", "definition", {}}, alert_on(report_age_metric),
                  alert_on("restarts")});
  const auto& documents = restored.state->documents();
  restored.apply(forget_expected_nodes(documents, beginning));
  auto is_open = [&](std::string_view name) {
    kept_alert x;
    EXPECT_TRUE(decode_alert(*documents.find(document_kind::alert, std::string{name})->value, x));
    return x.is_open();
  };
  EXPECT_FALSE(documents.find(document_kind::monitor, expected_nodes_document));
  EXPECT_TRUE(documents.find(document_kind::monitor, "site"));
  EXPECT_FALSE(is_open(report_age_metric));
  EXPECT_TRUE(is_open("restarts"));
  EXPECT_TRUE(forget_expected_nodes(documents, beginning).empty());
}

} // namespace overwatch::test
