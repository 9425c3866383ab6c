// Tells where clients connect and how they log in: GET /v1/listeners. Main thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/download_address.h"
#include "gateway/http/routes.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

// Returns the address that clients should use for a listener that is bound to `port`. It reads the
// listener's certificate. docs/reference/configuration.md has the rules under "Kafka listeners".
[[nodiscard]] Endpoint advertised_endpoint(const Config& config, const ListenerConfig& listener,
                                           std::uint16_t port);

using api::DownloadAddress;
// Returns `downloads.url`, or else the address of the listener that suits downloads best.
[[nodiscard]] DownloadAddress download_address(const Config& config,
                                               const std::vector<std::uint16_t>& ports);

// Adds the routes, and answers the other nodes. `ports` has the bound port of each listener.
void add_listeners_route(const Config& config, const std::vector<std::uint16_t>& ports,
                         api::Routes& routes, api::Questions& questions);

}  // namespace causeway::root
