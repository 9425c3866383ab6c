// The words of the alarms `messages_expired` and `sessions_abandoned`. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/table/queue_survey.h"

namespace causeway::alarms {

[[nodiscard]] std::string expiry_subject(const state::RecentExpiryRow& row);
[[nodiscard]] std::string expiry_text(const state::RecentExpiryRow& row);
[[nodiscard]] std::string abandoned_text(std::uint64_t set,
                                         const state::AbandonedSessionsSummary& figures);

}  // namespace causeway::alarms
