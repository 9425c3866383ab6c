// The actions of other products as ours, with the sinks that they need. Internal to rules/convert.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "rules/convert/exports.h"
#include "rules/convert/native.h"
#include "rules/convert/notes.h"
#include "rules/convert/statement.h"

namespace causeway::rules {

// The converted actions of one rule. Each action is a JSON object.
struct NativeActions {
    std::vector<std::string> actions;
    std::vector<std::string> error_actions;
    NativeSinks sinks;
    std::multimap<std::string, std::string> queues;  // by our name: the foreign URLs or names
};

// A rule that has no action gets one that fills a queue of the name `id`. The statement may be made
// to carry values for templates.
[[nodiscard]] NativeActions convert_actions(Dialect dialect, const Export& from,
                                            const ForeignRule& rule, const std::string& id,
                                            Statement& statement, Notes& notes);

}  // namespace causeway::rules
