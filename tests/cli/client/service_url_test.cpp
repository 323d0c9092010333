#include "runtime/cli/client/service_url.hpp"

#include "tests/support/written_file.hpp"

#include <gtest/gtest.h>

#include <cstdlib>

namespace overwatch::cli {

namespace {

std::string url_with(const std::string& configuration) {
  return service_url(support::written_file{configuration}.path());
}

} // namespace

TEST(ServiceUrlTest, IsWhereTheConfiguredNodeListens) {
  EXPECT_EQ(url_with("http { port = 8899 }"), "http://127.0.0.1:8899");
  EXPECT_EQ(url_with("http { listen = [\"10.0.0.1:80\", \"[::1]:81\"] }"), "http://[::1]:81");
  EXPECT_EQ(url_with("http { address = \"0.0.0.0\" }"), "http://127.0.0.1:8765");
}

TEST(ServiceUrlTest, IsUnknownWithoutAFixedPortOrAFile) {
  EXPECT_EQ(url_with("http { port = 0 }"), "");
  EXPECT_EQ(service_url("/there/is/no/file.conf"), "");
}

TEST(ServiceUrlTest, VariablesNeedNoFile) {
  ASSERT_EQ(::setenv("OVERWATCH_HTTP_PORT", "9123", 1), 0);
  EXPECT_EQ(service_url("/there/is/no/file.conf"), "http://127.0.0.1:9123");
  ::unsetenv("OVERWATCH_HTTP_PORT");
}

TEST(ServiceUrlTest, MistakesElsewhereInTheFileDoNotHideIt) {
  EXPECT_EQ(url_with("http { port = 8899 }\nnode { nmae = \"a\" }"), "http://127.0.0.1:8899");
}

} // namespace overwatch::cli
