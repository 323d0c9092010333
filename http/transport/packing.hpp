#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Bodies that are packed (`Content-Encoding`): unpacks those of clients, and packs ours.
namespace overwatch::http {

enum class packing : uint8_t { none, gzip, deflate, zstd };

/// What is accepted, for the header Accept-Encoding.
inline constexpr std::string_view known_packings = "gzip, deflate, zstd";

/// What a Content-Encoding says; nothing when it is not known here, or several stand in it.
std::optional<packing> packing_of(std::string_view content_encoding);

/// The decompressed size in bytes, counted without storing the output. Stops with some larger number once `limit` is
/// exceeded. Nothing if `packed` is malformed or incomplete.
std::optional<size_t> unpacked_size(packing how, std::string_view packed, size_t limit);

/// Decompresses data whose `unpacked_size` is `size`.
std::string unpack(packing how, std::string_view packed, size_t size);

/// As gzip, as small as that gets: for what is packed once and sent often.
std::string pack(std::string_view text);

} // namespace overwatch::http
