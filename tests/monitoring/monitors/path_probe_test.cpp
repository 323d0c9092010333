#include "runtime/monitoring/monitors/path_probe.hpp"

#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/private_mounts.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>

namespace overwatch::test {

namespace {

constexpr milliseconds endless{3'600'000};

/// Paths that end in `slow` respond only after `release`.
class gated_paths : public monitors::path_probe {
public:
  explicit gated_paths(std::string target) : target_{std::move(target)} {}

  void release() { release_.set_value(); }
  int slow_checks() const { return *slow_checks_; }

private:
  std::vector<place> prepare(milliseconds) override { return places_of(target_); }

  path_check check_of(const std::string& path, std::any&) override {
    return [path, gate = gate_, slow_checks = slow_checks_] {
      if (path.substr(path.size() - 4) == "slow") {
        ++*slow_checks;
        gate.wait();
      }
      return probe_finding{path, {{"up", 1, {}, {}}}, {}};
    };
  }

  probe_finding unresponsive(const std::string& path, std::string problem) const override {
    return {path, {}, std::move(problem)};
  }

  std::string target_;
  std::promise<void> release_; // its destructor also opens the gate
  std::shared_future<void> gate_ = release_.get_future().share();
  std::shared_ptr<std::atomic<int>> slow_checks_ = std::make_shared<std::atomic<int>>(0);
};

class PathProbeTest : public testing::Test {
protected:
  std::string add(const std::string& name) {
    auto path = here.path() + '/' + name;
    std::filesystem::create_directories(path);
    return path;
  }

  static bool is_measured(const std::vector<probe_finding>& found, const std::string& id) {
    const auto* x = find_resource(found, id);
    return x != nullptr && !x->values.empty() && x->problem.empty();
  }

  static bool hangs(const std::vector<probe_finding>& found, const std::string& id) {
    const auto* x = find_resource(found, id);
    return x != nullptr && x->problem.starts_with(id + " has not responded for");
  }

  support::scratch_directory here;
};

} // namespace

TEST_F(PathProbeTest, OthersAreDeliveredWhileOneIsSlowAndEachOnlyOnce) {
  const auto slow = add("a-slow");
  const auto quick = add("b");
  gated_paths probe{here.path() + "/*"};
  auto deliver = [&](const std::vector<probe_finding>& early) {
    EXPECT_TRUE(is_measured(early, quick));
    EXPECT_TRUE(find_resource(early, slow)->unchanged);
    probe.release();
  };
  auto found = probe.look_with(endless, {endless, deliver});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_TRUE(is_measured(found, slow));
  EXPECT_TRUE(find_resource(found, quick)->unchanged);
}

TEST_F(PathProbeTest, OthersKeepTheirIntervalAndTheSlowResultIsCollectedLater) {
  const auto slow = add("a-slow");
  const auto quick = add("b");
  gated_paths probe{here.path() + "/*"};
  auto look = [&] { return probe.look_with(endless, {milliseconds{50}, [](const auto&) {}}); };
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(support::eventually([&] {
      auto found = look();
      return is_measured(found, quick) && find_resource(found, slow)->unchanged && probe.slow_checks() == 1;
    }));
  probe.release();
  EXPECT_TRUE(support::eventually([&] { return is_measured(look(), slow); }));
}

TEST_F(PathProbeTest, ManyHungPathsAreCheckedOnceEachAndHideNoOther) {
  for (int i = 0; i < 20; ++i)
    add("a" + std::to_string(i) + "-slow");
  const auto quick = add("b");
  gated_paths probe{here.path() + "/*"};
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(support::eventually([&] {
      auto found = probe.look(milliseconds{300});
      return is_measured(found, quick) && hangs(found, here.path() + "/a7-slow") && probe.slow_checks() == 20;
    }));
}

TEST_F(PathProbeTest, MatchesAreThoseOfAShell) {
  const auto odd = add("a[1]*/data/x");
  const auto plain = add("b/data/y");
  add("c/other/z");
  add(".hidden/data/z");
  auto found = gated_paths{here.path() + "/{*,b}/data/?"}.look(endless);
  EXPECT_EQ(found.size(), 2U);
  EXPECT_TRUE(is_measured(found, odd));
  EXPECT_TRUE(is_measured(found, plain));
  EXPECT_EQ(only(gated_paths{here.path() + "/a*/data"}.look(endless)).resource_id + "/x", odd);
}

TEST_F(PathProbeTest, AHungMountHarmsOnlyItsOwnResourcesInEveryKind) {
  if (!keep_mounts_private())
    GTEST_SKIP() << "needs the right to mount";
  const auto lost = add("a");
  const auto fine = add("b");
  for (const auto& directory : {lost, fine})
    std::ofstream{directory + "/db"}.flush();
  for (const auto& [kind, tail] :
       {std::pair{monitor_kind::workspace, ""}, {monitor_kind::database, "/db"}, {monitor_kind::filesystem, "/db"}}) {
    const auto definition = definition_of(kind, here.path() + "/*" + tail);
    auto probe = make(definition);
    ASSERT_EQ(probe->look(endless).size(), 2U);
    hung_mount mount{lost};
    if (!mount.works())
      GTEST_SKIP() << "needs FUSE";
    const auto hung_id = lost + tail;
    const auto fine_id = fine + tail;
    std::vector<probe_finding> found;
    auto is_isolated = [&] {
      found = probe->look(milliseconds{300});
      return hangs(found, hung_id) && is_measured(found, fine_id);
    };
    ASSERT_TRUE(support::eventually(is_isolated)) << name_of(kind);
    EXPECT_FALSE(find_resource(found, hung_id)->unreachable);
    probe = make(definition);
    ASSERT_TRUE(support::eventually(is_isolated)) << "also after a restart";
    EXPECT_EQ(find_resource(found, hung_id)->unreachable, kind != monitor_kind::workspace) << "it may not exist";
  }
}

} // namespace overwatch::test
