#include "runtime/monitoring/monitors/dns_query.hpp"

// Debian 12 has only the interface that later versions of c-ares deprecate.
#define CARES_NO_DEPRECATED
#include <ares.h>
#include <arpa/inet.h>
#include <poll.h>

#include "config/text/digits.hpp"
#include "runtime/handlers/output_lines.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string_view>

namespace overwatch::monitors {

namespace {

constexpr int dns_class_internet = 1;
constexpr int dns_tries = 2; // per server; the second waits twice as long

enum class record_type : uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  ptr = 12,
  mx = 15,
  txt = 16,
  aaaa = 28,
  srv = 33,
  caa = 257
};

std::vector<record_type> record_types_of(const std::string& name) {
  static const std::map<std::string, record_type> all{
    {"A", record_type::a},     {"AAAA", record_type::aaaa}, {"CAA", record_type::caa}, {"CNAME", record_type::cname},
    {"MX", record_type::mx},   {"NS", record_type::ns},     {"PTR", record_type::ptr}, {"SOA", record_type::soa},
    {"SRV", record_type::srv}, {"TXT", record_type::txt}};
  return name.empty() ? std::vector{record_type::a, record_type::aaaa} : std::vector{all.at(name)};
}

/// Reads the fields of a response (RFC 1035, section 4.1). After a field that does not fit, all are empty.
class dns_reader {
public:
  explicit dns_reader(std::string_view message) : message_{message} {}

  bool ok() const { return ok_; }
  size_t position() const { return at_; }

  std::string_view bytes(size_t count) {
    ok_ = ok_ && count <= message_.size() - at_;
    return ok_ ? message_.substr(std::exchange(at_, at_ + count), count) : std::string_view{};
  }

  uint32_t number(size_t size) {
    uint32_t result = 0;
    for (const auto byte : bytes(size))
      result = result << 8U | static_cast<unsigned char>(byte);
    return result;
  }

  std::string name() {
    const auto* first = reinterpret_cast<const unsigned char*>(message_.data());
    char* text = nullptr;
    long size = 0;
    ok_ = ok_ && ares_expand_name(first + at_, first, static_cast<int>(message_.size()), &text, &size) == ARES_SUCCESS;
    if (!ok_)
      return {};
    const std::unique_ptr<char, void (*)(void*)> owned{text, ares_free_string};
    bytes(static_cast<size_t>(size));
    return text;
  }

private:
  std::string_view message_;
  size_t at_ = 0;
  bool ok_ = true;
};

// As in a zone file, without quotes and final dots. The strings of a TXT record are joined.
std::string read_record_text(dns_reader& in, record_type type, size_t size) {
  const auto end = in.position() + size;
  std::string result;
  auto add_numbers = [&](int count, size_t bytes) {
    while (count-- > 0)
      result += std::to_string(in.number(bytes)) + ' ';
  };
  switch (type) {
  case record_type::a:
  case record_type::aaaa: {
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (const auto bytes = in.bytes(type == record_type::a ? sizeof(in_addr) : sizeof(in6_addr)); in.ok())
      ::inet_ntop(type == record_type::a ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
    return text.data();
  }
  case record_type::txt:
    while (in.ok() && in.position() < end)
      result += in.bytes(in.number(1));
    return result;
  case record_type::caa:
    add_numbers(1, 1);
    result.append(in.bytes(in.number(1))).append(" ");
    return result.append(in.bytes(end - in.position()));
  case record_type::soa:
    result = in.name() + ' ';
    result += in.name() + ' ';
    add_numbers(5, 4);
    result.pop_back();
    return result;
  case record_type::mx:
  case record_type::srv:
    add_numbers(type == record_type::mx ? 1 : 3, 2);
    break;
  case record_type::ns:
  case record_type::cname:
  case record_type::ptr:
    break;
  }
  return result + in.name();
}

struct pending_query {
  record_type type;
  std::optional<int> status; // of c-ares; none: there is no response yet
  std::vector<std::string> records;
};

bool read_dns_records(std::string_view message, pending_query& out) {
  dns_reader in{message};
  in.bytes(4); // id and flags
  auto questions = in.number(2);
  auto answers = in.number(2);
  in.bytes(4); // the counts of the other sections
  for (; questions > 0 && in.ok(); --questions) {
    in.name();
    in.bytes(4); // type and class
  }
  for (; answers > 0 && in.ok(); --answers) {
    in.name();
    const auto type = in.number(2);
    in.bytes(6); // class and time to live
    const auto size = in.number(2);
    auto data = in;
    in.bytes(size);
    if (!in.ok() || type != static_cast<uint32_t>(out.type))
      continue; // such as the CNAME that leads to the records
    const auto text = read_record_text(data, out.type, size);
    if (!data.ok() || data.position() != in.position())
      return false;
    out.records.push_back(valid_utf8(text, text.size()));
  }
  return in.ok();
}

void take_dns_response(void* query, int status, int, unsigned char* message, int size) {
  auto& x = *static_cast<pending_query*>(query);
  if (status == ARES_SUCCESS && !read_dns_records({reinterpret_cast<char*>(message), static_cast<size_t>(size)}, x))
    status = ARES_EBADRESP;
  x.status = status == ARES_SUCCESS && x.records.empty() ? ARES_ENODATA : status;
}

using dns_channel = std::unique_ptr<std::remove_pointer_t<ares_channel>, void (*)(ares_channel)>;

int open_dns_channel(const dns_question& x, milliseconds limit, dns_channel& out) {
  static const auto initialized = ares_library_init(ARES_LIB_INIT_ALL);
  ares_options options{};
  options.flags = ARES_FLAG_NOALIASES | (x.server ? ARES_FLAG_NOCHECKRESP : 0); // report that server's own error
  options.timeout = static_cast<int>(std::max<int64_t>(limit.count() / 3, 1));
  options.tries = dns_tries;
  ares_channel channel = nullptr;
  const auto status = initialized != ARES_SUCCESS
                        ? initialized
                        : ares_init_options(&channel, &options, ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES);
  if (status != ARES_SUCCESS)
    return status;
  out.reset(channel);
  if (!x.server)
    return status;
  ares_addr_port_node server{};
  server.family = !x.server->address.contains(':') ? AF_INET : AF_INET6;
  ::inet_pton(server.family, x.server->address.c_str(), &server.addr);
  server.udp_port = server.tcp_port = x.server->port;
  return ares_set_servers_ports(channel, &server);
}

void process_dns_sockets(ares_channel channel, milliseconds limit) {
  std::array<ares_socket_t, ARES_GETSOCK_MAXNUM> sockets{};
  const auto wanted = static_cast<unsigned>(ares_getsock(channel, sockets.data(), ARES_GETSOCK_MAXNUM));
  std::vector<pollfd> waits;
  for (size_t i = 0; i < sockets.size(); ++i) {
    const auto reads = (wanted >> i & 1U) != 0;
    const auto writes = (wanted >> (i + sockets.size()) & 1U) != 0;
    if (reads || writes)
      waits.push_back({sockets[i], static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0)), 0});
  }
  if (timeval next{}; ares_timeout(channel, nullptr, &next) != nullptr)
    limit = std::min(limit, milliseconds{next.tv_sec * 1'000 + next.tv_usec / 1'000 + 1});
  if (::poll(waits.data(), waits.size(), static_cast<int>(limit.count())) <= 0)
    ares_process_fd(channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD); // for its timeouts
  for (const auto& x : waits)
    if (x.revents != 0)
      ares_process_fd(channel, (x.revents & ~POLLOUT) != 0 ? x.fd : ARES_SOCKET_BAD,
                      (x.revents & POLLOUT) != 0 ? x.fd : ARES_SOCKET_BAD);
}

