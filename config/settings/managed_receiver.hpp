#pragma once

#include "config/settings/checks.hpp"
#include "config/settings/options.hpp"
#include "config/settings/settings.hpp"
#include "config/text/text_file.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// A receiver that comes from the API instead of a configuration file. It is a set of named options, which are read
/// through `receiver_options()` and validated by `check_receivers`. All functions are thread-safe and do no I/O.
namespace overwatch {

/// By option name, as `assign_text` reads them. An entry of a map has its own name, such as `header.X-Key`.
using receiver_texts = std::map<std::string, std::string>;

inline constexpr std::string_view hidden_receiver_secret = "***";

/// What a node's configuration allows managed receivers.
struct receiver_policy {
  bool enabled = true;
  std::vector<std::string> allowed_hosts{}; ///< patterns; empty: any host
  std::vector<std::string> apprise_schemes{};
  std::string secrets_dir{};
  std::set<std::string> commands{};
};

receiver_policy receiver_policy_of(const settings& values);

struct managed_receiver {
  receiver_settings values;
  std::string ca;                      ///< PEM text; empty: the system trust store
  std::vector<check_finding> findings; ///< each is named after its option, and quotes no secret

  /// The first fatal finding; null: none.
  const check_finding* error() const;
};

/// Returns the content of the file at this path.
using secret_file_reader = std::function<file_text(const std::string& path)>;

/// Reads and validates the options. Without `read`, a value `secret:NAME` is assumed to be valid.
managed_receiver read_managed_receiver(const std::string& kind, const receiver_texts& options,
                                       const receiver_policy& policy, const secret_file_reader& read = {});

/// Replaces each `***` in `options` with the stored secret. Returns an error if there is none, or if the kind or the
/// URL's origin has changed, so that a secret never reaches another server.
std::optional<check_finding> restore_receiver_secrets(const std::string& stored_kind, const receiver_texts& stored,
                                                      const std::string& kind, receiver_texts& options);

/// The options with `***` for each secret. A reference `secret:NAME` is shown.
receiver_texts shown_receiver_options(receiver_texts options);

/// Rewrites valid values in their canonical form, such as `5min` for `300`, and removes the empty ones.
void normalize_receiver_options(receiver_texts& options);

/// True for an option that decides which alerts a receiver gets, and when.
bool is_routing_option(std::string_view name);

/// The routing options that differ from their defaults.
receiver_texts routing_options_of(receiver_settings x);

/// The entries of a list option; none for an option of another type.
std::optional<std::vector<std::string>> receiver_option_entries(const std::string& name, const std::string& text);

/// An option as a form shows it.
struct receiver_field {
  std::string name;
  std::string_view type; ///< text, lines, choice, duration, list or map
  bool secret = false;
  std::string default_text{};
  std::vector<std::string_view> choices{};
  std::vector<std::string_view> kinds{}; ///< to which it applies
  std::string_view meaning{};
};

std::vector<std::string_view> receiver_kind_names();

/// The options of managed receivers, without `kind`.
const std::vector<receiver_field>& managed_receiver_fields();

} // namespace overwatch
