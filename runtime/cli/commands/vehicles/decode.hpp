#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include <iosfwd>

namespace overwatch::cli {

/// What an answer of a vehicle means: {"cmd": "010C", "hex": "410C1AF8"} is {"value": 1726, "unit": "rpm", "name":
/// "engine_rpm"}, {"dtc": "0301"} is {"code": "P0301", "description": "..."}. Null: nobody knows, or nothing was
/// measured. An answer with several readings has them all in "readings", too. `hex` is as adapters show it: with or
/// without blanks, headers, line ends and prompt. What cannot be read is {"error": "..."}.
boost::json::object decode_entry(const boost::json::value& entry);

/// Writes what each line of `in` means as a line of its own, as soon as it is read. Blank lines, comments (`#`, `//`)
/// and fences of a copied text are passed over; one array with all entries will do, too. A line that cannot be read is
/// {"line": 3, "error": "..."}, and the rest goes on. Returns how many there were. Text that is not UTF-8 throws
/// `command_failure`, whose message starts with `name`.
size_t decode_lines(std::istream& in, const std::string& name, std::ostream& out);

} // namespace overwatch::cli
