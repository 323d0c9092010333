#include "config/fs/owned_fd.hpp"
#include "config/tls/certificate_authority.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/local_delivery.hpp"
#include "runtime/monitoring/notify/receivers.hpp"
#include "tests/handlers/attempt.hpp"
#include "tests/monitoring/notify/outside.hpp"
#include "tests/monitoring/notify/samples.hpp"

#include <gmock/gmock.h>

#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <fstream>

using namespace overwatch;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
namespace json = boost::json;

namespace {

const std::string secret = "averysecrettopic";

receiver_settings receiver(const std::string& kind, const std::string& url) {
  receiver_settings x;
  x.kind = kind;
  x.url = url;
  return x;
}

receiver_settings mailbox(const outside& server) {
  auto x = receiver("email", server.url("smtp"));
  x.to = {"ann@example.org", "bob@example.org"};
  x.sender = "overwatch@example.org";
  x.encryption = "none";
  return x;
}

courier courier_for(const receiver_settings& x) {
  courier_options options;
  options.receivers["ops"] = x;
  return courier{options};
}

delivery deliver(const receiver_settings& x) { return courier_for(x).deliver(message_of({full_disk()}), {}); }

std::string text_at(const json::object& x, const char* name) { return json::value_to<std::string>(x.at(name)); }

/// Certificates for 127.0.0.1, and of who made them.
class certificates {
public:
  certificates() {
    auto now = std::chrono::system_clock::now();
    certificate_validity validity{now - std::chrono::hours{1}, now + std::chrono::hours{1}};
    auto authority = make_authority("test", validity);
    auto server = issue_certificate(authority, "outside", {"127.0.0.1"}, validity);
    std::ofstream{ca()} << authority.certificate;
    std::ofstream{path("server.crt")} << server.certificate;
    std::ofstream{path("server.key")} << server.key;
  }
  std::string ca() const { return path("ca.crt"); }
  std::vector<std::string> with(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), {"--tls", path("server.crt"), path("server.key")});
    return arguments;
  }

private:
  std::string path(const std::string& name) const { return directory_.path() + "/" + name; }
  support::scratch_directory directory_;
};

/// Runs the task as a pool would.
outcome run_task(const settings& config, const std::string& payload, task_id* id = nullptr) {
  handler_registry registry;
  add_notification_handler(registry, config);
  attempt attempt{payload};
  if (id != nullptr)
    *id = attempt.context->task().id;
  return registry.entries().at("notification").run(*attempt.context);
}

std::string payload() { return write_notification({"ops", "db1", {full_disk()}, "raised"}); }

/// Keeps the payloads that a handler submits.
struct submitting_node : node_services {
  caf::expected<submit_receipt> submit(const attempt_context&, task_spec, std::string payload) override {
    payloads.push_back(std::move(payload));
    return submit_receipt{};
  }
  caf::expected<key_record> get_key(const std::string&) override { return key_record{}; }
  caf::expected<key_record> put_key(const std::string&, std::string, std::optional<uint64_t>) override {
    return key_record{};
  }
  caf::expected<key_record> remove_key(const std::string&, std::optional<uint64_t>) override { return key_record{}; }
  caf::expected<std::vector<uint64_t>> acknowledged() override { return std::vector<uint64_t>{}; }

  std::vector<std::string> payloads;
};

} // namespace

TEST(CourierTest, WebhookTakesTheMessageWithItsId) {
  outside server{{"web", "--body", "thanks"}};
  auto x = receiver("webhook", server.url() + "/hook");
  x.token = "token of it";
  auto result = deliver(x);
  EXPECT_TRUE(result.taken) << result.problem;
  EXPECT_EQ(result.answer, "200 thanks");
  auto told = server.told(1).front();
  EXPECT_EQ(text_at(told, "path"), "/hook");
  const auto& headers = told.at("headers").as_object();
  EXPECT_EQ(text_at(headers, "X-Overwatch-Notification"), "01935000-0000-7000-8000-000000000001");
  EXPECT_EQ(text_at(headers, "Authorization"), "Bearer token of it");
  EXPECT_EQ(json::parse(text_at(told, "body")).at("version"), "4");
}

TEST(CourierTest, ServerErrorsAreTriedAgainRefusalsAreNot) {
  outside server{{"web", "--answers", "500,429,404"}};
  auto x = receiver("webhook", server.url());
  for (auto again : {true, true, false}) {
    auto result = deliver(x);
    EXPECT_FALSE(result.taken);
    EXPECT_EQ(result.again, again) << result.problem;
  }
}

