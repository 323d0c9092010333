#include "actors/cluster/identity.hpp"
#include "actors/edge/attempt_book.hpp"
#include "actors/edge/identity.hpp"
#include "actors/edge/outbox.hpp"
#include "actors/edge/protocol.hpp"
#include "actors/health/checks/edge_book.hpp"
#include "actors/health/alerts/kept_alert.hpp"
#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/checks/pushed_resource.hpp"
#include "actors/rollouts/rollout.hpp"
#include "actors/seams/log_codec.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/node_document.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/task_codec.hpp"
#include "runtime/monitoring/series/point_codec.hpp"
#include "runtime/snapshots/manifest.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <functional>
#include <map>
#include <set>
#include <string>

/// Each line of a file in `released/` has the name of a stored type and, in hexadecimal, a value that this release
/// wrote.
namespace overwatch::test {

namespace {

using record_check = std::function<void(const std::string&)>;

// A field that was inserted or changed shifts those after it. So the value must also encode to its old bytes again,
// which new fields may only follow.
template <class Record>
void check_record(const std::string& bytes) {
  Record record;
  ASSERT_TRUE(decode(bytes, record));
  EXPECT_THAT(encode(record), ::testing::StartsWith(bytes));
}

void check_spec_record(const std::string& bytes) {
  task_spec spec;
  std::string payload;
  decode_spec(bytes, spec, &payload);
  EXPECT_EQ(encode_spec(spec, payload), bytes);
}

void check_state_record(const std::string& bytes) {
  decoder record{bytes};
  std::string state;
  ASSERT_TRUE(record(state));
  check_record<task_state>(state);
  if (!record.rest().empty())
    check_spec_record(std::string{record.rest()});
}

void check_log_entry(const std::string& bytes) {
  log_append entry;
  ASSERT_TRUE(decode_entry(bytes, entry));
  command_batch batch;
  std::vector<log_member> members;
  EXPECT_TRUE(entry.kind == entry_kind::command ? decode_batch(entry.bytes, batch)
                                                : decode_members(entry.bytes, members));
}

void check_series_block(const std::string& bytes) {
  std::vector<point> points;
  ASSERT_TRUE(decode_points(bytes, points));
  EXPECT_EQ(encode_points(points, bytes.size()), bytes);
}

void check_snapshot_manifest(const std::string& bytes) {
  const auto read = snapshots::decode_manifest(bytes, "released");
  EXPECT_EQ(read.path_of(1), "/srv/app/app.conf");
  EXPECT_EQ(read.entries.at(1).size, 120U);
  EXPECT_EQ(read.hook_state, "state");
}

template <class Record, bool (*Decode)(std::string_view, Record&)>
void check_decodes(const std::string& bytes) {
  Record record;
  EXPECT_TRUE(Decode(bytes, record));
}

const std::map<std::string, record_check>& record_checks() {
  static const std::map<std::string, record_check> all{
    {"access_key", check_record<access_key>},
    {"alert", check_decodes<kept_alert, decode_alert>},
    {"cached_result", check_record<cached_result>},
    {"child_count", check_record<child_count>},
    {"edge_attempt", check_record<attempt_book::record>},
    {"edge_certificate", check_record<edge_certificate>},
    {"edge_charter", check_record<edge_charter>},
    {"edge_identity", check_record<edge_identity>},
    {"edge_node", check_record<edge_node_document>},
    {"edge_orders", check_record<watch_orders>},
    {"edge_outbox_entry", check_record<outbox_entry>},
    {"edge_progress", check_record<edge_progress>},
    {"edge_resources", check_record<watch_report>},
    {"edge_result", check_record<edge_result>},
    {"edge_run", check_record<edge_run_request>},
    {"edge_standing", check_record<edge_standing>},
    {"edge_token", check_record<edge_token_document>},
    {"gate", check_record<gate_record>},
    {"hard_state", check_decodes<log_hard_state, decode_hard_state>},
    {"history", check_record<task_history>},
    {"log_entry", check_log_entry},
    {"log_snapshot", check_decodes<log_snapshot, decode_snapshot>},
    {"monitor", check_record<monitor_document>},
    {"node", check_record<node_document>},
    {"node_history", check_record<node_history>},
    {"node_identity", [](const std::string& bytes) { EXPECT_TRUE(decode_identity(bytes)); }},
    {"output_chunk", check_record<output_chunk>},
    {"output_index", check_record<output_index>},
    {"pushed", check_record<pushed_resource>},
    {"rate", check_record<rate_bucket>},
    {"remote_result", check_record<parent_result>},
    {"rollout", check_record<rollout_header>},
    {"rollout_part", check_record<rollout_part>},
    {"rule", check_record<rule_record>},
    {"saved_keys", check_record<saved_keys>},
    {"schedule", check_record<schedule_record>},
    {"series_block", check_series_block},
    {"series_head", check_record<series_head>},
    {"silence", check_record<silence>},
    {"snapshot_manifest", check_snapshot_manifest},
    {"spec", check_spec_record},
    {"state", check_state_record},
    {"step", check_record<stored_step>},
    {"step_numbers", check_record<step_numbers>},
    {"step_summary", check_record<step_summary>},
    {"totals", check_record<partition_totals>},
    {"unique_key", check_record<unique_holder>},
    {"workflow", check_record<workflow_state>},
  };
  return all;
}

std::string bytes_of_hex(const std::string& text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2)
    bytes.push_back(static_cast<char>(std::stoi(text.substr(i, 2), nullptr, 16)));
  return bytes;
}

} // namespace

TEST(ReleasedRecordsTest, EveryStoredTypeOfVersion030IsReadable) {
  std::ifstream file{RELEASED_RECORDS "/0.3.0.txt"};
  std::set<std::string> seen;
  for (std::string type, hex; file >> type >> hex;) {
    SCOPED_TRACE(type);
    record_checks().at(type)(bytes_of_hex(hex));
    seen.insert(type);
  }
  EXPECT_EQ(seen.size(), record_checks().size());
}

} // namespace overwatch::test
