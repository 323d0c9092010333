#include "actors/state/search/outline_block.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/values/keys.hpp"
#include "messages/codec.hpp"

#include <cstring>

namespace overwatch {

namespace {

constexpr size_t id_bytes = 16;

// Faster than that of the standard library, which stops at each place with the first letter.
size_t find_part(std::string_view text, std::string_view part, size_t from) {
  if (text.empty() || part.empty()) // an empty view may have a null pointer, which `memmem` does not accept
    return text.find(part, from);
  const auto* place = memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return place ? static_cast<size_t>(static_cast<const char*>(place) - text.data()) : std::string_view::npos;
}

} // namespace

void outline_block::add(const task_id& id, std::string_view outline) {
  keys::append_id(ids_, id);
  texts_ += outline;
  texts_.push_back('\0');
}

std::string outline_block::encode() const {
  std::string value;
  value.reserve(bytes() + 8);
  encoder{value}.put_size(ids_.size());
  value += ids_;
  value += texts_;
  return value;
}

outline_view::outline_view(std::string_view value) {
  decoder f{value};
  auto size = f.get_size();
  invariant(f.ok() && size <= f.rest().size() && size % id_bytes == 0, "stored outlines are readable");
  ids_ = f.rest().substr(0, size);
  texts_ = f.rest().substr(size);
}

size_t outline_view::size() const { return ids_.size() / id_bytes; }

task_id outline_view::id_at(size_t index) const { return keys::read_id(ids_.substr(index * id_bytes)); }

void outline_view::each(const std::function<void(const task_id&, std::string_view)>& use) const {
  size_t from = 0;
  for (size_t i = 0; i < size(); ++i) {
    auto end = texts_.find('\0', from);
    use(id_at(i), texts_.substr(from, end - from));
    from = end + 1;
  }
}

// Jumps from one place with the certain part to the next; most outlines are only passed.
void outline_view::find(const outline_pattern& wanted, const std::function<void(const task_id&)>& use) const {
  auto part = wanted.certain_part();
  size_t from = 0;
  for (size_t i = 0; i < size(); ++i) {
    auto place = find_part(texts_, part, from);
    if (place == std::string_view::npos)
      return;
    auto end = texts_.find('\0', from);
    for (; end < place; end = texts_.find('\0', from), ++i)
      from = end + 1;
    if (wanted.fits(texts_.substr(from, end - from)))
      use(id_at(i));
    from = end + 1;
  }
}

} // namespace overwatch
