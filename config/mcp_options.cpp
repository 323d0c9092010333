#include "config/options.hpp"

/// Options of servers whose tools run tasks.
namespace overwatch {

const std::vector<mcp_option>& mcp_options() {
  using server = mcp_server_settings;
  static const std::vector<mcp_option> table{
    {"argv", "", [](server& s) -> value_ref { return &s.argv; }, secret_text,
     "program and arguments of a server that speaks on its standard input and output; it is started with the node, and "
     "again when it ends"},
    {"environment", "", [](server& s) -> value_ref { return &s.environment; }, secret_text,
     "of argv: variables it gets beside PATH, HOME and LANG; nothing of the node's own environment"},
    {"directory", "", [](server& s) -> value_ref { return &s.directory; }, any_text,
     "of argv: working directory; empty: a new temporary one, removed afterwards"},
    {"user", "", [](server& s) -> value_ref { return &s.user; }, any_text,
     "of argv: run as this user; the node must be root then; empty: the node's own"},
    {"url", "", [](server& s) -> value_ref { return &s.url; }, secret_text,
     "where a server is reached that speaks HTTP, instead of argv: https://host/mcp. Never shown: it may have a key"},
    {"token", "", [](server& s) -> value_ref { return &s.token; }, secret_text,
     "of url: sent as Authorization: Bearer; never shown"},
    {"token-file", "", [](server& s) -> value_ref { return &s.token_file; }, any_text,
     "of url: file with the token, instead; read for each connection"},
    {"ca-file", "", [](server& s) -> value_ref { return &s.ca_file; }, any_text,
     "of url: certificates (PEM) of who vouches for the server; empty: those that this machine trusts"},
    {"tools", "", [](server& s) -> value_ref { return &s.tools; }, any_text,
     "tools that run tasks, as tool = task type; empty: all of them, 64 at most, as mcp.SERVER.TOOL"},
    {"slots", "calls", [](server& s) -> value_ref { return &s.slots; }, between(1, 256),
     "calls of one tool at once; more tasks wait"},
  };
  return table;
}

} // namespace overwatch
