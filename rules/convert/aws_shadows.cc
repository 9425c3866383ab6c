#include "rules/convert/aws_shadows.h"

#include <re2/re2.h>

#include "core/message/event.h"
#include "rules/sql/printer.h"

namespace causeway::rules {

std::optional<AwsShadowSource> aws_shadow_source(std::string_view filter) {
    std::string thing;
    std::string shadow;
    std::string rest;
    if (!re2::RE2::FullMatch(std::string(filter),
                             R"(\$aws/things/([^/]+)/shadow/((?:name/[^/]+/)?)(.*))", &thing,
                             &shadow, &rest)) {
        return std::nullopt;
    }
    const std::string own = "+/" + thing + "/$shadow/" + shadow + rest;
    if (rest == "update/documents") {  // The event also comes when a shadow is deleted.
        return AwsShadowSource{
            std::string(name(EventKind::kShadowUpdated)),
            "topic() =~ " + sql::print_string(own) + " AND is_not_null(payload.current)"};
    }
    return AwsShadowSource{rest == "update" || rest == "get" || rest == "delete" ? own : "", {}};
}

}  // namespace causeway::rules
