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
caf::result<edges_reply> edge_answers::list(const edges_request& x) {
  auto promise = gateway_.self->make_response_promise<edges_reply>();
  auto with_documents = [this, promise, only = x.node](document_page& page) {
    auto with_resources = [this, promise, only, page = std::move(page)](const resources_reply& fleet) mutable {
      std::map<std::string_view, const node_resources*> present;
      for (const auto& node : fleet.nodes)
        if (node.present)
          present[node.node] = &node;
      edges_reply reply;
      for (const auto& one : page.documents) {
        edge_node_document node;
        if (!decode(*one.value, node) || (!only.empty() && node.record.node != only))
          continue;
        auto& record = reply.nodes.emplace_back(std::move(node.record));
        if (auto found = present.find(record.node); found != present.end() && record.online)
          record.running = found->second->running;
        else if (std::exchange(record.online, false))
          record.since = gateway_.options.clock();
      }
      if (!only.empty() && reply.nodes.empty())
        promise.deliver(make_error(ec::not_found, "there is no edge node " + only.substr(0, max_node_name), "/node"));
      else
        promise.deliver(std::move(reply));
    };
    gateway_.ask(gateway_.links.scheduler, resources_request{}, with_resources, promise);
  };
  gateway_.look_up(gateway_.links.replica, edge_documents(edge_node_prefix, x.node), with_documents, promise);
  return promise;
}

// -- tokens --------------------------------------------------------------------

caf::result<join_token> edge_answers::create_token(const create_join_token_request& x) {
  if (auto fault = check_token(x))
    return make_error(fault);
  auto promise = gateway_.self->make_response_promise<join_token>();
  issue_token(x, promise, x.awaits_server ? max_server_polls : 0);
  return promise;
}

// A server records its edge address a moment after it is ready.
void edge_answers::issue_token(const create_join_token_request& x, caf::typed_response_promise<join_token> promise,
                               unsigned polls_left) {
  auto token = std::make_shared<join_token>();
  auto with_certificate = [this, promise, x, token, polls_left](const document_page& page) mutable {
    edge_certificate certificate;
    if (token->addresses.empty() || page.documents.empty() || !decode(*page.documents.front().value, certificate)) {
      if (polls_left > 0) {
        gateway_.undeclared.emplace_back([this, x, promise, polls_left] { issue_token(x, promise, polls_left - 1); });
        gateway_.self->delayed_send(gateway_.self, server_poll_interval, caf::tick_atom::value);
      } else if (x.awaits_server) {
        promise.deliver(
          make_error(ec::unavailable, "the server is still opening its edge port; try again in a moment"));
      } else {
        promise.deliver(make_error(ec::conflict, "no server accepts edge nodes: start one with --edge ADDRESS:PORT"));
      }
      return;
    }
    token->fingerprint = certificate.fingerprint;
    token->expires_at = gateway_.options.clock() + x.lifetime;
    add_token(x, *token, promise);
  };
  auto with_group = [this, promise, token, with_certificate](const group_status& group) {
    auto with_servers = [=, this](const document_page& page) {
      for (const auto& one : page.documents)
        if (has_member(group, one.name.substr(edge_server_prefix.size())))
          token->addresses.push_back(*one.value);
      gateway_.ask(gateway_.links.replica, edge_documents(edge_certificate_name), with_certificate, promise);
    };
    gateway_.ask(gateway_.links.replica, edge_documents(edge_server_prefix), with_servers, promise);
  };
  gateway_.look_up(gateway_.links.replica, group_request{}, with_group, promise);
}

