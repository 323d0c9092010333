#include "runtime/monitoring/notify/replies.hpp"

#include <gmock/gmock.h>

#include <chrono>
#include <string>

using namespace overwatch;
using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

namespace {

delivery classified(const char* kind, int status, const std::string& body,
                    const std::string& url = "https://example.org/hook", milliseconds header = 0ms) {
  return classify_reply(kind, {status, body, {}, {}, header}, {url, {}, {}, {}, {}});
}

struct sample_reply {
  const char* kind;
  int status;
  const char* body;
  const char* reason = "";
};

} // namespace

TEST(RepliesTest, ConfirmationOfEachServiceIsAccepted) {
  for (const auto& x : std::initializer_list<sample_reply>{
         {"webhook", 204, ""},
         {"webhook", 200, "<html><body>Thank you</body></html>"},
         {"alertmanager", 200, ""},
         {"ntfy", 200, R"({"id":"hwQ2YpKdmg","time":1635528741,"event":"message","topic":"ops"})"},
         {"slack", 200, "ok"},
         {"slack", 200, R"({"ok": true})"},
         {"discord", 200, R"({"id":"1","type":0,"channel_id":"2"})"},
         {"discord", 204, ""},
         {"teams", 202, ""},
         {"teams", 200, "1"},
         {"telegram", 200, R"({"ok" : true,"result":{"message_id":1}})"}})
    EXPECT_EQ(classified(x.kind, x.status, x.body).problem, "") << x.kind << ' ' << x.body;
}

TEST(RepliesTest, LoginPageIsNoDelivery) {
  for (const auto* kind : {"webhook", "alertmanager", "ntfy", "slack", "discord", "teams", "telegram"}) {
    const auto result = classified(kind, 200, "\n<!DOCTYPE html><title>Sign in</title><FORM method=post></FORM>");
    EXPECT_FALSE(result.taken) << kind;
    EXPECT_THAT(result.problem, AllOf(HasSubstr("does not confirm"), HasSubstr("\"Sign in\""))) << kind;
  }
  for (const auto* kind : {"ntfy", "slack", "discord", "telegram"})
    EXPECT_FALSE(classified(kind, 200, "").taken) << kind;
}

TEST(RepliesTest, RefusalHasTheReasonOfTheService) {
  for (const auto& x : std::initializer_list<sample_reply>{
         {"webhook", 400, R"({"errors":["application token is invalid"],"status":0})", "400: application token is"},
         {"webhook", 404, "", "404: check the receiver's URL"},
         {"alertmanager", 400, R"("start time must be before end time")", "start time must be"},
         {"ntfy", 403, R"({"code":40301,"http":403,"error":"forbidden"})", "403: forbidden"},
         {"slack", 410, "channel_is_archived", "410: channel_is_archived"},
         {"slack", 200, R"({"ok":false,"error":"invalid_auth"})", "reports a failure: invalid_auth"},
         {"discord", 404, R"({"message":"Unknown Webhook","code":10015})", "404: Unknown Webhook"},
         {"teams", 400, R"({"error":{"code":"WorkflowTriggerIsNotEnabled","message":"It is off"}})", "400: It is off"},
         {"teams", 200, "Webhook message delivery failed with error: endpoint returned HTTP error 413", "error 413"},
         {"telegram", 400,
          R"({"ok":false,"description":"chat was upgraded","parameters":{"migrate_to_chat_id":-1001234567890}})",
          R"(400: chat was upgraded; set to = ["-1001234567890"])"}}) {
    const auto result = classified(x.kind, x.status, x.body);
    EXPECT_FALSE(result.taken || result.again) << x.body;
    EXPECT_THAT(result.problem, HasSubstr(x.reason));
  }
}

TEST(RepliesTest, PauseIsReadInTheUnitOfTheService) {
  auto pause = [](const delivery& x) { return x.again ? x.retry_after.count() : -1; };
  const std::string discord = "https://discord.com/api/";
  EXPECT_EQ(pause(classified("discord", 429, R"({"retry_after":40.5})", discord + "webhooks/1/a", 41s)), 40'500);
  EXPECT_EQ(pause(classified("discord", 429, R"({"retry_after":1500})", discord + "v6/webhooks/1/a", 600s)), 1'500);
  EXPECT_EQ(pause(classified("discord", 429, R"({"retry_after":1.5})", discord + "v10/webhooks/1/a", 2s)), 1'500);
  EXPECT_EQ(pause(classified("discord", 429, "error code: 1015", discord + "webhooks/1/a", 90s)), 90'000);
  EXPECT_EQ(pause(classified("telegram", 429, R"({"ok":false,"parameters":{"retry_after":7}})")), 7'000);
  EXPECT_EQ(pause(classified("telegram", 429, R"({"ok":false,"parameters":{"retry_after":1e400}})")), 600'000);
  EXPECT_EQ(pause(classified("slack", 429, "rate_limited", "https://example.org", 30s)), 30'000);
  EXPECT_EQ(pause(classified("teams", 200, "failed with error: endpoint returned HTTP error 429")), 0);
}

TEST(RepliesTest, ReasonIsOneShortLineWithoutSecrets) {
  receiver_settings receiver;
  receiver.kind = "webhook";
  receiver.url = "https://example.org/verysecretpath";
  receiver.headers = {{"Authorization", "GenieKey anothersecret"}};
  const auto body = R"({"message":"no key anothersecret\nat \/verysecretpath )" + std::string(9'000, 'x') + "\"}";
  const auto result = classify_reply("webhook", {401, body, {}, {}}, read_secrets(receiver));
  EXPECT_THAT(result.problem, testing::StartsWith("HTTP 401: no key *** at *** xx"));
  EXPECT_LT(result.problem.size(), 400U);
  EXPECT_THAT(result.answer, Not(HasSubstr("secret")));
}
