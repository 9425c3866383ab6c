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
#include "core/state/table/rows.h"

namespace causeway::state {

constexpr SetMs ms_of(std::uint32_t seconds) { return SetMs{seconds} * 1000; }

// What changes with every message.
struct PartRow {
    std::uint64_t id = 0;
    std::uint64_t storage = 0;  // in the keys of its messages; a purge takes a new one
    std::uint64_t tail = 0;     // number of the newest message
    SetMs timer_at = 0;         // nothing is due before; 0: nothing ever is
    // Between these two, messages may still be items as a level below 3 has stored them.
    std::uint64_t adopted = 0;
    std::uint64_t adopt_upto = 0;
    bool crowded = false;  // the home takes nothing more from other sets
    mq::Counts counts;
    // Of a part that has been through a split.
    bool divided = false;
    GroupId origin{};              // the set that its uids are made of
    GroupId rank{};                // mq::View::rank
    std::uint64_t moved_upto = 0;  // the messages up to this number went to the home
    // Of an ordered queue with a standby: when it got an app's last send, which set took that, and
    // when it got the last one that another set took.
    SetMs sent_at = 0;
    GroupId sent_by{};
    SetMs sent_otherwise_at = 0;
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
    // The messages of the entry at hand that are in no block yet.
    std::string staged;
    std::uint32_t staged_count = 0;
    std::uint64_t staged_bytes = 0;
    bool dirty = false;

    [[nodiscard]] const mq::Settings& settings() const { return definition.settings; }
    [[nodiscard]] bool adopting() const { return adopted < adopt_upto; }
    [[nodiscard]] bool has_moved(std::uint64_t n) const { return n != 0 && n <= moved_upto; }
    // The part got its id at the split. Since then both halves have given the same leases, so a
    // later one could fit a message at the home that it was never given for.
    [[nodiscard]] bool has_moved(const mq::Receipt& receipt) const {
        return has_moved(receipt.n) && receipt.lease < id;
    }
};

// A message as its block has it. It never changes.
struct Stored {
    mq::Message message;
    std::uint64_t body_id = 0;  // the body is shared, and `message` has at most its mark
    std::uint64_t body_bytes = 0;

    [[nodiscard]] std::uint64_t bytes() const { return message.bytes() + body_bytes; }
};

// What has become of a message.
struct Mark {
    mq::Standing standing{};
    bool keyed = false;
    bool reserved = false;  // for `consumer`
    bool has_attempts = false;
    bool ahead = false;  // it is KeyRow::ahead, so only a receive of runs gets it
    std::uint32_t receive_count = 0;
    std::uint64_t lease = 0;  // the latest
    SetMs at = 0;             // of that lease, or of the acknowledgement
    SetMs until = 0;          // the end of the lease, of the delay, or of being kept
    SetMs first_received_at = 0;
    std::string consumer;

    [[nodiscard]] bool live() const { return standing < mq::Standing::kKept; }
    friend bool operator==(const Mark&, const Mark&) = default;
};

// A block has no such row until one of its marks differs from a new one.
struct MarksRow {
    std::vector<Mark> marks;
};

// The line of one key in an ordered queue.
struct KeyRow {
    std::uint64_t out = 0;  // ready, leased or delayed; more than one only in a run
    std::uint64_t behind = 0;
    std::uint64_t from = 0;  // none of those is below this number
    // From kLevelOfEarlierReceipts on: those that are out as later messages of a run, ascending.
    // All are leased. At most one more is out, and that is older.
    std::vector<std::uint64_t> followers{};
    std::uint64_t ahead = 0;  // that older one, if it came out while there were followers
};

struct TransactionRow {
    mq::Transaction transaction;
    std::uint64_t content = 0;  // hash of its payloads and keys
};

struct Recollection {
    SetMs until = 0;
    std::uint64_t n = 0;
    std::uint64_t uid = 0;
};
struct RecollectionRange {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    SetMs timer_at = 0;
};

struct TopicRow {
    mq::Revision revision;
    mq::TopicSettings settings;
};
struct TopicCounts {
    std::uint64_t id = 0;
    std::uint64_t published = 0;
    std::uint64_t unmatched = 0;
    std::uint64_t copies = 0;
};

}  // namespace causeway::state
