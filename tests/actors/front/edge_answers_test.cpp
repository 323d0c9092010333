#include "actors/state/documents/edge_documents.hpp"
#include "tests/actors/scheduling/control_node.hpp"

namespace overwatch::test {

using EdgeAnswersTest = control_node;

TEST_F(EdgeAnswersTest, AChangeIsRepeatedIfTheDocumentWasWrittenSinceItWasRead) {
  start();
  edge_node_document van;
  van.record.node = "van";
  van.record.terms.offline = std::chrono::hours{1};
  propose(put_command{document_kind::edge, edge_document_name(edge_node_prefix, "van"), encode(van), {}});
  const std::map<std::string, std::string> labels{{"town", "north"}};
  caf::anon_send(gateway_handle, change_edge_request{"van", labels, {}, {}, "ann"});
  const auto changed = ask<edge_record>(gateway_handle, change_edge_request{"van", {}, {}, true, "bob"});
  EXPECT_EQ(changed.terms.labels, labels);
  EXPECT_TRUE(changed.terms.any_work);
}

} // namespace overwatch::test
