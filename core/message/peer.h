// What sets say to each other. A set has one numbered stream of items to each other set
// (INV-qos2-once, INV-peer-stream, INV-suback-last); the leader of the one reads items, the leader
// of the other proposes them as kPeerItems, and what that applied comes back as kPeerAcked:
//
//   items := { varint n, string item }      n ascending; numbers left out were evicted
//   item  := u8 kind, fields
//
// Also here: kSetLayout, by which a set knows itself and which topics are its own. Structs hold
// views; they live as long as the bytes they were decoded from. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/encoding.h"
#include "core/base/tagged.h"
#include "core/base/time.h"
#include "core/message/command.h"
#include "core/message/slots.h"

namespace causeway {

// Encoded as varint self, varint count, { varint set, varint slots }: runs of slots of one owner,
// 1,024 slots together, no set 0 (the control group).
struct SetLayout {
    GroupId self;
    SlotMap slots;

    friend bool operator==(const SetLayout&, const SetLayout&) = default;
};

struct PeerItems {
    GroupId from;
    std::uint64_t first = 0;  // items from here to the last one in `items` are in it or evicted
    std::string_view items;
};
// Answer in detail: varint, the last item of `from` that was applied, now or before. Result
// kResync: `first` lies beyond the next one.

struct PeerAcked {
    GroupId set;
    std::uint64_t upto = 0;
};

enum class PeerItemKind : std::uint8_t {
    kMessage = 1,   // for sessions of the receiving set
    kPublish,       // its topic is the receiving set's: retained there, to subscribers anywhere
    kInterestAdd,   // the sending set has subscriptions to `filter`, which may be a hint
    kInterestDrop,  // it has none any more
    kRetainedAsk,   // send what is retained under `filter` for `session` of the sending set
    kRetained,      // the answer, one topic each
    kGroup,         // a message for one member of the shared subscription `filter`
    kQueue,         // `body` is a command of core/queue/command.h, without a header
    kObservation,   // `body` is one of core/keyed/model.h, for a key of the receiving set
    // Every set applies the kinds below, whatever its own format level.
    kMark,        // behind all of `client_id`; with a `session`, kMarkPassed is wanted
    kMarkPassed,  // the wills of that client have reached the sets of their subscribers
    kPageAsk,     // as kRetainedAsk, but only one page of the topics behind `after`
    kPage,        // the answer
    kPresence,    // the members of the shared subscription `filter` in the sending set
    kStreaming,   // `body` is a Notice of core/streaming/command.h
    // The items of a split (split.h).
    kSplit,        // the sending set has split, and `session` is its child
    kSplitKnown,   // the last item for both halves: behind it the sender tells them apart
    kSplitReady,   // the sending half has told all its interests
    kOutboxClear,  // the parent has ended what it held for the sink `body` when it split
    // The next two belong to a cover (cover.h).
    kCovered,   // `body` is a Covered
    kCoverEnd,  // the mark behind all of the cover `session`
    kShadow,    // `body` is a shadow::Request
    kShortage,  // `body` is a state::Shortage
    kSpread,    // `body` is a SpreadNotice
    // From level 22 on: `body` is the key of a device whose record was deleted.
    kDeviceDeleted,
    kPresenceAsk,  // from level 22 on: the sender has used the room told for `filter`
};

// How many members of a shared subscription one set has.
struct Presence {
    std::uint32_t ready = 0;      // connected, and nothing waits in their inboxes; from level 22 on, with room
    std::uint32_t connected = 0;  // those too
    std::uint32_t keeping = 0;    // away, with an inbox that takes the group's messages
    // From level 22 on.
    std::uint32_t room = 0;    // the messages that the ready ones can take at once
    bool has_backlog = false;  // none is connected, and messages wait

    // `room` changes with each message, so it is told only along with other news.
    friend bool operator==(const Presence& a, const Presence& b) {
        return a.ready == b.ready && a.connected == b.connected && a.keeping == b.keeping &&
               a.has_backlog == b.has_backlog;
    }
};

struct PeerItem {
    PeerItemKind kind{};
    // Messages, publishes, retained.
    std::string_view topic;
    std::string_view body;
    std::string_view client_id;
    SetMs expires_at = 0;               // as a date; 0: never
    std::uint64_t publisher_epoch = 0;  // in the set of `client_id`; 0: nobody's
    std::uint8_t qos = 0;
    bool retain = false;
    struct {
        bool all = false;     // subscribers have it already (QoS 0), and it is only retained
        bool groups = false;  // the publisher's home has served the shared subscriptions
    } served{};               // of a publish
    bool from_event = false;   // made by a rule of an event: makes no event itself
    bool will = false;         // the will of `client_id`
    // Interests, asks, retained, groups.
    std::string_view filter;
    // Asks, retained, pages: of the set that asked. Marks: a waiting id. Publishes: their date.
    std::uint64_t session = 0;
    // Pages and the asks for them.
    std::string_view after{};
    std::string_view upto{};  // the last topic that was looked at; empty: there are no more
    struct {
        std::string_view messages;  // { string }, each an item of kind kMessage
        bool resumed = false;       // the ask is answered even if nothing is found
        std::uint64_t start = 0;    // a state::ReplayStart of the topics' set
    } page{};
    Presence presence{};
    // Groups, { varint set }. A set is named once if none of its connected members may read the
    // message, and twice if none of those that are away may either.
    std::string_view passed{};
    bool qos0_only = false;  // an interest: no subscription has asked for more than QoS 0
    std::string_view holder{};  // a publish that is retained (usage.h)
};

void encode(const CommandHeader& header, const SetLayout& command, std::string& out);
void encode(const CommandHeader& header, const PeerItems& command, std::string& out);
void encode(const CommandHeader& header, const PeerAcked& command, std::string& out);
bool decode(ByteReader& in, SetLayout& out);
bool decode(ByteReader& in, PeerItems& out);
bool decode(ByteReader& in, PeerAcked& out);

void encode(const PeerItem& item, std::string& out);
// False: no such item. Bytes behind its fields are skipped.
bool decode(std::string_view in, PeerItem& out);
void encode(const Presence& presence, std::string& out);
bool decode(std::string_view in, Presence& out);
// More than encode() gives for a message, a publish or a retained message.
constexpr std::uint64_t peer_item_bytes_max(std::uint64_t topic, std::uint64_t body,
                                            std::uint64_t client_id, std::uint64_t filter = 0) {
    constexpr std::uint64_t kHead = 2 + 5 * 10;  // kind, flags, varints
    return kHead + topic + body + client_id + filter;
}

void append_peer_item(std::uint64_t n, std::string_view item, std::string& out);
// Takes one off the front; false at the end or on bad bytes (then in.failed()).
bool next_peer_item(ByteReader& in, std::uint64_t& n, std::string_view& item);

}  // namespace causeway