std::string dns_problem(int status, const dns_question& x, milliseconds limit) {
  if (status == ARES_ENOTFOUND)
    return "the name does not exist (NXDOMAIN)";
  if (status == ARES_ENODATA)
    return "the name has no " + (x.record.empty() ? "A or AAAA" : x.record) + " record";
  if (status == ARES_ETIMEOUT)
    return "no DNS response within " + std::to_string(limit.count()) + " ms";
  return ares_strerror(status);
}

} // namespace

std::optional<dns_server> parse_dns_server(const std::string& text) {
  if (auto address = plain_address(text); !address.empty())
    return dns_server{std::move(address)};
  const auto colon = text.rfind(':');
  if (colon == std::string::npos || colon < 2)
    return std::nullopt;
  const auto has_brackets = text.front() == '[' && text[colon - 1] == ']';
  dns_server result{plain_address(has_brackets ? text.substr(1, colon - 2) : text.substr(0, colon))};
  result.port = strings::parse_number<uint16_t>(text.substr(colon + 1)).value_or(0);
  if (result.address.empty() || result.port == 0)
    return std::nullopt;
  return result;
}

dns_answer query_dns(const dns_question& x, milliseconds limit) {
  std::vector<pending_query> queries; // outlives the channel, whose end calls their callbacks
  for (const auto type : record_types_of(x.record))
    queries.push_back({type, std::nullopt, {}});
  dns_answer result;
  dns_channel channel{nullptr, ares_destroy};
  if (const auto status = open_dns_channel(x, limit, channel); status != ARES_SUCCESS) {
    result.problem = std::string{"cannot set up the DNS client: "} + ares_strerror(status);
    return result;
  }
  const auto began = std::chrono::steady_clock::now();
  const auto send = !x.name.contains('.') ? ares_search : ares_query;
  for (auto& query : queries)
    send(channel.get(), x.name.c_str(), dns_class_internet, static_cast<int>(query.type), take_dns_response, &query);
  auto left = [&] { return std::chrono::ceil<milliseconds>(began + limit - std::chrono::steady_clock::now()); };
  while (std::ranges::any_of(queries, [](const auto& query) { return !query.status; }) && left() > milliseconds{0})
    process_dns_sockets(channel.get(), std::max(left(), milliseconds{0}));
  result.latency_ms = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  int failure = ARES_ENODATA;
  for (const auto& query : queries)
    if (query.status == ARES_SUCCESS)
      result.addresses.insert(result.addresses.end(), query.records.begin(), query.records.end());
    else if (failure == ARES_ENODATA)
      failure = query.status.value_or(ARES_ETIMEOUT);
  std::ranges::sort(result.addresses);
  if (result.addresses.empty())
    result.problem = dns_problem(failure, x, limit);
  return result;
}

} // namespace overwatch::monitors
