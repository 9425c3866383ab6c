// The rules and documents that a second campus takes from the control group of the first. Pure.
#pragma once

#include <cstdint>
#include <deque>

#include "cluster/control/command.h"

namespace causeway::campus {

// A digest of the rules and documents. It changes whenever they do, and is never 0.
[[nodiscard]] std::uint64_t digest_of(const control::Model& model);

// The commands, in order, that give `own` the content of `first`. Sealed values stay as they are.
[[nodiscard]] std::deque<control::Adopt> adoptions(const control::Model& own,
                                                   const control::Model& first);

}  // namespace causeway::campus
