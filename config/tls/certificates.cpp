#include "config/tls/certificates.hpp"

#include "config/fs/private_files.hpp"
#include "config/tls/openssl_ptr.hpp"
#include "config/text/pem.hpp"
#include "config/text/text_file.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <arpa/inet.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <memory>

namespace overwatch {

namespace {

using findings = std::vector<certificate_finding>;

// A key with a passphrase must not ask for it on the terminal of whoever starts the node.
int no_passphrase(char*, int, int, void*) { return -1; }

bio_ptr open_file(const std::string& file, const std::string& path, findings& result) {
  errno = 0;
  bio_ptr in{BIO_new_file(path.c_str(), "r")};
  const int error = errno == 0 ? EIO : errno;
  if (!in)
    result.push_back({file, (file == "key" ? quoted_secret_path(path) : '"' + path + '"') +
                              " cannot be read: " + std::strerror(error)});
  return in;
}

// `missing` says what could not be read; empty: the first block was read, so a damaged later one is only a warning.
void check_pem(const std::string& file, const std::string& path, const std::string& missing, findings& result) {
  const auto cause = pem_file_error(path);
  if (!missing.empty())
    result.push_back({file, '"' + path + "\" " + missing + (cause.empty() ? "" : ": it " + cause)});
  else if (!cause.empty())
    result.push_back({file, '"' + path + "\" " + cause, false});
}

using certificate_list = std::vector<certificate_ptr>;

certificate_list read_certificates(const std::string& file, const std::string& path, findings& result) {
  certificate_list all;
  auto in = open_file(file, path, result);
  if (!in)
    return all;
  while (certificate_ptr x{PEM_read_bio_X509(in.get(), nullptr, no_passphrase, nullptr)})
    all.push_back(std::move(x));
  ERR_clear_error(); // the end of the file
  check_pem(file, path, all.empty() ? "contains no PEM certificate" : "", result);
  return all;
}

certificate_ptr read_certificate(const std::string& file, const std::string& path, findings& result) {
  auto all = read_certificates(file, path, result);
  return all.empty() ? nullptr : std::move(all.front());
}

key_ptr read_key(const std::string& path, findings& result) {
  auto in = open_file("key", path, result);
  if (!in)
    return nullptr;
  key_ptr x{PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, nullptr)};
  check_pem("key", path, x ? "" : "contains no PEM private key without a passphrase", result);
  struct stat status {};
  if (::stat(path.c_str(), &status) == 0 && !is_private_file(status))
    result.push_back({"key", "\"" + path + "\" is accessible to other users: run chmod 600 on it", false});
  return x;
}

std::string time_text(const ASN1_TIME* time) {
  bio_ptr out{BIO_new(BIO_s_mem())};
  ASN1_TIME_print(out.get(), time);
  char* text = nullptr;
  auto size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<size_t>(size)};
}

void check_time(const std::string& file, const std::string& what, X509* x, std::chrono::system_clock::time_point now,
                findings& result) {
  auto at = std::chrono::system_clock::to_time_t(now);
  auto soon = std::chrono::system_clock::to_time_t(now + certificate_notice);
  const auto* end = X509_get0_notAfter(x);
  if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(x), at) > 0)
    result.push_back({file, what + " is not valid before " + time_text(X509_get0_notBefore(x))});
  if (ASN1_TIME_cmp_time_t(end, at) <= 0)
    result.push_back({file, what + " expired on " + time_text(end) + ": issue a new one"});
  else if (ASN1_TIME_cmp_time_t(end, soon) <= 0)
    result.push_back({file, what + " expires on " + time_text(end) + ": issue a new one", false});
}

struct certificate_chain {
  std::vector<X509*> links; // from the first of `own` upwards, as far as issuers were found; owned by the two lists
  std::string problem;      // why it does not end at a trusted root
};

// As a peer builds it: the rest of `own` are untrusted intermediates. Without `now`, validity periods are ignored.
certificate_chain build_chain(const certificate_list& own, const certificate_list& cas, std::optional<time_t> now) {
  const std::unique_ptr<X509_STORE, openssl_free> trusted{X509_STORE_new()};
  const std::unique_ptr<STACK_OF(X509), void (*)(STACK_OF(X509)*)> untrusted{
    sk_X509_new_null(), [](STACK_OF(X509) * x) { sk_X509_free(x); }};
  const std::unique_ptr<X509_STORE_CTX, openssl_free> context{X509_STORE_CTX_new()};
  for (const auto& x : cas)
    X509_STORE_add_cert(trusted.get(), x.get());
  for (const auto& x : own)
    sk_X509_push(untrusted.get(), x.get());
  X509_STORE_CTX_init(context.get(), trusted.get(), own.front().get(), untrusted.get());
  if (now)
    X509_STORE_CTX_set_time(context.get(), 0, *now);
  else
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_NO_CHECK_TIME);
  certificate_chain result;
  if (X509_verify_cert(context.get()) != 1)
    result.problem = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()));
  if (X509_STORE_CTX_get_error(context.get()) == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT)
    result.problem += "; add the root CA to that file";
  const auto* links = X509_STORE_CTX_get0_chain(context.get());
  for (int i = 0; i < sk_X509_num(links); ++i)
    result.links.push_back(sk_X509_value(links, i));
  ERR_clear_error();
  return result;
}

// A file may have an expired CA beside its successor. Times are evaluated separately, with a better message.
certificate_chain best_chain(const certificate_list& own, const certificate_list& cas,
                             std::chrono::system_clock::time_point now) {
  auto valid = build_chain(own, cas, std::chrono::system_clock::to_time_t(now));
  return valid.problem.empty() ? valid : build_chain(own, cas, std::nullopt);
}

