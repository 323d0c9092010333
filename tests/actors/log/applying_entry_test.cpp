#include "actors/log/applying_entry.hpp"

#include "actors/seams/invariant.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <stdexcept>

namespace overwatch::test {

TEST(ApplyingEntryTest, ACrashNamesTheEntryAndTheRemedy) {
  const auto crash = [](void (*how)()) {
    const applying_entry mark{3, 4711};
    how();
  };
  const auto* report = "entry 3:4711 .*store recover --skip-entry 3:4711";
  EXPECT_DEATH(crash([] { (void)std::raise(SIGSEGV); }), report);
  EXPECT_DEATH(crash([] { invariant(false, "it is false"); }), report);
}

TEST(ApplyingEntryTest, ACrashElsewhereNamesNoEntry) {
  const auto crash_afterwards = [] {
    { const applying_entry mark{3, 4711}; }
    std::abort();
  };
  EXPECT_EXIT(crash_afterwards(), testing::KilledBySignal(SIGABRT), testing::Not(testing::HasSubstr("4711")));
}

TEST(ApplyingEntryTest, AnExceptionNamesTheEntry) {
  const auto fail = [] {
    const applying_entry mark{0, 12};
    throw std::out_of_range{"at"};
  };
  testing::internal::CaptureStderr();
  EXPECT_THROW(fail(), std::out_of_range);
  EXPECT_THAT(testing::internal::GetCapturedStderr(), testing::HasSubstr("--skip-entry 0:12"));
}

} // namespace overwatch::test
