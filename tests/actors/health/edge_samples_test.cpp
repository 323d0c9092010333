#include "actors/edge/edge_samples.hpp"

#include "actors/edge/local_monitors.hpp"
#include "actors/health/checks/edge_rules.hpp"

#include <gtest/gtest.h>

#include <cmath>

namespace overwatch::test {

using namespace std::chrono_literals;

namespace {

constexpr timestamp sampled_at{1'700'000'000s};

} // namespace

TEST(EdgeSamplesTest, ABatchKeepsItsValuesAndGetsCorrectedTimes) {
  auto entry = pack_samples({{"system", "van", "cpu_percent", "%", sampled_at, 1.25},
                             {"disk", "van:/", "free_mb", "MB", sampled_at + 1s, 123456.789},
                             {"system", "van", "cpu_percent", "%", sampled_at + 10s, 2.5}},
                            7, sampled_at);
  entry.shift = 1h;
  auto samples = read_samples(entry, "van", sampled_at + 48h);
  ASSERT_EQ(samples.size(), 3u);
  EXPECT_EQ(samples[1].time, sampled_at + 1h + 10s);
  EXPECT_EQ(samples[1].value, 2.5);
  EXPECT_EQ(samples[2].value, 123456.789);
  EXPECT_EQ(samples[2].unit, "MB");
  EXPECT_EQ(samples[2].batch->number, sampled_at) << "a repeat has the same number under any shift";
  keep_ordered_samples(samples, edge_kind_bit(monitor_kind::disk));
  ASSERT_EQ(samples.size(), 1u);
  EXPECT_EQ(samples[0].resource_id, "van:/");
}

TEST(EdgeSamplesTest, ForeignAndImpossibleSamplesAreLeftOut) {
  auto entry = pack_samples({{"system", "dns", "ok", "", sampled_at, 1},
                             {"system", "dns2", "other_node", "", sampled_at, 1},
                             {"service", "dns:example.org", "of_a_server", "", sampled_at, 1},
                             {"monitor", "dns:x", "uptime", "", sampled_at, 1},
                             {"system", "dns", "future", "", sampled_at + 1h, 1},
                             {"system", "dns", "nan", "", sampled_at, NAN},
                             {"system", "dns", std::string(1'000, 'x'), "", sampled_at, 1}},
                            7, sampled_at);
  auto samples = read_samples(entry, "dns", sampled_at);
  ASSERT_EQ(samples.size(), 1u);
  EXPECT_EQ(samples[0].metric, "ok");
  entry.shift = std::chrono::seconds::max();
  EXPECT_TRUE(read_samples(entry, "dns", sampled_at).empty());
  entry.shift = {};
  entry.body.pop_back();
  EXPECT_TRUE(read_samples(entry, "dns", sampled_at).empty());
  EXPECT_FALSE(read_status({edge_entry_kind::status, "\x01\xff", {}}, sampled_at));
}

TEST(EdgeSamplesTest, EveryKindOfMonitorGetsIdsOfItsNode) {
  for (size_t kind = 0; kind < monitor_kind_names.size(); ++kind) {
    monitor_record x;
    x.name = "name";
    x.definition.kind = static_cast<monitor_kind>(kind);
    x.definition.target = x.definition.kind == monitor_kind::service ? "tcp://localhost:80" : "/data";
    x.definition.node = is_on_every_node(x.definition.kind) ? "" : "van";
    auto id = node_mark(x.definition, "van", true) + default_id(x, "van", true);
    std::string type{monitor_kind_names[kind]};
    EXPECT_TRUE(belongs_to_edge("van", type, id)) << type << ' ' << id;
    EXPECT_FALSE(belongs_to_edge("va", type, id)) << type << ' ' << id;
  }
}

TEST(EdgeSamplesTest, GatheredSamplesSurviveACrashAndAreSentOnce) {
  edge_effects out;
  auto restarted = [&out] {
    edge_values stored;
    for (const auto& [key, value] : out.values)
      if (value)
        stored[key] = *value;
    return local_monitors{"van", 1, stored, sampled_at};
  };
  for (int i = 0; i < 12; ++i)
    restarted().add({{"system", "van", "cpu_percent", "%", sampled_at + i * 1s, 1.0 * i}}, out);
  restarted().flush(out);
  restarted().flush(out);
  ASSERT_EQ(out.entries.size(), 1u);
  auto samples = read_samples(out.entries[0], "van", sampled_at + 1min);
  ASSERT_EQ(samples.size(), 12u);
  EXPECT_EQ(samples[11].value, 11);
}

// Before compression, and for a machine with two disks.
TEST(EdgeSamplesTest, AnIdleNodeStaysUnderTwelveMegabytesADay) {
  const std::string node = "delivery-van-0042";
  local_monitors monitors{node, 1, {}, sampled_at};
  edge_effects out;
  watch_orders orders{1, true, false, {{"system", {}, {}, {}, {}}, {"disk", {}, {}, {}, {}}}};
  orders.monitors[1].definition.kind = monitor_kind::disk;
  monitors.obey(orders, sampled_at, out);
  watch_report report{node, 1, true, {}, {}};
  for (const auto& id : {node, node + ":/", node + ":/boot/firmware"}) {
    const auto* type = id == node ? "system" : "disk";
    resource_state state{type, type, id, node, health_status::healthy, {}, sampled_at, {}};
    for (int i = 0; i < (id == node ? 7 : 5); ++i)
      state.readings.push_back({"memory_pressure_percent" + std::to_string(i), 1.1, "%", health_status::healthy,
                                metric_limits{comparison::above, 80, 95, {}, 5min}, sampled_at, ""});
    report.resources.push_back(std::move(state));
  }
  monitors.hear(report, sampled_at, out);
  out = {};
  for (auto time = sampled_at; time < sampled_at + 30s; time += 10s) {
    monitors.hear(report, time, out);
    for (const auto& state : report.resources)
      for (const auto& x : state.readings)
        monitors.add({{state.resource_type, state.resource_id, x.metric, x.unit, time, *x.value}}, out);
  }
  monitors.flush(out);
  ASSERT_EQ(out.entries.size(), 1u) << "no status change";
  EXPECT_EQ(read_samples(out.entries[0], node, sampled_at + 30s).size(), 51u);
  EXPECT_LT((out.entries[0].body.size() + encode(*monitors.current()).size()) * (24h / 30s), 12'000'000u);
}

} // namespace overwatch::test
