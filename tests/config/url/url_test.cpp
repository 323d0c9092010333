#include "config/url/url.hpp"

#include "config/settings/managed_receiver.hpp"
#include "config/settings/url_host.hpp"
#include "config/text/address.hpp"

#include <gmock/gmock.h>

namespace overwatch {

namespace {

using testing::HasSubstr;

managed_receiver slack_receiver_at(const std::string& url, const receiver_policy& policy = {}) {
  return read_managed_receiver("slack", {{"url", url}}, policy);
}

} // namespace

// The expected hosts are those of release 0.8.0.
TEST(UrlTest, HostsKeepTheirMeaning) {
  const std::map<std::string, std::string> hosts{
    {"https://example.org", "example.org"},
    {"https://example.org:", "example.org"},
    {"https://example.org.:8443/a/b?c=d#e", "example.org."},
    {"HTTPS://Example.ORG/", "Example.ORG"},
    {"http://my_service/", "my_service"},
    {"https://example.org?to=a@b", "example.org"},
    {"https://example.org#a@b", "example.org"},
    {"https://example.org/a b?c=d e", "example.org"},
    {"https://example.org/{{x}}/100%", "example.org"},
    {"https://bücher.example/größe?ä=1", "bücher.example"},
    {"http://127.0.0.1:8765", "127.0.0.1"},
    {"http://[::1]:8765/", "::1"},
    {"http://[::ffff:127.0.0.1]", "::ffff:127.0.0.1"},
    {"https://ann:p%40ss%2F@example.org/", "example.org"},
    {"https://ann:p!$&'()*+,;=:ü@example.org/", "example.org"},
    {"https://:secret@example.org/", "example.org"},
    {"smtp://ann%40example.org;AUTH=PLAIN:x@mail.example.org:587", "mail.example.org"},
    {"rediss://:secret@cache:6380/0", "cache"},
    {"postgresql://ann:secret@db:5432/shop?sslmode=require", "db"},
    {"postgresql:///shop", ""},
    {"gotifys://push.example.org/token", "push.example.org"},
    {"https://", ""},
    {"https:///hook", ""},
    {"https://:443/", ""},
    {"https://ann@/", ""},
  };
  for (const auto& [url, host] : hosts)
    EXPECT_EQ(url_host(url), host) << url;
}

TEST(UrlTest, TheHostIsTheOneThatATransferConnectsTo) {
  for (const auto* url : {"http://127.1/", "http://2130706433/", "http://%6cocalhost/", "http://[0:0:0:0:0:0:0:1]/",
                          "http://[::1%25lo]/", "localhost:8765"})
    EXPECT_TRUE(is_local_url(url)) << url;
  for (const auto* url : {"http://localhost@example.org/", "http://localhost.example.org/", "http://0127.0.0.1/"})
    EXPECT_FALSE(is_local_url(url)) << url;
}

TEST(UrlTest, ThePortDefaultsToThatOfTheScheme) {
  EXPECT_EQ(parse_url("HTTPS://example.org").port, 443);
  EXPECT_EQ(parse_url("HTTPS://example.org").scheme, "https");
  EXPECT_EQ(parse_url("redis://cache").port, 0);
  EXPECT_EQ(parse_url("redis://cache:65535").port, 65'535);
}

TEST(UrlTest, AMalformedUrlThatAnEarlierReleaseAcceptedIsOnlyAWarning) {
  for (const auto* url : {"https://ann:p/w@example.org/", "https://ann:p#w@example.org/", "https://example.org:99999/",
                          "https://exa mple.org/", "https://${HOST}/", "https://[::1"}) {
    const auto receiver = slack_receiver_at(url);
    EXPECT_EQ(receiver.error(), nullptr) << url;
    ASSERT_EQ(receiver.findings.size(), 1U) << url;
    EXPECT_THAT(receiver.findings.front().message, HasSubstr("is not a valid URL"));
  }
  for (const auto* url : {"https://", "https:///hook", "https://:443/", "https://ann@/"})
    EXPECT_NE(slack_receiver_at(url).error(), nullptr) << url;
}

TEST(UrlTest, AllowedHostsMatchEverySpellingOfAnAddressAndNoMalformedUrl) {
  receiver_policy policy;
  policy.allowed_hosts = {"2001:db8:0:0:0:0:0:1"};
  EXPECT_EQ(slack_receiver_at("https://[2001:db8:0:0:0:0:0:1]/", policy).error(), nullptr);
  policy.allowed_hosts = {"*"};
  EXPECT_NE(slack_receiver_at("https://example.org:99999/", policy).error(), nullptr);
}

TEST(UrlTest, AppriseUrlsNeedNotBeUrlsForLibcurl) {
  for (const auto* url : {"tgram://123456:abc-def/-100", "pover://user@token", "mailto://ann:p@ss@example.org"})
    EXPECT_EQ(apprise_url_error(url), "") << url;
}

TEST(UrlTest, SecretsAreMaskedInUrlsThatLibcurlRejects) {
  for (const auto* url : {"https://ann:hunter2@exa mple.org/", "https://ann:hunter2@x@example.org:99999/",
                          "https://ann:a/hunter2@example.org/", "https://[::1/?token=hunter2",
                          "postgresql://ann:hunter2@a:5432,b:5432/shop"}) {
    EXPECT_TRUE(parse_url(url).is_malformed) << url;
    EXPECT_THAT(with_hidden_secrets(url), testing::Not(HasSubstr("hunter2")));
  }
}

TEST(UrlTest, AReferenceIsResolvedAgainstItsBase) {
  EXPECT_EQ(resolve_url("http://example.org/a/b#top", "?lang=en"), "http://example.org/a/b?lang=en");
  EXPECT_EQ(resolve_url("http://example.org/a/b", "../c d"), "http://example.org/c%20d");
  EXPECT_EQ(resolve_url("http://example.org/", "http://[broken"), std::nullopt);
  EXPECT_EQ(with_login_of("https://example.org/", "http://ann:p%40@example.org/a"), "https://ann:p%40@example.org/");
  EXPECT_EQ(with_login_of("https://bob@example.org/", "http://ann:x@example.org/"), "https://bob@example.org/");
}

TEST(UrlTest, AManagedReceiverIsNotAdvisedToUseAFile) {
  for (const std::string kind : {"slack", "apprise", "telegram"}) {
    const auto receiver = read_managed_receiver(kind, {}, {});
    ASSERT_NE(receiver.error(), nullptr);
    EXPECT_EQ(receiver.error()->message, "is required for a receiver of kind " + kind);
  }
}

} // namespace overwatch
