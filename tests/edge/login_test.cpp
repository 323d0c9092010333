#include "actors/edge/login.hpp"

#include "actors/edge/identity.hpp"
#include "runtime/edge/port.hpp"

#include <gmock/gmock.h>

namespace overwatch {
namespace {

using testing::HasSubstr;

class LoginTest : public testing::Test {
protected:
  LoginTest() { add_token("token", 1); }

  void add_token(const std::string& secret, uint32_t uses, const std::string& node = {}) {
    auto value = encode(edge_token_document{{{{"role", "van"}}}, node, uses, time + std::chrono::hours{1}, {}});
    registry.set(edge_document_name(edge_token_prefix, crypto.digest(secret)), &value, ++version);
  }

  /// Commits the steps of a login, and returns the last.
  login_step log_in(const std::string& node, const edge_credential& credential, const std::string& token = {}) {
    return log_in({node, credential, token, "1", time, 0, 1});
  }

  login_step log_in(const edge_hello& hello) {
    for (;;) {
      auto step = plan_login(registry, hello, "server", time, crypto);
      if (!step.refusal)
        registry.set(step.put.name, &step.put.value, ++version);
      if (step.refusal || step.admitted)
        return step;
    }
  }

  edge_crypto crypto = make_edge_crypto();
  edge_registry registry;
  uint64_t version = 0;
  timestamp time{std::chrono::hours{500'000}};
};

TEST_F(LoginTest, ANodeGetsTheTermsOfItsTokenAndACredential) {
  auto joined = log_in("van", {"own"}, "token");
  EXPECT_EQ(joined.admitted.value().record.terms.labels.at("role"), "van");
  EXPECT_EQ(log_in("van", joined.renewed.value()).admitted.value().epoch, 2U);
  EXPECT_TRUE(log_in("van", {"own"}).refusal) << "the first secret ends when the next one is used";
}

TEST_F(LoginTest, ANodeBefore050IsRefusedWithTheFixAndUsesNoToken) {
  const auto before = version;
  for (const auto* release : {"0.2.0", "0.3.0", "0.4.0"}) {
    const auto refusal = log_in({"van", {"own"}, "token", release, time, 0, 1}).refusal;
    EXPECT_THAT(refusal.message, testing::HasSubstr("upgrade the node and start it on the same data directory"));
  }
  EXPECT_EQ(version, before);
  EXPECT_TRUE(log_in({"van", {"own"}, "token", "0.5.0", time, 0, 1}).admitted);
}

TEST_F(LoginTest, ANodesDocumentBeginsWithTheBytesOfTheLastRelease) {
  const std::string node = "van";
  std::string released;
  encoder{released}(node, edge_terms{}, time, std::string{"0.2.0"}, std::string{"server"}, false, time, uint32_t{0},
                    milliseconds{0}, uint64_t{0}, uint64_t{7}, crypto.digest("own"), std::string{"key"}, uint64_t{0},
                    time);
  registry.set("node/van", &released, ++version);
  auto stored = registry.nodes.at(node).value;
  stored.record.cloned_at = time;
  stored.record.disk_full = true;
  EXPECT_EQ(encode(stored).substr(0, released.size()), released);
  EXPECT_EQ(log_in(node, {"own"}).admitted.value().epoch, 8U);
}

TEST_F(LoginTest, ALostWelcomeDoesNotUseUpTheToken) {
  add_token("named", 1, "van-7");
  log_in("host", {"own"}, "named");
  EXPECT_EQ(log_in("host", {"own"}, "named").admitted.value().record.node, "van-7");
  EXPECT_EQ(registry.nodes.size(), 1U);
}

TEST_F(LoginTest, SaysWhyItRefusesAJoin) {
  EXPECT_THAT(log_in("a/b", {"own"}, "token").refusal.message, HasSubstr("not a valid node name"));
  log_in("van", {"own"}, "token");
  EXPECT_THAT(log_in("car", {"other"}, "token").refusal.message, HasSubstr("used up"));
  add_token("second", 1);
  EXPECT_THAT(log_in("van", {"other"}, "second").refusal.message, HasSubstr("is taken"));
  time += std::chrono::hours{1};
  EXPECT_THAT(log_in("car", {"other"}, "second").refusal.message, HasSubstr("expired"));
}

TEST_F(LoginTest, AFleetTokenLetsANewDeviceReplaceAnOfflineNodeOfItsFleet) {
  for (const auto* role : {"van", "kiosk"}) {
    const auto token = encode(edge_token_document{{{{"role", role}}}, {}, 1, time + credential_lifetime, {}, true});
    registry.set(edge_document_name(edge_token_prefix, crypto.digest(role)), &token, ++version);
  }
  const auto old = log_in("van", {"own"}, "van").renewed.value();
  EXPECT_EQ(log_in("van", {"new"}, "van").refusal.code, ec::unavailable) << "the old device is online";
  auto& record = registry.nodes.at("van").value.record;
  record.online = false;
  record.terms.labels["depot"] = "north";
  EXPECT_THAT(log_in("van", {"new"}, "kiosk").refusal.message, HasSubstr("is taken"));
  EXPECT_THAT(log_in("van", {"new"}, "token").refusal.message, HasSubstr("is taken"));
  EXPECT_EQ(log_in("van", {"new"}, "van").admitted.value().record.terms.labels.at("depot"), "north");
  EXPECT_TRUE(log_in("van", old).refusal);

  log_in("bus", {"first"}, "token");
  registry.nodes.at("bus").value.record.online = false;
  EXPECT_TRUE(log_in("bus", {"second"}, "van").admitted) << "the token grants the same labels";
}

TEST_F(LoginTest, ARefusedDeviceRejoinsARestoredClusterButDoesNotTakeItsNameBack) {
  const auto token = encode(edge_token_document{{}, {}, 1, time + credential_lifetime, {}, true});
  registry.set(edge_document_name(edge_token_prefix, crypto.digest("fleet")), &token, ++version);
  const auto backup = registry;
  const auto first = log_in("van", {"own"}, "fleet").renewed.value();
  const edge_hello again{"van", first, "fleet", "1", time, 0, 1, false, 1, true};
  registry = backup;
  EXPECT_TRUE(log_in(again).admitted);

  registry.nodes.at("van").value.record.online = false;
  EXPECT_TRUE(log_in("van", {"namesake"}, "fleet").admitted);
  registry.nodes.at("van").value.record.online = false;
  EXPECT_THAT(log_in(again).refusal.message, HasSubstr("another machine has taken the name"));
  EXPECT_EQ(registry.nodes.at("van").value.record.cloned_at, time) << "which raises the alert";
}

TEST_F(LoginTest, ACredentialWorksOnlyForItsNodeUntilThatIsRemoved) {
  add_token("second", 1);
  auto credential = log_in("van", {"own"}, "token").renewed.value();
  log_in("car", {"other"}, "second");
  EXPECT_TRUE(log_in("car", credential).refusal);
  EXPECT_TRUE(log_in("van", {credential.secret, 2}).refusal);
  registry.set("node/van", nullptr, 0);
  EXPECT_THAT(log_in("van", credential).refusal.message, HasSubstr("removed"));
}

TEST_F(LoginTest, RenewsWeeklyAndSurvivesARestoreOfTheCluster) {
  auto first = log_in("van", {"own"}, "token").renewed.value();
  EXPECT_FALSE(log_in("van", first).renewed);
  const auto backup = registry;
  time += 100 * credential_lifetime;
  auto second = log_in("van", first).renewed.value();
  EXPECT_FALSE(log_in("van", second).refusal);
  EXPECT_TRUE(log_in("van", first).refusal);
  registry = backup;
  EXPECT_FALSE(log_in("van", second).refusal);
}

TEST(EdgeIdentityTest, OffersOnlyANewTokenOfItsOwnCluster) {
  const join_token token{"secret", std::string(64, 'a'), {"server:1"}, {}};
  EXPECT_FALSE(open_edge_identity({}, {}, "van", "own"));
  auto identity = open_edge_identity({}, token, "van", "own").value();
  identity.joined = true;
  identity.offers_token = false;
  const edge_values stored{{edge_identity_value, encode(identity)}};
  EXPECT_FALSE(open_edge_identity(stored, token, "other", "new")->offers_token);
  auto renewed = open_edge_identity(stored, join_token{"next", token.fingerprint, {"server:1"}, {}}, "other", "new");
  EXPECT_TRUE(renewed->offers_token);
  EXPECT_EQ(renewed->node, "van");
  EXPECT_EQ(renewed->credential.secret, "own");
  EXPECT_FALSE(open_edge_identity(stored, join_token{"next", std::string(64, 'b'), {"server:1"}, {}}, "van", "new"));
}

TEST(JoinTokenTest, IsFoundInAFileAsPeopleSaveIt) {
  const auto text = to_string(join_token{"se-cr_et", std::string(64, 'a'), {"a.example:1", "[::1]:2"}, {}});
  for (const auto& file : {text, "# van 7\n  " + text + " \r\n", "TOKEN=\"" + text + "\"\n"})
    EXPECT_EQ(to_string(parse_join_token(file).value()), text);
  EXPECT_THAT(describe(parse_join_token(text.substr(0, 40)).error()).message, HasSubstr("incomplete"));
  EXPECT_THAT(describe(parse_join_token("").error()).message, HasSubstr("no join token"));
}

} // namespace
} // namespace overwatch
