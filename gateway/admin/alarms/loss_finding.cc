// The finding that stands for all losses (conditions.h).
#include <algorithm>

#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include "gateway/admin/alarms/conditions.h"

namespace causeway::alarms {

void find_losses(const LossesBySet& sets, std::vector<Finding>& findings) {
    Losses all;
    for (const auto& [set, losses] : sets) {
        all.add(losses);
    }
    if (all.empty()) {
        return;
    }
    const auto date = [](SetMs at) {
        return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ",
                                absl::FromUnixMillis(static_cast<std::int64_t>(at)),
                                absl::UTCTimeZone());
    };
    const std::string first =
        date(std::ranges::min_element(all.rows, {}, &LossRow::first_at)->first_at);
    const std::string last =
        date(std::ranges::max_element(all.rows, {}, &LossRow::last_at)->last_at);
    const std::string when =
        first == last ? "at " + first : absl::StrCat("from ", first, " to ", last);
    findings.push_back({Kind::kMessagesLost,
                        {},
                        {},
                        Severity::kCritical,
                        absl::StrCat(all.summary(), " That was ", when, ".")});
}

// Names stand before the last sentence, so they cannot be taken for a part of it.
std::string_view begin_of_losses(std::string_view cause) {
    cause.remove_prefix(std::min(cause.rfind(" That was "), cause.size()));
    cause.remove_prefix(std::min(cause.find_first_of("0123456789"), cause.size()));
    return cause.substr(0, cause.find('Z'));
}

}  // namespace causeway::alarms
