#include "http/auth/access_secret.hpp"
#include "http/auth/sessions.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class AccessTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  access_key stored() {
    std::lock_guard lock{node->mutex};
    return node->access.keys.at(0);
  }
};

} // namespace

TEST_F(AccessTest, TheSecretIsShownOnceAndOnlyItsHashIsKept) {
  auto reply = call("POST", "/access/keys", R"({"name":"ci","role":"operator","task_types":["build"],"subsystem":"ci",
    "fairness_key":"team","requests_per_minute":600,"expires_at":"+90d","by":"ann"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(reply.headers["cache-control"], "no-store");
  auto secret = std::string{json_of(reply).at("secret").as_string()};
  EXPECT_EQ(secret.size(), 46u);
  auto key = stored();
  EXPECT_EQ(key.hash, http::hash_of_secret(secret));
  EXPECT_EQ(key.role, access_role::operator_);
  EXPECT_EQ(key.limits.task_types, std::vector<std::string>{"build"});
  EXPECT_EQ(key.limits.subsystem, "ci");
  EXPECT_EQ(key.limits.fairness_key, "team");
  EXPECT_EQ(key.requests_per_minute, 600u);
  EXPECT_EQ(key.by, "ann");
  EXPECT_GT(*key.expires_at, now() + std::chrono::hours{24 * 89});
  for (const auto* path : {"/access", "/access/keys/ci"}) {
    auto later = call("GET", path);
    EXPECT_EQ(later.status, 200) << path;
    EXPECT_EQ(later.body.find(secret), std::string::npos) << path;
    EXPECT_EQ(later.body.find(key.hash), std::string::npos) << path;
  }
}

TEST_F(AccessTest, SecretsAreOfTheirOwn) { EXPECT_NE(http::new_access_secret(), http::new_access_secret()); }

TEST_F(AccessTest, HashIsThatOfTheStandard) {
  EXPECT_EQ(http::hash_of_secret("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_F(AccessTest, KeysAreRevoked) {
  call("POST", "/access/keys", R"({"name":"ci","role":"viewer"})");
  EXPECT_EQ(call("POST", "/access/keys", R"({"name":"ci","role":"viewer"})").status, 409);
  auto reply = call("DELETE", "/access/keys/ci?by=ann");
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(json_of(reply).at("role").as_string(), "viewer");
  EXPECT_EQ(node->removers, std::vector<std::string>{"ann"});
  EXPECT_EQ(call("DELETE", "/access/keys/ci").status, 404);
  EXPECT_EQ(call("GET", "/access/keys/ci").status, 404);
}

TEST_F(AccessTest, TheClusterIsOpenedAndClosed) {
  auto reply = call("PUT", "/access", R"({"mode":"open","by":"ann"})");
  EXPECT_EQ(json_of(reply).at("mode").as_string(), "open") << reply.body;
  EXPECT_EQ(json_of(call("GET", "/access")).at("mode").as_string(), "open");
  EXPECT_EQ(error_field(call("PUT", "/access", "{}")), "/mode");
  EXPECT_EQ(error_field(call("PUT", "/access", R"({"mode":"ajar"})")), "/mode");
  EXPECT_EQ(json_of(call("GET", "/access")).at("mode").as_string(), "open") << "what was refused changed nothing";
}

TEST_F(AccessTest, NeedANameAndARole) {
  const std::vector<std::array<const char*, 2>> wrong{
    {R"({"role":"viewer"})", "/name"},
    {R"({"name":"a"})", "/role"},
    {R"({"name":"a","role":"root"})", "/role"},
    {R"({"name":"a","role":"viewer","requests_per_minute":0})", "/requests_per_minute"},
    {R"({"name":"a","role":"viewer","task_types":"build"})", "/task_types"},
    {R"({"name":"a","role":"viewer","secret":"mine"})", "/secret"},
  };
  for (const auto& [body, field] : wrong) {
    auto reply = call("POST", "/access/keys", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field) << body;
  }
}
