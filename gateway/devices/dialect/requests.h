// What a device asks of its shadows and commands by a publish, as an output for the core. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "core/shadow/topics.h"

namespace causeway::dialect {

// False: only the hub may publish to this address.
[[nodiscard]] bool is_request(const shadow::Address& address, shadow::Dialect dialect);

struct Asked {
    shadow::Address address;
    std::string_view payload;
    std::string_view mark{};   // of a traced message
    bool waits = false;        // the device awaits the answer in the result of its publish
    bool by_app = false;       // It may set `desired`, and the device must be registered.
    bool is_upgraded = false;  // The cluster's level has firmware reports and executions.
};
// An encoded RouteOutput. What cannot be read, or is not the device's to ask, becomes a request
// that is rejected. Precondition: is_request().
[[nodiscard]] std::string output_of(const Asked& asked, const shadow::Features& features);

}  // namespace causeway::dialect
