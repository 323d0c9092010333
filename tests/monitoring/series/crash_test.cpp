// What is left of a history after kill -9.

#include "runtime/monitoring/series/open_series.hpp"
#include "tests/monitoring/series/values.hpp"
#include "tests/storage/killed_writer.hpp"
#include "tests/storage/temporary_directory.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

TEST(SeriesCrashTest, KillCostsNothingAndDoublesNothing) {
  temporary_directory directory{place_in_memory()};
  int next = 0;
  for (int enough : {1, 31, 33, 64, 700, 1500, 2300, 47, 5}) { // before, while and after samples are aggregated
    auto written = run_and_kill_writer({directory.path(), std::to_string(next)}, enough);
    ASSERT_GE(written, next);
    auto db = open_small(directory.path());
    auto store = open_series(*db);
    for (const auto* metric : {"cpu_percent", "memory_percent"}) {
      uint64_t count = 0;
      auto reply = store->read(request_for(start, start + hours{24}, hours{1}, metric));
      ASSERT_TRUE(reply);
      for (const auto& x : reply->points)
        count += x.count;
      auto said = static_cast<uint64_t>(written) + 1;
      EXPECT_GE(count, said);
      EXPECT_LE(count, said + 1) << "one value may have been under way";
    }
    next = written + 1; // the value that was under way comes again, and is known
  }
}

} // namespace overwatch::test
