#include "runtime/monitoring/notify/receiver_directory.hpp"
#include "runtime/monitoring/notify/transfer_guard.hpp"
#include "tests/monitoring/notify/outside.hpp"
#include "tests/monitoring/notify/samples.hpp"

#include <gmock/gmock.h>

#include <future>

namespace overwatch {

namespace {

class ReceiverDirectoryTest : public testing::Test {
protected:
  ReceiverDirectoryTest() { managed.view = view; }

  void apply(const std::string& url, task_id destination = {1, 1}, receiver_pause pause = receiver_pause::none) {
    view->replace({{{"hook", {"webhook", {{"url", url}}, pause, destination, destination, {}, {}}}}, servers});
  }

  delivery deliver(task_id destination = {1, 1}) const {
    alert_message x;
    x.receiver = "hook";
    x.alerts = {full_disk()};
    x.destination = destination;
    return receiver_directory{{}, managed}.deliver(x, {});
  }

  std::shared_ptr<receiver_view> view = std::make_shared<receiver_view>();
  managed_delivery_options managed;
  std::vector<std::string> servers;
};

std::string managed_error(const std::string& kind, const receiver_texts& options, const receiver_policy& policy = {}) {
  const auto receiver = read_managed_receiver(kind, options, policy);
  return receiver.error() == nullptr ? "" : receiver.error()->name + ' ' + receiver.error()->message;
}

} // namespace

// Nothing here opens a connection.
TEST(AddressRuleTest, RefusesLinkLocalAndMetadataAddressesButNoOtherPrivateOnes) {
  for (const auto* text : {"169.254.0.0", "169.254.169.254", "169.254.255.255", "::ffff:169.254.1.1", "fe80::1",
                           "febf::1", "64:ff9b::169.254.1.1", "fd00:ec2::254", "100.100.100.200"})
    EXPECT_THAT(address_refusal(*parse_ip(text), 80, {}), testing::HasSubstr("link-local")) << text;
  for (const auto* text : {"169.253.255.255", "169.255.0.0", "127.0.0.1", "10.0.0.1", "192.168.1.1", "100.100.100.201",
                           "::1", "fd00::1", "fec0::1", "2001:db8::a9fe:1"})
    EXPECT_EQ(address_refusal(*parse_ip(text), 80, {}), "") << text;
}

TEST(AddressRuleTest, RefusesTheClustersListenersInEverySpelling) {
  const std::vector<cluster_listener> listeners{{*parse_ip("127.0.0.1"), 8765}, {*parse_ip("10.0.0.2"), 7701}};
  for (const auto* text : {"127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::"}) {
    EXPECT_THAT(address_refusal(*parse_ip(text), 8765, listeners), testing::HasSubstr("this cluster")) << text;
    EXPECT_EQ(address_refusal(*parse_ip(text), 7701, listeners), "") << text;
  }
  EXPECT_NE(address_refusal(*parse_ip("::ffff:10.0.0.2"), 7701, listeners), "");
  EXPECT_EQ(address_refusal(*parse_ip("10.0.0.2"), 8080, listeners), "");
  EXPECT_EQ(address_refusal(*parse_ip("10.0.0.3"), 7701, listeners), "");
}

TEST(AddressRuleTest, AnotherServerIsAssumedToHaveThisServersPorts) {
  const cluster_ports cluster{{8765}, {{"b", "192.0.2.7", 7702}}};
  const auto other = *parse_ip("192.0.2.7");
  for (const auto port : std::initializer_list<uint16_t>{8765, 7702})
    EXPECT_NE(address_refusal(other, port, listeners_on(port, cluster)), "") << port;
  EXPECT_THAT(listeners_on(8080, cluster), testing::IsEmpty());
}

TEST(ManagedOptionsTest, TakeNoPathAndNoCommandLine) {
  for (const auto& option : receiver_options())
    if (const std::string name{option.name}; name.contains("file"))
      EXPECT_THAT(managed_error("ntfy", {{"url", "https://a.example/t"}, {name, "/x"}}),
                  testing::HasSubstr("no paths"));
  EXPECT_THAT(managed_error("ntfy", {{"url", "https://a.example/t"}, {"ca", "/x.pem"}}), testing::HasSubstr("PEM"));
  receiver_policy policy;
  EXPECT_THAT(managed_error("ntfy", {{"url", "secret:url"}}, policy), testing::HasSubstr("notify.secrets-dir"));
  policy.secrets_dir = "/secrets";
  policy.commands = {"page"};
  EXPECT_EQ(managed_error("ntfy", {{"url", "secret:ntfy.url"}}, policy), "");
  for (const auto* value : {"secret:", "secret:..", "secret:../x", "secret:/x", "secret:a/b"})
    EXPECT_THAT(managed_error("ntfy", {{"url", value}}, policy), testing::HasSubstr("secret:NAME")) << value;
  EXPECT_EQ(managed_error("command", {{"command", "page"}}, policy), "");
  EXPECT_THAT(managed_error("command", {{"command", "/bin/true"}}, policy), testing::HasSubstr("not defined"));
  EXPECT_THAT(managed_error("command", {{"argv", "/bin/true"}}, policy), testing::HasSubstr("not an option"));
}

TEST(ManagedOptionsTest, StayWithinTheHostsAndSchemesOfTheConfiguration) {
  auto policy = receiver_policy_of({});
  policy.allowed_hosts = {"*.Example.org"};
  policy.secrets_dir = "/secrets";
  EXPECT_EQ(managed_error("slack", {{"url", "https://CHAT.example.org/x"}}, policy), "");
  for (const auto* url : {"https://example.com/x.example.org", "https://a.example.org@example.com/"})
    EXPECT_THAT(managed_error("slack", {{"url", url}}, policy), testing::HasSubstr("notify.allowed-hosts")) << url;
  EXPECT_THAT(managed_error("telegram", {{"token", "1:a"}, {"to", "1"}}, policy), testing::HasSubstr("api.telegram"));
  const auto read = [](const std::string&) { return file_text{"https://example.com/x", {}}; };
  EXPECT_NE(read_managed_receiver("slack", {{"url", "secret:url"}}, policy, read).error(), nullptr);
  EXPECT_THAT(managed_error("slack", {{"url", "http://[fe80::1]/x"}}), testing::HasSubstr("link-local"));
  EXPECT_EQ(managed_error("apprise", {{"url", "pover://user@token"}}, policy), "");
  EXPECT_THAT(managed_error("apprise", {{"url", "json://a.example.org"}}, policy), testing::HasSubstr("schemes"));
  EXPECT_NE(managed_error("apprise", {{"url", "pover://user@token,json://a.example.org"}}, policy), "");
}

TEST(ManagedOptionsTest, HaveStandardSeveritiesAndNoLineBreaksInHeaders) {
  EXPECT_EQ(read_managed_receiver("webhook", {{"url", "https://a.example"}}, {}).values.standard_severities, "true");
  EXPECT_EQ(managed_error("slack", {{"url", "https://a.example"}}), "");
  for (const auto* name : {"token", "header.X-Key"})
    EXPECT_THAT(managed_error("webhook", {{"url", "https://a.example"}, {name, "a\r\nX-Other: b"}}),
                testing::HasSubstr("line break"));
}

TEST(ManagedOptionsTest, ABodyIsHiddenIfItMayContainAKey) {
  EXPECT_EQ(shown_receiver_options({{"body", R"({"routing_key":"abc"})"}}).at("body"), "***");
  for (const auto* body : {R"({"token":"{{token}}"})", R"({"text":"{{text}}"})"})
    EXPECT_EQ(shown_receiver_options({{"body", body}}).at("body"), body);
}

TEST_F(ReceiverDirectoryTest, AListenerOfTheClusterGetsNoConnection) {
  const outside server{{"web"}};
  const auto port = std::to_string(server.port());
  view->set_api_port(server.port());
  for (const auto& url : {server.url(), "http://localhost:" + port}) {
    apply(url);
    EXPECT_THAT(deliver().problem, testing::HasSubstr("belongs to this cluster")) << url;
  }
  view->set_api_port(0);
  servers = {"localhost:" + port};
  apply(server.url());
  EXPECT_THAT(deliver().problem, testing::HasSubstr("belongs to this cluster"));
  servers.clear();
  apply(server.url());
  EXPECT_TRUE(deliver().taken);
  const auto told = server.told(1);
  ASSERT_EQ(told.size(), 1U);
  EXPECT_THAT(boost::json::serialize(told.front()), testing::HasSubstr("1.1 overwatch"));
}

TEST_F(ReceiverDirectoryTest, AServerThatLagsDoesNotSendToTheFormerDestination) {
  const outside former{{"web"}};
  const outside next{{"web"}};
  apply(former.url());
  managed.patience = milliseconds{1};
  const auto early = deliver({2, 2});
  EXPECT_TRUE(!early.taken && early.again);
  managed.patience = std::chrono::seconds{60};
  auto waiting = std::async(std::launch::async, [this] { return deliver({2, 2}); });
  apply(next.url(), {2, 2});
  EXPECT_TRUE(waiting.get().taken);
  EXPECT_EQ(next.told(1).size(), 1U);
  EXPECT_THAT(former.told(), testing::IsEmpty());
}

TEST_F(ReceiverDirectoryTest, OnlyATestReachesAPausedReceiver) {
  const outside server{{"web"}};
  managed.patience = milliseconds{1};
  apply(server.url(), {1, 1}, receiver_pause::restore);
  EXPECT_THAT(deliver().problem, testing::HasSubstr("paused"));
  EXPECT_THAT(deliver({}).problem, testing::HasSubstr("paused"));
  const receiver_directory receivers{{}, managed};
  EXPECT_THAT(receivers.in_force(), testing::IsEmpty());
  EXPECT_TRUE(receivers.courier_for(test_receiver_request{"hook"}));
  EXPECT_THAT(server.told(), testing::IsEmpty());
}

} // namespace overwatch
