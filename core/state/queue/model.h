// What a set keeps of its queues, as plain records, and their bytes (fields.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/queue/command.h"
#include "core/queue/query.h"
#include "core/state/table/kv.h"
#include "core/state/table/ledger.h"
#include "core/state/table/rows.h"

namespace causeway::state {

constexpr SetMs ms_of(std::uint32_t seconds) { return SetMs{seconds} * 1000; }

// The fields of a queue's Part that change with every message.
struct PartRow {
    std::uint64_t id = 0;
    std::uint64_t storage = 0;  // the id in its messages' keys; a purge takes a new one
    std::uint64_t tail = 0;     // number of the newest message
    SetMs timer_at = 0;         // nothing is due before; 0: nothing ever is
    // Messages with numbers between these two may still be stored as items from below level 3.
    std::uint64_t converted_upto = 0;
    std::uint64_t legacy_upto = 0;
    bool home_is_full = false;  // the queue's home set takes nothing more from other sets
    mq::Counts counts;
    // `divided` and the next three fields are for a part that has been through a split.
    bool divided = false;
    GroupId origin{};              // the set that its uids are made of
    GroupId rank{};                // mq::View::rank
    std::uint64_t moved_upto = 0;  // the messages up to this number went to the home
    // For an ordered queue with a standby: when an app's last send arrived, which set took that
    // send, and when the last send arrived that a different set took.
    SetMs sent_at = 0;
    GroupId sent_by{};
    SetMs other_set_sent_at = 0;
    bool parking = false;  // the hub has parked a message here
};

// Only the last job can be active, and the rest of the row is about it.
struct JobsRow {
    std::vector<mq::Job> jobs;
    mq::Cursor cursor;
    std::uint64_t upto = 0;
    std::uint64_t next_at_us = 0;  // set time at which its rate allows the next message
};

// A set's part of a queue.
struct Part : PartRow {
    std::string name;
    mq::Defined definition;
    JobsRow work;
    // The messages of the current entry that are in no block yet.
    std::string staged;
    std::uint32_t staged_count = 0;
    std::uint64_t staged_bytes = 0;
    bool dirty = false;
    bool touched = false;            // changed by the current entry
    Account* account = nullptr;      // the ledger account of its tenant
    std::uint64_t ledger_bytes = 0;  // its bytes in the ledger

    [[nodiscard]] const mq::Settings& settings() const { return definition.settings; }
    [[nodiscard]] std::uint64_t held_bytes() const {
        return counts.bytes + counts.kept_bytes + counts.prepared_bytes;
    }
    [[nodiscard]] bool has_legacy_items() const { return converted_upto < legacy_upto; }
    [[nodiscard]] bool has_moved(std::uint64_t n) const { return n != 0 && n <= moved_upto; }
    // The part got its id at the split. Since then both halves have given the same lease numbers,
    // so a later lease could match a message in the home set that it was never given for.
    [[nodiscard]] bool has_moved(const mq::Receipt& receipt) const {
        return has_moved(receipt.n) && receipt.lease < id;
    }
};

// A message as its block has it. It never changes.
struct Stored {
    mq::Message message;
    std::uint64_t body_id = 0;  // not 0: the body is shared; `message` has at most its trace mark
    std::uint64_t body_bytes = 0;

    [[nodiscard]] std::uint64_t bytes() const { return message.bytes() + body_bytes; }
};

// The delivery state of one message.
struct Mark {
    mq::Standing standing{};
    bool keyed = false;
    bool reserved = false;  // only `consumer` may receive the message
    bool has_attempts = false;
    bool ahead = false;  // the message is KeyRow::ahead, so only a receive of runs gets it
    std::uint32_t receive_count = 0;
    std::uint64_t lease = 0;  // the number of the latest lease
    SetMs at = 0;             // when the latest lease began, or the message was acknowledged
    SetMs until = 0;          // the end of the lease, of the delay, or of being kept
    SetMs first_received_at = 0;
    std::string consumer;

    [[nodiscard]] bool live() const { return standing < mq::Standing::kKept; }
    friend bool operator==(const Mark&, const Mark&) = default;
};

// A block has no MarksRow until one of its marks differs from that of a new message.
struct MarksRow {
    std::vector<Mark> marks;
};

// Tracks the messages of one key in an ordered queue.
struct KeyRow {
    std::uint64_t out = 0;  // messages ready, leased or delayed; more than one only in a run
    std::uint64_t behind = 0;
    std::uint64_t from = 0;  // no message that `behind` counts has a lower number
    // From level 12 on: the messages that are out as later ones of a run, ascending.
    // All are leased. At most one other message is out, and it is older.
    std::vector<std::uint64_t> followers{};
    std::uint64_t ahead = 0;  // the one older message, if it came out while there were followers
};

struct TransactionRow {
    mq::Transaction transaction;
    std::uint64_t content = 0;  // hash of its payloads and keys
};

struct DedupEntry {
    SetMs until = 0;
    std::uint64_t n = 0;
    std::uint64_t uid = 0;
};
// Counts the bytes of the deduplication ids of one queue or topic.
struct DedupUsage {
    std::string ledger_key;  // TENANT/NAME
    std::uint64_t bytes = 0;
};
struct DedupRange {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    SetMs timer_at = 0;
};

struct TopicRow {
    mq::Revision revision;
    mq::TopicSettings settings;
    std::string tenant{};
};
struct TopicCounts {
    std::uint64_t id = 0;
    std::uint64_t published = 0;
    std::uint64_t unmatched = 0;
    std::uint64_t copies = 0;
};

}  // namespace causeway::state
