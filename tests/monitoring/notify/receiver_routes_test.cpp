#include "http/server.hpp"
#include "messages/error_code.hpp"
#include "messages/type_ids.hpp"
#include "tests/support/process/http_client.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <boost/json.hpp>
#include <gtest/gtest.h>

using namespace overwatch;

namespace {

struct message_config : caf::actor_system_config {
  message_config() { add_messages(*this); }
};

/// A leader that knows one receiver, which fails.
caf::behavior played_gateway(caf::event_based_actor*) {
  return {[](const try_receiver_request& x) -> caf::result<try_receiver_reply> {
            if (x.receiver != "my pager")
              return make_error(ec::not_found, "it is no receiver");
            return try_receiver_reply{false, "it answered 403"};
          },
          [](const receivers_request&) {
            receivers_reply reply;
            auto& pager = reply.receivers.emplace_back(receiver_record{"my pager"});
            pager.failing_since = timestamp{};
            pager.error = "HTTP 403";
            return reply;
          }};
}

} // namespace

TEST(ReceiverRoutesTest, ShowNamesAndKindsAndTryThem) {
  message_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  http_options options;
  options.port = 0;
  options.threads = 8;
  options.max_long_requests = 4;
  options.configuration = [] {
    return std::make_shared<const shown_configuration>(
      shown_configuration{{}, {}, {{"my pager", "ntfy"}, {"ops", "email"}}});
  };
  auto server =
    http_server::start(system, caf::actor_cast<gateway_actor>(self->spawn<caf::linked>(played_gateway)), options);
  ASSERT_TRUE(server);
  support::http_client client{(*server)->port()};
  const std::string from_file = R"("managed":false,"hides_managed":false,"paused":false,"paused_by":null,)"
                                R"("changed_at":null,"by":null,"options":{}})";
  EXPECT_EQ(boost::json::parse(client.get("/api/overwatch/receivers").body),
            boost::json::parse(
              R"({"receivers":[{"name":"my pager","kind":"ntfy","status":"failing",)"
              R"("failing_since":"1970-01-01T00:00:00.000000Z","error":"HTTP 403",)" +
              from_file + R"(,{"name":"ops","kind":"email","status":"unknown","failing_since":null,"error":null,)" +
              from_file + R"(],"notifies":true,"routing_only":false})"));
  auto tried = client.post("/api/overwatch/receivers/my%20pager/test");
  EXPECT_EQ(tried.status, 200);
  EXPECT_EQ(tried.body, R"({"receiver":"my pager","taken":false,"answer":"it answered 403"})");
  EXPECT_EQ(client.post("/api/overwatch/receivers/none/test").status, 404);
}
