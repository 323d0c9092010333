#include "messages/worker_identity.hpp"

#include "messages/worker.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

constexpr milliseconds some_lease{15'000};

std::string worker_id_with(const worker_identity& x) {
  return "n:1.x:" + prefetch_marker(4) + "8d0b1f6a52c3e974" + identity_marker(x) + key_marker("0a1b") +
         id_suffix_of({some_lease, true});
}

} // namespace

TEST(WorkerIdentityTest, AnIdCarriesAnyTextAndKeepsItsOtherParts) {
  for (const auto& x : std::initializer_list<worker_identity>{{"kiosk-3-4711", "kiosk-3", "1.2.0-rc.1+k"},
                                                              {"a:b.c-k~_n1 /ü", "::1", ""},
                                                              {"_n", "", "v"},
                                                              {"mailer", "_n3", ""}}) {
    const auto id = worker_id_with(x);
    EXPECT_EQ(identity_of(id), x) << id;
    EXPECT_EQ(node_of_worker(id), "n:1.x");
    EXPECT_EQ(prefetch_of(id), 4U);
    EXPECT_EQ(key_tag_of(id), "0a1b");
    EXPECT_EQ(failover_terms_of(id).value_or(failover_terms{}).lease, some_lease);
    EXPECT_EQ(id.find('.', id.rfind(':')), std::string::npos) << "the proof of an access key follows a dot";
  }
}

TEST(WorkerIdentityTest, TheLongestIdFitsItsLimit) {
  const auto id =
    worker_id_with({std::string(worker_limits::name_bytes, '-'), std::string(worker_limits::host_bytes, '.'),
                    std::string(worker_limits::version_bytes, 'k')});
  EXPECT_LT(id.size() + task_limits::label_bytes + 64, worker_limits::id_bytes); // a node's name, and a proof
}

TEST(WorkerIdentityTest, OtherIdsHaveNone) {
  for (const auto* id : {"", "noop", "a:8d0b1f6a52c3e974", "a:8d0b1f6a52c3e974k-15000", "a~b~c:1-15000", "a:~_-15000"})
    EXPECT_EQ(identity_of(id).version, "") << id;
  EXPECT_EQ(identity_of("a:8d0b1f6a52c3e974k0a-15000"), worker_identity{});
}

TEST(WorkerIdentityTest, AProgramsAddressCarriesItsHostAndVersion) {
  EXPECT_EQ(identity_in_address(program_address("web-3", 7, "v2")), (worker_identity{"", "web-3", "v2"}));
  EXPECT_EQ(identity_in_address(program_address("web-3", 7, "")), (worker_identity{"", "web-3", ""}));
  EXPECT_EQ(identity_in_address("rack 4, version of May").version, "");
}

TEST(WorkerIdentityTest, AVersionIsOneWord) {
  EXPECT_TRUE(is_worker_version("1.2.0-rc_1+build"));
  for (const auto& x : {std::string{}, std::string{"-v"}, std::string{"a b"}, std::string{"a/b"}, std::string(65, 'a')})
    EXPECT_FALSE(is_worker_version(x)) << x;
}

} // namespace overwatch
