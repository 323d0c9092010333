#include "config/text/postgres_connection.hpp"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace overwatch {

TEST(PostgresConnectionTest, SecretsAreSeparatedInEveryForm) {
  // The text, its target, password and SSL password.
  const std::vector<std::array<std::string_view, 4>> cases{
    {"postgresql://app:s%40c@db:5432/shop", "postgresql://app@db:5432/shop", "s@c", ""},
    {"postgres://app:12#a?b@db/shop", "postgres://app@db/shop", "12#a?b", ""},
    {"postgresql://app:a/b@db/shop", "postgresql://app@db/shop", "a/b", ""},
    {"postgresql://app:a@db/shop?password=b#c&sslmode=require", "postgresql://app@db/shop?sslmode=require", "b#c", ""},
    {"postgresql://db/shop?sslpassword=k&password=p", "postgresql://db/shop", "p", "k"},
    {"host=db password=p dbname=shop", "host=db dbname=shop", "p", ""},
    {R"(password = 'a \' b' dbname='my shop')", "dbname='my shop'", "a ' b", ""},
    {"dbname=shop password=a://b@c sslpassword=k", "dbname=shop", "a://b@c", "k"},
    {"password=two words dbname=shop", "dbname=shop", "two words", ""},
    {"dbname=shop password='open", "dbname=shop", "open", ""}};
  for (const auto& [text, target, password, ssl_password] : cases) {
    const auto split = split_postgres_secrets(text);
    EXPECT_EQ(split.target, target) << text;
    EXPECT_EQ(split.password, password) << text;
    EXPECT_EQ(split.ssl_password, ssl_password) << text;
  }
}

TEST(PostgresConnectionTest, TextWithoutSecretsIsUnchanged) {
  for (const auto* text : {"", "shop", "password", "my  shop", "=", "postgresql://app@db/a#b",
                           "dbname = a  passfile=/p", "application_name='password=x'"})
    EXPECT_EQ(split_postgres_secrets(text).target, text);
}

} // namespace overwatch
