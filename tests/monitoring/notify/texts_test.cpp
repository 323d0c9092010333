#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/chat_json.hpp"
#include "runtime/monitoring/notify/local_delivery.hpp"
#include "runtime/monitoring/notify/mail_text.hpp"
#include "runtime/monitoring/notify/secrets.hpp"
#include "runtime/monitoring/notify/sentences.hpp"
#include "tests/monitoring/notify/samples.hpp"

#include <boost/json.hpp>

#include <gmock/gmock.h>

#include <algorithm>
#include <sstream>

using namespace overwatch;
using testing::HasSubstr;
using testing::Not;
namespace json = boost::json;

namespace {

class InUtc : public testing::Environment {
public:
  void SetUp() override {
    ::setenv("TZ", "UTC", 1);
    ::tzset();
  }
};
const auto* const in_utc = testing::AddGlobalTestEnvironment(new InUtc);

std::string text_at(const json::value& x, const std::string& pointer) {
  return std::string{json::value_to<std::string>(x.at_pointer(pointer))};
}

alert_record hostile() {
  auto x = full_disk();
  x.resource_id = "a\r\nBcc: x@y <!channel> *b* @everyone [c](http://d) `e` & \xFF";
  return x;
}

} // namespace

TEST(NotificationTest, PayloadIsReadAsItWasWritten) {
  auto alert = full_disk();
  alert.story = {{time_of(night), alert_step::raised, "raised", {}, {}},
                 {time_of(night + 5), alert_step::repair, "clean-up", {}, {}}};
  auto written = write_notification({"ops", "db1", {with_end(full_disk(), night + 600), alert}, "worse"});
  alert_message read;
  ASSERT_EQ(read_notification(written, read), "");
  EXPECT_EQ(read.receiver, "ops");
  EXPECT_EQ(read.reason, "worse");
  ASSERT_EQ(read.alerts.size(), 2u);
  const auto& x = read.alerts[0]; // what is bad stands first
  EXPECT_EQ(x.id, alert.id);
  EXPECT_EQ(x.severity, health_status::critical);
  EXPECT_EQ(x.reading.value, 96.25);
  EXPECT_EQ(x.reading.limits.critical, 95);
  EXPECT_EQ(x.started_at, alert.started_at);
  ASSERT_EQ(x.story.size(), 1u);
  EXPECT_EQ(x.story[0].step, alert_step::repair);
  EXPECT_EQ(read.alerts[1].resolved_at, time_of(night + 600));
}

