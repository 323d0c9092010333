#include "runtime/tasks/user_task/result_secrets.hpp"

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

} // namespace overwatch
