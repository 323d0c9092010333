#include "actors/health/checks/monitor_book.hpp"

#include "actors/health/checks/resource_suffix.hpp"
#include "actors/state/values/format.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

class MonitorBookTest : public ::testing::Test {
protected:
  static monitor_definition service() {
    monitor_definition x;
    x.kind = monitor_kind::service;
    x.target = "http://web/";
    return x;
  }

  /// The field that is wrong; empty: it was put.
  std::string put(const std::string& name, const monitor_definition& x) {
    auto document = book.check({name, x, "ann"}, now);
    if (!document)
      return describe(document.error()).field;
    book.set(name, *document);
    return {};
  }

  timestamp now{1'700'000'000s};
  monitor_book book{
    {[](const submission& x) {
       return x.spec->name.empty() ? failure{ec::invalid, "/name", "is missing"} : failure{};
     },
     [](const monitor_definition& x) {
       return x.options.count("colour") > 0 ? failure{ec::invalid, "/options/colour", "is no option"} : failure{};
     }}};
};

TEST_F(MonitorBookTest, ANewMonitorIsComparedOnlyWithThoseThatMayOverlap) {
  auto file = [](const std::string& target) {
    monitor_definition x;
    x.kind = monitor_kind::file;
    x.target = target;
    return x;
  };
  for (auto i = 0; i < 300; ++i)
    ASSERT_EQ(put(std::to_string(i), file("/srv/" + std::to_string(i))), "");
  ASSERT_EQ(put("logs", file("/var/*.log")), "");
  EXPECT_EQ(monitors_near(book, file("/srv/7")), (std::vector<std::string>{"7", "logs"}));
  EXPECT_EQ(monitors_near(book, file("/srv/*")).size(), 301U);
  EXPECT_TRUE(monitors_near(book, service()).empty());
  const auto before = book.revision();
  book.set("7", std::nullopt);
  ASSERT_EQ(put("logs", file("/var/one.log")), "");
  EXPECT_TRUE(monitors_near(book, file("/srv/7")).empty());
  EXPECT_EQ(book.changed_since(before), (std::set<std::string>{"7", "logs"}));
  for (auto i = 0; i < 5'000; ++i)
    book.set("none", std::nullopt);
  EXPECT_FALSE(book.changed_since(before));
}

TEST_F(MonitorBookTest, FourShipUnlessSomebodyRemovesThem) {
  EXPECT_EQ(book.all().size(), 4u);
  EXPECT_EQ(book.find("disk")->kind, monitor_kind::disk);
  auto left = book.check_removal({"disk", "ann"}, now);
  ASSERT_TRUE(left && *left) << "that it was removed is stored";
  book.set("disk", *left);
  EXPECT_EQ(book.find("disk"), nullptr);
  EXPECT_FALSE(book.check_removal({"disk", "ann"}, now));
  book.set("disk", std::nullopt);
  EXPECT_NE(book.find("disk"), nullptr);
}

TEST_F(MonitorBookTest, MonitorOfAPersonIsRemovedForGood) {
  EXPECT_EQ(put("web", service()), "");
  EXPECT_EQ(book.record_of("web").by, "ann");
  auto left = book.check_removal({"web", {}}, now);
  ASSERT_TRUE(left);
  EXPECT_FALSE(*left);
}

TEST_F(MonitorBookTest, ErrorsNameTheField) {
  auto with = [&](const std::function<void(monitor_definition&)>& change) {
    auto x = service();
    change(x);
    return put("web", x);
  };
  EXPECT_EQ(put("a/b", service()), "/name");
  EXPECT_EQ(with([](auto& x) { x.interval = 1ms; }), "/interval");
  EXPECT_EQ(with([](auto& x) { x.timeout = 0ms; }), "/timeout");
  EXPECT_EQ(with([](auto& x) { x.time_zone = "Moon"; }), "/time_zone");
  EXPECT_EQ(with([](auto& x) { x.depends_on = {"disk", "nobody"}; }), "/depends_on/1");
  EXPECT_EQ(with([](auto& x) { x.limits = {{"", {}, {}}}; }), "/limits/0/metric");
  EXPECT_EQ(with([](auto& x) { x.limits = {{"free", {}, {{0, 0, 0}}}}; }), "/limits/0/hours/0/days");
  metric_limits limits;
  limits.warning = 90;
  limits.critical = 80;
  EXPECT_EQ(with([&](auto& x) { x.limits = {{"usage", limits, {}}}; }), "/limits/0/critical");
  limits.side = comparison::below;
  EXPECT_EQ(with([&](auto& x) { x.limits = {{"free", limits, {}}}; }), "");
  limits.clear = 85;
  EXPECT_EQ(with([&](auto& x) { x.limits = {{"free", limits, {}}}; }), "/limits/0/clear");
  EXPECT_EQ(with([](auto& x) { x.options = {{"successes", "0"}}; }), "/options/successes");
  EXPECT_EQ(with([](auto& x) { x.options = {{"colour", "red"}}; }), "/options/colour");
  EXPECT_EQ(with([](auto& x) { x.repair.task = {std::make_shared<task_spec>(), nullptr}; }), "/repair/task/name");
}

TEST_F(MonitorBookTest, OnlyWhatHasToReportMayBeSilentForMoreThanADay) {
  auto x = service();
  x.interval = 25h;
  EXPECT_EQ(put("web", x), "/interval");
  x.kind = monitor_kind::heartbeat;
  EXPECT_EQ(put("backup", x), "");
  x.interval = 33 * 24h;
  EXPECT_EQ(put("backup", x), "/interval");
}

TEST_F(MonitorBookTest, TwoMonitorsMayShareATargetAndTheFirstKeepsItsId) {
  for (const auto kind : {monitor_kind::service, monitor_kind::process, monitor_kind::file, monitor_kind::database}) {
    auto x = service();
    x.kind = kind;
    const std::string name{name_of(kind)};
    for (const auto& one : {name, name + "2", name, name + "2"})
      EXPECT_EQ(put(one, x), "");
    EXPECT_EQ(default_id(book.record_of(name)), "http://web/");
    EXPECT_EQ(default_id(book.record_of(name + "2")), "http://web/ (" + name + "2)");
  }
}

TEST_F(MonitorBookTest, AMonitorThatIsBeingStoredAlreadyHasItsId) {
  const auto has_suffix = [this] {
    return book.check({"second", service(), {}}, now)->definition->options.count("resource-suffix") > 0;
  };
  {
    const auto first = book.check({"first", service(), {}}, now);
    book.note_proposal("first", *first);
    EXPECT_TRUE(has_suffix());
  }
  EXPECT_FALSE(has_suffix()) << "the proposal has failed";
}

TEST_F(MonitorBookTest, TargetsThatDifferOnlyInASecretHaveDistinctStableIds) {
  auto id_after_put = [this](const std::string& name, const std::string& target) {
    auto x = service();
    x.target = target;
    EXPECT_EQ(put(name, x), "");
    return default_id(book.record_of(name));
  };
  EXPECT_EQ(id_after_put("hats", "http://web/?keyword=hats"), "http://web/?keyword=***");
  EXPECT_EQ(id_after_put("shoes", "http://ann:pw@web/?keyword=shoes"), "http://web/?keyword=*** (shoes)");
  EXPECT_EQ(id_after_put("hats", "http://web/?keyword=caps"), "http://web/?keyword=***");
  book.set("hats", std::nullopt);
  EXPECT_EQ(id_after_put("shoes", "http://web/?keyword=boots"), "http://web/?keyword=*** (shoes)");
  EXPECT_EQ(id_after_put("shoes", "http://web/shoes"), "http://web/shoes");
}

TEST_F(MonitorBookTest, OverlappingMonitorsHaveDistinctIds) {
  auto gets_suffix = [this](const std::string& name, monitor_kind kind, const std::string& target,
                            const std::map<std::string, std::string>& options = {}) {
    monitor_definition x;
    x.kind = kind;
    x.target = target;
    x.options = options;
    EXPECT_EQ(put(name, x), "");
    return book.find(name)->options.count("resource-suffix") > 0;
  };
  EXPECT_FALSE(gets_suffix("disk", monitor_kind::disk, "", {{"except", "/a, /mnt/*"}}));
  EXPECT_TRUE(gets_suffix("data", monitor_kind::disk, "/srv/data"));
  EXPECT_FALSE(gets_suffix("tape", monitor_kind::disk, "/mnt/tape"));
  EXPECT_FALSE(gets_suffix("one", monitor_kind::agent, "one"));
  EXPECT_FALSE(gets_suffix("two", monitor_kind::agent, "two", {{"resource-suffix", "mine"}}));
  EXPECT_TRUE(gets_suffix("agents", monitor_kind::agent, "/tmp/agent_*"));
  EXPECT_FALSE(gets_suffix("db", monitor_kind::database, "postgresql://ann@db/shop"));
  EXPECT_TRUE(gets_suffix("db-bob", monitor_kind::database, "postgresql://bob@db/shop"));
  EXPECT_FALSE(gets_suffix("load", monitor_kind::custom, "", {{"command", "load"}}));
  EXPECT_TRUE(gets_suffix("load-2", monitor_kind::custom, "", {{"command", "load"}}));
  EXPECT_FALSE(gets_suffix("workers", monitor_kind::process, "worker@*.service", {{"by", "unit"}}));
  EXPECT_TRUE(gets_suffix("worker", monitor_kind::process, "worker@1.service", {{"by", "unit"}}));
  EXPECT_FALSE(gets_suffix("mails", monitor_kind::process, "mail@*.service", {{"by", "unit"}}));
  EXPECT_TRUE(gets_suffix("units", monitor_kind::process, "*.service", {{"by", "unit"}}));
  EXPECT_FALSE(gets_suffix("pushed", monitor_kind::custom, "load"));
}

TEST_F(MonitorBookTest, AMonitorOfAllVehiclesLeavesNoneForOthers) {
  monitor_definition x;
  x.kind = monitor_kind::vehicle;
  EXPECT_EQ(put("cars", x), "");
  EXPECT_EQ(put("all cars", x), "/target");
  x.target = "van";
  EXPECT_EQ(put("van", x), "/target");
  book.set("cars", std::nullopt);
  EXPECT_EQ(put("van", x), "");
  x.target = "taxi";
  EXPECT_EQ(put("taxi", x), "");
  x.target.clear();
  EXPECT_EQ(put("cars", x), "/target");
}

TEST_F(MonitorBookTest, NoMonitorDependsOnItself) {
  auto put_with = [this](const std::string& name, std::vector<std::string> parents) {
    auto x = service();
    x.target += name;
    x.depends_on = std::move(parents);
    return put(name, x);
  };
  EXPECT_EQ(put_with("a", {}), "");
  EXPECT_EQ(put_with("b", {"a"}), "");
  EXPECT_EQ(put_with("c", {"b"}), "");
  EXPECT_EQ(put_with("a", {"c"}), "/depends_on/0");
  EXPECT_EQ(put_with("d", {"c"}), "");
}

} // namespace overwatch
