#include "actors/front/edge_answers.hpp"

#include "actors/front/access_answers.hpp"
#include "actors/front/gateway_requests.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "config/log/log.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t token_id_digits = 12;
constexpr milliseconds server_poll_interval{200};
constexpr unsigned max_server_polls = 100;

documents_request edge_documents(std::string_view prefix, std::string_view name = {}) {
  return {document_kind::edge, edge_document_name(prefix, name), {}, max_edge_nodes};
}

bool has_member(const group_status& group, const std::string& node) {
  return std::ranges::any_of(group.members, [&](const auto& x) { return x.node == node; });
}

caf::error no_such_edge(const std::string& node) {
  return make_error(ec::not_found, "there is no edge node " + node.substr(0, max_node_name), "/node");
}

failure check_duration(const char* field, std::chrono::seconds x, std::chrono::seconds most) {
  if (x.count() >= 1 && x <= most)
    return {};
  return {ec::invalid, field,
          std::to_string(x.count()) + " s is not between 1 s and " + std::to_string(most / std::chrono::hours{24}) +
            " days"};
}

failure check_terms(const edge_terms& x) {
  if (x.labels.size() > max_edge_labels)
    return {ec::invalid, "/labels", "at most " + std::to_string(max_edge_labels) + " are allowed"};
  for (const auto& [name, value] : x.labels)
    if (name.empty() || std::max(name.size(), value.size()) > task_limits::label_bytes ||
        name.starts_with(gate_nodes_prefix))
      return {ec::invalid, "/labels/" + name.substr(0, max_node_name),
              "a label needs a name of 1 to 256 bytes that is not reserved, and a value of at most 256 bytes"};
  return check_duration("/offline", x.offline, max_offline);
}

failure check_token(const create_join_token_request& x) {
  if (auto fault = check_secret_hash(x.hash))
    return fault;
  if (!x.node.empty() && !is_node_name(x.node))
    return {ec::invalid, "/node",
            '"' + x.node.substr(0, max_node_name) +
              "\" is not a valid node name: use 1 to 64 letters, digits, '-', '_' or '.'"};
  if (x.uses < 1 || x.uses > (x.node.empty() ? max_edge_nodes : 1))
    return {ec::invalid, "/uses",
            std::to_string(x.uses) + " is not between 1 and " + std::to_string(max_edge_nodes) +
              ", or not 1 for a token that names its node"};
  if (auto fault = check_duration("/expires_in", x.lifetime, x.fleet ? max_fleet_token_lifetime : max_token_lifetime))
    return fault;
  return check_terms(x.terms);
}

join_token_record describe_token(const document& x) {
  edge_token_document token;
  if (!decode(*x.value, token))
    token = {};
  return {x.name.substr(edge_token_prefix.size(), token_id_digits),
          std::move(token.terms),
          std::move(token.node),
          token.fleet,
          token.fleet ? 0 : token.uses,
          static_cast<uint32_t>(token.used_by.size()),
          token.expires_at};
}

/// Commands that remove the tokens for which `is_over` is true.
template <class Predicate>
std::vector<command> remove_tokens(const document_page& tokens, Predicate is_over) {
  std::vector<command> result;
  for (const auto& one : tokens.documents)
    if (edge_token_document token; !decode(*one.value, token) || is_over(token))
      result.emplace_back(put_command{document_kind::edge, one.name, {}, {}});
  return result;
}

// A later node of this name may join with another token.
void forget_fleet_member(const document_page& tokens, const std::string& node, std::vector<command>& out) {
  for (const auto& one : tokens.documents) {
    edge_token_document token;
    if (!decode(*one.value, token) || !token.fleet)
      continue;
    const auto member = std::ranges::find(token.used_by, node);
    if (member == token.used_by.end())
      continue;
    token.used_by.erase(member);
    out.emplace_back(put_command{document_kind::edge, one.name, encode(token), one.version});
  }
}

} // namespace

