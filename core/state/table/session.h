// What a set knows of one client: the session (MQTT 5.0 §4.1) with its subscriptions, its inbox and
// the QoS 2 state of what it sends. In memory for every session; the table has a record of each,
// written with the commit after a change.
//
// It is one record so that a part needs no map of its own, which would cost every session memory
// and every message a lookup. Any part may read a field, but only one changes it, and that part's
// header has the invariants:
//   SessionTable   id, client_id, epoch, stream, nonce, connection.attached, and in rows dirty,
//                  in_backlog, in_dropped
//   Sessions       expiry_s, expires_at, receive_maximum, present, refuses_when_full
//   SessionUsers   identity, of_device, by_own_name, has_user, filtered
//   OnlineSubDevices is_gateway
//   SessionQuotaOwners holder, has_holder
//   Wills          will, will_at
//   Subscriptions  subscriptions; lowered, which Inboxes clears
//   IncomingQos2Ids incoming
//   InboxStore     inbox, and in it tail, gap, gap_end, replay_waits; InboxRanges changes them too
//   InboxTotals    in the inbox messages, bytes, charged_bytes
//   AudienceLogs   in_audience, is_audience
//   InboxSizeRanks in the inbox rank
//   RetainedReplays page_bytes, to which Inboxes adds
//   Inboxes        direct, pace; in the inbox cursor, pushed, in_flight, in_flight_bytes, pumping,
//                  read_at_s
//   DropNotices    in the inbox dropped, told, told_before
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_set.h>

#include "core/base/time.h"
#include "core/message/command.h"

namespace causeway::state {

struct Subscription {
    std::string filter;
    std::uint32_t identifier = 0;
    std::uint8_t qos = 0;
    bool no_local = false;
    bool retain_as_published = false;
    // The last SUBSCRIBE for it that waits for other sets; 0: none. It has no part in the order.
    mutable std::uint64_t waiting = 0;
    mutable std::uint32_t place = 0;  // in the trie of SubscriptionIndex; in memory only
    mutable bool folded = false;      // its fold stands for it in another set (session/folds.h)
};

struct ByFilter {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name
    static std::string_view key(const Subscription& held) { return held.filter; }
    static std::string_view key(std::string_view filter) { return filter; }
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
        return key(a) < key(b);
    }
};
// A session may have a million, which come and go in any order.
using SubscriptionSet = absl::btree_set<Subscription, ByFilter>;

struct InFlight {
    std::uint64_t n = 0;
    std::uint64_t body_id = 0;
    std::uint32_t bytes = 0;  // held_bytes() of the item
    std::uint8_t qos = 0;
    bool received = false;  // QoS 2: PUBREC was applied
    // From level 22 on a copy of a shared body may be stored only here, in the row of its session.
    // Such items are the last of their inbox, and the fields below are the rest of each.
    bool lacks_row = false;
    bool retain = false;
    std::uint32_t body_bytes = 0;
    std::uint32_t body_share = 0;
    std::uint32_t subscription_id = 0;  // 0: none
};

struct Inbox {
    std::uint64_t tail = 0;
    std::uint64_t cursor = 0;
    std::uint64_t pushed = 0;  // the highest cursor ever: what is resent below it carries DUP
    std::uint64_t bytes = 0;
    std::uint64_t charged_bytes = 0;  // the same with only its share of each shared body
    std::vector<InFlight> in_flight;
    std::uint64_t gap_end = 0;          // no item in the gap before it; in memory only
    std::uint32_t in_flight_bytes = 0;  // the sum of theirs: 2 MiB and a message at most
    std::uint32_t messages = 0;         // in flight and waiting
    std::uint32_t dropped = 0;          // for want of room, and the client does not know of it yet
    std::uint32_t told = 0;             // of those, it was sent word by this connection
    std::uint32_t told_before = 0;      // what number, its lower half; 0: it wanted no word
    std::uint32_t read_at_s = 0;        // of set time, as InboxOverflow::is_active_reader() means it; 0: never
    std::uint16_t rank = 0;             // in InboxSizeRanks; 0: it is not among them
    std::uint16_t gap = 0;              // how many numbers, as packed in inbox_store.cc
    bool pumping = false;               // a work item will go on pushing
    bool replay_waits = false;          // retained messages wait for room
};
// A million idle sessions have one each: with malloc's own, 112 bytes.
static_assert(sizeof(Inbox) <= 104);

// How fast a client has acknowledged lately, as push_window.h counts it.
struct Pace {
    std::uint32_t credit = 0;
    std::uint32_t period = 0;  // the set time of `credit`, in half-lives
};

struct Will {
    std::string topic;
    std::string body;
    std::uint32_t delay_s = 0;
    std::uint32_t expiry_s = 0;
    std::uint8_t qos = 0;
    bool retain = false;
    std::uint64_t device_hash = 0;  // its place in the index of Wills; in memory only
};

