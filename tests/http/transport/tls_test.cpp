#include "config/tls/certificate_authority.hpp"
#include "http/transport/tls.hpp"
#include "tests/http/server_fixture.hpp"
#include "tests/support/temporary_directory.hpp"

#include <openssl/pem.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

using namespace overwatch;
using testing::HasSubstr;

namespace {

struct encrypted_reply {
  bool shook_hands = false;
  std::string subject; // of the server's certificate
  std::string text;
};

class TlsTest : public server_fixture {
protected:
  TlsTest() {
    certificate_validity valid{std::chrono::system_clock::now() - std::chrono::hours{1},
                               std::chrono::system_clock::now() + std::chrono::hours{1}};
    auto authority = make_authority("test", valid);
    first = issue_certificate(authority, "first", {"127.0.0.1"}, valid);
    second = issue_certificate(authority, "second", {"127.0.0.1"}, valid);
    write(first.certificate, first.key);
    options.certificate = directory.inside("node.crt");
    options.key = directory.inside("node.key");
  }

  void write(const std::string& certificate, const std::string& key) const {
    directory.write("node.crt", certificate);
    directory.write("node.key", key);
  }

  // Says `bytes` over TLS and reads until `end`.
  encrypted_reply say(const std::string& bytes, const std::string& end, int newest = TLS1_3_VERSION) const {
    http::ssl_context_ptr context{SSL_CTX_new(TLS_client_method())};
    SSL_CTX_set_security_level(context.get(), 0); // so that the server refuses old versions, not this end
    SSL_CTX_set_min_proto_version(context.get(), TLS1_VERSION);
    SSL_CTX_set_max_proto_version(context.get(), newest);
    raw_client connection{server->port()};
    http::ssl_ptr ssl{SSL_new(context.get())};
    SSL_set_fd(ssl.get(), connection.fd());
    encrypted_reply out;
    out.shook_hands = SSL_connect(ssl.get()) == 1;
    if (!out.shook_hands)
      return out;
    std::unique_ptr<X509, decltype(&X509_free)> shown{SSL_get1_peer_certificate(ssl.get()), X509_free};
    char name[256] = "";
    X509_NAME_oneline(X509_get_subject_name(shown.get()), name, sizeof(name));
    out.subject = name;
    SSL_write(ssl.get(), bytes.data(), static_cast<int>(bytes.size()));
    char buffer[4096];
    while (out.text.find(end) == std::string::npos) {
      auto count = SSL_read(ssl.get(), buffer, sizeof(buffer));
      if (count <= 0)
        break;
      out.text.append(buffer, static_cast<size_t>(count));
    }
    return out;
  }

  test::temporary_directory directory;
  key_pair first;
  key_pair second;
};

const std::string live_request = "GET /api/overwatch/health/live HTTP/1.1\r\nHost: a\r\n\r\n";

} // namespace

TEST_F(TlsTest, SubmitsAreServed) {
  start();
  std::string body = R"({"name":"n"})";
  auto one = "POST /api/overwatch/tasks HTTP/1.1\r\nHost: a\r\nContent-Length: 12\r\n\r\n" + body;
  EXPECT_THAT(say(one + one + "GET /api/overwatch/health/live HTTP/1.1\r\nHost: a\r\n\r\n", "alive").text,
              HasSubstr("\"name\":\"n\""));
}

TEST_F(TlsTest, OneAddressServesHttpsAndThisMachineInPlain) {
  start();
  auto reply = say(live_request, "\r\n\r\n");
  EXPECT_THAT(reply.text, HasSubstr("200 OK"));
  EXPECT_THAT(reply.subject, HasSubstr("first"));
  EXPECT_EQ(call("GET", "/health/live").status, 200);
}

TEST_F(TlsTest, StreamsAndWaitsAreEncrypted) {
  start();
  EXPECT_THAT(say("GET /api/overwatch/events HTTP/1.1\r\nHost: a\r\n\r\n", "id: ").text, HasSubstr("retry: 1000"));
  auto wait = "GET /api/overwatch/tasks/" + create() + "?wait=0.01 HTTP/1.1\r\nHost: a\r\n\r\n";
  EXPECT_THAT(say(wait, "}").text, HasSubstr("\"name\":\"n\""));
}

TEST_F(TlsTest, OldVersionsAreRefused) {
  start();
  EXPECT_TRUE(say(live_request, "\r\n\r\n", TLS1_2_VERSION).shook_hands);
  EXPECT_FALSE(say(live_request, "\r\n\r\n", TLS1_1_VERSION).shook_hands);
}

TEST_F(TlsTest, SlowHandshakesHoldUpNobody) {
  start();
  std::vector<std::unique_ptr<raw_client>> slow;
  for (uint32_t i = 0; i < 4 * options.threads; ++i) {
    slow.push_back(std::make_unique<raw_client>(server->port()));
    slow.back()->send("\x16\x03\x01");
  }
  EXPECT_THAT(say(live_request, "\r\n\r\n").text, HasSubstr("200 OK"));
}

TEST_F(TlsTest, ANewCertificateIsServedWithoutARestart) {
  start();
  write(second.certificate, first.key); // a moment in which the files do not fit
  EXPECT_THAT(say(live_request, "\r\n\r\n").subject, HasSubstr("first"));
  write(second.certificate, second.key);
  EXPECT_TRUE(wait_until([&] { return say(live_request, "\r\n\r\n").subject.find("second") != std::string::npos; }));
}

TEST_F(TlsTest, NobodyIsAskedForAPassphrase) {
  // Who is asked, and has no terminal, answers from here.
  int answer[2];
  ASSERT_EQ(::pipe(answer), 0);
  ASSERT_EQ(::write(answer[1], "secret\n", 7), 7);
  auto own_input = ::dup(STDIN_FILENO);
  ::dup2(answer[0], STDIN_FILENO);
  std::unique_ptr<BIO, decltype(&BIO_free)> plain{BIO_new_mem_buf(first.key.data(), -1), BIO_free};
  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key{
    PEM_read_bio_PrivateKey(plain.get(), nullptr, nullptr, nullptr), EVP_PKEY_free};
  std::unique_ptr<BIO, decltype(&BIO_free)> locked{BIO_new_file(options.key.c_str(), "w"), BIO_free};
  char phrase[] = "secret";
  PEM_write_bio_PKCS8PrivateKey(locked.get(), key.get(), EVP_aes_256_cbc(), phrase, 6, nullptr, nullptr);
  locked.reset();
  auto result = http_server::start(system, gateway, options);
  ::dup2(own_input, STDIN_FILENO);
  for (auto fd : {answer[0], answer[1], own_input})
    ::close(fd);
  ASSERT_FALSE(result);
  EXPECT_THAT(describe(result.error()).message, HasSubstr("http.key"));
}

TEST_F(TlsTest, AWrongFileIsNamed) {
  options.key = options.certificate;
  auto result = http_server::start(system, gateway, options);
  ASSERT_FALSE(result);
  EXPECT_EQ(describe(result.error()).code, ec::invalid);
  EXPECT_THAT(describe(result.error()).message, HasSubstr("http.key"));
}
