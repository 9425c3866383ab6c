// The one queue primitive: numbered items under a queue id. Inbox, operator queue, outbox and the
// set's stream to itself all keep their items here; what differs is who consumes them (inbox.h,
// queues.h).
//
// An item holds its message inline, or names a shared body that several inboxes point to: a body
// is stored once per set whatever the fan-out. Reference counts live in memory and are rebuilt by
// load(). Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include "core/state/table/context.h"

namespace causeway::state {

// Views; valid while the record or the command they came from is.
struct ItemMessage {
    std::string_view topic;
    std::string_view client_id;
    std::string_view body;  // body.h; of an outbox item: the encoded request
    SetMs expires_at = 0;   // 0: never

    [[nodiscard]] std::uint64_t bytes() const {
        return topic.size() + client_id.size() + body.size();
    }
};

// Consecutive messages of an audience's log (core/state/session/audience_logs.h).
struct LogRange {
    std::uint64_t audience_id = 0;
    std::uint64_t first = 0;  // the position of the first
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;         // the sum of their held_bytes()
    std::uint64_t sharer_count = 1;  // so many inboxes are charged for them together
};

// What only the items of queues have.
struct QueueItemFields {
    // An original in the self stream has its redrive's queue and job as key and lease.
    std::string_view key;
    std::string_view tags;  // { string }
    std::string_view reason;
    SetMs sent_at = 0;
    SetMs visible_at = 0;  // of a leased or delayed item; 0: neither
    SetMs first_received_at = 0;
    std::uint64_t lease = 0;
    std::uint32_t receive_count = 0;
};

struct Item : QueueItemFields {
    ItemMessage message;           // when body_id is 0
    std::uint64_t body_id = 0;     // else where the message is
    std::uint32_t body_bytes = 0;  // and its size; 0 in records of older versions
    std::uint32_t body_share = 0;  // its size by the number of its first items; 0 below level 22
    std::uint8_t qos = 0;
    bool retain = false;
    bool received = false;  // QoS 2: PUBREC was applied; the message is gone
    absl::InlinedVector<std::uint32_t, 2> subscription_ids;
    std::string_view group;   // the shared subscription it came by; empty: none
    bool from_event = false;  // made by a rule of an event: makes no event itself
    std::string_view event;   // of the self stream: an event (core/message/event.h)
                              // Of an outbox: its original (core/queue/parking.h), if it is kept.
    bool published = false;   // of the self stream: a will that only the rules have not seen yet
    // Inboxes only, from level 22 on.
    LogRange range;              // with a count: the row stands for these items, and is none itself
    bool was_passed_on = false;  // another set had no member of `group` that may read it

    [[nodiscard]] std::uint64_t bytes() const {
        return message.topic.size() + unmarked(message.body).size() + key.size() + tags.size() +
               event.size() + 32;
    }
};

void encode(const Item& item, std::string& out);
bool decode(std::string_view in, Item& out);

// What an item takes of its inbox: its record, and its message though others may share that.
inline std::uint64_t held_bytes(const Item& item, std::string_view record) {
    return record.size() + item.body_bytes;
}

// The part of held_bytes() with which the other items of its body are charged.
inline std::uint32_t uncharged_bytes(const Item& item) {
    return item.body_share == 0 ? 0 : item.body_bytes - item.body_share;
}

// In the id of a shared body that has a mark. No other is read to tell what became of it.
inline constexpr std::uint64_t kTracedBody = std::uint64_t{1} << 62U;

class Items {
public:
    // Messages that inboxes share are counted in memory, 30 to 60 bytes each.
    static constexpr std::size_t kBodiesMax = 4'000'000;
    // Beyond so many there is a backlog. From level 21 on a message is then copied if its copies
    // are this small together, so that the backlog takes no memory and is read by scans alone.
    static constexpr std::size_t kSmallBodiesMax = 50'000;
    static constexpr std::uint64_t kSmallCopiesBytes = 4U << 10;
    explicit Items(Context& context, std::size_t bodies_max = kBodiesMax)
        : context_(context), bodies_max_(bodies_max) {}

    void put(std::uint64_t queue, std::uint64_t n, const Item& item);
    // The same for a number above all that the queue has had.
    void append(std::uint64_t queue, std::uint64_t n, const Item& item);
    // The views of `item` point into `record`.
    bool get(std::uint64_t queue, std::uint64_t n, std::string& record, Item& item) const;
    void erase(std::uint64_t queue, std::uint64_t n);
    // Visits items n in [from, to] in order until the visitor returns false. The visitor must not
    // change the table.
    using Visitor = absl::FunctionRef<bool(std::uint64_t n, std::string_view record)>;
    void scan(std::uint64_t queue, std::uint64_t from, std::uint64_t to, Visitor visitor) const;

    // Stores a message once for `references` items. 0: there are too many such messages, and each
    // item holds its own. `copies` also counts the items that are yet to come from a log.
    std::uint64_t put_body(const ItemMessage& message, std::uint32_t references,
                           std::uint64_t copies = 0);
    // The message of an item, wherever it is. Views point into the item's record or into `record`.
    bool message_of(const Item& item, std::string& record, ItemMessage& message) const;
    // What Item::body_share is for the items of a stored message.
    [[nodiscard]] std::uint32_t share_of(std::uint64_t body_id) const;
    // One item less points to it; 0 is allowed. Returns that item's uncharged_bytes().
    std::uint32_t release_body(std::uint64_t body_id);
    // One more item points to its body.
    void count_body(const Item& item);
    // What the stored messages take beyond what their items are charged for them.
    [[nodiscard]] std::int64_t unclaimed_bytes() const { return unclaimed_bytes_; }
    [[nodiscard]] std::size_t bodies() const { return references_.size(); }

private:
    struct Body {
        std::uint32_t references = 0;
        std::uint32_t bytes = 0;
        std::uint32_t charge = 0;  // to each item
    };

    Context& context_;
    std::size_t bodies_max_;
    absl::flat_hash_map<std::uint64_t, Body> references_;
    std::int64_t unclaimed_bytes_ = 0;
    std::string scratch_;
};

}  // namespace causeway::state
