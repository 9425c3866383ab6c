// Promotes the sets of a campus that does not serve, while no node runs. Pure.
#pragma once

#include <cstdint>

#include <absl/functional/function_ref.h>

#include "cluster/control/model.h"
#include "core/base/result.h"
#include "core/state/machine.h"

namespace causeway::backup {

struct OfflinePromotion {
    control::CampusCut cut;  // At first the recorded one. Each set puts in where it really ends.
    std::uint64_t era = 0;
    std::uint64_t wills_wait_until_ms = 0;
};

// Effect: a set that follows the other campus applies what it has staged, up to the cut at most,
// and is then promoted by force. `commit` is called after each step. A set without a whole table is
// not promoted. Errors: those of `commit`.
Result<> promote_offline(GroupId id, state::Machine& set, OfflinePromotion& promotion,
                         absl::FunctionRef<Result<>()> commit);

}  // namespace causeway::backup
