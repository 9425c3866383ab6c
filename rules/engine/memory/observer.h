// The runs of a rule with memory. For a message it evaluates the key and the functions' arguments,
// which make an observation. For the recall that comes back it decides whether the rule fires, or
// must still ask once_per(). Internal to rules/engine.
#pragma once

#include <cstdint>

#include "core/keyed/model.h"
#include "rules/engine/machine.h"
#include "rules/engine/rule.h"

namespace causeway::rules {

enum class Observed : std::uint8_t {
    kNothing,      // the rule has no result, or the machine has failed
    kObservation,  // the observation is in `out`
    kFires,
};

// Precondition of both functions: the rule has memory, and Machine::begin_rule() was called for it.
[[nodiscard]] Observed observe_message(Machine& machine, const Rule& rule, keyed::Observation& out);
[[nodiscard]] Observed observe_recall(Machine& machine, const Rule& rule,
                                      const keyed::DeferredRun& recall, keyed::Observation& out);

// Effect: the machine fails if the message is late by now, whatever its key remembers. So a redrive
// learns of it, even if the key is in another set.
void fail_if_late(Machine& machine, const Rule& rule, const keyed::Observation& observation);

}  // namespace causeway::rules