void edge_answers::add_token(const create_join_token_request& x, join_token reply,
                             caf::typed_response_promise<join_token> promise) {
  auto with_tokens = [this, promise, x, reply = std::move(reply)](const document_page& tokens) mutable {
    auto commands =
      remove_tokens(tokens, [now = gateway_.options.clock()](const auto& token) { return token.expires_at <= now; });
    if (tokens.documents.size() - commands.size() >= max_join_tokens) {
      promise.deliver(make_error(ec::overloaded, std::to_string(max_join_tokens) +
                                                   " join tokens have not expired, which is the limit: use one token "
                                                   "for several nodes, or let them expire sooner"));
      return;
    }
    commands.emplace_back(
      put_command{document_kind::edge,
                  edge_document_name(edge_token_prefix, x.hash),
                  encode(edge_token_document{x.terms, x.node, x.uses, reply.expires_at, {}, x.fleet}),
                  {}});
    gateway_.propose(
      std::move(commands),
      [promise, x, reply](const propose_reply&) mutable {
        log_line(severity::info, "edge", "join token created", {{"uses", x.uses}, {"by", x.by}});
        promise.deliver(std::move(reply));
      },
      promise);
  };
  gateway_.ask(gateway_.links.replica, edge_documents(edge_token_prefix), with_tokens, promise);
}

caf::result<join_tokens_reply> edge_answers::list_tokens(const join_tokens_request& x) {
  auto promise = gateway_.self->make_response_promise<join_tokens_reply>();
  auto with_tokens = [this, promise, x](const document_page& page) mutable {
    join_tokens_reply reply;
    for (const auto& one : page.documents)
      if (auto token = describe_token(one);
          token.expires_at > gateway_.options.clock() && (token.fleet || !x.only_fleet))
        reply.tokens.push_back(std::move(token));
    promise.deliver(std::move(reply));
  };
  gateway_.look_up(gateway_.links.replica, edge_documents(edge_token_prefix), with_tokens, promise);
  return promise;
}

caf::result<join_tokens_reply> edge_answers::revoke_token(const revoke_join_token_request& x) {
  auto promise = gateway_.self->make_response_promise<join_tokens_reply>();
  auto with_tokens = [this, promise, x](const document_page& page) mutable {
    if (x.id.size() != token_id_digits || page.documents.empty()) {
      promise.deliver(make_error(ec::not_found,
                                 "there is no join token " + x.id.substr(0, max_node_name) +
                                   "; `overwatch cluster join-tokens` lists them",
                                 "/id"));
      return;
    }
    gateway_.change(
      put_command{document_kind::edge, page.documents.front().name, {}, {}},
      [promise, x, token = describe_token(page.documents.front())](const command_result&) mutable {
        log_line(severity::info, "edge", "join token revoked", {{"id", x.id}, {"by", x.by}});
        promise.deliver(join_tokens_reply{{token}});
      },
      promise);
  };
  gateway_.look_up(gateway_.links.replica, edge_documents(edge_token_prefix, x.id), with_tokens, promise);
  return promise;
}

// -- nodes ---------------------------------------------------------------------

void edge_answers::with_node(const std::string& node, std::function<void(edge_node_document&, uint64_t)> then,
                             record_promise promise) {
  auto request = edge_documents(edge_node_prefix, node);
  request.limit = 1;
  auto found = [node, then = std::move(then), promise](const document_page& page) mutable {
    edge_node_document document;
    if (!page.documents.empty() && decode(*page.documents.front().value, document) && document.record.node == node)
      then(document, page.documents.front().version);
    else
      promise.deliver(make_error(ec::not_found, "there is no edge node " + node.substr(0, max_node_name), "/node"));
  };
  gateway_.look_up(gateway_.links.replica, request, found, promise);
}

caf::result<edge_record> edge_answers::change(const change_edge_request& x) {
  constexpr uint32_t tries = 8;
  auto promise = gateway_.self->make_response_promise<edge_record>();
  store_change(x, tries, promise);
  return promise;
}

