// The keys of a set's tables: one letter, then fixed-width big-endian numbers, so that keys sort by
// number. docs/formats/state.md lists the values.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/encoding.h"

namespace causeway::state {

enum class Table : char {
    kMeta = 'm',
    kStream = 'S',
    kSession = 's',
    kSubscription = 'u',  // session id, filter
    kItem = 'i',          // queue id, n
    kDue = 'd',           // queue id, visible at, n: leased and delayed items by time
    kBody = 'b',          // body id
    kRetained = 'r',      // topic
    kRetainedDue = 'e',   // due at, topic: retained messages that expire; alone: the next look
    kQueue = 'Q',         // kind, name
    kWork = 'w',          // sequence number
    kLayout = 'L',
    kPeer = 'P',         // set: the streams to and from it
    kFence = 'F',        // client id of another set
    kInterest = 'I',     // set, filter: another set has subscriptions to it
    kAsked = 'a',        // filter: which sets were told that this one has subscriptions to it
    kGroup = 'g',        // "$share/...": whose turn it was
    kWaiting = 'y',      // number: a SUBSCRIBE that waits for other sets
    kFormerOwner = 'f',  // session id: whose last word it waits for
    kRecord = 'D',       // key of a record
    kRefused = 'x',      // place in a circle: a publish that was refused
    kRecordTotals = 'R',
    kAnnounced = 'A',
    kLogin = 'O',  // session id: the user name and address of its last connection
    kUser = 'Y',   // session id: its user and what it may read; from level 12 on
    // Queues from level 3 on (core/state/queue).
    kPart = 'q',           // name
    kDefinition = 'n',     // name
    kJobs = 'j',           // name
    kBlock = 'B',          // storage, last n
    kMarks = 'k',          // storage, last n
    kAttempts = 'h',       // storage, n
    kDueList = 'l',        // storage or queue id, lane, time, n
    kKey = 'o',            // storage, hash of a key; with n: a message that is behind
    kSharedBody = 'C',     // body id
    kBodyUsers = 'c',      // body id
    kTransaction = 't',    // queue id, number
    kPrepared = 'p',       // queue id, number: its messages
    kTransactionId = 'v',  // queue id, id: its number
    kDeduplication = 'U',  // see dedup_window.h
    kDecision = 'V',       // the same
    kTopic = 'T',          // name
    kTopicCounts = 'z',    // name
    kTrash = 'X',          // storage or queue id: the key that erasing goes on from
    // Rules with memory, from level 5 on (keyed_state.h).
    kKeptRule = 'M',   // storage
    kKeptKey = 'N',    // storage, key
    kKeptTimer = 'E',  // due at, number: the key of that row
    kForgotten = 'W',  // storage: the key that erasing goes on from
    // Streams of records, from level 12 on (core/state/partition).
    kStreamTotals = '0',
    kStreamDefinition = '1',  // name
    kStreamHeard = '2',       // slot: the newest stream of a name in that slot
    kPartition = '3',         // stream id, partition
    kProducer = '4',          // storage, producer id
    kUnplaced = '5',          // number: a record that waits for its stream's definition
    kCursor = '6',            // see partition/cursors.h
    kConsumerGroup = '7',     // name
    kGroupMember = '8',       // group, member
    kGroupOffset = '9',       // group, stream id, partition
    kBatchIndex = 'J',        // storage, last offset
    kBatch = 'K',             // storage, last offset: the bytes of a record batch
    // From level 12 on.
    kSplit = 'Z',   // the last split that the set knows of (splitting.h)
    kMirror = '~',  // how far it follows its parent; no key is behind it
    // A second campus, from level 12 on (campus_follower.h).
    kGrace = 'G',
    kCampus = 'H',  // alone: its part in a second campus; 's', number: staged; 'u', index: undone
    // Shadows, commands and jobs, from level 12 on (core/state/shadow).
    kShadowTotals = '#',
    kShadow = '$',        // kind, subject, name: a shadow, a command, a job or one of its devices
    kCommandTimer = '%',  // due at, number: the key of that command
    // From level 21 on.
    kShortage = '(',     // what this set and the others have no room for (shortages.h)
    kPeerWill = ')',     // set, n: the client whose will that item is
    kAskedQos0 = '*',    // filter: the other sets were told that it is wanted only at QoS 0
    kOwner = '+',        // session id: the device that last opened it
    kCleared = ',',      // bucket: the last retained topic that was cleared
    kSpread = '-',       // the listed and the spread prefixes (spreading.h)
    kHinted = '.',       // filter: the hint that stands for it (session/hints.h)
    kAccount = '/',      // owner: what it holds and may hold (ledger.h)
    kRetainer = ':',     // key of a device: how much it has retained
    kReserve = '!',      // kind: what is lent beyond a limit (peer_channel_reserves.h)
    kHolder = ';',       // session id: its holder, where that does not follow from the session
    kBirthHolder = '[',  // storage, key: the device that has sent that birth (births.h)
    kBirthsHeld = ']',   // key of a device: how many births it has, and their bytes
    kLastSeen = '@',     // key of a record: when its device was last connected
    // All others are from level 22 on.
    kSubDevice = '^',       // session id: its gateway; with a key: a sub-device that is online
    kHistory = '&',         // ring, key of a record: events of its device (device_history.h)
    kAudience = '<',        // audience id (session/audience_logs.h)
    kAudienceMember = '=',  // session id: its audience, and its place in that log
    kAudienceLog = '>',     // audience id, position
    kSharedBacklog = '?',   // "$share/...": the inboxes in which its messages wait
};

inline std::string key_of(Table table) { return {static_cast<char>(table)}; }
inline std::string key_of(Table table, std::uint64_t id) {
    std::string key = key_of(table);
    ByteWriter(key).key_u64(id);
    return key;
}
inline std::string key_of(Table table, std::uint64_t id, std::uint64_t n) {
    std::string key = key_of(table, id);
    ByteWriter(key).key_u64(n);
    return key;
}
// The same key without an allocation, for the rows of messages.
class ItemKey {
public:
    ItemKey(std::uint64_t queue, std::uint64_t n) {
        for (std::size_t i = 0; i < 8; ++i) {
            bytes_[1 + i] = static_cast<char>(queue >> (56 - 8 * i));
            bytes_[9 + i] = static_cast<char>(n >> (56 - 8 * i));
        }
    }
    [[nodiscard]] std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

private:
    std::array<char, 17> bytes_{static_cast<char>(Table::kItem)};
};
inline std::string key_of(Table table, std::uint64_t id, std::string_view text) {
    return key_of(table, id).append(text);
}
inline std::string key_of(Table table, std::string_view text) { return key_of(table).append(text); }
// The first key behind every key that begins with `prefix`. Precondition: no prefix ends in 0xFF
// bytes only (ours begin with a letter).
inline std::string after_prefix(std::string prefix) {
    while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xFF) {
        prefix.pop_back();
    }
    if (!prefix.empty()) {
        prefix.back() = static_cast<char>(prefix.back() + 1);
    }
    return prefix;
}

}  // namespace causeway::state
