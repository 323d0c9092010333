#include "actors/health/delivery/receiver_book.hpp"
#include "actors/state/values/format.hpp"
#include "messages/codec.hpp"
#include "messages/guarded_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

class ReceiverBookTest : public testing::Test {
protected:
  static receiver_terms usual_terms() {
    receiver_terms result;
    result.configured = {{"ops", "email"}};
    result.rule_of = [](const std::string& name, const receiver_settings& x) {
      receiver_rule rule{name};
      rule.tags = x.tags;
      return rule;
    };
    return result;
  }

  caf::expected<put_receiver_reply> store(const put_receiver_request& x) {
    auto change = book.check(x, ids.next(timestamp{}, control_partition), timestamp{});
    if (!change)
      return change.error();
    stored = encode(change->document);
    if (!change->reply.changed.empty())
      book.set(x.name, &stored);
    return change->reply;
  }

  caf::expected<put_receiver_reply> patch(receiver_texts options, std::optional<bool> paused = {}) {
    return store({"hook", {}, std::move(options), paused, true});
  }

  failure refusal(const put_receiver_request& x) {
    const auto reply = store(x);
    return reply ? failure{} : describe(reply.error());
  }

  receiver_texts stored_options() const {
    receiver_document x;
    EXPECT_TRUE(decode(stored, x));
    return x.options;
  }

  const put_receiver_request hook{
    "hook", "webhook", {{"url", "https://a.example/x"}, {"token", "t"}, {"header.X-Key", "k"}, {"after", "300"}}};
  receiver_book book{usual_terms()};
  task_id_generator ids{1};
  std::string stored;
};

} // namespace

TEST_F(ReceiverBookTest, WhatWasReadCanBeSentBackWithoutAChange) {
  const auto shown = store(hook)->receiver;
  EXPECT_EQ(shown.options,
            (receiver_texts{{"url", "***"}, {"token", "***"}, {"header.X-Key", "***"}, {"after", "5min"}}));
  const auto again = store({"hook", shown.kind, shown.options});
  EXPECT_THAT(again->changed, testing::IsEmpty());
  EXPECT_EQ(again->receiver.revision, shown.revision);
  EXPECT_EQ(stored_options().at("header.X-Key"), "k");
}

TEST_F(ReceiverBookTest, TheReplyDoesNotConfirmAGuessedSecret) {
  store(hook);
  EXPECT_THAT(patch({{"token", "t"}})->changed, testing::ElementsAre("token"));
  EXPECT_THAT(patch({{"token", "other"}})->changed, testing::ElementsAre("token"));
}

TEST_F(ReceiverBookTest, AStoredSecretGoesToNoOtherServerOrKind) {
  store(hook);
  for (const auto* url : {"https://b.example/x", "http://a.example/x", "https://a.example:8443/x",
                          "https://a.example@b.example/x", "secret:url"})
    EXPECT_THAT(refusal({"hook", {}, {{"url", url}}, {}, true}).message, testing::HasSubstr("enter it again")) << url;
  EXPECT_EQ(refusal({"hook", "ntfy", {{"url", "https://a.example/x"}, {"token", "***"}}}).field, "/options/token");
  EXPECT_EQ(refusal({"other", "webhook", {{"url", "***"}}}).field, "/options/url");
  ASSERT_TRUE(patch({{"url", "https://a.example/y"}}));
  EXPECT_EQ(stored_options().at("token"), "t");
  ASSERT_TRUE(patch({{"url", "https://b.example/y"}, {"token", ""}, {"header.X-Key", "new"}}));
  EXPECT_EQ(stored_options().count("token"), 0U);
}

TEST_F(ReceiverBookTest, OnlyAnotherPlaceIsANewDestination) {
  store(hook);
  const auto first = book.rules().at(0).destination;
  patch({{"token", "rotated"}, {"tags", "db"}}, true);
  EXPECT_EQ(book.rules().at(0).destination, first);
  EXPECT_TRUE(book.rules().at(0).is_paused);
  EXPECT_THAT(book.rules().at(0).tags, testing::ElementsAre("db"));
  patch({{"url", "https://a.example/y"}});
  EXPECT_NE(book.rules().at(0).destination, first);
  EXPECT_TRUE(book.rules().at(0).is_paused);
}

TEST_F(ReceiverBookTest, TheConfigurationOwnsItsNames) {
  EXPECT_EQ(refusal({"ops", "syslog"}).code, ec::conflict);
  EXPECT_EQ(describe(book.check(remove_receiver_request{"ops"}).error()).code, ec::conflict);
  store(hook);
  book.set("ops", &stored); // under a leader whose file lacked it
  EXPECT_EQ(book.rules().size(), 1U);
  const auto listed = book.list("ops", {}).at(0);
  EXPECT_TRUE(!listed.managed && listed.hides_managed);
  EXPECT_TRUE(book.check(remove_receiver_request{"ops"}));
}

TEST_F(ReceiverBookTest, TheSettingDisablesChangesAndPausesAll) {
  store(hook);
  auto terms = usual_terms();
  terms.policy.enabled = false;
  book = receiver_book{terms};
  book.set("hook", &stored);
  EXPECT_THAT(refusal(hook).message, testing::HasSubstr("notify.managed-receivers"));
  EXPECT_TRUE(book.rules().at(0).is_paused);
  EXPECT_EQ(book.list("hook", {}).at(0).pause, receiver_pause::setting);
}

TEST_F(ReceiverBookTest, AChangeAppliesOnlyToTheExpectedRevision) {
  auto x = hook;
  x.expected = task_id{};
  const auto revision = store(x)->receiver.revision;
  EXPECT_EQ(refusal(x).field, precondition_field);
  x.expected = revision;
  EXPECT_FALSE(refusal(x));
  EXPECT_FALSE(book.check(remove_receiver_request{"hook", revision}));
}

TEST_F(ReceiverBookTest, TheirNumberIsBounded) {
  for (size_t i = 1; i < max_managed_receivers; ++i)
    ASSERT_TRUE(store({std::to_string(i), "syslog"}));
  EXPECT_FALSE(book.check({"last", "syslog"}, task_id{1, 1}, timestamp{}, 1)) << "another one is being stored";
  EXPECT_TRUE(store({"last", "syslog"}));
  EXPECT_THAT(refusal({"more", "syslog"}).message, testing::HasSubstr("limit of 50"));
  EXPECT_TRUE(store({"last", "syslog", {{"from", "critical"}}}));
}

} // namespace overwatch::test
