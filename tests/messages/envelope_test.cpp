#include "messages/envelope.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

struct older_message {
  std::string name;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, older_message& x) {
  return in_envelope(f, {}, x.name);
}

struct newer_message {
  std::string name;
  uint32_t count = 7;
  uint8_t oldest_reader = 1;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, newer_message& x) {
  return in_envelope(f, {2, x.oldest_reader}, x.name, x.count);
}

/// Serializes `sent` with a value behind it, which must arrive too.
template <class Sent, class Received>
caf::error transfer(Sent sent, Received& received) {
  std::vector<char> bytes;
  uint32_t next = 42;
  EXPECT_FALSE(caf::binary_serializer(nullptr, bytes)(sent, next));
  next = 0;
  auto error = caf::binary_deserializer(nullptr, bytes)(received, next);
  EXPECT_EQ(next, error ? 0U : 42U);
  return error;
}

} // namespace

TEST(EnvelopeTest, AnOlderReaderSkipsNewFields) {
  older_message received;
  EXPECT_FALSE(transfer(newer_message{"van", 3}, received));
  EXPECT_EQ(received.name, "van");
}

TEST(EnvelopeTest, ANewerReaderKeepsTheDefaultsOfMissingFields) {
  newer_message received;
  EXPECT_FALSE(transfer(older_message{"van"}, received));
  EXPECT_EQ(received.name, "van");
  EXPECT_EQ(received.count, 7U);
}

TEST(EnvelopeTest, AReaderThatIsTooOldRefusesTheMessage) {
  older_message received;
  EXPECT_EQ(transfer(newer_message{"van", 3, 2}, received).code(), static_cast<uint8_t>(ec::invalid));
  EXPECT_EQ(received.name, "");
}

} // namespace overwatch
