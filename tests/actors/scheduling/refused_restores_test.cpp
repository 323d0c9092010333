#include "actors/scheduling/refused_restores.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

/// A task's number is also the second in which it finished.
class RefusedRestoresTest : public testing::Test {
protected:
  using numbers = std::vector<uint64_t>;

  static std::pair<task_spec, task_state> task(uint64_t number, const std::string& path, const std::string& node) {
    std::pair<task_spec, task_state> x;
    x.first.id = {number, 1};
    x.first.snapshot.files = {path};
    x.second.node = node;
    x.second.finished_at = timestamp{std::chrono::seconds{number}};
    return x;
  }

  void refuse(uint64_t number, const std::string& path) {
    const auto [spec, state] = task(number, path, "a");
    refused.add(spec, state);
  }

  numbers roll_back(uint64_t number, const std::string& path, const std::string& node = "a") {
    const auto [spec, state] = task(number, path, node);
    refused.remove(spec.id);
    numbers result;
    for (const auto& id : refused.note_rollback(spec, state))
      result.push_back(id.high);
    return result;
  }

  refused_restores refused;
};

TEST_F(RefusedRestoresTest, OverlappingRestoresFollowEachOtherNewestFirst) {
  refuse(1, "/app/bin");
  refuse(2, "/app/bin");
  refuse(3, "/app/conf");
  EXPECT_EQ(roll_back(4, "/app", "b"), numbers{});
  EXPECT_EQ(roll_back(5, "/other"), numbers{});
  EXPECT_EQ(roll_back(6, "/app"), (numbers{3, 2}));
  EXPECT_EQ(roll_back(2, "/app/bin"), numbers{1});
}

TEST_F(RefusedRestoresTest, NoRestoreBringsBackTheChangesOfAnEarlierTask) {
  refuse(2, "/app");
  EXPECT_EQ(roll_back(1, "/app/conf"), numbers{});
  EXPECT_EQ(roll_back(3, "/app/bin"), numbers{});
}

} // namespace overwatch::test
