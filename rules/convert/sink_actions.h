// Actions of other products that write to a database, a broker or a store, as ours with their
// sinks. Internal to rules/convert.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "rules/convert/exports.h"
#include "rules/convert/native.h"
#include "rules/convert/notes.h"
#include "rules/convert/templates.h"

namespace causeway::rules {

struct SinkActions {
    std::string sink;  // the sink as JSON
    std::vector<NativeAction> actions;
};

// Precondition: sink_type_of(theirs.kind) is not empty. `id` is that of the sink.
// Errors: why no sink can do the action. Nothing has been noted then.
[[nodiscard]] Result<SinkActions> convert_sink_action(const Block& whole,
                                                      const ForeignAction& theirs,
                                                      const std::string& id,
                                                      ForeignTemplates& templates, Notes& notes);

}  // namespace causeway::rules
