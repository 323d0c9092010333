#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "tests/monitoring/notify/outside.hpp"
#include "tests/monitoring/notify/samples.hpp"
#include "tests/support/process/http_client.hpp"
#include "tests/support/process/reserved_port.hpp"

#include <gmock/gmock.h>

#include <unistd.h>

#include <fstream>
#include <memory>
#include <set>

using namespace overwatch;
namespace json = boost::json;

namespace {

constexpr const char* program = "/usr/bin/prometheus-alertmanager";

/// Debian's Alertmanager on loopback, which tells `outside` what it hears.
class AlertmanagerServerTest : public testing::Test {
protected:
  void SetUp() override {
    if (::access(program, X_OK) != 0)
      GTEST_SKIP() << "prometheus-alertmanager is not installed";
    std::ofstream{directory_.path() + "/config.yml"}
      << "route: {receiver: it, group_by: [resource], group_wait: 0s, group_interval: 1s}\n"
      << "receivers: [{name: it, webhook_configs: [{url: '" << told_.url() << "'}]}]\n";
    auto address = "127.0.0.1:" + std::to_string(port_.number());
    server_ = std::make_unique<support::background_program>(
      std::vector<std::string>{program, "--config.file=" + directory_.path() + "/config.yml",
                               "--storage.path=" + directory_.path(), "--web.listen-address=" + address,
                               "--cluster.listen-address="},
      directory_.path() + "/output");
    ASSERT_TRUE(support::eventually([this] { return alerts().has_value(); })) << server_->output();
    courier_options options;
    options.receivers["ops"].kind = "alertmanager";
    options.receivers["ops"].url = "http://" + address;
    courier_ = std::make_unique<courier>(options);
  }

  std::optional<json::array> alerts() const {
    try {
      support::http_client client{port_.number()};
      return json::parse(client.fetch("/api/v2/alerts")).as_array();
    } catch (const std::exception&) {
      return std::nullopt; // it does not listen yet
    }
  }

  support::scratch_directory directory_;
  support::reserved_port port_;
  outside told_{{"web"}};
  std::unique_ptr<support::background_program> server_;
  std::unique_ptr<courier> courier_;
};

std::set<std::string> members(const json::value& x) {
  std::set<std::string> result;
  for (const auto& member : x.as_object())
    result.emplace(member.key());
  return result;
}

} // namespace

TEST_F(AlertmanagerServerTest, TakesAlertsAndTheirEnd) {
  auto alert = full_disk();
  alert.started_at = now() - std::chrono::minutes{10};
  auto taken = courier_->deliver(message_of({alert}), {});
  ASSERT_TRUE(taken.taken) << taken.problem << taken.answer;
  auto known = alerts().value();
  ASSERT_EQ(known.size(), 1u);
  EXPECT_EQ(known[0].at("fingerprint").as_string(), fingerprint_of(labels_of(alert, alert.severity)).c_str());
  ASSERT_EQ(told_.told(1).size(), 1u); // Alertmanager sends nothing for an alert that is resolved before it was sent
  alert.state = alert_state::resolved;
  alert.resolved_at = now();
  EXPECT_TRUE(courier_->deliver(message_of({alert}), {}).taken);
  EXPECT_TRUE(support::eventually([this] { return alerts().value().empty(); }));
  EXPECT_EQ(told_.told(2).size(), 2u) << "one message each way";
}

// What it sends to a webhook is the measure of what we send to one.
TEST_F(AlertmanagerServerTest, SendsTheBodyThatOurWebhookSends) {
  auto alert = full_disk();
  alert.started_at = now();
  ASSERT_TRUE(courier_->deliver(message_of({alert}), {}).taken);
  auto theirs = json::parse(json::value_to<std::string>(told_.told(1).front().at("body")));
  auto ours = json::parse(webhook_body(message_of({alert}), "http://db1:8765"));
  EXPECT_EQ(members(ours), members(theirs));
  EXPECT_EQ(members(ours.at_pointer("/alerts/0")), members(theirs.at_pointer("/alerts/0")));
  for (const auto* same : {"/version", "/status", "/truncatedAlerts", "/commonLabels", "/alerts/0/status",
                           "/alerts/0/labels", "/alerts/0/endsAt", "/alerts/0/fingerprint"})
    EXPECT_EQ(ours.at_pointer(same), theirs.at_pointer(same)) << same;
}