// The scheduler knows who is connected; a document says so only until a server has recorded the disconnect.
answer<edges_reply> edge_answers::list(edges_request x) {
  const auto page = co_await gateway_.read(gateway_.links.replica, edge_documents(edge_node_prefix, x.node));
  const auto fleet = co_await gateway_.ask(gateway_.links.scheduler, resources_request{});
  std::map<std::string_view, const node_resources*> present;
  for (const auto& node : fleet.nodes)
    if (node.present)
      present[node.node] = &node;
  edges_reply reply;
  for (const auto& one : page.documents) {
    edge_node_document node;
    if (!decode(*one.value, node) || (!x.node.empty() && node.record.node != x.node))
      continue;
    auto& record = reply.nodes.emplace_back(std::move(node.record));
    if (auto found = present.find(record.node); found != present.end() && record.online)
      record.running = found->second->running;
    else if (std::exchange(record.online, false))
      record.since = gateway_.options.clock();
  }
  if (!x.node.empty() && reply.nodes.empty())
    co_return no_such_edge(x.node);
  co_return reply;
}

// -- tokens --------------------------------------------------------------------

answer<join_token> edge_answers::find_servers() {
  const auto group = co_await gateway_.read(gateway_.links.replica, group_request{});
  const auto servers = co_await gateway_.ask(gateway_.links.replica, edge_documents(edge_server_prefix));
  const auto stored = co_await gateway_.ask(gateway_.links.replica, edge_documents(edge_certificate_name));
  join_token token;
  edge_certificate certificate;
  if (stored.documents.empty() || !decode(*stored.documents.front().value, certificate))
    co_return token;
  token.fingerprint = certificate.fingerprint;
  for (const auto& one : servers.documents)
    if (has_member(group, one.name.substr(edge_server_prefix.size())))
      token.addresses.push_back(*one.value);
  co_return token;
}

answer<join_token> edge_answers::create_token(create_join_token_request x) {
  if (auto fault = check_token(x))
    co_return make_error(fault);
  auto reply = co_await find_servers();
  // A server records its edge address a moment after it is ready.
  for (unsigned polls = 0; reply.addresses.empty() && x.awaits_server && polls < max_server_polls; ++polls) {
    co_await gateway_.pause(server_poll_interval);
    reply = co_await find_servers();
  }
  if (reply.addresses.empty() && x.awaits_server)
    co_return make_error(ec::unavailable, "the server is still opening its edge port; try again in a moment");
  if (reply.addresses.empty())
    co_return make_error(ec::conflict, "no server accepts edge nodes: start one with --edge ADDRESS:PORT");
  reply.expires_at = gateway_.options.clock() + x.lifetime;

  const auto tokens = co_await gateway_.ask(gateway_.links.replica, edge_documents(edge_token_prefix));
  auto commands =
    remove_tokens(tokens, [now = gateway_.options.clock()](const auto& token) { return token.expires_at <= now; });
  if (tokens.documents.size() - commands.size() >= max_join_tokens)
    co_return make_error(ec::overloaded, std::to_string(max_join_tokens) +
                                           " join tokens have not expired, which is the limit: use one token "
                                           "for several nodes, or let them expire sooner");
  const edge_token_document token{x.terms, x.node, x.uses, reply.expires_at, {}, x.fleet};
  commands.emplace_back(
    put_command{document_kind::edge, edge_document_name(edge_token_prefix, x.hash), encode(token), {}});
  co_await gateway_.propose(std::move(commands));
  log_line(severity::info, "edge", "join token created", {{"uses", x.uses}, {"by", x.by}});
  co_return reply;
}

answer<join_tokens_reply> edge_answers::list_tokens(join_tokens_request x) {
  const auto page = co_await gateway_.read(gateway_.links.replica, edge_documents(edge_token_prefix));
  join_tokens_reply reply;
  for (const auto& one : page.documents)
    if (auto token = describe_token(one); token.expires_at > gateway_.options.clock() && (token.fleet || !x.only_fleet))
      reply.tokens.push_back(std::move(token));
  co_return reply;
}

