// Names what an erasure cannot remove, and says when each of these ends. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "gateway/streams/client/catalog.h"

namespace causeway::erasure {

// The member `not_reached` of an answer. `streams` is null if they could not be listed, and `rules`
// are those with keys that may be a device's.
[[nodiscard]] nlohmann::json not_reached(const std::vector<partitions::StreamPtr>* streams,
                                         const std::set<std::string>& rules, std::uint64_t now_ms);

}  // namespace causeway::erasure
