// The rules and documents that a second campus takes from the control group of the first. Pure.
#pragma once

#include <cstdint>
#include <deque>

#include "cluster/control/command.h"

namespace causeway::campus {

// It is another number whenever they have changed, and never 0.
[[nodiscard]] std::uint64_t digest_of(const control::Model& model);

// What makes those of `own` the same as those of `first`, in order. Sealed values stay as they are.
[[nodiscard]] std::deque<control::Adopt> adoptions(const control::Model& own,
                                                   const control::Model& first);

}  // namespace causeway::campus
