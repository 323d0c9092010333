#include "runtime/monitoring/series/point_codec.hpp"

#include "runtime/monitoring/series/entropy_coder.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <memory>

namespace overwatch {

namespace {

// A value as a whole number that grows with it: sign, exponent and the first 14 bits of the fraction.
constexpr int kept_bits = 14;
constexpr int dropped_bits = 52 - kept_bits;

int64_t code_of(double value) {
  auto size = std::abs(value);
  uint64_t bits = 0;
  std::memcpy(&bits, &size, sizeof(bits));
  auto code = static_cast<int64_t>((bits + (uint64_t{1} << (dropped_bits - 1))) >> dropped_bits);
  return value < 0 ? -code : code;
}

double value_of(int64_t code) {
  auto bits = static_cast<uint64_t>(std::abs(code)) << dropped_bits;
  double size = 0;
  std::memcpy(&size, &bits, sizeof(size));
  return code < 0 ? -size : size;
}

constexpr unsigned coarsest = 7; // two to its power buckets in one

// Buckets that became one, by number; the number keeps the sign and order of its buckets.
int32_t group_of(int32_t bucket, unsigned coarseness) {
  auto size = (std::abs(bucket) + (1 << coarseness) - 1) >> coarseness;
  return bucket < 0 ? -size : size;
}

int32_t bucket_in(int32_t group, unsigned coarseness) {
  auto size = group == 0 ? 0 : (std::abs(group) << coarseness) - ((1 << coarseness) >> 1);
  return group < 0 ? -size : size;
}

size_t size_class(uint64_t count) {
  size_t bits = 0;
  for (; count > 0 && bits < 5; count >>= 1)
    ++bits;
  return bits;
}

using groups = std::vector<distribution::bucket>;

// What is known of the numbers of a distribution, by the counts nearby: in the same place of the point before, and to
// the left.
struct spread_models {
  std::array<std::array<number_model, 6>, 6> counts;
  std::array<number_model, 6> gaps;
};

struct point_models {
  number_model slot;
  number_model count;
  number_model least;
  number_model width;
  number_model mean;
  std::unique_ptr<spread_models> spread; // made when it is needed: a metric that is read once a slot has none
};

struct point_before {
  int64_t slot = -1;
  int64_t count = 1;
  int64_t least = 0;
  groups spread;
};

uint64_t count_in(const groups& all, size_t& at, int32_t group) {
  while (at < all.size() && all[at].index < group)
    ++at;
  return at < all.size() && all[at].index == group ? all[at].count : 0;
}

groups to_groups(const std::vector<distribution::bucket>& buckets, int32_t first, int32_t last, unsigned coarseness) {
  groups result;
  for (const auto& x : buckets) {
    // The ends are rounded, so the outermost buckets can lie one beyond them.
    auto group = std::clamp(group_of(x.index, coarseness), first, last);
    if (result.empty() || result.back().index != group)
      result.push_back({group, 0});
    result.back().count += x.count;
  }
  return result;
}

void write_spread(bit_writer& out, spread_models& models, const groups& spread, const groups& before, int32_t first,
                  int32_t last) {
  size_t at = 0;
  uint64_t left = 0;
  auto next = first;
  for (const auto& x : spread) {
    models.gaps[size_class(left)].write(out, static_cast<uint64_t>(x.index - next));
    if (x.index == last)
      return; // all that remain
    if (x.index != next)
      left = 0;
    models.counts[size_class(count_in(before, at, x.index))][size_class(left)].write(out, x.count - 1);
    left = x.count;
    next = x.index + 1;
  }
}

// False when the numbers contradict each other.
bool read_spread(bit_reader& in, spread_models& models, groups& spread, const groups& before, int32_t first,
                 int32_t last, uint64_t remaining) {
  size_t at = 0;
  uint64_t left = 0;
  int64_t next = first;
  while (remaining > 0) {
    auto gap = models.gaps[size_class(left)].read(in);
    if (gap > static_cast<uint64_t>(last - next))
      return false;
    auto group = static_cast<int32_t>(next + static_cast<int64_t>(gap));
    if (group == last) {
      spread.push_back({group, remaining});
      return true;
    }
    if (gap > 0)
      left = 0;
    left = models.counts[size_class(count_in(before, at, group))][size_class(left)].read(in) + 1;
    if (left > remaining)
      return false;
    spread.push_back({group, left});
    remaining -= left;
    next = group + 1;
  }
  return true;
}

std::string encode_with(const std::vector<point>& points, unsigned coarseness) {
  bit_writer out;
  point_models models;
  point_before before;
  before.slot = points.front().slot - 1;
  for (const auto& x : points) {
    const auto& values = x.values;
    auto count = static_cast<int64_t>(values.count());
    auto least = code_of(values.min());
    auto width = code_of(values.max()) - least;
    models.slot.write(out, static_cast<uint64_t>(x.slot - before.slot - 1));
    models.count.write(out, zigzag(count - before.count));
    models.least.write(out, zigzag(least - before.least));
    before.slot = x.slot;
    before.count = count;
    before.least = least;
    if (count == 1)
      continue;
    models.width.write(out, static_cast<uint64_t>(width));
    if (width == 0)
      continue;
    models.mean.write(out, static_cast<uint64_t>(std::clamp(code_of(values.mean()) - least, int64_t{0}, width)));
    auto first = group_of(bucket_of(value_of(least)), coarseness);
    auto last = group_of(bucket_of(value_of(least + width)), coarseness);
    auto spread = to_groups(values.buckets(), first, last, coarseness);
    if (!models.spread)
      models.spread = std::make_unique<spread_models>();
    write_spread(out, *models.spread, spread, before.spread, first, last);
    before.spread = std::move(spread);
  }
  std::string result;
  append_varint(result, coarseness);
  append_varint(result, points.size());
  append_varint(result, static_cast<uint64_t>(points.front().slot));
  return result + out.finish();
}

constexpr uint64_t most_points = 1'000'000; // in one piece; what is stored has far fewer

} // namespace

void append_varint(std::string& out, uint64_t value) {
  for (; value >= 0x80; value >>= 7)
    out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

bool take_varint(std::string_view& bytes, uint64_t& value) {
  value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    auto byte = static_cast<uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7F) << shift;
    if (byte < 0x80)
      return true;
  }
  return false;
}

