#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

/// Tasks that had ended, or not, in another system.
namespace overwatch::test {

namespace {

import_command bring(uint64_t n, task_status status, const spec_change& change = {}) {
  import_command x{task(n, change), {}, nullptr, {}};
  x.state.status = status;
  if (is_terminal(status)) {
    x.state.finished_at = beginning - 1h;
    x.result = std::make_shared<const std::string>("{\"old\":true}");
  }
  return x;
}

} // namespace

TEST(ImportedStateTest, WhatHadEndedIsStoredAsItWas) {
  played_partition x;
  auto old = bring(1, task_status::failed);
  old.state.error = {violation::timeout, "too slow"};
  old.log = {{beginning - 2h, log_level::info, keys::sequence_of_line(1, 1), 1, "began", {}},
             {beginning - 1h, log_level::error, keys::sequence_of_line(1, 2), 1, "gave up", {}}};
  auto entry = x.apply({old});
  EXPECT_FALSE(entry.results.at(0).existing);
  EXPECT_TRUE(entry.changes.empty()) << "nothing happened now";
  auto found = x.state->find(id_of(1)).value();
  EXPECT_EQ(found.state.status, task_status::failed);
  EXPECT_EQ(found.state.finished_at, beginning - 1h);
  EXPECT_EQ(found.state.error.message, "too slow");
  EXPECT_EQ(found.result, "{\"old\":true}");
  auto stats = x.state->stats();
  ASSERT_EQ(stats.counts.size(), 1u);
  EXPECT_EQ(stats.counts[0].status, task_status::failed);
  EXPECT_EQ(stats.submitted + stats.completed, 0u) << "it was not done here";
  x.flush();
  const auto output = keys::output_index(0, id_of(1));
  EXPECT_TRUE(x.db.get(key_space::state, output));
  x.crash();
  EXPECT_EQ(x.state->find(id_of(1))->result, "{\"old\":true}");
  auto keys_with_it = x.stored_keys();
  x.apply({remove_command{id_of(1)}});
  x.flush();
  EXPECT_FALSE(x.db.get(key_space::state, output));
  EXPECT_LT(x.stored_keys(), keys_with_it);
  EXPECT_FALSE(x.state->find(id_of(1)));
}

TEST(ImportedStateTest, WhatIsHereAlreadyStaysAsItIs) {
  played_partition x;
  x.apply({submit(1), bring(2, task_status::completed)});
  auto entry =
    x.apply({bring(1, task_status::completed), bring(2, task_status::failed), bring(2, task_status::queued)});
  for (const auto& result : entry.results)
    EXPECT_TRUE(result.existing && !result.error);
  EXPECT_EQ(x.status(1), task_status::queued);
  EXPECT_EQ(x.status(2), task_status::completed);
  played_partition without;
  without.apply({submit(1), bring(2, task_status::completed)});
  without.apply({});
  EXPECT_EQ(without.digest(), x.digest());
}

TEST(ImportedStateTest, WhatHadNotEndedIsSubmitted) {
  played_partition x;
  auto entry = x.apply({bring(1, task_status::running),
                        bring(2, task_status::pending, [&](task_spec& y) { y.scheduled_at = x.time + 1h; })});
  EXPECT_EQ(entry.changes.size(), 2u);
  EXPECT_EQ(x.status(1), task_status::queued);
  EXPECT_EQ(x.status(2), task_status::pending);
  EXPECT_TRUE(x.starts(1));
}

TEST(ImportedStateTest, IsKeptFromWhenItCame) {
  played_partition x;
  auto old = bring(1, task_status::completed, [](task_spec& y) { y.further.set(imported_at, beginning); });
  x.apply({old});
  x.flush();
  auto is_old_at = [&](timestamp time) {
    auto i = x.db.scan(key_space::state, keys::finished_at(0, {}), keys::finished_at(0, time));
    return i->valid();
  };
  EXPECT_FALSE(is_old_at(beginning));
  EXPECT_TRUE(is_old_at(beginning + 1s));
  x.apply({remove_command{id_of(1)}});
  x.flush();
  EXPECT_FALSE(is_old_at(beginning + 1h));
}

} // namespace overwatch::test
