// Stores the events of a set's registered devices (docs/decisions/0105-lasting-history.md). The
// newest connects and disconnects are in the row of last seen, so a reconnect mostly touches no
// other row. Each ring has a further row in Table::kHistory. Times are set time. Apply thread only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/message/device_history.h"
#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class DeviceHistory {
public:
    static constexpr std::size_t kConnectionEventsMax = 64;
    static constexpr std::size_t kOtherEventsMax = 16;  // of denials, and of unproven events

    // The bytes of `device` must outlive this object.
    DeviceHistory(const Context& context, std::string_view device)
        : context_(context), device_(device) {}

    // Effect: stores the events, and removes those from `events` that it had already. Returns
    // whether it has changed `seen`, which the caller then writes. Precondition: the device has a
    // record, and `seen` is its row.
    bool add(DeviceEvents& events, DeviceLastSeenRow& seen) const;
    // Effect: notes that the connection has ended with its gateway, unless this set has never seen
    // the device.
    void add_lost_connection(std::string_view client_id, std::uint64_t epoch, SetMs at) const;
    // Effect: erases all rows but that of last seen.
    void erase() const;
    // The encoded events that are young enough, with dates for times.
    [[nodiscard]] std::string read() const;

private:
    [[nodiscard]] std::string key_of_ring(DeviceEvent::Ring ring) const;
    [[nodiscard]] bool is_too_old(const DeviceEvent& event) const;
    // As add(), for those of the events that belong into the row of this ring.
    void add_to_row(DeviceEvent::Ring ring, DeviceEvents& events) const;

    const Context& context_;
    std::string_view device_;
};

}  // namespace causeway::state
