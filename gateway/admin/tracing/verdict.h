// What has become of a message, in one line. Pure.
#pragma once

#include <string>
#include <string_view>

#include "gateway/admin/tracing/story.h"

namespace causeway::tracing {

struct Verdict {
    std::string_view answer;  // what the publisher was told: acknowledged, refused or none
    std::string_view state;   // done, waiting, failed or unknown
    std::string text;
};

[[nodiscard]] Verdict judge(const Story& story);

}  // namespace causeway::tracing