void merge_points(std::vector<point>& points) {
  std::stable_sort(points.begin(), points.end(), [](const point& x, const point& y) { return x.slot < y.slot; });
  size_t kept = 0;
  for (size_t i = 1; i < points.size(); ++i) {
    if (points[i].slot == points[kept].slot)
      points[kept].values.add(points[i].values);
    else if (++kept != i)
      points[kept] = std::move(points[i]);
  }
  if (!points.empty())
    points.resize(kept + 1);
}

std::string encode_points(const std::vector<point>& points, size_t limit) {
  std::string result;
  for (unsigned coarseness = 0; coarseness <= coarsest; ++coarseness) {
    result = encode_with(points, coarseness);
    if (result.size() <= limit)
      break;
  }
  return result;
}

bool decode_points(std::string_view bytes, std::vector<point>& out) {
  uint64_t coarseness = 0;
  uint64_t count = 0;
  uint64_t slot = 0;
  if (!take_varint(bytes, coarseness) || !take_varint(bytes, count) || !take_varint(bytes, slot) ||
      coarseness > coarsest || count > most_points)
    return false;
  auto level = static_cast<unsigned>(coarseness);
  bit_reader in{bytes};
  point_models models;
  point_before before;
  before.slot = static_cast<int64_t>(slot) - 1;
  for (; count > 0; --count) {
    before.slot += static_cast<int64_t>(models.slot.read(in)) + 1;
    before.count += unzigzag(models.count.read(in));
    before.least += unzigzag(models.least.read(in));
    if (before.count <= 0)
      return false;
    auto number = static_cast<uint64_t>(before.count);
    auto least = value_of(before.least);
    auto width = number == 1 ? 0 : static_cast<int64_t>(models.width.read(in));
    if (width == 0) {
      out.push_back({before.slot, distribution::of(least, least, least, {{bucket_of(least), number}})});
      continue;
    }
    auto mean = value_of(before.least + static_cast<int64_t>(models.mean.read(in)));
    auto most = value_of(before.least + width);
    if (!std::isfinite(most) || !std::isfinite(least) || !std::isfinite(mean))
      return false;
    groups spread;
    if (!models.spread)
      models.spread = std::make_unique<spread_models>();
    if (!read_spread(in, *models.spread, spread, before.spread, group_of(bucket_of(least), level),
                     group_of(bucket_of(most), level), number))
      return false;
    before.spread = spread;
    for (auto& x : spread)
      x.index = bucket_in(x.index, level);
    out.push_back({before.slot, distribution::of(least, mean, most, std::move(spread))});
  }
  return true;
}

std::optional<int64_t> first_slot_of(std::string_view bytes) {
  uint64_t coarseness = 0;
  uint64_t count = 0;
  uint64_t slot = 0;
  if (!take_varint(bytes, coarseness) || !take_varint(bytes, count) || !take_varint(bytes, slot))
    return std::nullopt;
  return static_cast<int64_t>(slot);
}

double shortened(double value) {
  constexpr int digits = 6;
  constexpr double tolerance = 1.0 / (2 << kept_bits);
  auto size = std::abs(value);
  if (size < 1e-200 || size > 1e200)
    return value;
  auto scale = digits - 1 - static_cast<int>(std::floor(std::log10(size)));
  auto power = std::pow(10.0, std::abs(scale));
  auto number = std::llround(scale < 0 ? size / power : size * power);
  auto best = number;
  for (int64_t step = 10; step <= number; step *= 10) {
    auto rounded = (number + step / 2) / step * step;
    if (static_cast<double>(std::abs(rounded - number)) > tolerance * static_cast<double>(number))
      break;
    best = rounded;
  }
  auto result = scale < 0 ? static_cast<double>(best) * power : static_cast<double>(best) / power;
  return value < 0 ? -result : result;
}

} // namespace overwatch
