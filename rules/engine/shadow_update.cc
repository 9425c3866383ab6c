#include "rules/engine/shadow_update.h"

#include "core/shadow/reading.h"
#include "core/shadow/topics.h"

namespace causeway::rules {

std::optional<RenderError> make_shadow_update(const Action& action, Output& made) {
    if (!shadow::is_addressable(made.target) || !(made.key.empty() || shadow::is_name(made.key))) {
        return RenderError{FailReason::kTemplate,
                           "the device must be PRODUCT/NAME, and a shadow's name 1 to 64 of A-Z "
                           "a-z 0-9 _ . : -"};
    }
    // As one value, so that no text in it can reach the other part.
    made.body =
        std::string(action.reported ? R"({"state":{"reported":)" : R"({"state":{"desired":)") +
        shadow::as_json_value(made.body) + "}}";
    const shadow::Document update = shadow::read_update(made.body);
    return update.status == 0 ? std::nullopt
                              : std::optional(RenderError{FailReason::kTemplate, update.why});
}

}  // namespace causeway::rules