// The node's logins and disconnects write the same document, so it may have changed since it was read.
void edge_answers::store_change(const change_edge_request& x, uint32_t tries,
                                caf::typed_response_promise<edge_record> promise) {
  auto store = [this, promise, x, tries](edge_node_document& node, uint64_t version) mutable {
    auto& terms = node.record.terms;
    terms = {x.labels.value_or(terms.labels), x.offline.value_or(terms.offline), x.any_work.value_or(terms.any_work)};
    if (auto fault = check_terms(terms)) {
      promise.deliver(make_error(fault));
      return;
    }
    auto stored = [this, promise, x, tries, record = node.record](const propose_reply& reply) mutable {
      const auto& fault = reply.results.front().error;
      if (fault.field == "/version" && tries > 1) {
        store_change(x, tries - 1, promise);
      } else if (fault) {
        promise.deliver(make_error(fault));
      } else {
        log_line(severity::info, "edge", "edge node changed", {{"node", record.node}, {"by", x.by}});
        promise.deliver(std::move(record));
      }
    };
    gateway_.propose(
      {put_command{document_kind::edge, edge_document_name(edge_node_prefix, x.node), encode(node), version}}, stored,
      promise);
  };
  with_node(x.node, store, promise);
}

// The token that it joined with goes too, because it may still be on the device. A fleet token is in the image of all
// devices, so it stays until it is revoked.
caf::result<edge_record> edge_answers::remove(const remove_edge_request& x) {
  auto promise = gateway_.self->make_response_promise<edge_record>();
  auto found = [this, promise, x](edge_node_document& node, uint64_t) {
    auto removed = [this, promise, x, record = node.record](const propose_reply&) {
      log_line(severity::info, "edge", "edge node removed", {{"node", x.node}, {"by", x.by}});
      gateway_.when_mirrored([promise = promise, record]() mutable { promise.deliver(record); }, promise);
    };
    auto with_tokens = [this, promise, x, removed, mark = token_mark(node.first_hash)](const document_page& tokens) {
      auto commands = remove_tokens(tokens, [&](const edge_token_document& token) {
        return !token.fleet && std::count(token.used_by.begin(), token.used_by.end(), mark) > 0;
      });
      forget_fleet_member(tokens, x.node, commands);
      commands.emplace_back(put_command{document_kind::edge, edge_document_name(edge_node_prefix, x.node), {}, {}});
      commands.emplace_back(setting_command{removed_edge_setting(x.node), "1"});
      commands.emplace_back(setting_command{drain_setting(x.node), {}});
      gateway_.ask(gateway_.links.scheduler, propose_request{std::move(commands), true}, removed, promise);
    };
    gateway_.ask(gateway_.links.replica, edge_documents(edge_token_prefix), with_tokens, promise);
  };
  with_node(x.node, found, promise);
  return promise;
}

caf::result<edge_receipt> edge_answers::put(put_edge_document_request& x) {
  auto promise = gateway_.self->make_response_promise<edge_receipt>();
  auto joining = x.expected == uint64_t{0} ? setting_suffix(x.name, edge_node_prefix) : std::nullopt;
  propose_request request{{put_command{document_kind::edge, std::move(x.name), std::move(x.value), x.expected}}, true};
  auto stored = [promise](const propose_reply& done) mutable {
    if (const auto& result = done.results.front(); result.error)
      promise.deliver(make_error(ec::conflict, "the node changed meanwhile: " + result.error.message));
    else
      promise.deliver(edge_receipt{result.version});
  };
  if (!joining) {
    gateway_.ask(gateway_.links.scheduler, request, stored, promise);
    return promise;
  }
  request.commands.emplace_back(setting_command{removed_edge_setting(*joining), {}});
  auto with_group = [this, promise, stored, request, node = *joining](const group_status& group) mutable {
    if (has_member(group, node))
      promise.deliver(make_error(ec::invalid, "a server has the name " + node + ": choose another with --name"));
    else
      gateway_.ask(gateway_.links.scheduler, request, stored, promise);
  };
  gateway_.look_up(gateway_.links.replica, group_request{}, with_group, promise);
  return promise;
}

} // namespace overwatch
