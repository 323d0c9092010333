// The bytes of every message between programs and nodes. Releases read each other's, so none may change by accident.

#include "actors/interfaces/wire.hpp"
#include "messages/fnv1a.hpp"
#include "tests/fuzz/random_value.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/mailbox_element.hpp>
#include <gtest/gtest.h>

#include <fstream>

namespace overwatch::fuzz {

namespace {

class WireBytesTest : public testing::Test {
protected:
  WireBytesTest() {
    std::ifstream file{WIRE_BYTES_FILE};
    for (std::string name; file >> name;)
      file >> pinned_[name];
  }

  template <class Block>
  void check_block() {
    [this]<size_t... Is>(std::index_sequence<Is...>) {
      (check(caf::type_name_by_id<Block::begin + Is>::value, make<typename caf::type_by_id<Block::begin + Is>::type>),
       ...);
    }
    (std::make_index_sequence<Block::end - Block::begin>{});
  }

  /// The types in the file that no check has met.
  const std::map<std::string, uint64_t>& unmet() const { return pinned_; }

private:
  struct node_config : caf::actor_system_config {
    node_config() { add_node_messages(*this); }
  };

  template <class T>
  static caf::mailbox_element_ptr make(uint64_t seed) {
    return caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, random_value<T>(seed));
  }

  std::string bytes_of(caf::message x) {
    std::vector<char> buffer;
    EXPECT_FALSE((caf::binary_serializer{system_, buffer}(x)));
    return {buffer.begin(), buffer.end()};
  }

  /// CAF keeps a value in three ways: in a mailbox, in a message, and in a message that it has read.
  void check(const std::string& name, caf::mailbox_element_ptr (*make_element)(uint64_t)) {
    SCOPED_TRACE(name);
    fnv1a digest;
    for (uint64_t seed = 1; seed <= 8; ++seed) {
      const auto element = make_element(seed);
      const auto bytes = bytes_of(element->copy_content_to_message());
      digest.add(bytes);
      EXPECT_EQ(bytes_of(caf::message::copy(element->content())), bytes);

      const auto moved = element->move_content_to_message();
      auto unshared = moved;
      EXPECT_NE(unshared.get_mutable(0), moved.at(0));
      EXPECT_EQ(bytes_of(unshared), bytes);

      caf::message received;
      ASSERT_FALSE((caf::binary_deserializer{system_, bytes.data(), bytes.size()}(received)));
      EXPECT_EQ(received.type_token(), moved.type_token());
      EXPECT_TRUE(received.content().matches(0, moved.type(0)));
      EXPECT_EQ(bytes_of(received), bytes);
    }
    EXPECT_EQ(digest.value(), pinned_[name])
      << "For a new message, or for fields appended in its envelope, put this line into wire_bytes.txt:\n"
      << name << ' ' << digest.value();
    pinned_.erase(name);
  }

  std::map<std::string, uint64_t> pinned_;
  node_config config_;
  caf::actor_system system_{config_};
};

} // namespace

TEST_F(WireBytesTest, EveryMessageKeepsItsNameAndItsBytes) {
  check_block<caf::id_block::overwatch>();
  check_block<caf::id_block::overwatch_second>();
  check_block<caf::id_block::overwatch_nodes>();
  for (const auto& [name, digest] : unmet())
    ADD_FAILURE() << name << " is no message any more, and the last release may send it";
}

} // namespace overwatch::fuzz
