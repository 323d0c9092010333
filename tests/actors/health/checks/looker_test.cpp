#include "tests/actors/health/played_watching.hpp"

namespace overwatch {

namespace {

struct heard_of_looks {
  std::vector<look_result> results;
  std::vector<size_t> ended;
};

caf::behavior look_hearer(caf::event_based_actor*, heard_of_looks* heard) {
  return {
    [=](const look_result& x) { heard->results.push_back(x); },
    [=](const look_ended& x) { heard->ended.push_back(x.thread); },
  };
}

} // namespace

class LookerTest : public watching {
protected:
  void look(std::shared_ptr<probe> what) {
    auto hearer = keep(system_.spawn(look_hearer, &heard));
    auto one = keep(system_.spawn(looker, size_t{3}, caf::actor_cast<look_keeper>(hearer)));
    caf::anon_send(one, look_order{std::move(what), 5s, caf::actor_cast<look_listener>(hearer)});
    settle();
  }

  heard_of_looks heard;
};

TEST_F(LookerTest, SaysWhatItFoundAndThatItsThreadIsFree) {
  set("/srv", 50);
  auto what = std::make_shared<played_probe>(things.by_target["/srv"]);
  look(what);
  ASSERT_EQ(heard.results.size(), 1u);
  EXPECT_EQ(heard.results[0].what, what);
  EXPECT_EQ(heard.results[0].findings.at(0).resource_id, "/srv");
  EXPECT_EQ(heard.ended, (std::vector<size_t>{3}));
}

TEST_F(LookerTest, ProbeThatThrowsIsAFault) {
  things.by_target["/srv"].throws = true;
  look(std::make_shared<played_probe>(things.by_target["/srv"]));
  EXPECT_EQ(heard.results.at(0).fault, "the check failed: no such thing");
  EXPECT_EQ(heard.ended.size(), 1u);
}

} // namespace overwatch
