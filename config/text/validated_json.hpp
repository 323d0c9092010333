#pragma once

#include <memory>
#include <string>
#include <utility>

/// Remembers that a text is a valid JSON object of at most `usual_json_depth` levels, so that it is validated once.
///
/// The mark belongs to the pointer's ownership, not to the text or a message. It therefore ends where the text is
/// copied, replaced, stored or sent, and no client can claim it.
namespace overwatch {

struct validated_object_owner {
  std::shared_ptr<const std::string> text;
  void operator()(const std::string*) { text.reset(); }
};

/// The same text, marked. The caller has validated it, and nobody may change it. A short one is left without the mark,
/// which would cost more than another validation.
inline std::shared_ptr<const std::string> as_validated_object(std::shared_ptr<const std::string> text) {
  constexpr size_t min_marked_bytes = 512;
  if (text->size() < min_marked_bytes)
    return text;
  const auto* const marked = text.get();
  return {marked, validated_object_owner{std::move(text)}};
}

inline bool is_validated_object(const std::shared_ptr<const std::string>& text) {
  return std::get_deleter<validated_object_owner>(text) != nullptr;
}

} // namespace overwatch
