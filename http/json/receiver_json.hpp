#pragma once

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/receiver.hpp"

#include <cstdint>
#include <string>

/// Receivers as JSON.
namespace overwatch::http {

/// Reads `kind`, `options` and `paused`. No error quotes a value, because any of them may be a secret.
void read_receiver(const json::value& body, put_receiver_request& out, error_list& errors);

enum class shown_receiver_part : uint8_t { routing, all_options };

/// Adds the members of a receiver. Without `is_known`, the leader has not reported on it.
void add_receiver(object_writer& json, const receiver_record& x, shown_receiver_part part, bool is_known = true);

/// The kinds and options of managed receivers, from which clients build their forms.
std::string receiver_options_json();

/// The settings in which the servers' configurations differ, without their values.
std::string receiver_differences_json(const receiver_files_reply& x);

} // namespace overwatch::http