TEST(CourierTest, SecretsAreInNoAnswer) {
  outside server{{"web", "--answers", "404", "--body", "nothing at PATH"}};
  auto result = deliver(receiver("webhook", server.url() + "/" + secret));
  EXPECT_THAT(result.answer, AllOf(HasSubstr("nothing at"), Not(HasSubstr(secret))));
  EXPECT_THAT(result.problem, Not(HasSubstr(secret)));
}

TEST(CourierTest, RedirectsAreNotFollowed) {
  outside other{{"web"}};
  outside server{{"web", "--answers", "307", "--moved", other.url() + "/" + secret}};
  auto result = deliver(receiver("webhook", server.url()));
  EXPECT_FALSE(result.taken);
  EXPECT_FALSE(result.again);
  EXPECT_THAT(result.problem, AllOf(HasSubstr("redirected to 127.0.0.1"), Not(HasSubstr(secret))));
  EXPECT_TRUE(other.told().empty());
}

TEST(CourierTest, LongAnswersAreCut) {
  outside server{{"web", "--body", std::string(100'000, 'x')}};
  auto result = deliver(receiver("webhook", server.url()));
  EXPECT_TRUE(result.taken);
  EXPECT_LE(result.answer.size(), max_answer_bytes + 10);
}

TEST(CourierTest, DeadReceiverIsTriedAgain) {
  uint16_t port = 0;
  {
    outside server{{"web"}};
    port = server.port();
  }
  auto result = deliver(receiver("webhook", "http://127.0.0.1:" + std::to_string(port) + "/" + secret));
  EXPECT_TRUE(result.again);
  EXPECT_THAT(result.problem, AllOf(HasSubstr("cannot connect to 127.0.0.1"), Not(HasSubstr(secret))));
}

TEST(CourierTest, SlowReceiverIsLeftWhenTheNodeStops) {
  outside server{{"web", "--silent"}};
  auto postman = courier_for(receiver("webhook", server.url()));
  auto result = postman.deliver(message_of({full_disk()}), {[&] { return !server.told().empty(); }});
  EXPECT_FALSE(result.taken);
  EXPECT_TRUE(result.again);
  EXPECT_THAT(result.problem, HasSubstr("stopped waiting"));
}

TEST(CourierTest, CertificatesAreChecked) {
  certificates made;
  outside server{made.with({"web"})};
  auto x = receiver("webhook", server.url("https"));
  EXPECT_THAT(deliver(x).problem, HasSubstr("certificate of 127.0.0.1 failed verification"));
  x.ca_file = made.ca();
  EXPECT_TRUE(deliver(x).taken);
  EXPECT_EQ(server.told(1).size(), 1u);
}

TEST(CourierTest, NtfyGetsItsTopicInTheMessage) {
  outside server{{"web", "--body", R"({"event":"message","topic":"mine"})"}};
  auto result = deliver(receiver("ntfy", server.url() + "/mine"));
  EXPECT_EQ(result.answer, R"(200 {"event":"message","topic":***})") << "it is as good as a password";
  auto told = server.told(1).front();
  EXPECT_EQ(text_at(told, "path"), "/");
  EXPECT_EQ(json::parse(text_at(told, "body")).at("topic"), "mine");
}

TEST(CourierTest, OnlyAWebhookWithoutABodyNeedsEveryResolutionListed) {
  auto hook = receiver("webhook", "http://127.0.0.1:1/");
  EXPECT_EQ(rule_of("ops", hook).most_listed, max_told_alerts);
  hook.body = R"({"text": "{{text}}"})";
  EXPECT_EQ(rule_of("ops", hook).most_listed, SIZE_MAX);
}

TEST(CourierTest, AlertmanagerIsToldAtItsApi) {
  outside server{{"web"}};
  EXPECT_TRUE(deliver(receiver("alertmanager", server.url() + "/")).taken);
  EXPECT_EQ(text_at(server.told(1).front(), "path"), "/api/v2/alerts");
}

TEST(CourierTest, OldConnectorOfTeamsThatFailsSaysSoInItsText) {
  outside server{{"web", "--body", "Webhook message delivery failed with error: HTTP error 429"}};
  auto result = deliver(receiver("teams", server.url()));
  EXPECT_FALSE(result.taken);
  EXPECT_TRUE(result.again);
}

TEST(CourierTest, MailArrivesAlsoWhenOneRecipientIsRefused) {
  outside server{{"mail", "--refuse", "bob@example.org"}};
  auto result = deliver(mailbox(server));
  EXPECT_TRUE(result.taken) << result.problem;
  EXPECT_EQ(result.answer, "250 2.0.0 queued as 4A1B2");
  EXPECT_THAT(result.problem, HasSubstr("<bob@example.org>: 550 5.1.1 no such user"));
  auto told = server.told(1).front();
  EXPECT_EQ(text_at(told, "from"), "overwatch@example.org");
  EXPECT_EQ(told.at("to"), json::array{"ann@example.org"});
  EXPECT_THAT(text_at(told, "text"), HasSubstr("\r\nSubject: Critical: disk /srv on db1\r\n"));
}

TEST(CourierTest, RefusalOfAllRecipientsSaysWhetherAnotherTryHelps) {
  for (auto [code, again] : {std::pair{"550", false}, {"451", true}}) {
    outside server{{"mail", "--refuse-all", code}};
    auto result = deliver(mailbox(server));
    EXPECT_FALSE(result.taken);
    EXPECT_EQ(result.again, again) << result.problem << result.answer;
    EXPECT_THAT(result.problem, HasSubstr("nobody is here"));
  }
}

TEST(CourierTest, MailIsEncryptedOrNotSent) {
  certificates made;
  outside plain{{"mail"}};
  auto x = mailbox(plain);
  x.encryption = "required";
  EXPECT_THAT(deliver(x).problem, HasSubstr("does not offer STARTTLS"));
  outside server{made.with({"mail", "--user", "ann:" + secret})};
  x = mailbox(server);
  x.encryption = "required";
  EXPECT_THAT(deliver(x).problem, HasSubstr("failed verification"));
  x.ca_file = made.ca();
  x.user = "ann";
  x.password = "wrong";
  auto refused = deliver(x);
  EXPECT_THAT(refused.problem, HasSubstr("rejected the user name or password"));
  EXPECT_FALSE(refused.again);
  x.password = secret;
  EXPECT_TRUE(deliver(x).taken);
  EXPECT_EQ(server.told(1).front().at("encrypted"), true);
  EXPECT_TRUE(plain.told().empty());
}

TEST(CourierTest, MailLoginUsesThePasswordWhateverElseIsOffered) {
  certificates made;
  auto log_in = [&](const char* mechanisms, const char* encryption) {
    outside server{made.with({"mail", "--user", "ann@example.org:" + secret, "--mechanisms", mechanisms})};
    auto x = mailbox(server);
    x.encryption = encryption;
    x.ca_file = made.ca();
    x.user = "ann@example.org";
    x.password = secret;
    return deliver(x);
  };
  EXPECT_EQ(log_in("GSSAPI NTLM CRAM-MD5 XOAUTH2 PLAIN", "required").problem, "");
  EXPECT_EQ(log_in("GSSAPI PLAIN", "none").problem, "");
  EXPECT_THAT(log_in("CRAM-MD5", "required").problem, HasSubstr("rejected the user name or password"));
  EXPECT_THAT(log_in("GSSAPI", "required").problem, HasSubstr("offers no login with a password"));
}

TEST(CourierTest, CommandGetsTheMessageAsJson) {
  courier_options options;
  options.receivers["ops"].kind = "command";
  options.receivers["ops"].command = "page";
  options.commands["page"].argv = {"/bin/sh", "-c",
                                   "cat; [ $STATUS = 0 ] || printf '\\nno credit left\\n'; exit $STATUS"};
  options.commands["page"].environment["STATUS"] = "0";
  auto taken = courier{options}.deliver(message_of({full_disk()}), {});
  EXPECT_TRUE(taken.taken) << taken.problem;
  auto said = json::parse(taken.answer).as_object();
  EXPECT_EQ(said.at("title"), "Critical: disk /srv on db1");
  EXPECT_EQ(said.at("version"), "4");
  options.commands["page"].environment["STATUS"] = "3";
  auto failed = courier{options}.deliver(message_of({full_disk()}), {});
  EXPECT_TRUE(failed.again);
  EXPECT_EQ(failed.problem, "command \"page\" failed with exit status 3: no credit left");
}

TEST(CourierTest, CommandLeavesWhatItMayLeave) {
  support::scratch_directory directory;
  courier_options options;
  options.receivers["ops"].kind = "command";
  options.receivers["ops"].command = "page";
  auto& command = options.commands["page"];
  command.argv = {"/bin/sh", "-c", "(sleep 0.3; : > \"$FILE\") > /dev/null 2>&1 &"};
  command.environment["FILE"] = directory.path() + "/left";
  command.background = "leave";
  EXPECT_TRUE(courier{options}.deliver(message_of({full_disk()}), {}).taken);
  EXPECT_TRUE(support::eventually([&] { return std::ifstream{directory.path() + "/left"}.good(); }));
}

TEST(NotificationHandlerTest, IsTriedAgainWithTheSameIdUntilTheReceiverTakesIt) {
  outside server{{"web", "--answers", "500,200", "--body", "ok"}};
  settings config;
  config.receivers["ops"] = receiver("webhook", server.url());
  handler_registry registry;
  add_notification_handler(registry, config);
  const auto& entry = registry.entries().at("notification");
  EXPECT_GT(entry.options.slots, 0u);
  attempt attempt{payload()};
  auto first = entry.run(*attempt.context);
  EXPECT_EQ(first.kind, violation::exception);
  EXPECT_TRUE(first.retryable);
  auto second = entry.run(*attempt.context);
  EXPECT_EQ(second.kind, violation::none) << second.message;
  EXPECT_EQ(json::parse(second.result).at("answer"), "200 ok");
  auto told = server.told(2);
  for (const auto& one : told)
    EXPECT_EQ(text_at(one.at("headers").as_object(), "X-Overwatch-Notification"),
              to_string(attempt.context->task().id));
}

TEST(NotificationHandlerTest, UnknownReceiverSaysWhereToNameIt) {
  settings config;
  config.receivers["pager"] = receiver("webhook", "http://127.0.0.1:1");
  auto result = run_task(config, payload());
  EXPECT_TRUE(result.retryable) << "another node may know it";
  EXPECT_THAT(result.message, AllOf(HasSubstr("\"ops\" is not a receiver of this node (configured: pager)"),
                                    HasSubstr("receivers { NAME {")));
  auto damaged = run_task(config, "{}");
  EXPECT_FALSE(damaged.retryable);
}

TEST(NotificationHandlerTest, AddressOfNtfyInAFileNeedsATopic) {
  support::scratch_directory directory;
  settings config;
  config.receivers["ops"].kind = "ntfy";
  config.receivers["ops"].url_file = directory.path() + "/url";
  std::ofstream{directory.path() + "/url"} << "http://127.0.0.1:1\n";
  EXPECT_THAT(run_task(config, payload()).message, HasSubstr("has no topic"));
}

TEST(NotificationHandlerTest, SecretInAFileIsReadForEachMessage) {
  outside server{{"web"}};
  support::scratch_directory directory;
  settings config;
  config.receivers["ops"].kind = "webhook";
  config.receivers["ops"].url_file = directory.path() + "/url";
  EXPECT_THAT(run_task(config, payload()).message, HasSubstr("cannot be read"));
  std::ofstream{directory.path() + "/url"} << server.url() << "/" << secret << "\n";
  EXPECT_EQ(run_task(config, payload()).kind, violation::none);
  EXPECT_EQ(text_at(server.told(1).front(), "path"), "/" + secret);
}

TEST(CourierTest, QueriesOfChatAddressesAreKept) {
  outside server{{"web"}};
  deliver(receiver("ntfy", server.url() + "/sub/ops/?auth=a/ops"));
  deliver(receiver("discord", server.url() + "/hook"));
  deliver(receiver("discord", server.url() + "/hook?thread_id=7"));
  auto told = server.told(3);
  EXPECT_EQ(text_at(told.at(0), "path"), "/sub/?auth=a/ops");
  EXPECT_EQ(json::parse(text_at(told.at(0), "body")).at("topic"), "ops");
  EXPECT_EQ(text_at(told.at(1), "path"), "/hook?wait=true");
  EXPECT_EQ(text_at(told.at(2), "path"), "/hook?thread_id=7&wait=true");
}

TEST(CourierTest, DiscordUrlWithoutAVersionIsRequestedAsVersion10) {
  outside server{{"web"}};
  deliver(receiver("discord", server.url() + "/api/webhooks/1/a?thread_id=7"));
  deliver(receiver("discord", server.url() + "/api/v9/webhooks/1/a"));
  deliver(receiver("webhook", server.url() + "/api/webhooks/1/a"));
  auto told = server.told(3);
  EXPECT_EQ(text_at(told.at(0), "path"), "/api/v10/webhooks/1/a?thread_id=7&wait=true");
  EXPECT_EQ(text_at(told.at(1), "path"), "/api/v9/webhooks/1/a?wait=true");
  EXPECT_EQ(text_at(told.at(2), "path"), "/api/webhooks/1/a");
}

TEST(CourierTest, MailGreetsWithAFullyQualifiedName) {
  outside server{{"mail"}};
  settings config;
  config.receivers["ops"] = mailbox(server);
  auto send = [&] { EXPECT_EQ(run_task(config, payload()).kind, violation::none); };
  send();
  config.node.name = "db1.example.net";
  send();
  config.receivers["ops"].url += "/relay.example.com";
  send();
  auto told = server.told(3);
  EXPECT_THAT(text_at(told.at(0), "greeting"), HasSubstr(".")) << "the host's name, or the sender's domain";
  EXPECT_EQ(text_at(told.at(1), "greeting"), "db1.example.net");
  EXPECT_EQ(text_at(told.at(2), "greeting"), "relay.example.com");
}

TEST(CourierTest, MailIsRetriedIfOneRefusalIsTemporary) {
  outside server{{"mail", "--defer-once", "ann@example.org", "--refuse", "bob@example.org"}};
  EXPECT_TRUE(deliver(mailbox(server)).again);
}

TEST(CourierTest, SyslogThatReadsSlowlyGetsEveryLine) {
  support::scratch_directory directory;
  auto path = directory.path() + "/log";
  sockaddr_un address{AF_UNIX, {}};
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  owned_fd service{::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)};
  ASSERT_EQ(::bind(service.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  size_t lines = 0;
  auto read_all = [&] { // called only while the socket is full
    for (std::array<char, 16> line{}; ::recv(service.get(), line.data(), line.size(), 0) > 0;)
      ++lines;
    return false;
  };
  EXPECT_TRUE(write_syslog(message_of(std::vector(2'000, full_disk())), read_all, path).taken);
  EXPECT_GT(lines, 0u);
  read_all();
  EXPECT_EQ(lines, 2'000u);
}

TEST(NotificationHandlerTest, DeferredAddressGetsTheMailFromATaskOfItsOwn) {
  outside server{{"mail", "--defer-once", "bob@example.org"}};
  settings config;
  config.receivers["ops"] = mailbox(server);
  handler_registry registry;
  add_notification_handler(registry, config);
  auto node = std::make_shared<submitting_node>();
  attempt first{payload(), "tell", {}, node};
  EXPECT_EQ(registry.entries().at("notification").run(*first.context).kind, violation::none);
  EXPECT_EQ(run_task(config, node->payloads.at(0)).kind, violation::none);
  auto told = server.told(2);
  EXPECT_EQ(told.at(0).at("to"), json::array{"ann@example.org"});
  EXPECT_EQ(told.at(1).at("to"), json::array{"bob@example.org"});
  EXPECT_FALSE(run_task(config, restrict_notification(payload(), {"eve@example.org"})).retryable);
  EXPECT_EQ(server.told().size(), 2u) << "only the configuration names addresses";
}

TEST(NotificationHandlerTest, WaitsAsLongAsRetryAfterAsks) {
  outside server{{"web", "--answers", "429", "--retry-after", "86400"}};
  settings config;
  config.receivers["ops"] = receiver("slack", server.url());
  const auto end = run_task(config, payload());
  EXPECT_TRUE(end.retryable);
  EXPECT_EQ(end.retry_after, milliseconds{longest_retry_after});
}

TEST(NotificationHandlerTest, ReceiversThatHangCannotTakeAllSlots) {
  settings config;
  for (int i = 0; i < 12; ++i)
    config.receivers[std::to_string(i)].kind = "syslog";
  handler_registry registry;
  add_notification_handler(registry, config);
  EXPECT_GT(registry.entries().at("notification").options.slots, 12u);
}

TEST(NotificationHandlerTest, FailedRunIsSentWithItsOutputAndALink) {
  outside server{{"web"}};
  settings config;
  config.receivers["ops"] = receiver("ntfy", server.url() + "/ops");
  config.notify.public_url = "https://ops.example.org/";
  alert_record alert;
  alert.id = full_disk().id;
  alert.resource_type = "schedule";
  alert.resource_id = "backup";
  alert.message = "a run failed: exit status 1";
  alert.reading.note = "dumping\n\x1b no space left";
  auto run = task_id_generator{1}.next(now(), 0);
  alert.story = {{now(), alert_step::raised, {}, {}, run}};
  run_task(config, write_notification({"ops", "schedule backup", {alert}, "new"}));
  EXPECT_THAT(text_at(json::parse(text_at(server.told(1).front(), "body")).as_object(), "message"),
              AllOf(HasSubstr("exit status 1\n"), HasSubstr("\nhttps://ops.example.org/#/tasks/" + to_string(run)),
                    testing::EndsWith("Last lines of output:\n  dumping\n    no space left")));
}