bool is_listed(const X509* x, const certificate_list& list) {
  return std::any_of(list.begin(), list.end(), [x](const auto& one) { return one.get() == x; });
}

std::string subject_name_of(const X509* x) {
  std::array<char, 128> name{};
  X509_NAME_get_text_by_NID(X509_get_subject_name(x), NID_commonName, name.data(), int{name.size()});
  std::replace_if(
    name.begin(), name.end(), [](char c) { return static_cast<unsigned char>(c) > '~'; }, '?');
  return name.data();
}

std::string address_text(const ASN1_OCTET_STRING* bytes) {
  const auto size = ASN1_STRING_length(bytes);
  char text[INET6_ADDRSTRLEN] = {};
  if (size == sizeof(in_addr) || size == sizeof(in6_addr))
    ::inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, ASN1_STRING_get0_data(bytes), text, sizeof(text));
  return text;
}

std::vector<std::string> hosts_of(const X509* x) {
  std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> names{
    static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(x, NID_subject_alt_name, nullptr, nullptr)), GENERAL_NAMES_free};
  std::vector<std::string> result;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS)
      result.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                          static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
    else if (name->type == GEN_IPADD)
      result.push_back(address_text(name->d.iPAddress));
  }
  return result;
}

} // namespace

std::optional<certificate_content> read_certificate_content(const std::string& path) {
  findings ignored;
  const auto x = read_certificate("certificate", path, ignored);
  std::tm end{};
  if (!x || ASN1_TIME_to_tm(X509_get0_notAfter(x.get()), &end) != 1)
    return std::nullopt;
  return certificate_content{hosts_of(x.get()), std::chrono::system_clock::from_time_t(::timegm(&end))};
}

bool is_certificate_for(const std::string& path, const std::string& host) {
  findings ignored;
  const auto x = read_certificate("certificate", path, ignored);
  return x && (X509_check_host(x.get(), host.c_str(), host.size(), 0, nullptr) == 1 ||
               X509_check_ip_asc(x.get(), host.c_str(), 0) == 1);
}

std::vector<certificate_finding> check_certificates(const certificate_files& files,
                                                    std::chrono::system_clock::time_point now) {
  findings result;
  const auto own = read_certificates("certificate", files.certificate, result);
  const auto key = read_key(files.key, result);
  const auto cas = files.ca.empty() ? certificate_list{} : read_certificates("ca", files.ca, result);
  if (own.empty())
    return result;
  check_time("certificate", '"' + files.certificate + '"', own.front().get(), now, result);
  if (key && X509_check_private_key(own.front().get(), key.get()) != 1)
    result.push_back({"key", "\"" + files.key + "\" is not the private key of \"" + files.certificate + "\""});
  if (cas.empty())
    return result;
  const auto chain = best_chain(own, cas, now);
  for (size_t i = 1; i < chain.links.size(); ++i) {
    auto* x = chain.links[i];
    const auto is_own = is_listed(x, own);
    const auto name = is_own || cas.size() > 1 ? "the CA \"" + subject_name_of(x) + "\" in " : std::string{};
    check_time(is_own ? "certificate" : "ca", name + '"' + (is_own ? files.certificate : files.ca) + '"', x, now,
               result);
  }
  if (!chain.problem.empty())
    result.push_back(
      {"certificate", "\"" + files.certificate + "\" was not issued by \"" + files.ca + "\": " + chain.problem});
  return result;
}

std::string why_not_loadable(const certificate_files& files) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  ERR_clear_error(); // OpenSSL reads the queue to recognize the end of a chain
  if (!context)
    return "OpenSSL cannot create a context";
  SSL_CTX_set_default_passwd_cb(context.get(), no_passphrase);
  std::string problem;
  if (SSL_CTX_use_certificate_chain_file(context.get(), files.certificate.c_str()) != 1)
    problem = "the certificate \"" + files.certificate + "\" cannot be loaded";
  else if (SSL_CTX_use_PrivateKey_file(context.get(), files.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
           SSL_CTX_check_private_key(context.get()) != 1)
    problem = "the private key " + quoted_secret_path(files.key) +
              " cannot be loaded, or does not belong to the certificate \"" + files.certificate + '"';
  else if (!files.ca.empty() && SSL_CTX_load_verify_locations(context.get(), files.ca.c_str(), nullptr) != 1)
    problem = "the CA \"" + files.ca + "\" cannot be loaded";
  ERR_clear_error();
  return problem;
}

std::optional<chain_expiry> first_expiry(const certificate_files& files, std::chrono::system_clock::time_point now) {
  findings ignored;
  const auto own = read_certificates("certificate", files.certificate, ignored);
  const auto key = read_key(files.key, ignored);
  const auto cas = files.ca.empty() ? certificate_list{} : read_certificates("ca", files.ca, ignored);
  const auto is_usable =
    !own.empty() && key && cas.empty() == files.ca.empty() && X509_check_private_key(own.front().get(), key.get()) == 1;
  ERR_clear_error();
  if (!is_usable)
    return std::nullopt;
  std::optional<chain_expiry> result;
  for (const auto* x : best_chain(own, cas, now).links) {
    std::tm parts{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(x), &parts) != 1)
      continue;
    // A certificate without an end has the year 9999, which the system clock cannot represent.
    const auto latest = std::chrono::system_clock::to_time_t(std::chrono::system_clock::time_point::max());
    const auto end = std::chrono::system_clock::from_time_t(std::min(::timegm(&parts), latest));
    if (!result || end < result->end)
      result = {end, subject_name_of(x), is_listed(x, own) ? files.certificate : files.ca};
  }
  return result;
}

} // namespace overwatch
