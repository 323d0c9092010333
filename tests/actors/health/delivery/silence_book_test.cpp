#include "actors/health/delivery/silence_book.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

class SilenceBookTest : public ::testing::Test {
protected:
  static timestamp at(const std::string& text) {
    std::istringstream in{text};
    std::chrono::sys_time<std::chrono::microseconds> time;
    in >> std::chrono::parse("%F %R", time);
    return time;
  }

  std::string put(const std::string& name, const silence& what) {
    auto record = book.check({name, what}, now);
    if (!record)
      return describe(record.error()).field;
    book.set(name, record->what);
    return {};
  }

  static alert_record disk(const std::string& id) {
    alert_record x;
    x.monitor = "disk";
    x.resource_type = "filesystem";
    x.resource_id = id;
    x.node = "n1";
    return x;
  }

  timestamp now = at("2026-01-15 12:00");
  silence_book book;
};

TEST_F(SilenceBookTest, ErrorsNameTheField) {
  silence x;
  EXPECT_EQ(put("quiet", x), "/reason");
  x.reason = "maintenance";
  EXPECT_EQ(put("quiet", x), "/ends_at") << "none that lasts for ever";
  x.ends_at = now;
  EXPECT_EQ(put("quiet", x), "/ends_at");
  x.ends_at = now + 1h;
  EXPECT_EQ(put("a/b", x), "/name");
  x.time_zone = "Moon";
  EXPECT_EQ(put("quiet", x), "/time_zone");
  x.time_zone = "UTC";
  EXPECT_EQ(put("quiet", x), "");
}

TEST_F(SilenceBookTest, CoversWhatFitsUntilItEnds) {
  silence x;
  x.reason = "cleaning";
  x.resource_id = "/var*";
  x.ends_at = now + 1h;
  put("cleaning", x);
  EXPECT_EQ(book.covering(disk("/var/lib"), now), "cleaning");
  EXPECT_EQ(book.covering(disk("/home"), now), std::nullopt);
  EXPECT_EQ(book.covering(disk("/var/lib"), now + 1h), std::nullopt);
  EXPECT_FALSE(book.find("cleaning", now + 1h)->active);
  EXPECT_TRUE(book.old_ones(now + 1h).empty());
  EXPECT_EQ(book.old_ones(now + 1h + keep_silences + 1s), std::vector<std::string>{"cleaning"});
}

// A window is the same by the clock on the wall, in winter and in summer.
TEST_F(SilenceBookTest, HoursFollowTheirTimeZoneForAYear) {
  silence x;
  x.reason = "backup";
  x.hours = {{0x7F, 2 * 60, 4 * 60}};
  x.time_zone = "Europe/Berlin";
  put("backup", x);
  auto quiet = [&](const char* utc) { return book.covering(disk("/"), at(utc)).has_value(); };
  EXPECT_TRUE(quiet("2026-01-16 01:00"));
  EXPECT_FALSE(quiet("2026-01-16 00:59"));
  EXPECT_FALSE(quiet("2026-01-16 03:00"));
  EXPECT_TRUE(quiet("2026-07-16 00:00"));
  EXPECT_FALSE(quiet("2026-07-16 02:00"));
  size_t minutes = 0;
  for (auto time = at("2026-02-01 00:00"); time < at("2027-02-01 00:00"); time += 15min)
    minutes += book.covering(disk("/"), time) ? 15 : 0;
  EXPECT_EQ(minutes, 365u * 120) << "an hour of one window is jumped over in spring, one comes twice in autumn";
}

} // namespace overwatch
