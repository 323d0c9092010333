#include "actors/state/search/key_marks.hpp"

#include "actors/log/task_search.hpp"
#include "actors/state/search/outline_table.hpp"
#include "actors/state/values/keys.hpp"
#include "messages/codec.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

using ::testing::ElementsAre;

/// Tasks 1 and 3 have keys, and task 2 has none.
class KeyMarksTest : public ::testing::Test, public played_partition {
protected:
  KeyMarksTest() {
    apply({keyed(1), submit(2), keyed(3)});
    flush();
  }

  submit_command keyed(uint64_t n) {
    return submit(n, [n](task_spec& x) {
      x.unique_key = "order:" + std::to_string(n);
      x.fairness_key = "acme";
    });
  }

  task_spec spec_of(uint64_t n) const { return state->find(id_of(n)).value().spec; }

  // Opens the store as 0.8.0 leaves it: its record has three fields, and its outlines have no key marks.
  void open_store_of_0_8(std::optional<task_id> missing_from = std::nullopt) {
    flush();
    const auto record_key = keys::outline_record(0);
    write_batch batch;
    for (auto i = db.scan(key_space::state, record_key + '\0', keys::after_prefix(record_key)); i->valid(); i->next()) {
      outline_block block;
      outline_view{i->value()}.each([&](const task_id& id, std::string_view outline) {
        if (!missing_from || id < *missing_from)
          block.add(id, has_key_marks(outline) ? outline.substr(0, outline.rfind('\1')) : outline);
      });
      batch.put(key_space::state, std::string{i->key()}, block.encode());
    }
    std::string record;
    encoder{record}(state->applied(), uint64_t{100}, missing_from);
    batch.put(key_space::state, record_key, record);
    db.write(batch, false);
    db.checkpoint();
    crash();
  }

  // Adds the page that the table asks for, with tasks up to `last`.
  void index_up_to(uint64_t last) {
    const auto first = state->tasks().outlines().missing().value().first;
    outline_page page;
    for (uint64_t n = 1; n <= last; ++n)
      if (const auto spec = spec_of(n); !(spec.id < first))
        page.tasks.push_back({spec.id, spec.created_at, outline_of(spec)});
    if (state->find(id_of(last + 1)))
      page.next = id_of(last + 1);
    state->local_tasks().add_outlines(page);
    flush();
  }

  std::vector<task_id> find(const std::string& unique_key, const std::string& tenant) const {
    list_request request;
    request.filter.unique_key = unique_key;
    request.filter.fairness_key = tenant;
    task_search search{db, 0, request};
    EXPECT_TRUE(search.look_at(1'000));
    std::vector<task_id> ids;
    for (const auto& x : search.take().tasks)
      ids.push_back(x.spec.id);
    return ids;
  }

  void expect_all_are_found() const {
    EXPECT_THAT(find("order:1", ""), ElementsAre(id_of(1)));
    EXPECT_THAT(find("order:3", "acme"), ElementsAre(id_of(3)));
    EXPECT_THAT(find("", "acme"), ElementsAre(id_of(3), id_of(1)));
  }
};

TEST_F(KeyMarksTest, ASearchByKeyReadsNoOtherTasks) {
  for (uint64_t n = 4; n < 3'000; ++n) // more than `find` allows
    apply({submit(n)});
  flush();
  expect_all_are_found();
}

TEST_F(KeyMarksTest, AnOlderStoreIsScannedUntilItHasThem) {
  open_store_of_0_8();
  expect_all_are_found();
  flush();
  index_up_to(1);
  EXPECT_FALSE(has_all_key_marks(db, 0));
  EXPECT_TRUE(has_all_outlines(db, 0)) << "other searches still use the index";
  expect_all_are_found();
  restart();
  EXPECT_TRUE(state->dirty()) << "the pass continues in an idle partition";
  EXPECT_EQ(state->tasks().outlines().missing().value().first, id_of(2));
  index_up_to(3);
  EXPECT_TRUE(has_all_key_marks(db, 0));
  expect_all_are_found();
  restart();
  EXPECT_FALSE(state->tasks().outlines().missing());
}

TEST_F(KeyMarksTest, ThePassStartsOverWithTheSnapshotOfAnOlderLeader) {
  open_store_of_0_8();
  index_up_to(2);
  open_store_of_0_8();
  EXPECT_FALSE(state->tasks().outlines().begins_anew());
  index_up_to(3);
  EXPECT_TRUE(has_all_key_marks(db, 0));
  expect_all_are_found();
}

TEST_F(KeyMarksTest, APassThatAnOlderReleaseBeganIndexesAllTasks) {
  open_store_of_0_8(id_of(2));
  flush();
  index_up_to(1);
  EXPECT_FALSE(has_all_outlines(db, 0));
  index_up_to(3);
  EXPECT_TRUE(has_all_key_marks(db, 0));
  expect_all_are_found();
  list_request by_name;
  by_name.filter.text = spec_of(2).name;
  task_search search{db, 0, by_name};
  ASSERT_TRUE(search.look_at(1'000));
  EXPECT_TRUE(std::ranges::any_of(search.take().tasks, [](const auto& x) { return x.spec.id == id_of(2); }));
}

TEST_F(KeyMarksTest, AKeyThatChangesIsFound) {
  auto& tasks = state->local_tasks();
  tasks.edit_spec(*tasks.lookup(id_of(2))).fairness_key = "other";
  flush();
  EXPECT_THAT(find("", "other"), ElementsAre(id_of(2)));
}

} // namespace overwatch::test