TEST(NotificationTest, PayloadIsBounded) {
  alert_message read;
  ASSERT_EQ(read_notification(write_notification({"ops", "", std::vector<alert_record>(150, full_disk()), ""}), read),
            "");
  EXPECT_EQ(read.alerts.size(), max_told_alerts);
  EXPECT_EQ(read.left_out, 50u);
  EXPECT_THAT(title_of(read), HasSubstr("150 alerts, including 100 critical"));
  EXPECT_THAT(text_of(read, 4'000), HasSubstr("\n50 more: overwatch alerts"));
  EXPECT_THAT(text_of(read, 4'000), HasSubstr("The disk")) << "there is room for the first causes";
}

TEST(NotificationTest, OtherPayloadsAreRefused) {
  for (auto payload : {"", "[]", "{", "{}", R"({"receiver":"ops"})", R"({"receiver":5,"alerts":[{}]})"}) {
    alert_message read;
    EXPECT_NE(read_notification(payload, read), "") << payload;
  }
}

TEST(SentencesTest, SayWhatWhereSinceWhenHowBadAndHowToSeeMore) {
  auto alert = full_disk();
  alert.story = {{{}, alert_step::repair, "clean-up", {}, {}}, {{}, alert_step::not_repaired, "still 96 %", {}, {}}};
  auto x = message_of({alert});
  EXPECT_EQ(title_of(x), "Critical: disk /srv on db1");
  EXPECT_EQ(text_of(x, 4'000), "The disk is nearly full.\n"
                               "used_percent is 96.25 % (threshold: 95 %)\n"
                               "Since 2026-12-24 03:10 UTC\n"
                               "Repair attempted: clean-up\n"
                               "Repair failed: still 96 %\n"
                               "Details: overwatch alerts show 01935000-0000-7000-8000-00000000002a");
}

TEST(SentencesTest, WhatIsOverSaysHowLongItWas) {
  auto x = message_of({with_end(full_disk(), night + 840)});
  EXPECT_EQ(title_of(x), "Resolved: disk /srv on db1");
  EXPECT_THAT(text_of(x, 4'000), HasSubstr("Previous problem: The disk is nearly full.\n"));
  EXPECT_THAT(text_of(x, 4'000), HasSubstr("From 2026-12-24 03:10 UTC to 2026-12-24 03:24 UTC, 14 min"));
}

TEST(SentencesTest, SmallValuesAreNotZero) {
  auto alert = full_disk();
  alert.reading.value = 0.0034;
  alert.reading.limits.critical = 0.001;
  EXPECT_THAT(text_of(message_of({alert}), 4'000), HasSubstr("used_percent is 0.0034 % (threshold: 0.001 %)"));
  EXPECT_THAT(webhook_body(message_of({alert}), ""), HasSubstr(R"("value":"0.0034%")"));
}

TEST(SentencesTest, SeveralAlertsAreCountedInTheTitle) {
  auto x = message_of({full_disk(), full_disk(), with_end(full_disk(), night + 60)});
  EXPECT_EQ(title_of(x), "db1: 2 critical, 1 resolved");
  for (size_t limit : {200, 500, 1'000}) {
    auto text = text_of(x, limit);
    EXPECT_LE(text.size(), limit);
    EXPECT_THAT(text, HasSubstr("Critical: disk /srv on db1"));
  }
}

// AlertmanagerServerTest compares it with the real one.
TEST(AlertmanagerTest, LabelsHaveItsFingerprint) {
  EXPECT_EQ(fingerprint_of({}), "cbf29ce484222325");
  auto labels = labels_of(full_disk(), health_status::critical);
  EXPECT_EQ(labels, (label_map{{"alertname", "used_percent"},
                               {"monitor", "disks"},
                               {"resource", "/srv"},
                               {"resource_type", "disk"},
                               {"severity", "critical"}}));
  EXPECT_EQ(fingerprint_of(labels).size(), 16u);
}

TEST(AlertmanagerTest, WebhookHasAllMembersOfVersionFour) {
  auto x = message_of({full_disk(), with_end(full_disk(), night + 600)});
  auto body = json::parse(webhook_body(x, "http://db1:8765"));
  std::vector<std::string> members;
  for (const auto& member : body.as_object())
    members.emplace_back(member.key());
  EXPECT_THAT(members, testing::UnorderedElementsAre("receiver", "status", "alerts", "groupLabels", "commonLabels",
                                                     "commonAnnotations", "externalURL", "version", "groupKey",
                                                     "truncatedAlerts"));
  EXPECT_EQ(text_at(body, "/version"), "4");
  EXPECT_EQ(text_at(body, "/status"), "firing");
  EXPECT_EQ(text_at(body, "/groupKey"), "{}:{group=\"db1\"}");
  EXPECT_EQ(text_at(body, "/commonLabels/resource"), "/srv");
  EXPECT_EQ(text_at(body, "/alerts/0/startsAt"), "2026-12-24T03:10:00.000000Z");
  EXPECT_EQ(text_at(body, "/alerts/0/endsAt"), "0001-01-01T00:00:00Z");
  EXPECT_EQ(text_at(body, "/alerts/1/status"), "resolved");
  EXPECT_EQ(text_at(body, "/alerts/1/endsAt"), "2026-12-24T03:20:00.000000Z");
}

TEST(AlertmanagerTest, ApiIsToldWhenAnAlertEndsUnlessItIsSaidAgain) {
  auto time = time_of(night + 3'600);
  auto body = json::parse(alertmanager_body(message_of({full_disk(), with_end(full_disk(), night + 600)}), time, ""));
  ASSERT_EQ(body.as_array().size(), 2u);
  EXPECT_EQ(text_at(body, "/0/startsAt"), "2026-12-24T03:10:00.000000Z");
  EXPECT_EQ(text_at(body, "/0/endsAt"), "2026-12-24T04:14:00.000000Z");
  EXPECT_FALSE(body.at(0).as_object().contains("generatorURL"));
  EXPECT_EQ(text_at(body, "/1/endsAt"), "2026-12-24T03:20:00.000000Z");
  EXPECT_THAT(json::serialize(body.at(0).at("labels")), Not(HasSubstr("96")));
}

TEST(AlertmanagerTest, AnotherSeverityEndsOnlyTheAlertThatWas) {
  auto alert = full_disk();
  alert.changed_at = time_of(night + 60);
  alert.story = {{alert.changed_at, alert_step::escalated, "", {}, {}}};
  auto message = message_of({alert});
  EXPECT_EQ(json::parse(alertmanager_body(message, time_of(night + 90), "")).as_array().size(), 1u)
    << "the receiver never got another severity";
  message.earlier_severity[alert.id] = health_status::degraded;
  auto sent = json::parse(alertmanager_body(message, time_of(night + 90), "")).as_array();
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_EQ(text_at(sent[0], "/labels/severity"), "critical");
  EXPECT_EQ(text_at(sent[1], "/labels/severity"), "degraded");
  EXPECT_EQ(text_at(sent[1], "/endsAt"), "2026-12-24T03:11:00.000000Z");
}

TEST(ChatTest, TextOfUsersStaysText) {
  auto x = message_of({hostile()});
  auto slack = json::parse(slack_body(x));
  EXPECT_THAT(text_at(slack, "/text"), HasSubstr("&lt;!channel&gt;"));
  EXPECT_EQ(text_at(slack, "/blocks/0/text/type"), "plain_text");
  auto discord = json::parse(discord_body(x));
  EXPECT_THAT(text_at(discord, "/embeds/0/title"), HasSubstr("\\*b\\* \\@everyone \\[c\\]\\(http\\://d\\) \\`e\\`"));
  EXPECT_TRUE(discord.at_pointer("/allowed_mentions/parse").as_array().empty());
  auto teams = json::parse(teams_body(x));
  EXPECT_EQ(text_at(teams, "/attachments/0/content/body/0/type"), "RichTextBlock");
  EXPECT_THAT(text_at(teams, "/attachments/0/content/body/0/inlines/0/text"), HasSubstr("*b*"));
}

TEST(ChatTest, LengthsAreThoseThatAreDocumented) {
  auto long_one = full_disk();
  long_one.resource_id = std::string(300, '*') + "ü";
  long_one.message = std::string(2'000, '*');
  auto x = message_of(std::vector<alert_record>(max_told_alerts, long_one));
  x.group = std::string(500, '_');
  auto ntfy = json::parse(ntfy_body(x, "mine"));
  EXPECT_EQ(text_at(ntfy, "/topic"), "mine");
  EXPECT_EQ(ntfy.at("priority"), 5);
  EXPECT_LE(text_at(ntfy, "/message").size(), 4'096u);
  auto slack = json::parse(slack_body(x));
  EXPECT_LE(text_at(slack, "/blocks/0/text/text").size(), 150u);
  EXPECT_LE(text_at(slack, "/blocks/1/text/text").size(), 3'000u);
  auto discord = json::parse(discord_body(x));
  EXPECT_LE(text_at(discord, "/embeds/0/title").size(), 256u);
  EXPECT_LE(text_at(discord, "/embeds/0/description").size(), 4'096u);
  EXPECT_LE(teams_body(x).size(), 28'000u);
  EXPECT_LE(teams_body(message_of(std::vector<alert_record>(max_told_alerts, full_disk()))).size(), 28'000u)
    << "many short lines";
}

TEST(MailTest, IsPlainTextForAnyServerAndLanguage) {
  auto alert = full_disk();
  alert.resource_id = "Größe 磁盘 " + std::string(100, 'x');
  alert.message = "从 From .";
  auto text = mail_text(message_of({alert}), "overwatch@example.org", {"a@example.org", "b@example.org"});
  std::stringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    ASSERT_FALSE(line.empty());
    EXPECT_EQ(line.back(), '\r');
    EXPECT_LE(line.size(), 79u) << line;
    EXPECT_TRUE(std::all_of(line.begin(), line.end() - 1, [](char c) { return c >= ' ' && c < 127; })) << line;
  }
  EXPECT_THAT(text, HasSubstr("Date: Thu, 24 Dec 2026 03:11:30 +0000\r\n"));
  EXPECT_THAT(text, HasSubstr("Subject: =?UTF-8?Q?Critical=3A_disk_Gr=C3=B6=C3=9Fe_"));
  EXPECT_THAT(text, HasSubstr("Message-ID: <01935000-0000-7000-8000-000000000001@example.org>\r\n"));
  EXPECT_THAT(text, HasSubstr("\r\n\r\n=E4=BB=8E From .\r\n"));
}

TEST(MailTest, AllThatIsSaidOfAnAlertStandsTogether) {
  for (const auto* node : {"overwatch@db1", "overwatch@db2"})
    EXPECT_THAT(mail_text(message_of({full_disk()}), node, {"a@example.org"}),
                HasSubstr("\r\nReferences: <01935000-0000-7000-8000-00000000002a@overwatch>\r\n"));
}

TEST(MailTest, HeadersCannotBeMadeByNames) {
  auto text = mail_text(message_of({hostile()}), "o@example.org", {"a@example.org"});
  EXPECT_THAT(text, Not(HasSubstr("\nBcc")));
}

TEST(SecretsTest, AreHiddenEvenIfTheUrlIsInvalidOrHasNoScheme) {
  for (const auto* url :
       {"https://ann:pass%21@chat.example:99999/verysecretpart", "ann:pass%21@chat.example/verysecretpart"}) {
    receiver_settings receiver;
    receiver.kind = "webhook";
    receiver.url = url;
    EXPECT_EQ(read_secrets(receiver).hidden_in("pass! YW5uOnBhc3Mh verysecretpart"), "*** *** ***") << url;
  }
}

TEST(SecretsTest, AreHiddenInWhatServersRepeat) {
  receiver_secrets x{"https://chat.example/services/T0000/verysecretpart?sig=anothersecret", "tok", "pass", {}, {}};
  EXPECT_EQ(x.hidden_in("404 /services/T0000/verysecretpart?sig=anothersecret"), "404 ***");
  EXPECT_EQ(x.hidden_in("no verysecretpart, no anothersecret, tok, pass"), "no ***, no ***, ***, ***");
  EXPECT_EQ(receiver_secrets{}.hidden_in("as it is"), "as it is");
}

TEST(SentencesTest, MergedNotificationNamesItsFirstResources) {
  auto x = message_of(std::vector(5, full_disk()));
  for (size_t i = 1; i < x.alerts.size(); ++i)
    x.alerts[i].resource_id = "/" + std::to_string(i / 2);
  x.group = group_of_many;
  EXPECT_EQ(title_of(x), "5 critical: disk /srv, disk /0, disk /1, …");
}

TEST(AlertmanagerTest, WebhookResolvesTheFingerprintOfTheEarlierSeverity) {
  auto alert = full_disk();
  alert_message x;
  ASSERT_EQ(
    read_notification(write_notification({"ops", "db1", {alert}, "", {{alert.id, health_status::degraded}}}), x), "");
  auto body = json::parse(webhook_body(x, ""));
  EXPECT_EQ(text_at(body, "/status"), "firing");
  EXPECT_EQ(text_at(body, "/alerts/0/status"), "firing");
  EXPECT_EQ(text_at(body, "/alerts/1/status"), "resolved");
  EXPECT_EQ(text_at(body, "/alerts/1/fingerprint"), fingerprint_of(labels_of(alert, health_status::degraded)));
}

TEST(ChatTest, EscapingDoesNotCutOffTheCountOfOmittedAlerts) {
  auto alert = full_disk();
  alert.message = std::string(100, '<');
  auto x = message_of(std::vector(60, alert));
  EXPECT_THAT(text_at(json::parse(discord_body(x)), "/embeds/0/description"),
              testing::EndsWith("more\\: overwatch alerts"));
  EXPECT_THAT(text_at(json::parse(slack_body(x)), "/blocks/1/text/text"), testing::EndsWith("more: overwatch alerts"));
}

TEST(SentencesTest, ServiceIsNamedAfterItsMonitor) {
  auto x = full_disk();
  x.monitor = "shop";
  x.resource_type = "service";
  x.resource_id = "https://shop.example.org/health";
  auto message = message_of({x});
  EXPECT_EQ(title_of(message), "Critical: service shop on db1");
  message.alerts.push_back(x);
  message.group = "service " + x.resource_id;
  EXPECT_EQ(title_of(message), "service shop: 2 critical");
}

TEST(SentencesTest, LinkForDiscordIsNotEscaped) {
  auto message = message_of({full_disk()});
  message.web_ui = "https://my-node.test:8765";
  const auto link = link_of(message.alerts.front(), message.web_ui);
  ASSERT_NE(link, "");
  EXPECT_THAT(discord_body(message), HasSubstr(link));
}

TEST(ResolutionTextTest, NamesWhyThereWasNoGoodMeasurement) {
  auto details = [](const char* text, const char* by) {
    auto alert = with_end(full_disk(), night + 60);
    alert.story.push_back({time_of(night + 60), alert_step::resolved, text, by, {}});
    alert_message message;
    EXPECT_EQ(read_notification(write_notification({"ops", "db1", {alert}, "resolved"}), message), "");
    return details_of(message.alerts.at(0), {});
  };
  EXPECT_THAT(details("the monitor was removed", ""), HasSubstr("Resolution: the monitor was removed\n"));
  EXPECT_THAT(details("it is known", "ann"), HasSubstr("Resolved by ann, not by a check: it is known\n"));
}

TEST(UrgencyTest, OutageIsAsUrgentAsACriticalValueInEveryFormat) {
  auto signals = [](health_status severity) {
    auto alert = full_disk();
    alert.severity = severity;
    const auto x = message_of({alert});
    return json::array{
      json::parse(ntfy_body(x, "ops")).at("priority"),
      json::parse(discord_body(x)).at_pointer("/embeds/0/color"),
      json::parse(teams_body(x)).at_pointer("/attachments/0/content/body/0/inlines/0/color"),
      json::parse(webhook_body(x, "", label_style::standard)).at_pointer("/alerts/0/labels/severity"),
      json::parse(alertmanager_body(x, x.time, "", label_style::standard)).at_pointer("/0/labels/severity"),
      mail_text(x, "o@example.org", {"a@example.org"}).find("\r\nImportance: high\r\n") != std::string::npos,
      syslog_line(alert).substr(0, 4),
      is_severe_enough(severity, {"pager", health_status::critical})};
  };
  const json::array critical{5, 0xD92D20, "Attention", "critical", "critical", true, "<26>", true};
  EXPECT_EQ(signals(health_status::critical), critical);
  EXPECT_EQ(signals(health_status::unhealthy), critical);
  EXPECT_EQ(signals(health_status::degraded),
            (json::array{4, 0xF79009, "Warning", "warning", "warning", false, "<28>", false}));
}

TEST(AlertmanagerTest, OnlyStandardSeveritiesChangeLabelsAndNothingChangesAWebhooksFingerprint) {
  auto x = message_of({full_disk()});
  x.alerts[0].severity = health_status::unhealthy;
  const auto plain = json::parse(webhook_body(x, "")).at_pointer("/alerts/0");
  x.contexts[x.alerts[0].id].tags = {"db", "team:eu"};
  const auto released = json::parse(webhook_body(x, "")).at_pointer("/alerts/0");
  const auto standard = json::parse(webhook_body(x, "", label_style::standard)).at_pointer("/alerts/0");
  EXPECT_EQ(released.at("labels"), plain.at("labels"));
  EXPECT_EQ(text_at(released, "/labels/severity"), "unhealthy");
  EXPECT_EQ(text_at(released, "/annotations/tags"), "db,team:eu");
  EXPECT_EQ(text_at(standard, "/labels/state"), "unhealthy");
  EXPECT_EQ(text_at(standard, "/labels/tag_team_eu"), "true");
  EXPECT_EQ(standard.at("fingerprint"), plain.at("fingerprint"));
}

TEST(SentencesTest, CauseComesFirstAndThenTheDescriptionAndTheTags) {
  auto alert = full_disk();
  alert.reading.value.reset();
  auto text = [&](const char* reason) {
    alert_message read;
    const alert_context context{"See\nthe runbook", {"db", "eu"}};
    EXPECT_EQ(read_notification(write_notification({"ops", "db1", {alert}, reason, {}, {{alert.id, context}}}), read),
              "");
    return text_of(read, 4'000);
  };
  EXPECT_THAT(text("new"),
              testing::StartsWith("The disk is nearly full.\nDescription: See the runbook\nTags: db, eu\n"));
  EXPECT_THAT(text("still open"), testing::EndsWith("\n\nStatus: still open"));
  alert.no_data = true;
  alert.story = {{time_of(night), alert_step::lost_data, "no data for disk /srv: I/O error", {}, {}}};
  EXPECT_THAT(text("new"),
              testing::StartsWith("no data for disk /srv: I/O error\nLast known problem: The disk is nearly full.\n"));
}

TEST(SentencesTest, AllAlertsAreNamedBeforeAnyDetails) {
  std::vector<alert_record> alerts(12, full_disk());
  for (size_t i = 0; i < alerts.size(); ++i)
    alerts[i].resource_id = "/disk" + std::string(1, static_cast<char>('a' + i));
  for (const size_t limit : {160, 512, 1'024, 4'000}) {
    const auto text = text_of(message_of(alerts), limit);
    EXPECT_LE(text.size(), limit);
    for (const auto& x : alerts)
      EXPECT_LT(text.find(x.resource_id), text.find("The disk")) << text;
  }
  EXPECT_EQ(text_of(message_of(alerts), 60), "Critical: /diska, /diskb, /diskc\n9 more: overwatch alerts");
}

TEST(SentencesTest, LongTimesAndLargeSizesHaveReadableUnits) {
  auto alert = full_disk();
  alert.metric = "age_s";
  alert.reading.unit = "s";
  alert.reading.value = 200'068;
  alert.reading.limits.critical = 86'400;
  EXPECT_THAT(details_of(alert), HasSubstr("age is 2 d 7 h (threshold: 1 d)"));
  alert.metric = "size_mb";
  alert.reading.unit = "MB";
  alert.reading.value = 1'536;
  alert.reading.limits.critical = 500;
  EXPECT_THAT(details_of(alert), HasSubstr("size is 1.5 GB (threshold: 500 MB)"));
  alert.reading.unit.clear(); // as a push may leave it
  alert.metric = "size_bytes";
  EXPECT_THAT(details_of(alert), HasSubstr("size is 1.5 kB (threshold: 500 B)"));
  alert.metric = "requests_per_s";
  EXPECT_THAT(details_of(alert), HasSubstr("requests_per_s is 1536 (threshold: 500)"));
}
