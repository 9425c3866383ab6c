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
#include "core/state/session/inbox_ranges.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"

namespace causeway::state {

// The event message/dropped gives this reason for an eviction.
inline constexpr std::string_view kInboxFull = "inbox_full";
// One message evicts at most this many, so that a lowered limit causes no unbounded work.
inline constexpr std::size_t kEvictionsPerMessageMax = 256;

class InboxEvictions {
public:
    struct Uses {
        Items& item_store;
        RuleEvents& rule_events;
        InboxStore& inbox_store;
        InboxRanges& inbox_ranges;
        DropNotices& drop_notices;
        const SessionUsers& session_users;
    };
    InboxEvictions(Context& context, const Uses& uses)
        : context_(context),
          item_store_(uses.item_store),
          rule_events_(uses.rule_events),
          inbox_store_(uses.inbox_store),
          inbox_ranges_(uses.inbox_ranges),
          drop_notices_(uses.drop_notices),
          session_users_(uses.session_users) {}

    // Returns true if the inbox can now take a message of so many bytes. `device_to_wake` gets the
    // session's device if a command request for it was evicted.
    bool evict_to_fit(Session& session, std::uint64_t bytes, bool is_event_rule_output,
                      std::string& device_to_wake);
    // Drops the oldest waiting items of `bytes` in total, at most 256 or a range.
    // Returns the units of work, which are 0 if nothing was dropped.
    std::size_t drop_oldest(Session& session, std::uint64_t bytes, bool is_event_rule_output,
                            std::string& device_to_wake);
    // Drops what the member of an audience holds beyond its limits. Returns the units of work. If
    // they are 256 or more, some may be left.
    std::uint32_t evict_excess(Session& member);

private:
    struct EvictionCandidates {
        struct Row {
            std::uint64_t item_number;
            std::uint64_t body_id;
            std::uint64_t bytes;
            bool is_traced;
            bool at_qos0;
        };
        std::vector<Row> rows;
        std::uint64_t bytes = 0;
    };
    [[nodiscard]] std::size_t evictions_per_message_max() const;
    // Returns the fewest oldest waiting items that cover `excess`, in both number and bytes.
    [[nodiscard]] EvictionCandidates find_eviction_candidates(Session& session,
                                                              MessagesAndBytes excess,
                                                              std::string& device_to_wake);
    // Drops one range or one batch of items towards `excess`, and returns the units of work.
    std::uint32_t drop_towards(Session& session, MessagesAndBytes excess, bool is_event_rule_output,
                               std::string& device_to_wake);
    void evict_items(Session& session, const EvictionCandidates& oldest, bool is_event_rule_output);

    Context& context_;
    Items& item_store_;
    RuleEvents& rule_events_;
    InboxStore& inbox_store_;
    InboxRanges& inbox_ranges_;
    DropNotices& drop_notices_;
    const SessionUsers& session_users_;
};

}  // namespace causeway::state
