#include "config/log/log_journal.hpp"

#include "config/fs/owned_fd.hpp"

#include <spdlog/sinks/base_sink.h>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <mutex>

namespace overwatch {

namespace {

constexpr std::string_view message_field = "MESSAGE=";
constexpr std::string_view priority_field = "PRIORITY=";
constexpr size_t field_name_bytes = 64; // of a field, as the journal takes it

// Of syslog(3).
char priority_of(severity level) {
  constexpr std::array<char, 5> priorities{'7', '7', '6', '4', '3'};
  return priorities[static_cast<size_t>(level)];
}

// The journal takes A-Z, 0-9 and _.
std::string field_name(std::string_view name) {
  std::string result = "OVERWATCH_";
  for (const auto c : name.substr(0, field_name_bytes - result.size()))
    result += std::isalnum(static_cast<unsigned char>(c)) != 0
                ? static_cast<char>(std::toupper(static_cast<unsigned char>(c)))
                : '_';
  return result;
}

std::string_view value_of(std::string_view entry, std::string_view field) {
  const auto begin = entry.find(field) + field.size();
  return entry.substr(begin, entry.find('\n', begin) - begin);
}

class journal_sink : public spdlog::sinks::base_sink<std::mutex> {
public:
  explicit journal_sink(const std::string& path) {
    address_.sun_family = AF_UNIX;
    path.copy(address_.sun_path, sizeof(address_.sun_path) - 1);
  }

protected:
  void sink_it_(const spdlog::details::log_msg& x) override {
    const std::string_view entry{x.payload.data(), x.payload.size()};
    // Each by its address: the journal may have been started again.
    if (::sendto(fd_.get(), entry.data(), entry.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address_),
                 sizeof(address_)) >= 0)
      return;
    const auto line =
      "<" + std::string{value_of(entry, priority_field)} + ">" + std::string{value_of(entry, message_field)} + "\n";
    std::fwrite(line.data(), 1, line.size(), stderr);
  }
  void flush_() override {}

private:
  sockaddr_un address_{};
  owned_fd fd_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
};

} // namespace

bool leads_to_journal(int descriptor, std::string_view stream) {
  struct stat found {};
  return !stream.empty() && ::fstat(descriptor, &found) == 0 &&
         stream == std::to_string(found.st_dev) + ":" + std::to_string(found.st_ino);
}

bool standard_error_leads_to_journal() {
  const auto* stream = std::getenv("JOURNAL_STREAM");
  return stream != nullptr && leads_to_journal(STDERR_FILENO, stream);
}

std::string journal_mark(severity level) {
  return standard_error_leads_to_journal() ? std::string{'<', priority_of(level), '>'} : std::string{};
}

std::shared_ptr<spdlog::sinks::sink> make_journal_sink(const std::string& socket) {
  return std::make_shared<journal_sink>(socket);
}

std::string journal_entry(const log_record& record) {
  std::string result{priority_field};
  result += priority_of(record.level);
  result += "\nSYSLOG_IDENTIFIER=overwatch\nOVERWATCH_COMPONENT=" + one_line(record.component) + '\n';
  result += std::string{message_field} + message_line(record) + '\n';
  auto budget = log_limits::fields_bytes;
  for (const auto& field : record.fields) {
    auto value = one_line(field.value);
    if (value.size() > budget)
      break;
    budget -= value.size();
    result += field_name(field.name) + '=' + value + '\n';
  }
  return result;
}

} // namespace overwatch
