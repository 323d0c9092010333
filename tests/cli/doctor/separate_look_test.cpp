#include "runtime/cli/commands/doctor/separate_look.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <gtest/gtest.h>

#include <stdexcept>
#include <unistd.h>

namespace overwatch::cli::doctor {

namespace {

using steady = std::chrono::steady_clock;

} // namespace

TEST(SeparateLookTest, BringsBackWhatWasFound) {
  const std::string large(1'000'000, 'x'); // more than a pipe holds
  separate_look look{[&large] { return boost::json::value(large.c_str()); }};
  const auto result = look.await(steady::now() + std::chrono::seconds{30});
  ASSERT_TRUE(result);
  EXPECT_EQ(text_of(*result), large);
}

TEST(SeparateLookTest, OneThatHangsIsGivenUp) {
  separate_look look{[] { return boost::json::value{::pause()}; }}; // its destructor must not wait for this
  EXPECT_FALSE(look.await(steady::now() + std::chrono::milliseconds{50}));
}

TEST(SeparateLookTest, OneThatFailsBringsNothing) {
  separate_look look{[]() -> boost::json::value { throw std::runtime_error{"no luck"}; }};
  EXPECT_FALSE(look.await(steady::now() + std::chrono::seconds{30}));
}

} // namespace overwatch::cli::doctor
