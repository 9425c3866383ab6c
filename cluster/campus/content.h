// The rules and documents that a second campus takes from the control group of the first. Pure.
#pragma once

#include <cstdint>
#include <deque>

#include "cluster/control/command.h"

namespace causeway::campus {

// Returns a digest of the rules and documents. It changes whenever they do, and is never 0.
[[nodiscard]] std::uint64_t rules_and_documents_digest(const control::Model& model);

// Returns the ordered commands that make `own` match `first`. Secrets stay encrypted.
[[nodiscard]] std::deque<control::Adopt> commands_to_copy_rules_and_documents(
    const control::Model& own, const control::Model& first);

}  // namespace causeway::campus
