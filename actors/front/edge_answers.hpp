#pragma once

#include "actors/front/gateway_context.hpp"
#include "actors/state/documents/edge_documents.hpp"

namespace overwatch {

/// The gateway's answers about edge nodes and join tokens.
class edge_answers {
public:
  explicit edge_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<edges_reply> list(const edges_request& x);
  caf::result<join_token> create_token(const create_join_token_request& x);
  caf::result<join_tokens_reply> list_tokens(const join_tokens_request& x);
  caf::result<join_tokens_reply> revoke_token(const revoke_join_token_request& x);
  caf::result<edge_record> change(const change_edge_request& x);
  caf::result<edge_record> remove(const remove_edge_request& x);
  caf::result<edge_receipt> put(put_edge_document_request& x);

private:
  void store_change(const change_edge_request& x, uint32_t tries, caf::typed_response_promise<edge_record> promise);
  using record_promise = caf::typed_response_promise<edge_record>;

  void with_node(const std::string& node, std::function<void(edge_node_document&, uint64_t version)> then,
                 record_promise promise);
  void issue_token(const create_join_token_request& x, caf::typed_response_promise<join_token> promise,
                   unsigned polls_left);
  void add_token(const create_join_token_request& x, join_token reply, caf::typed_response_promise<join_token> promise);

  gateway_context& gateway_;
};

} // namespace overwatch
