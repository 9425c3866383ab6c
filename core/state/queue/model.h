// Declares the records that a set keeps of its queues. fields.h describes their bytes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/queue/command.h"
#include "core/queue/query.h"
#include "core/state/table/kv.h"
#include "core/state/table/ledger.h"
#include "core/state/table/rows.h"

namespace causeway::state {

constexpr SetMs ms_of(std::uint32_t seconds) { return SetMs{seconds} * 1000; }

// Calls `take` for each row whose key begins with `prefix`. Returns false if it has refused a row.
bool load_rows_with_prefix(Kv& kv, const std::string& prefix, Kv::Visitor take);

// Holds the fields of a QueuePart that change with every message.
struct QueuePartRow {
    std::uint64_t id = 0;
    std::uint64_t storage_id = 0;  // It is part of its messages' row keys. A purge changes it.
    std::uint64_t newest_message_number = 0;
    SetMs next_work_due_at = 0;  // Nothing is due before this time; 0: nothing ever is.
    // Messages with numbers between these two may still be stored as items from below level 3.
    std::uint64_t last_converted_legacy_number = 0;
    std::uint64_t last_legacy_item_number = 0;
    bool home_is_full = false;  // The queue's home set takes nothing more from other sets.
    mq::Counts counts;
    // The next four fields are for a part that has been through a split.
    bool has_been_split = false;
    GroupId uid_origin_set{};  // The uids of its messages are made from this set's id.
    GroupId set_id_for_browse_order{};
    // The messages up to this number went to the home.
    std::uint64_t last_number_moved_by_split = 0;
    // The next three fields track apps' sends to an ordered queue that has a standby.
    SetMs last_send_at = 0;
    GroupId last_send_accepting_set{};
    SetMs last_send_via_other_set_at = 0;
    bool is_parking_queue = false;  // The hub has parked a message here.
};

// Only the last job can be active, and the rest of the row is about it.
struct QueueJobsRow {
    std::vector<mq::Job> jobs;
    mq::Cursor scan_position;
    std::uint64_t job_last_message_number = 0;
    std::uint64_t rate_allows_next_message_at_us = 0;
};

// Holds one set's part of a queue.
struct QueuePart : QueuePartRow {
    std::string name;
    mq::Defined definition;
    QueueJobsRow jobs_row;
    // These three describe the current entry's messages that are in no block yet.
    std::string staged_block_row;
    std::uint32_t staged_message_count = 0;
    std::uint64_t staged_bytes = 0;
    bool has_unwritten_row = false;
    bool changed_in_entry = false;
    OwnerAccount* account = nullptr;  // the ledger account of its tenant
    std::uint64_t ledger_bytes = 0;   // The ledger counts this many bytes for it.

    [[nodiscard]] const mq::Settings& settings() const { return definition.settings; }
    [[nodiscard]] std::uint64_t occupied_bytes() const {
        return counts.bytes + counts.kept_bytes + counts.prepared_bytes;
    }
    [[nodiscard]] bool has_legacy_items() const {
        return last_converted_legacy_number < last_legacy_item_number;
    }
    [[nodiscard]] bool was_moved_by_split(std::uint64_t number) const {
        return number != 0 && number <= last_number_moved_by_split;
    }
    // The part got its id at the split. Since then both halves have given the same lease numbers,
    // so a later lease could match a message in the home set that it was never given for.
    [[nodiscard]] bool was_moved_by_split(const mq::Receipt& receipt) const {
        return was_moved_by_split(receipt.n) && receipt.lease < id;
    }
};

// Holds a message as its block stores it. It never changes.
struct StoredMessage {
    mq::Message message;
    std::uint64_t shared_body_id = 0;  // If it is not 0, `message` has no body but a trace mark.
    std::uint64_t shared_body_bytes = 0;

    [[nodiscard]] std::uint64_t bytes() const { return message.bytes() + shared_body_bytes; }
};

struct DeliveryState {
    mq::Standing standing{};
    bool is_ordered_by_key = false;
    bool is_reserved_for_consumer = false;  // Only `consumer` may receive the message.
    bool has_attempt_history = false;
    // Later messages of its key are leased, so only an mq::Receive with `runs` gets it.
    bool has_leased_key_successors = false;
    std::uint32_t receive_count = 0;
    std::uint64_t lease_number = 0;
    SetMs leased_or_acknowledged_at = 0;
    SetMs lease_delay_or_keep_ends_at = 0;
    SetMs first_received_at = 0;
    std::string consumer;

    [[nodiscard]] bool is_unacknowledged() const { return standing < mq::Standing::kKept; }
    friend bool operator==(const DeliveryState&, const DeliveryState&) = default;
};

// A block has no such row while all its messages are in the state of a new message.
struct DeliveryStatesRow {
    std::vector<DeliveryState> delivery_states;
};

// Tracks the messages of one key in an ordered queue.
struct OrderingKeyRow {
    std::uint64_t unblocked_message_count = 0;  // It counts ready, leased and delayed messages.
    std::uint64_t blocked_message_count = 0;
    std::uint64_t first_blocked_number = 0;  // No blocked message has a lower number.
    // From level 12 on, one receive may lease several messages of a key, and all but the first are
    // *successors*. They ascend here. At most one other message is unblocked, and it is older.
    std::vector<std::uint64_t> leased_successor_numbers{};
    // That older one, if it was unblocked after them, or 0.
    std::uint64_t requeued_predecessor_number = 0;
};

struct TransactionRow {
    mq::Transaction transaction;
    std::uint64_t content_hash = 0;  // It covers the payloads and keys.
};

struct DedupEntry {
    SetMs expires_at = 0;
    std::uint64_t message_number = 0;
    std::uint64_t uid = 0;
};
// Counts the bytes of the deduplication ids of one queue or topic.
struct DedupScopeBytes {
    std::string ledger_key;  // TENANT/NAME
    std::uint64_t bytes = 0;
};
struct DedupArrivalNumbers {
    std::uint64_t first_number = 0;
    std::uint64_t end_number = 0;
    SetMs next_erasure_at = 0;
};

struct TopicRow {
    mq::Revision revision;
    mq::TopicSettings settings;
    std::string tenant{};
};
struct TopicCounts {
    std::uint64_t dedup_scope_id = 0;
    std::uint64_t published = 0;
    std::uint64_t published_without_match = 0;
    std::uint64_t queued_copies = 0;
};

}  // namespace causeway::state
