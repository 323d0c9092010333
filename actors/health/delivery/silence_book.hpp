#pragma once

#include "actors/automation/time_zone.hpp"
#include "messages/alert.hpp"

#include <caf/expected.hpp>

#include <map>
#include <optional>

namespace overwatch {

/// Which alerts are not spoken of, and when. Without actors, clock and I/O.
class silence_book {
public:
  /// The silence as it is to be stored. Errors name the field.
  caf::expected<silence_record> check(const put_silence_request& x, timestamp now) const;

  void set(const std::string& name, silence what);
  bool remove(const std::string& name) { return silences_.erase(name) > 0; }

  std::optional<silence_record> find(const std::string& name, timestamp now) const;
  std::vector<silence_record> list(timestamp now) const;
  template <class Function>
  void for_each(Function f) const {
    for (const auto& [name, x] : silences_)
      f(x.what);
  }
  size_t size() const { return silences_.size(); }

  /// The name of one that covers the alert now; none: it is spoken of.
  std::optional<std::string> covering(const alert_record& x, timestamp now) const;

  /// Those that ended so long ago that nobody asks for them.
  std::vector<std::string> old_ones(timestamp now) const;

private:
  struct entry {
    silence what;
    std::optional<time_zone> zone; ///< of hours
  };
  static bool is_active(const entry& x, timestamp now);

  std::map<std::string, entry> silences_;
};

inline constexpr auto keep_silences = std::chrono::hours{24 * 7}; ///< after they ended

} // namespace overwatch
