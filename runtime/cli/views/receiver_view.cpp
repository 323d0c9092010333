#include "runtime/cli/views/receiver_view.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/alert_view.hpp"
#include "messages/restore_pause.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <ostream>

namespace overwatch::cli {

namespace {

table::cell receiver_status_cell(const boost::json::value& receiver) {
  if (const auto failure = receiver_failure_text(receiver); !failure.empty())
    return {failure, colour::red};
  const auto cause = text_of(receiver, "paused_by");
  if (cause.empty())
    return text_of(receiver, "status");
  return {cause == "restore"   ? "paused by a restore"
          : cause == "setting" ? "paused by notify.managed-receivers"
                               : "paused",
          colour::yellow};
}

void add_gap_notices(const boost::json::value& gaps, std::vector<std::string>& out) {
  constexpr size_t most_named = 5;
  for (const std::string section : {"monitors", "schedules"}) {
    const auto& all = list_of(gaps, section);
    std::vector<std::string> names;
    for (size_t i = 0; i < std::min(all.size(), most_named); ++i)
      names.push_back(text_of(all[i]));
    if (!all.empty())
      out.push_back(section + " that notify nobody: " + strings::join(names, ", ") +
                    (all.size() > most_named ? " and " + format_count(all.size() - most_named) + " more" : "") +
                    "; give them a tag that a receiver selects, or add them to a receiver's option " + section);
  }
  const auto& selectors = list_of(gaps, "selectors");
  for (size_t i = 0; i < std::min(selectors.size(), most_named); ++i) {
    const auto option = text_of(selectors[i], "option");
    out.push_back("receiver " + text_of(selectors[i], "receiver") + ": \"" + text_of(selectors[i], "pattern") +
                  "\" in its option " + option + " matches no " + option.substr(0, option.size() - 1) +
                  "; correct or remove it");
  }
  if (selectors.size() > most_named)
    out.push_back(format_count(selectors.size() - most_named) + " more selectors of receivers match nothing");
}

std::string selecting_receiver_text(const boost::json::value& x) {
  std::vector<std::string> terms;
  if (is_true(x, "paused"))
    terms.emplace_back("paused");
  for (const std::string option : {"from", "after"})
    if (const auto value = text_of(x, option); !value.empty())
      terms.emplace_back(option).append(" ").append(value);
  return text_of(x, "name") + (terms.empty() ? "" : " (" + strings::join(terms, ", ") + ')');
}

} // namespace

std::string notified_text(const boost::json::value& definition) {
  if (find_field(definition, "receivers") == nullptr)
    return {};
  const auto& all = list_of(definition, "receivers");
  auto names = strings::join(all, ", ", selecting_receiver_text);
  if (std::ranges::any_of(all, [](const auto& x) { return !is_true(x, "paused"); }))
    return names;
  return "nobody: " + (all.empty() ? "no receiver gets its alerts; see `overwatch receivers`" : "only " + names);
}

void print_notified(const console& console, const boost::json::value& definition) {
  if (const auto text = notified_text(definition); !text.empty())
    console.out << "notifies " << printable(text) << '\n';
}

void print_receivers(const console& console, const boost::json::value& list) {
  table result{{{"RECEIVER"}, {"KIND", false, true}, {"SOURCE", false, true}, {"STATUS"}}};
  for (const auto& x : list_of(list, "receivers"))
    result.add(
      {text_of(x, "name"), text_of(x, "kind"), is_true(x, "managed") ? "managed" : "file", receiver_status_cell(x)});
  const auto* notifies = find_field(list, "notifies");
  const auto is_incomplete = notifies != nullptr && notifies->is_null();
  if (!result.empty())
    result.print(console);
  else if (!is_incomplete)
    console.out << "no receivers, so alerts send no notifications. Add one:\n"
                   "  overwatch receivers add ops --kind ntfy\n"
                   "or define one in the node's configuration file:\n"
                   "  receivers { ops { kind = \"ntfy\", url = \"https://ntfy.sh/TOPIC\" } }\n";
  if (is_incomplete)
    console.err << "warning: the leader is not responding, so managed receivers are not listed\n";
  else if (!result.empty())
    for (const auto& notice : receiver_notices(list))
      console.err << "note: " << printable(notice) << '\n';
}

void print_receiver(const console& console, const boost::json::value& receiver) {
  fact_list facts;
  const auto status = receiver_status_cell(receiver);
  facts.add("receiver", text_of(receiver, "name"));
  facts.add("kind", text_of(receiver, "kind"));
  facts.add("status", status.text, status.shade);
  facts.add("source", is_true(receiver, "managed")         ? "managed"
                      : is_true(receiver, "hides_managed") ? "configuration file, which hides a managed receiver"
                                                           : "configuration file");
  if (const auto* options = find_field(receiver, "options"); options != nullptr && options->is_object())
    for (const auto& x : options->get_object())
      facts.add(printable({x.key().data(), x.key().size()}),
                x.value().is_array()
                  ? strings::join(x.value().get_array(), ", ", [](const auto& entry) { return text_of(entry); })
                  : text_of(x.value()));
  facts.add("changed", short_time(text_of(receiver, "changed_at")));
  facts.add("changed by", text_of(receiver, "by"));
  facts.print(console);
}

exit_code print_receiver_test(const command_context& context, const std::string& name, const rest_reply& reply) {
  const auto content = content_of(reply);
  const auto& console = context.console;
  const bool taken = is_true(content, "taken");
  if (context.options.json) {
    context.print_raw(reply.body);
    return taken ? exit_code::good : exit_code::failed;
  }
  console.out << printable(name) << "  "
              << paint(console, taken ? colour::green : colour::red,
                       taken ? "accepted the test notification" : "did not accept the test notification")
              << '\n';
  const auto& servers = list_of(content, "servers");
  if (const auto said = text_of(content, "answer"); servers.size() <= 1 && !said.empty())
    console.out << "  " << printable(said) << '\n';
  for (const auto& x : servers)
    if (servers.size() > 1)
      console.out << "  " << printable(text_of(x, "node")) << ": "
                  << (!is_true(x, "tested") ? "not tested"
                      : is_true(x, "taken") ? "accepted"
                                            : "failed")
                  << (text_of(x, "answer").empty() ? "" : ": ") << printable(text_of(x, "answer")) << '\n';
  return taken ? exit_code::good : exit_code::failed;
}

std::vector<std::string> receiver_notices(const boost::json::value& list, const boost::json::value& gaps) {
  const auto& receivers = list_of(list, "receivers");
  std::vector<std::string> restored;
  for (const auto& x : receivers)
    if (text_of(x, "paused_by") == "restore")
      restored.push_back(text_of(x, "name"));
  std::vector<std::string> result;
  if (const auto* notifies = find_field(list, "notifies"); notifies != nullptr && *notifies == false)
    result.emplace_back(receivers.empty()
                          ? "nobody is notified of alerts: add a receiver with `overwatch receivers add` or the web UI"
                          : "nobody is notified of alerts, because no receiver is active: see `overwatch receivers`");
  else
    add_gap_notices(gaps, result);
  if (!restored.empty())
    result.push_back("a restore has paused " + strings::join(restored, ", ") + ": " + std::string{restore_pause_fix});
  return result;
}

} // namespace overwatch::cli