struct SessionQuotaOwner;

struct Session {
    std::uint64_t id = 0;  // never used again: a session begun anew has another
    std::string client_id;
    std::uint64_t epoch = 0;
    StreamId stream = 0;
    struct {
        bool has_row = false;    // it has a row in Table::kLogin
        bool of_device = false;  // a registered device that is no user has opened it
        // The client id is its owner's by the registry, or is the name that the owner has proven.
        bool by_own_name = false;
        bool is_gateway = false;  // it has a row in Table::kSubDevice
    } login{};
    std::uint64_t identity = 0;  // as Opener has it; 0: it was last opened below level 22
    std::uint64_t nonce = 0;
    std::uint32_t expiry_s = 0;  // session expiry interval; kNeverExpires: never
    struct {
        std::uint16_t receive_maximum = 65535;
        bool attached = false;
        bool present = false;            // what the last OPEN was answered
        bool direct = false;             // it was sent something at QoS 1 or 2 past an inbox
        bool refuses_when_full = false;  // as Opener has it; such a session has an inbox
    } connection{};
    // It has ended or lowered a subscription above QoS 0, and copies from before may still wait.
    bool lowered = false;
    struct {
        bool dirty : 1 = false;     // its record is to be written
        bool has_user : 1 = false;  // these two: by its row in Table::kUser
        bool filtered : 1 = false;
        bool has_holder : 1 = false;  // it has a row in Table::kHolder
        bool in_backlog : 1 = false;  // these two: it is in that list of session_lists.h
        bool in_dropped : 1 = false;
        bool in_audience : 1 = false;  // it has a row in Table::kAudienceMember
        bool is_audience : 1 = false;  // it only stands in for one, and has no row
    } rows{};
    std::uint32_t page_bytes = 0;  // of paced deliveries since its client last asked for more
    SetMs expires_at = 0;          // when detached; session_end_time() says if it ends then
    SetMs will_at = 0;             // 0: no will waits
    Pace pace;
    const SessionQuotaOwner* holder = nullptr;
    std::unique_ptr<Will> will;
    std::unique_ptr<Inbox> inbox;  // null: it ends with its connection, and has needed none
    SubscriptionSet subscriptions;
    std::vector<std::uint16_t> incoming;  // QoS 2 packet ids received and not released, sorted
};

// A set may have a million: with malloc's own, 192 bytes.
static_assert(sizeof(Session) <= 184);

// Null: it has none of exactly this filter. Valid until the session's subscriptions change.
inline const Subscription* subscription_of(const Session& session, std::string_view filter) {
    const auto at = session.subscriptions.find(filter);
    return at == session.subscriptions.end() ? nullptr : &*at;  // [MQTT-3.10.4-1]
}

// The first item in flight from number n on. Precondition: the session has an inbox.
inline std::vector<InFlight>::iterator in_flight_at(Session& session, std::uint64_t n) {
    auto& in_flight = session.inbox->in_flight;
    return std::lower_bound(in_flight.begin(), in_flight.end(), n,
                            [](const InFlight& a, std::uint64_t other) { return a.n < other; });
}

// The first of the items in flight that have no row of their own.
inline std::vector<InFlight>::const_iterator first_without_row(const Inbox& inbox) {
    return std::ranges::partition_point(inbox.in_flight,
                                        [](const InFlight& sent) { return !sent.lacks_row; });
}

// How many of the pushed items its client can have been sent. The rest wait in its gateway.
// Precondition: the session has an inbox.
inline std::size_t sent_count(const Session& session) {
    return std::min<std::size_t>(session.inbox->in_flight.size(),
                                 session.connection.receive_maximum);
}

// False: its client has acknowledged every copy above QoS 0. Of those that have bypassed the inbox,
// only the gateway knows that.
inline bool has_backlog(const Session& session) {
    return session.connection.direct || (session.inbox && session.inbox->messages != 0);
}

// Retained messages and backlogs that pass the inbox go in pages of about this size.
inline constexpr std::uint32_t kPageBytes = 256U << 10;

// The gateway has been told that the page is at its end, and has not asked for the next.
inline bool page_is_full(const Session& session) { return session.page_bytes >= kPageBytes; }

// What a string of this text holds on the heap: nothing up to 15 bytes.
inline std::size_t heap_bytes(std::string_view text) {
    return text.size() > std::string().capacity() ? text.size() + 1 : 0;
}

// The record of a session; subscriptions are records of their own.
void encode(const Session& session, std::string& out);
bool decode(std::string_view in, Session& out);
void encode(const Subscription& subscription, std::string& out);
bool decode(std::string_view in, Subscription& out);

}  // namespace causeway::state
