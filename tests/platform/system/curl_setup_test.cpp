#include "runtime/platform/system/curl_setup.hpp"

#include "tests/platform/system/made_up_machine.hpp"
#include "tests/platform/system/scoped_variable.hpp"

#include <gmock/gmock.h>
#include <openssl/crypto.h>
#include <openssl/err.h>

#include <cstdlib>
#include <future>
#include <thread>

using namespace overwatch;
using overwatch::test::scoped_variable;

TEST(CurlSetupTest, FindsTheCaFileOfEachDistribution) {
  const scoped_variable no_file{"SSL_CERT_FILE", ""};
  auto handle = make_curl_handle();
  for (const std::string file :
       {"etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt", "etc/ssl/ca-bundle.pem",
        "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "etc/ssl/cert.pem"}) {
    made_up_machine machine;
    EXPECT_EQ(system_ca_locations(handle.get(), machine.root()).file, "");
    machine.write(file, "");
    EXPECT_EQ(system_ca_locations(handle.get(), machine.root()).file, machine.root() + "/" + file);
  }
}

TEST(CurlSetupTest, TheEnvironmentComesFirstUnlessItsFileIsMissing) {
  made_up_machine machine;
  machine.write("etc/ssl/cert.pem", "");
  const scoped_variable file{"SSL_CERT_FILE", machine.root() + "/own.pem"};
  const scoped_variable directory{"SSL_CERT_DIR", "/a:/b"};
  auto handle = make_curl_handle();
  EXPECT_EQ(system_ca_locations(handle.get(), machine.root()).file, machine.root() + "/etc/ssl/cert.pem");
  machine.write("own.pem", "");
  auto found = system_ca_locations(handle.get(), machine.root());
  EXPECT_EQ(found.file, machine.root() + "/own.pem");
  EXPECT_EQ(found.directory, "/a:/b");
}

TEST(CurlSetupTest, HeaderLinesAreNormalized) {
  using testing::Pair;
  EXPECT_THAT(parse_header_line("Retry-After: \t2: a \r\n"), Pair("retry-after", "2: a"));
  EXPECT_THAT(parse_header_line("Empty:\r\n"), Pair("empty", ""));
  EXPECT_THAT(parse_header_line("Empty:"), Pair("empty", ""));
  EXPECT_THAT(parse_header_line("\r\n"), Pair("", ""));
}

// Under LeakSanitizer, the exit code also shows whether the thread's state in OpenSSL was freed.
TEST(CurlSetupTest, AThreadMayEndWhileTheProcessExits) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto exit_beside_thread = [] {
    static std::promise<void> has_begun;
    static std::promise<void> may_end;
    static std::thread transfer;
    std::atexit([] { // runs after every handler that is registered later
      may_end.set_value();
      transfer.join();
      if (OPENSSL_init_crypto(0, nullptr) != 1)
        std::_Exit(2);
    });
    transfer = std::thread{[] {
      make_curl_handle();
      ERR_clear_error();
      has_begun.set_value();
      may_end.get_future().wait();
    }};
    has_begun.get_future().wait();
    std::exit(0);
  };
  EXPECT_EXIT(exit_beside_thread(), testing::ExitedWithCode(0), "");
}
