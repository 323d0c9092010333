#include "actors/interfaces/wire.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <set>

namespace overwatch::test {

namespace {

template <caf::type_id_t First, size_t... Is>
void add_type_names(std::set<std::string>& names, std::index_sequence<Is...> /*offsets*/) {
  names.insert({std::string{caf::type_name<typename caf::type_by_id<First + Is>::type>::value}...});
}

template <class... Blocks>
std::set<std::string> type_names_of() {
  std::set<std::string> names;
  (add_type_names<Blocks::begin>(names, std::make_index_sequence<Blocks::end - Blocks::begin>{}), ...);
  return names;
}

} // namespace

// CAF sends these names, so a released program needs each of them unchanged. Add a line for each new message.
TEST(TypeNamesTest, EveryMessageKeepsItsName) {
  namespace blocks = caf::id_block;
  std::ifstream file{PROJECT_DIRECTORY "/tests/fuzz/wire_bytes.txt"};
  std::set<std::string> pinned;
  for (std::string name, digest; file >> name >> digest;)
    pinned.insert(name);
  EXPECT_EQ((type_names_of<blocks::overwatch, blocks::overwatch_nodes, blocks::overwatch_second>()), pinned);
}

TEST(TypeNamesTest, TheBlocksOfIdsDoNotOverlapWithEachOtherOrThoseOfPrograms) {
  namespace blocks = caf::id_block;
  EXPECT_LE(blocks::overwatch::end, blocks::overwatch_nodes::begin);
  EXPECT_LE(blocks::overwatch_nodes::end, blocks::overwatch_second::begin);
  EXPECT_LE(blocks::overwatch_second::end, first_program_type_id);
}

} // namespace overwatch::test
