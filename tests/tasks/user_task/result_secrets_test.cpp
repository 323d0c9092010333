#include "runtime/tasks/user_task/result_secrets.hpp"

#include "config/text/strings.hpp"

#include <gmock/gmock.h>

namespace overwatch {

TEST(ResultSecretsTest, UsualNamesOfSecretsAreRecognized) {
  for (const auto* name : {"PGPASSWORD", "DB_PASS", "MYSQL_PWD", "SSHPASS", "DB_PW", "APP_KEY", "apiKey", "TOKEN2",
                           "AWS_SECRET_ACCESS_KEY", "SECRET_KEY_BASE", "SLACK_WEBHOOK_URL", "SENTRY_DSN", "BASIC_AUTH"})
    EXPECT_TRUE(suggests_secret(name)) << name;
}

TEST(ResultSecretsTest, NamesThatOnlyResembleOrDescribeASecretAreNot) {
  for (const auto* name : {"APP_ENV", "AUTHOR", "DESIGN", "KEYBOARD", "PASSENGER_ENV", "PATH", "SHIPPING",
                           "AUTH_DRIVER", "PASSWORD_FILE", "CACHE_KEY_PREFIX", "_", "42"})
    EXPECT_FALSE(suggests_secret(name)) << name;
}

TEST(ResultSecretsTest, EachUrlInAValueLosesItsPassword) {
  EXPECT_THAT(secrets_in_result("BROKERS", "amqp://a:fir%73t@one,amqp://:second@two/,pg://three?password=third", "{}"),
              testing::IsSupersetOf({"fir%73t", "first", "second", "third"}));
  EXPECT_THAT(secrets_in_result("APP_URL", "https://ann@shop:8443/a", "{}"), testing::Each(""));
}

TEST(ResultSecretsTest, PartsWithSecretNamesAndTokensInPathsAreSecrets) {
  for (const auto& [value, secret] : std::vector<std::pair<std::string, std::string>>{
         {"AccountName=shop;AccountKey=a1b2==;Suffix=net", "a1b2=="},
         {"Server=db; Password=two words", "two words"},
         {"host=db password='two words' user=ann", "two words"},
         {"password=tulip user=ann", "tulip"},
         {"https://feed.example.org/prices?token=tulip&page=2", "tulip"},
         {"https://hooks.example.org/services/T01/a1b2c3d4e5f6/?wait=true", "a1b2c3d4e5f6"},
         {"https://s3-eu-west-1.example.org", ""},
         {"https://example.org/notifications/subscriptions", ""},
         {"postgresql://db/production2027", ""},
         {"author=ann;key_file=/etc/key", ""}}) {
    auto found = secrets_in_result("TARGET", value, "{}");
    std::erase(found, "");
    EXPECT_EQ(strings::join(found, "|"), secret) << value;
  }
}

} // namespace overwatch
