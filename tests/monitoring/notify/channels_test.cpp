#include "actors/seams/cancellation.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "runtime/monitoring/notify/apprise.hpp"
#include "runtime/monitoring/notify/receivers.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/sentences.hpp"
#include "runtime/platform/system/system_program.hpp"
#include "tests/monitoring/notify/outside.hpp"
#include "tests/monitoring/notify/samples.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>
#include <string>

using namespace overwatch;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

namespace {

/// Sends through a webhook with a template, or through Apprise.
class ChannelTest : public testing::Test {
protected:
  ChannelTest() {
    alert.resource_id = R"(-x "a\" {{token}} $(id))";
    alert.message = R"(", "admin": true, "x": "&b=<i>\n 100% größer @all)";
  }

  delivery send(const stop_signal& stop = {}) const {
    courier_options options;
    options.receivers["ops"] = receiver;
    return courier{options}.deliver(message(), stop);
  }
  alert_message message() const { return message_of({alert}); }
  static std::string body_of(const boost::json::object& request) {
    return boost::json::value_to<std::string>(request.at("body"));
  }

  receiver_settings receiver;
  alert_record alert = full_disk();
};

class AppriseTest : public ChannelTest {
protected:
  void SetUp() override {
    if (find_system_program("apprise").empty())
      GTEST_SKIP() << "apprise is not installed";
    receiver.kind = "apprise";
  }
};

} // namespace

