overwatch_library(http_transport
  SOURCES bridge.cpp channel.cpp civetweb_workers.cpp client_socket.cpp connection_loop.cpp door_visitor.cpp head_reader.cpp held_connection.cpp
    http_metrics.cpp listener.cpp loop_calls.cpp packing.cpp request_body.cpp request_head.cpp response.cpp tls.cpp websocket.cpp
    websocket_client.cpp
  LINK overwatch::http_json dep::civetweb dep::zlib dep::zstd)
