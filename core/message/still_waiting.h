// How a set tells a gateway that a SUBSCRIBE is not forgotten (INV-suback-last).
#pragma once

#include <string_view>

namespace causeway {

// As the detail of a Settled: the real answer is still to come.
inline constexpr std::string_view kStillWaiting = "\xFF";

}  // namespace causeway
