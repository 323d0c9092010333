#include "runtime/cluster/caf_network.hpp"

#include "actors/interfaces/wire.hpp"
#include "config/log/log.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/tls/certificates.hpp"
#include "http/transport/listener.hpp"
#include "messages/network.hpp"
#include "messages/tls_transport.hpp"
#include "runtime/cluster/tls_errors.hpp"

#include <caf/io/middleman.hpp>
#include <caf/io/publish.hpp>
#include <caf/openssl/publish.hpp>

#include <atomic>
#include <memory>

namespace overwatch {

namespace {

// Peers dial again and again, so only a change is logged.
tls_files_check make_cluster_files_check(const certificate_files& files) {
  return [files, was_loadable = std::make_shared<std::atomic<bool>>(true)] {
    const auto problem = why_not_loadable(files);
    const auto has_changed = was_loadable->exchange(problem.empty()) != problem.empty();
    if (has_changed && problem.empty())
      log_line(severity::info, "cluster", "the cluster certificate can be loaded again");
    else if (has_changed)
      log_line(severity::error, "cluster", "new connections to and from other nodes are refused",
               {{"reason", problem}});
    return problem.empty();
  };
}

} // namespace

void load_caf_network(caf::actor_system_config& system, const settings& config) {
  add_node_messages(system);
  if (config.caf.port == 0) {
    if (config.edge.port != 0 || !config.edge.join_file.empty())
      system.load<caf::io::middleman>();
    return;
  }
  load_network(system);
  if (!has_certificate(config))
    return;
  separate_tls_errors();
  system.openssl_certificate = config.cluster.certificate;
  system.openssl_key = config.cluster.key;
  system.openssl_cafile = config.cluster.ca;
  load_tls_network(system,
                   make_cluster_files_check({config.cluster.certificate, config.cluster.key, config.cluster.ca}));
}

namespace {

caf::error no_port(const settings& config) {
  return make_error(ec::conflict, "cannot listen for CAF on " + config.caf.address + ":" +
                                    std::to_string(config.caf.port) +
                                    ": the port may be in use; choose another with --caf");
}

} // namespace

caf::error look_at_caf_port(const settings& config) {
  return http::listen_on(config.caf.address, config.caf.port) ? caf::error{} : no_port(config);
}

caf::expected<uint16_t> publish_front(const gateway_actor& front, const settings& config) {
  const auto* address = config.caf.address.c_str();
  auto port = has_certificate(config) ? caf::openssl::publish(front, config.caf.port, address, true)
                                      : caf::io::publish(front, config.caf.port, address, true);
  if (port)
    return port;
  return no_port(config);
}

} // namespace overwatch