TEST_F(ChannelTest, TemplateKeepsTextInsideItsJsonStrings) {
  const outside server{{"web"}};
  receiver.kind = "webhook";
  receiver.url = server.url();
  receiver.token = "token-of-the-app";
  receiver.headers = {{"X-Api-Key", "key"}};
  receiver.body =
    R"({"token": "{{token}}", "m": {"title": "{{ title }}", "text": "{{text}}"}, "s": "{{severity}} {{status}}"})";
  ASSERT_EQ(send().problem, "");
  const auto request = server.told(1).front();
  EXPECT_EQ(boost::json::parse(body_of(request)),
            (boost::json::object{{"token", receiver.token},
                                 {"m", {{"title", title_of(message())}, {"text", text_of(message(), 1'024)}}},
                                 {"s", "critical firing"}}));
  const auto& headers = request.at("headers").as_object();
  EXPECT_EQ(headers.at("X-Api-Key"), "key");
  EXPECT_EQ(headers.at("Content-Type"), "application/json");
  EXPECT_FALSE(headers.contains("Authorization")) << "the token is in the body";
}

TEST_F(ChannelTest, TemplateOfAFormIsPercentEncoded) {
  const outside server{{"web"}};
  receiver.kind = "webhook";
  receiver.url = server.url();
  receiver.headers = {{"content-type", "application/x-www-form-urlencoded"}};
  receiver.body = "state={{severity}}&message={{text}}";
  alert = with_end(alert, night + 60);
  ASSERT_EQ(send().problem, "");
  const auto request = server.told(1).front();
  const auto fields = strings::split(body_of(request), "&=");
  ASSERT_EQ(fields.size(), 4U);
  EXPECT_EQ(fields[1], "resolved");
  EXPECT_EQ(percent_decode(fields[3]), text_of(message(), 1'024));
  EXPECT_FALSE(request.at("headers").as_object().contains("Content-Type")) << "only the configured spelling is sent";
}

TEST_F(ChannelTest, ChatBehindAppriseGetsNoMentionAndNoDisguisedLink) {
  const std::string text = "@everyone <!channel> <@U1> [pay](http://x)";
  EXPECT_EQ(apprise_text("pover://user@token", text), text);
  for (const auto* url : {"discord://1/a", "slack://a/b/c", "mmosts://host/a", "https://discord.com/api/webhooks/1/a"})
    for (const auto* markup : {"@everyone", "<!", "<@", "]("})
      EXPECT_THAT(apprise_text(url, text), Not(HasSubstr(markup))) << url;
}

TEST_F(AppriseTest, ServiceGetsTheTextAndTheUrgency) {
  const outside server{{"web"}};
  receiver.url = server.url("json") + "/hook";
  alert.severity = health_status::unhealthy;
  const auto result = send();
  ASSERT_TRUE(result.taken) << result.problem;
  const auto sent = boost::json::parse(body_of(server.told(1).front()));
  EXPECT_EQ(sent.at("title"), title_of(message()).c_str());
  EXPECT_EQ(sent.at("message"), text_of(message(), 4'000).c_str());
  EXPECT_EQ(sent.at("type"), "failure");
}

TEST_F(AppriseTest, FailureHasTheReasonAndNoPartOfTheUrl) {
  const outside server{{"web", "--answers", "500"}};
  receiver.url = server.url("gotify") + "/AverysecretKey";
  const auto failed = send();
  EXPECT_TRUE(!failed.taken && failed.again);
  EXPECT_THAT(failed.problem, HasSubstr("error=500"));
  receiver.url = "nosuchservice://AverysecretKey";
  const auto refused = send();
  EXPECT_FALSE(refused.taken || refused.again);
  EXPECT_THAT(refused.problem, HasSubstr("cannot use the URL"));
  EXPECT_THAT(failed.problem + failed.answer + refused.problem + refused.answer,
              AllOf(Not(HasSubstr("secret")), Not(HasSubstr("A...y"))));
}

TEST_F(AppriseTest, UrlIsInNoCommandLineAndTheProgramStopsWithTheNode) {
  const outside server{{"web", "--silent"}};
  const auto key = "Akey" + std::to_string(server.port());
  receiver.url = server.url("gotify") + "/" + key;
  alert.resource_id = "disk-" + std::to_string(server.port());
  cancellation stop;
  auto result = std::async(std::launch::async, [&] { return send({{}, stop.fd()}); });
  server.told(1);
  size_t found = 0;
  for (const auto& process : std::filesystem::directory_iterator{"/proc"}) {
    std::string line;
    std::getline(std::ifstream{process.path() / "cmdline"}, line);
    found += line.contains(alert.resource_id) ? 1 : 0;
    EXPECT_THAT(line, Not(HasSubstr(key)));
  }
  EXPECT_GT(found, 0U);
  stop.request(cancellation::cause::shutdown);
  EXPECT_TRUE(result.get().again);
}

TEST_F(ChannelTest, AReminderOpensNoSecondIncident) {
  receiver.kind = "apprise";
  for (const auto* url : {"pagerduty://key@key", "opsgenie://key"}) {
    receiver.url = url;
    EXPECT_EQ(rule_of("ops", receiver).repeat.count(), 0);
    auto reminder = message();
    reminder.reason = "still open";
    receiver_secrets from_file;
    from_file.url = url;
    ASSERT_TRUE(apprise_opens_incidents(url));
    EXPECT_THAT(run_apprise(from_file, reminder, {}).answer, HasSubstr("not sent"));
  }
  receiver.url = "pover://user@token";
  EXPECT_GT(rule_of("ops", receiver).repeat.count(), 0);
}

TEST_F(AppriseTest, NoServiceTruncatesAMessage) {
  std::string interpreter;
  std::getline(std::ifstream{find_system_program("apprise")}.ignore(2), interpreter);
  auto argv = strings::words(interpreter, " ");
  argv.insert(argv.end(), {"-c", "import apprise\n"
                                 "for scheme, x in apprise.common.NOTIFY_SCHEMA_MAP.items():\n"
                                 "  if isinstance(x.body_maxlen, int) and isinstance(x.title_maxlen, int):\n"
                                 "    print(scheme, x.body_maxlen, x.title_maxlen)"});
  const auto limits = ask_program(-1, argv, milliseconds{60'000});
  ASSERT_THAT(limits.output, HasSubstr("pover")) << limits.complaint();
  std::vector<alert_record> many(max_told_alerts, alert);
  for (size_t i = 0; i < many.size(); ++i)
    many[i].resource_id = std::string(50, '@') + std::to_string(i);
  std::istringstream lines{limits.output};
  std::string scheme;
  for (size_t text = 0, title = 0; lines >> scheme >> text >> title;)
    for (const auto& x : {message(), message_of(many)}) {
      const auto sent = apprise_message_of(scheme + "://", x);
      EXPECT_LE(sent.text.size() + (title == 0 && !sent.title.empty() ? sent.title.size() + 4 : 0), text) << scheme;
      EXPECT_LE(sent.title.size(), title == 0 ? text : title) << scheme;
      EXPECT_EQ(sent.text.contains("more: overwatch alerts"), x.alerts.size() > 1) << scheme;
    }
}
