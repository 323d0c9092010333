#include "runtime/monitoring/monitors/probes.hpp"

#include "runtime/monitoring/monitors/metrics.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/unprivileged.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>
#include <set>

using namespace overwatch;
using namespace overwatch::test;

TEST(ProbesTest, AllKindsCanBeLookedAtAndVehiclesWithAdapters) {
  auto probes = make_probes({});
  for (size_t i = 0; i < monitor_kind_names.size(); ++i) {
    auto kind = static_cast<monitor_kind>(i);
    EXPECT_EQ(probes.count(kind), kind == monitor_kind::vehicle ? 0u : 1u) << name_of(kind);
  }
}

TEST(ProbesTest, LimitsAreThoseOfTheModel) {
  auto probes = make_probes({});
  auto limits = [&](monitor_kind kind, const std::string& metric) {
    for (const auto& x : probes.at(kind).limits)
      if (x.metric == metric)
        return x.limits;
    ADD_FAILURE() << metric;
    return metric_limits{};
  };
  EXPECT_EQ(limits(monitor_kind::system, "cpu_percent").warning, 80);
  EXPECT_EQ(limits(monitor_kind::system, "memory_percent").warning, 85);
  EXPECT_EQ(limits(monitor_kind::disk, "used_percent").critical, 95);
  EXPECT_EQ(limits(monitor_kind::process, "memory_mb").warning, 500);
  EXPECT_EQ(limits(monitor_kind::workspace, "workspace_size_mb").critical, 5000);
  auto exists = limits(monitor_kind::workspace, "workspace_exists");
  EXPECT_EQ(exists.side, comparison::below) << "1 is good, 0 is bad";
  EXPECT_EQ(exists.critical, 0.1);
  EXPECT_EQ(limits(monitor_kind::service, "certificate_days").side, comparison::below);
}

TEST(ProbesTest, NoMetricHasTwoMeanings) {
  std::set<std::pair<monitor_kind, std::string_view>> seen;
  for (const auto& x : monitors::all_metrics) {
    EXPECT_TRUE(seen.emplace(x.kind, x.name).second) << x.name;
    EXPECT_FALSE(x.meaning.empty()) << x.name;
    if (x.warning && x.critical) {
      EXPECT_EQ(*x.warning < *x.critical, x.side == comparison::above) << x.name;
    }
  }
}

TEST(ProbesTest, WhatIsPushedIsNotLookedAt) {
  for (auto kind : {monitor_kind::custom, monitor_kind::heartbeat})
    EXPECT_TRUE(make(definition_of(kind, "backup"))->look(usual_limit).empty());
}

TEST(ProbesTest, NodesNameWhatAllOfThemHave) {
  probe_options options;
  options.node = "n1";
  EXPECT_EQ(only(make(definition_of(monitor_kind::system, ""), {}, options)->look(usual_limit)).resource_id, "n1");
  for (const auto& x : make(definition_of(monitor_kind::disk, ""), {}, options)->look(usual_limit))
    EXPECT_EQ(x.resource_id.rfind("n1:/", 0), 0u) << x.resource_id;
}

TEST(ProbesTest, TheResourceSuffixFollowsEachId) {
  auto definition = definition_of(monitor_kind::filesystem, "/", {{"resource-suffix", "second"}});
  EXPECT_EQ(only(make(definition)->look(usual_limit)).resource_id, "/ (second)");
}

TEST(ProbesTest, APathThatTheNodeMayNotReadHasNoData) {
  support::scratch_directory here;
  auto closed = here.path() + "/closed";
  std::filesystem::create_directories(closed + "/inside");
  std::filesystem::permissions(closed, std::filesystem::perms::none);
  run_unprivileged([&] {
    for (const auto& definition :
         {definition_of(monitor_kind::filesystem, closed + "/inside"), definition_of(monitor_kind::agent, closed),
          definition_of(monitor_kind::workspace, closed + "/inside"),
          definition_of(monitor_kind::database, closed + "/a.db"),
          definition_of(monitor_kind::process, closed + "/a.pid", {{"by", "pid-file"}})}) {
      auto found = only(make(definition)->look(usual_limit));
      EXPECT_TRUE(found.unreachable) << name_of(definition.kind);
      EXPECT_THAT(found.problem, testing::HasSubstr("the node's user has no permission"));
    }
  });
  std::filesystem::permissions(closed, std::filesystem::perms::owner_all);
}
