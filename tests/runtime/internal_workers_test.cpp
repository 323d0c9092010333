#include "runtime/tasks/executor/internal_workers.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace overwatch {

namespace {

using set_values = std::map<std::string, std::string>;

class InternalWorkersTest : public ::testing::Test {
protected:
  InternalWorkersTest() {
    config_.commands["solver"].argv = {"/bin/true"};
    config_.executor.command = "solver";
  }

  /// What a node with these settings sets when it starts. The test plays the cluster.
  set_values set_by_start(const std::string& node = "a") {
    config_.node.name = node;
    auto own = "executor/internal-workers/" + node;
    set_values result;
    caf::scoped_actor self{system_};
    start_internal_workers(system_, caf::actor_cast<gateway_actor>(caf::actor_cast<caf::strong_actor_ptr>(self)),
                           config_);
    auto waits = true;
    while (waits)
      self->receive(
        [&](const list_keys_request& x) {
          key_page page;
          for (const auto& [key, value] : keys_)
            if (key.compare(0, x.prefix.size(), x.prefix) == 0)
              page.keys.push_back({key, value, 1, {}});
          waits = keys_.count(own) == 0 || keys_[own] != std::to_string(begins_with());
          return page;
        },
        [&](const settings_request& x) {
          for (const auto& [key, value] : x.set)
            result[key] = value;
          return settings_reply{};
        },
        [&](const put_key_request& x) {
          EXPECT_EQ(x.key, own);
          keys_[x.key] = x.value;
          waits = false;
          return key_record{x.key, x.value, 1, {}};
        },
        caf::after(std::chrono::seconds{10}) >>
          [&] {
            ADD_FAILURE() << "nothing was asked";
            waits = false;
          });
    return result;
  }

  uint32_t begins_with() const { return config_.executor.auto_start == "true" ? config_.executor.workers : 0; }

  struct system_config : caf::actor_system_config {
    system_config() { add_messages(*this); }
  };
  system_config of_system_;
  caf::actor_system system_{of_system_};
  settings config_;
  std::map<std::string, std::string> keys_; // of the cluster
};

} // namespace

TEST_F(InternalWorkersTest, BeginWithTheNode) {
  config_.executor.workers = 4;
  EXPECT_EQ(set_by_start(), (set_values{{"task_types.problem", "1"}, {"slots.problem", "4"}}));
}

TEST_F(InternalWorkersTest, ThoseOfAnEarlierStartStopWhenTheyShallNotBegin) {
  set_by_start();
  config_.executor.auto_start = "false";
  EXPECT_EQ(set_by_start().at("slots.problem"), "");
  config_.executor.auto_start = "true";
  set_by_start();
  config_.executor.workers = 0;
  EXPECT_EQ(set_by_start().at("slots.problem"), "");
}

TEST_F(InternalWorkersTest, InAClusterTheLastNodeThatBeginsWithNoneStopsThem) {
  set_by_start("a");
  set_by_start("b");
  config_.executor.auto_start = "false";
  EXPECT_EQ(set_by_start("c"), set_values{});
  EXPECT_EQ(set_by_start("a"), set_values{});
  EXPECT_EQ(set_by_start("b").at("slots.problem"), "");
}

TEST_F(InternalWorkersTest, WhatAClientWantedStaysUntilTheSettingsChange) {
  config_.executor.workers = 4;
  set_by_start();
  keys_["executor/internal-workers"] = "2";
  EXPECT_EQ(set_by_start(), set_values{});
  EXPECT_EQ(set_by_start("new"), set_values{});
  config_.executor.workers = 5;
  EXPECT_EQ(set_by_start().at("slots.problem"), "5");
}

} // namespace overwatch
