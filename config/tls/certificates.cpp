#include "config/tls/certificates.hpp"

#include "config/tls/openssl_ptr.hpp"
#include "config/text/pem.hpp"
#include "config/text/text_file.hpp"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <arpa/inet.h>
#include <sys/stat.h>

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

certificate_ptr read_certificate(const std::string& file, const std::string& path, findings& result) {
  auto in = open_file(file, path, result);
  if (!in)
    return nullptr;
  certificate_ptr x{PEM_read_bio_X509(in.get(), nullptr, no_passphrase, nullptr)};
  check_pem(file, path, x ? "" : "contains no PEM certificate", result);
  return x;
}

key_ptr read_key(const std::string& path, findings& result) {
  auto in = open_file("key", path, result);
  if (!in)
    return nullptr;
  key_ptr x{PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, nullptr)};
  check_pem("key", path, x ? "" : "contains no PEM private key without a passphrase", result);
  struct stat status {};
  if (::stat(path.c_str(), &status) == 0 && (status.st_mode & (S_IRWXG | S_IRWXO)) != 0)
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

void check_time(const std::string& file, const std::string& path, X509* x, std::chrono::system_clock::time_point now,
                findings& result) {
  auto at = std::chrono::system_clock::to_time_t(now);
  auto soon = std::chrono::system_clock::to_time_t(now + certificate_notice);
  const auto* end = X509_get0_notAfter(x);
  if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(x), at) > 0)
    result.push_back({file, "\"" + path + "\" is not valid before " + time_text(X509_get0_notBefore(x))});
  if (ASN1_TIME_cmp_time_t(end, at) <= 0)
    result.push_back({file, "\"" + path + "\" expired on " + time_text(end) + ": issue a new one"});
  else if (ASN1_TIME_cmp_time_t(end, soon) <= 0)
    result.push_back({file, "\"" + path + "\" expires on " + time_text(end) + ": issue a new one", false});
}

// Time is judged by itself, with a better sentence.
std::string why_not_issued(X509* certificate, X509* ca) {
  std::unique_ptr<X509_STORE, openssl_free> trusted{X509_STORE_new()};
  std::unique_ptr<X509_STORE_CTX, openssl_free> context{X509_STORE_CTX_new()};
  X509_STORE_add_cert(trusted.get(), ca);
  X509_STORE_set_flags(trusted.get(), X509_V_FLAG_NO_CHECK_TIME);
  X509_STORE_CTX_init(context.get(), trusted.get(), certificate, nullptr);
  if (X509_verify_cert(context.get()) == 1)
    return {};
  return X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()));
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
  auto certificate = read_certificate("certificate", files.certificate, result);
  auto key = read_key(files.key, result);
  auto ca = files.ca.empty() ? nullptr : read_certificate("ca", files.ca, result);
  if (certificate)
    check_time("certificate", files.certificate, certificate.get(), now, result);
  if (ca)
    check_time("ca", files.ca, ca.get(), now, result);
  if (certificate && key && X509_check_private_key(certificate.get(), key.get()) != 1)
    result.push_back({"key", "\"" + files.key + "\" is not the private key of \"" + files.certificate + "\""});
  if (certificate && ca)
    if (auto why = why_not_issued(certificate.get(), ca.get()); !why.empty())
      result.push_back({"certificate", "\"" + files.certificate + "\" was not issued by \"" + files.ca + "\": " + why});
  return result;
}

} // namespace overwatch
