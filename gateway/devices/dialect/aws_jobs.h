// Translates the topics and requests of AWS IoT's jobs into those of a device's executions
// (core/shadow/executions.h). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/devices/dialect/requests.h"
#include "gateway/devices/dialect/spoken.h"

namespace causeway::dialect::aws_jobs {

// Returns the hub's own name for a topic or filter of jobs; nullopt for any other.
[[nodiscard]] std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic);
// Returns nullopt if the address is not one of executions.
[[nodiscard]] std::optional<Spoken> spoken(const shadow::Address& address,
                                           std::string_view payload);

[[nodiscard]] bool is_request(const shadow::Address& address);
// As dialect::output_of(). The answer comes in the result of the publish, so the device gets it
// without a subscription, as at AWS.
[[nodiscard]] std::string output_of(const Asked& asked);
// Returns the rejection that the gateway sends while the sets cannot answer such a request, because
// the upgrade is not finished. Otherwise nullopt.
[[nodiscard]] std::optional<Spoken> rejection_during_upgrade(const Asked& asked);

}  // namespace causeway::dialect::aws_jobs
