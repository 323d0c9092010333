#pragma once

#include "actors/front/gateway_context.hpp"
#include "actors/state/documents/edge_documents.hpp"

namespace overwatch {

/// The gateway's answers about edge nodes and join tokens.
class edge_answers {
public:
  explicit edge_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<edges_reply> list(edges_request x);
  answer<join_token> create_token(create_join_token_request x);
  answer<join_tokens_reply> list_tokens(join_tokens_request x);
  answer<join_tokens_reply> revoke_token(revoke_join_token_request x);
  answer<edge_record> change(change_edge_request x);
  answer<edge_record> remove(remove_edge_request x);
  answer<edge_receipt> put(put_edge_document_request x);

private:
  struct stored_node {
    edge_node_document document;
    uint64_t version = 0;
  };

  answer<stored_node> find_node(std::string node);

  /// The addresses and the fingerprint of the servers. It has no address while none accepts edge nodes.
  answer<join_token> find_servers();

  gateway_context& gateway_;
};

} // namespace overwatch
