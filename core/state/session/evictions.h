// Frees capacity in a full inbox by dropping its oldest waiting items, never those in flight. From
// level 21 on, a wake-up for all requests of a device does not count. Apply thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/session/drop_notices.h"
#include "core/state/session/events.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"

namespace causeway::state {

inline constexpr std::string_view kInboxFull = "inbox_full";  // a reason of message/dropped

class Evictions {
public:
    Evictions(Context& context, Items& items, Events& events, InboxStore& store,
              DropNotices& notices, const Users& users)
        : context_(context),
          items_(items),
          events_(events),
          store_(store),
          notices_(notices),
          users_(users) {}

    // Returns true if the inbox can now take a message of so many bytes. `device_to_wake` gets the
    // session's device if a command request for it was evicted.
    bool evict_to_fit(Session& session, std::uint64_t bytes, bool for_event,
                      std::string& device_to_wake);
    // Drops the oldest waiting items of `bytes` in total, at most 256, and returns their number.
    std::size_t drop_oldest(Session& session, std::uint64_t bytes, bool for_event,
                            std::string& device_to_wake);

private:
    struct Oldest {
        struct Row {
            std::uint64_t n;
            std::uint64_t body_id;
            std::uint64_t bytes;
            bool traced;
            bool at_qos0;
        };
        std::vector<Row> rows;
        std::uint64_t bytes = 0;
    };
    [[nodiscard]] std::size_t evicted_max() const;
    // Returns the fewest oldest waiting items that cover `excess`, in both number and bytes.
    [[nodiscard]] Oldest find_oldest(const Session& session, InboxStore::Size excess,
                                     std::string& device_to_wake) const;
    void evict(Session& session, const Oldest& oldest, bool for_event);

    Context& context_;
    Items& items_;
    Events& events_;
    InboxStore& store_;
    DropNotices& notices_;
    const Users& users_;
};

}  // namespace causeway::state
