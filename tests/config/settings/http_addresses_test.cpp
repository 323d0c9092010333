#include "config/settings/http_addresses.hpp"

#include "config/settings/checks.hpp"
#include "config/settings/loader.hpp"

#include <gmock/gmock.h>

using namespace overwatch;
using testing::ElementsAre;
using testing::Pair;

namespace {

std::vector<std::string> problems_of(const std::vector<std::string>& listen) {
  settings values;
  values.http.listen = listen;
  std::vector<std::string> out;
  for (const auto& x : check_settings(values))
    if (x.fatal)
      out.push_back(x.name);
  return out;
}

} // namespace

TEST(HttpAddressesTest, OneAddressIsEnough) {
  settings values;
  EXPECT_THAT(http_addresses(values), ElementsAre(Pair("127.0.0.1", 8765)));
  EXPECT_EQ(local_api_url(values), "http://127.0.0.1:8765");
  values.http.address = "::";
  EXPECT_EQ(local_api_url(values), "http://[::1]:8765");
}

TEST(HttpAddressesTest, PeopleAreToldTheNameAndTheCertificate) {
  settings values;
  EXPECT_EQ(shown_api_url(values, "server"), "http://127.0.0.1:8765");
  values.http.address = "0.0.0.0";
  EXPECT_EQ(shown_api_url(values, "server"), "http://server:8765");
  values.http.certificate = "node.crt";
  EXPECT_EQ(shown_api_url(values, "server"), "https://server:8765");
}

TEST(HttpAddressesTest, SeveralTakeThePlaceOfTheOne) {
  auto result = load_settings("", {}, {{"http.listen", "localhost:80,[::1]:81"}});
  ASSERT_TRUE(result.ok());
  EXPECT_THAT(http_addresses(result.values), ElementsAre(Pair("127.0.0.1", 80), Pair("::1", 81)));
  EXPECT_EQ(result.values.http.port, 80) << "what looks at one address finds the first";
}

TEST(HttpAddressesTest, OfSeveralEveryoneIsToldTheOneThatTheyReach) {
  for (const auto* listen : {"10.0.0.1:80,127.0.0.1:81", "127.0.0.1:81,10.0.0.1:80"}) {
    auto values = load_settings("", {}, {{"http.listen", listen}}).values;
    EXPECT_EQ(local_api_url(values), "http://127.0.0.1:81") << listen;
    EXPECT_EQ(shown_api_url(values, "server"), "http://10.0.0.1:80") << listen;
  }
}

TEST(HttpAddressesTest, WhatIsNoAddressIsRefused) {
  for (const auto* wrong : {"127.0.0.1", "::1:80", "example.org:80", "127.0.0.1:0", "127.0.0.1:99999"})
    EXPECT_THAT(problems_of({"127.0.0.1:80", wrong}), ElementsAre("http.listen")) << wrong;
  EXPECT_THAT(problems_of({"127.0.0.1:80", "127.0.0.1:80"}), ElementsAre("http.listen"));
}

TEST(HttpAddressesTest, ACertificateNeedsItsKey) {
  settings values;
  values.http.certificate = "/nowhere.crt";
  auto findings = check_settings(values);
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings[0].name, "http.key");
}
