#include "runtime/vehicles/protocol/session.hpp"

#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/protocol/session_conversation.hpp"

#include <algorithm>
#include <string_view>

namespace overwatch::vehicles {

namespace {

constexpr std::string_view hex_digits = "0123456789ABCDEF";

bool is_hexadecimal(std::string_view x) { return x.find_first_not_of(hex_digits) == std::string_view::npos; }

template <size_t Size>
bool is_among(std::string_view x, const std::string_view (&all)[Size]) {
  return std::find(std::begin(all), std::end(all), x) != std::end(all);
}

/// Commands that ask the adapter, or set up how it shows and waits. Not there, because afterwards a question that reads
/// can be a message that clears: raw frames (`CAF0`, the protocols A to C), other addresses within a frame (`CEA`),
/// flow control and wake-up messages of one's own (`FCSD`, `WM`); and what stays in the adapter for ever (`PP`, `@3`,
/// `SD`).
constexpr std::string_view harmless_commands[] = {
  "@1", "@2", "AL", "AR", "AT0", "AT1", "AT2", "BD", "CAF1", "CFC0", "CFC1", "CRA", "CS",
  "D",  "D0", "D1", "DP", "DPN", "E0",  "E1",  "H0", "H1",   "I",    "IGN",  "KW",  "L0",
  "L1", "M0", "NL", "PC", "PPS", "RD",  "RV",  "S0", "S1",   "SS",   "WS",   "Z"};

/// Of the OBDLink: `STI` names it, `STVR` measures the voltage.
constexpr std::string_view harmless_st_commands[] = {"STI",  "STIX", "STDI",  "STDIX", "STMFR",
                                                     "STSN", "STPR", "STPRS", "STVR"};

/// Whom questions go to: control units only where diagnosis has its addresses, so that no other message is forged.
bool is_harmless_header(std::string_view x) {
  if (!is_hexadecimal(x))
    return false;
  if (x.size() == 3)
    return x[0] == '7';
  constexpr std::string_view buses[] = {"DB", "DA", "68", "6C", "C0", "C1", "C2", "80", "81", "82"};
  return x.size() == 6 && is_among(x.substr(0, 2), buses) && x.substr(4) == "F1";
}

bool is_harmless_command(std::string_view x) {
  if (is_among(x, harmless_commands))
    return true;
  const auto rest = [&](std::string_view name) {
    return x.starts_with(name) ? x.substr(name.size()) : std::string_view{};
  };
  if (const auto header = rest("SH"); !header.empty())
    return is_harmless_header(header);
  if (const auto time = rest("ST"); !time.empty())
    return time.size() == 2 && is_hexadecimal(time);
  if (const auto filter = rest("CRA"); !filter.empty())
    return (filter.size() == 3 || filter.size() == 8) && is_hexadecimal(filter);
  for (const auto* name : {"SP", "TP"}) {
    if (auto protocol = rest(name); !protocol.empty()) {
      protocol.remove_prefix(protocol.size() == 2 && (protocol[0] == 'A' || protocol[0] == '0') ? 1 : 0);
      return protocol.size() == 1 && protocol[0] >= '0' && protocol[0] <= '9';
    }
  }
  return false;
}

/// For the adapter, not for the vehicle: `ATRV`, `at rv`, `STI`.
bool is_command(std::string_view line) {
  const auto first = line.find_first_not_of(' ');
  const auto second = line.find_first_not_of(' ', first + 1);
  return second != std::string_view::npos && (line[second] == 'T' || line[second] == 't');
}

} // namespace

bool is_harmless(const std::string& line) {
  std::string plain;
  for (const char c : line) {
    if (c == ' ')
      continue; // so does the adapter
    if (c >= 'a' && c <= 'z')
      plain += static_cast<char>(c - 'a' + 'A');
    else if ((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '@')
      plain += c;
    else
      return false;
  }
  if (plain.starts_with("AT"))
    return is_harmless_command(std::string_view{plain}.substr(2));
  if (plain.starts_with("ST"))
    return is_among(plain, harmless_st_commands);
  constexpr size_t most = 15; // seven bytes, and a digit for how many answers are expected
  const auto service = read_hex(std::string_view{plain}.substr(0, 2));
  return plain.size() <= most && is_hexadecimal(plain) && service && only_reads(*service);
}

session_outcome session::raw(const std::vector<std::string>& lines) {
  for (const auto& line : lines) {
    if (!is_harmless(line)) {
      return {connection::connected,
              "`" + line +
                "` was not sent: it may change the vehicle or the adapter; use read-only commands such as `ATRV` or "
                "`010C`, and clear trouble codes with `overwatch vehicles clear`",
              {}};
    }
  }
  auto& with = *with_;
  // An adapter without a vehicle answers, too; so does one whose vehicle nobody has looked for yet.
  const auto is_missing = [&] {
    return !with.connect() && (with.state() == connection::no_adapter || with.state() == connection::stopped);
  };
  session_outcome result;
  boost::json::array answers;
  for (const auto& line : lines) {
    if (with.options().stop && with.options().stop()) {
      result.state = connection::stopped;
      result.problem = "stopped before all commands were sent";
      break;
    }
    if (!is_command(line) && is_missing())
      return {with.state(), with.problem(), {}};
    auto answer = with.adapter().raw(line);
    if (answer.empty() && is_missing())
      return {with.state(), with.problem(), {}};
    answers.emplace_back(boost::json::object{{"line", line}, {"answer", answer}});
  }
  result.result["answers"] = std::move(answers);
  return result;
}

} // namespace overwatch::vehicles
