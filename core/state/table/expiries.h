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

// Causes are stored by number. Each comment says what ExpiryRow::whose names.
enum class Expiry : std::uint8_t {
    kRetention,  // the queue; each has a row of its own
    kSession,    // the client of the latest session
    kMessage,    // the topic of the latest message
    kStream,     // the stream; each has a row of its own
};

struct ExpiryRow {
    Expiry cause{};
    std::string whose{};
    std::uint64_t count = 0;  // since the last day without any
    SetMs last_at = 0;
};

struct Expiries {
    static constexpr std::size_t kRowsMax = 12;  // The stalest makes way for one more.

    std::vector<ExpiryRow> rows;

    void add(Expiry cause, std::string_view whose, std::uint64_t count, SetMs now);
};

void fields(auto& a, flat::Is<Expiries> auto& v) {
    a.list("expiries", v.rows, Expiries::kRowsMax, [&](auto& row) {
        a.fixed("cause", row.cause);
        a.check("the cause is known", row.cause <= Expiry::kStream);
        a.string("whose", row.whose);
        a.varint("count", row.count);
        a.varint("last at", row.last_at);
    });
}

}  // namespace causeway::state
