// What follows from the declarations of attached workers, over the minutes and days that real workers cannot show.

#include "actors/automation/declaration_book.hpp"

#include "actors/automation/app_schedules.hpp"
#include "messages/codec.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class DeclarationBookTest : public testing::Test {
protected:
  void declare(const std::string& digest, worker_declarations x) {
    const auto value = encode(book.make_document(std::move(x)));
    book.set_document(digest, &value);
  }

  void attach(const std::vector<std::string>& digests) {
    std::vector<worker_identity> all;
    all.reserve(digests.size());
    for (const auto& digest : digests)
      all.push_back({digest, "host", {}, digest});
    book.set_workers(all);
  }

  static worker_declarations with_limit(uint32_t limit) {
    return {"shop", {{"mail", limit == 0 ? type_constraints{} : type_constraints{.concurrency = {{"smtp", limit}}}}}};
  }

  // 0: there is none.
  uint32_t limit_after(std::chrono::seconds time) {
    for (const auto& one : book.constraint_changes(steady_time += time)) {
      const auto& setting = std::get<setting_command>(one);
      book.set_setting(setting.key, setting.value);
      in_force.set(setting.key, setting.value);
    }
    const auto* found = in_force.find("mail");
    return found != nullptr ? found->concurrency.at(0).limit : 0;
  }

  static schedule_record nightly() {
    auto spec = std::make_shared<task_spec>();
    spec->task_type = "mail";
    spec->context[app_context_name] = "shop";
    schedule_record x;
    x.name = "shop.nightly";
    x.definition.cron = "@daily";
    x.definition.task.spec = std::move(spec);
    return x;
  }

  declaration_book book;
  type_constraint_table in_force;
  declaration_book::time_point steady_time;
};

} // namespace

TEST_F(DeclarationBookTest, TheSmallestLimitCountsUntilAMinuteAfterItsLastWorker) {
  declare("a", with_limit(2));
  declare("b", with_limit(5));
  attach({"a", "b"});
  EXPECT_EQ(limit_after(0s), 2U);
  attach({"b"});
  EXPECT_EQ(limit_after(0s), 2U);
  EXPECT_EQ(limit_after(59s), 2U);
  EXPECT_EQ(limit_after(1s), 5U);
}

TEST_F(DeclarationBookTest, AConstraintStaysWhileNoWorkerStatesDeclarations) {
  declare("a", with_limit(2));
  declare("b", with_limit(0));
  attach({"a"});
  EXPECT_EQ(limit_after(0s), 2U);
  attach({mark_of_app_without_declarations("shop")});
  EXPECT_EQ(limit_after(0s), 2U);
  EXPECT_EQ(limit_after(24h), 2U);
  attach({"b"});
  EXPECT_EQ(limit_after(0s), 2U);
  EXPECT_EQ(limit_after(60s), 0U);
}

TEST_F(DeclarationBookTest, TheTimesOfShortLivedWorkersAddUp) {
  declare("a", with_limit(2));
  declare("b", with_limit(0));
  attach({"a"});
  EXPECT_EQ(limit_after(0s), 2U);
  for (const auto left : {2U, 2U, 0U}) {
    attach({"b"});
    EXPECT_EQ(limit_after(1h), 2U);
    attach({});
    EXPECT_EQ(limit_after(20s), left);
  }
}

TEST_F(DeclarationBookTest, AWorkerOfOneSubsystemEndsNoConstraintOfTheOthers) {
  declare("a", with_limit(2));
  declare("b", {"shop", {{"mail/eu", {}}}});
  attach({"a"});
  EXPECT_EQ(limit_after(0s), 2U);
  attach({"b"});
  EXPECT_EQ(limit_after(0s), 2U);
  EXPECT_EQ(limit_after(1h), 2U);
}

TEST_F(DeclarationBookTest, AnUndeclaredScheduleIsKeptForADay) {
  declare("a", {.app = "shop", .schedules = std::map<std::string, schedule_definition>{}});
  attach({"a"});
  auto stored = nightly();
  const timestamp start{1'000h};
  EXPECT_THAT(book.schedule_changes("shop", {&stored}, false, start), testing::IsEmpty()) << "workers may yet return";
  stored.definition =
    book.schedule_changes("shop", {&stored}, true, start).at(0).definition.value_or(stored.definition);
  EXPECT_TRUE(is_suspended(stored.definition));
  EXPECT_THAT(book.schedule_changes("shop", {&stored}, true, start + 23h), testing::IsEmpty());
  EXPECT_FALSE(book.schedule_changes("shop", {&stored}, true, start + 24h).at(0).definition);
}

TEST_F(DeclarationBookTest, AWorkerWithoutDeclarationsKeepsItsAppsSchedulesItself) {
  const auto stored = nightly();
  declare("a",
          {.app = "shop", .schedules = std::map<std::string, schedule_definition>{{stored.name, stored.definition}}});
  attach({"a", mark_of_app_without_declarations("shop")});
  EXPECT_THAT(book.deciding_apps(), testing::IsEmpty());
  EXPECT_FALSE(book.is_declared(stored.name, &stored));
  attach({"a"});
  EXPECT_THAT(book.deciding_apps(), testing::ElementsAre("shop"));
  EXPECT_TRUE(book.is_declared(stored.name, &stored));
  EXPECT_THAT(book.schedule_changes("shop", {&stored}, true, {}), testing::IsEmpty()) << "it is adopted as it is";
}

} // namespace overwatch::test
