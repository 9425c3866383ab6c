// Records what has lately expired unread by a configured age, for the alarm `messages_expired`. An
// expiry is no loss, since somebody chose it, and so it needs no clearing. Plain data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"
#include "core/base/time.h"

namespace causeway::state {

// The causes of an expiry are stored by their numbers.
enum class ExpiryCause : std::uint8_t {
    kRetention,  // The row names the queue, and each queue has its own.
    kSession,    // The row names the client of the latest session.
    kMessage,    // The row names the topic of the latest message.
    kStream,     // The row names the stream, and each stream has its own.
};

struct RecentExpiryRow {
    ExpiryCause cause{};
    std::string expired_source_name{};
    std::uint64_t count = 0;  // The count starts anew after a day without expiries.
    SetMs last_at = 0;
};

struct RecentExpiries {
    static constexpr std::size_t kRowsMax = 12;  // A further row replaces the stalest.

    std::vector<RecentExpiryRow> rows;

    void record_expiry(ExpiryCause cause, std::string_view expired_source_name, std::uint64_t count,
                       SetMs now);
};

void fields(auto& a, flat::Is<RecentExpiries> auto& v) {
    a.list("expiries", v.rows, RecentExpiries::kRowsMax, [&](auto& row) {
        a.fixed("cause", row.cause);
        a.check("the cause is known", row.cause <= ExpiryCause::kStream);
        a.string("whose", row.expired_source_name);
        a.varint("count", row.count);
        a.varint("last at", row.last_at);
    });
}

}  // namespace causeway::state