answer<join_tokens_reply> edge_answers::revoke_token(revoke_join_token_request x) {
  const auto page = co_await gateway_.read(gateway_.links.replica, edge_documents(edge_token_prefix, x.id));
  if (x.id.size() != token_id_digits || page.documents.empty())
    co_return make_error(ec::not_found,
                         "there is no join token " + x.id.substr(0, max_node_name) +
                           "; `overwatch cluster join-tokens` lists them",
                         "/id");
  co_await gateway_.change(put_command{document_kind::edge, page.documents.front().name, {}, {}});
  log_line(severity::info, "edge", "join token revoked", {{"id", x.id}, {"by", x.by}});
  co_return join_tokens_reply{{describe_token(page.documents.front())}};
}

// -- nodes ---------------------------------------------------------------------

answer<edge_answers::stored_node> edge_answers::find_node(std::string node) {
  auto request = edge_documents(edge_node_prefix, node);
  request.limit = 1;
  const auto page = co_await gateway_.read(gateway_.links.replica, request);
  edge_node_document document;
  if (page.documents.empty() || !decode(*page.documents.front().value, document) || document.record.node != node)
    co_return no_such_edge(node);
  co_return stored_node{std::move(document), page.documents.front().version};
}

// The node's logins and disconnects write the same document, so it may have changed since it was read.
answer<edge_record> edge_answers::change(change_edge_request x) {
  constexpr int max_tries = 8;
  for (int tries = 1;; ++tries) {
    auto found = co_await find_node(x.node);
    auto& node = found.document;
    auto& terms = node.record.terms;
    terms = {x.labels.value_or(terms.labels), x.offline.value_or(terms.offline), x.any_work.value_or(terms.any_work)};
    if (auto fault = check_terms(terms))
      co_return make_error(fault);
    const put_command put{document_kind::edge, edge_document_name(edge_node_prefix, x.node), encode(node),
                          found.version};
    const auto stored = co_await gateway_.change(put).or_error();
    if (stored) {
      log_line(severity::info, "edge", "edge node changed", {{"node", x.node}, {"by", x.by}});
      co_return node.record;
    }
    if (describe(stored.error()).field != "/version" || tries == max_tries)
      co_return stored.error();
  }
}

// The token that it joined with goes too, because it may still be on the device. A fleet token is in the image of all
// devices, so it stays until it is revoked.
answer<edge_record> edge_answers::remove(remove_edge_request x) {
  const auto node = (co_await find_node(x.node)).document;
  const auto tokens = co_await gateway_.ask(gateway_.links.replica, edge_documents(edge_token_prefix));
  auto commands = remove_tokens(tokens, [mark = token_mark(node.first_hash)](const edge_token_document& token) {
    return !token.fleet && std::ranges::contains(token.used_by, mark);
  });
  forget_fleet_member(tokens, x.node, commands);
  commands.emplace_back(put_command{document_kind::edge, edge_document_name(edge_node_prefix, x.node), {}, {}});
  commands.emplace_back(setting_command{removed_edge_setting(x.node), "1"});
  commands.emplace_back(setting_command{drain_setting(x.node), {}});
  co_await gateway_.ask(gateway_.links.scheduler, propose_request{std::move(commands), true});
  log_line(severity::info, "edge", "edge node removed", {{"node", x.node}, {"by", x.by}});
  co_await gateway_.when_mirrored();
  co_return node.record;
}

answer<edge_receipt> edge_answers::put(put_edge_document_request x) {
  const auto joining = x.expected == uint64_t{0} ? setting_suffix(x.name, edge_node_prefix) : std::nullopt;
  propose_request request{{put_command{document_kind::edge, std::move(x.name), std::move(x.value), x.expected}}, true};
  if (joining) {
    if (has_member(co_await gateway_.read(gateway_.links.replica, group_request{}), *joining))
      co_return make_error(ec::invalid, "a server has the name " + *joining + ": choose another with --name");
    request.commands.emplace_back(setting_command{removed_edge_setting(*joining), {}});
  }
  const auto reply = co_await gateway_.ask(gateway_.links.scheduler, std::move(request));
  if (const auto& fault = reply.results.front().error)
    co_return make_error(ec::conflict, "the node changed meanwhile: " + fault.message);
  co_return edge_receipt{reply.results.front().version};
}

} // namespace overwatch
