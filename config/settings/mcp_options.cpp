#include "config/settings/options.hpp"

/// Options of servers whose tools run tasks.
namespace overwatch {

const std::vector<mcp_option>& mcp_options() {
  using server = mcp_server_settings;
  static const std::vector<mcp_option> table{
    {"argv", "", [](server& s) -> value_ref { return &s.argv; }, secret_text,
     "program and arguments of a stdio server; it starts with the node and is restarted if it exits"},
    {"environment", "", [](server& s) -> value_ref { return &s.environment; }, secret_text,
     "with argv: variables to set in addition to PATH, HOME and LANG; the node's environment is not inherited"},
    {"directory", "", [](server& s) -> value_ref { return &s.directory; }, any_text,
     "with argv: working directory; empty: a temporary directory that is removed afterwards"},
    {"user", "", [](server& s) -> value_ref { return &s.user; }, any_text,
     "with argv: user to run as, which requires the node to run as root; empty: the node's user"},
    {"url", "", [](server& s) -> value_ref { return &s.url; }, secret_text,
     "URL of an HTTP server, instead of argv: https://host/mcp. Never displayed, because it may contain a secret"},
    {"token", "", [](server& s) -> value_ref { return &s.token; }, secret_text,
     "with url: token sent as Authorization: Bearer; never displayed"},
    {"token-file", "", [](server& s) -> value_ref { return &s.token_file; }, any_text,
     "with url: file that contains the token, instead of token; read for each connection"},
    {"ca-file", "", [](server& s) -> value_ref { return &s.ca_file; }, any_text,
     "with url: CA certificates (PEM) for verifying the server; empty: the system trust store"},
    {"tools", "", [](server& s) -> value_ref { return &s.tools; }, any_text,
     "tools to run as tasks, as tool = task type; empty: all tools, up to 64, as mcp.SERVER.TOOL"},
    {"slots", "calls", [](server& s) -> value_ref { return &s.slots; }, between(1, 256),
     "maximum concurrent calls per tool; further tasks wait"},
  };
  return table;
}

} // namespace overwatch
