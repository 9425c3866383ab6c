// Windows in a named time zone. Apply must not read zone files, which may differ between replicas,
// so the leader logs the zone's offsets with each observation:
// docs/decisions/0040-windows-in-named-zones.md. Internal to rules/engine.
#pragma once

#include "core/keyed/model.h"
#include "rules/zones/zones.h"

namespace causeway::rules {

// Effect: `window` gets the offsets of all its windows that are open at `at`, or that a message of
// that moment can open.
void follow_zone(const Zone& zone, SetMs at, keyed::Window& window);

}  // namespace causeway::rules
