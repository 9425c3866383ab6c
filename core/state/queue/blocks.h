// Stores the messages of queues. The messages that one entry gives to one queue form a block, which
// is written once and erased as a whole. Each message's delivery state is in a second row, and due
// lists say which block comes next. So the table is written a few times for each block, and not for
// each message.
//
// The most recently used blocks are cached, which affects no result. Apply thread only.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/state/queue/due_lists.h"
#include "core/state/queue/parts.h"
#include "core/state/table/item.h"

namespace causeway::state {

inline constexpr std::uint32_t kBlockMessagesMax = 64;
inline constexpr std::uint64_t kBlockFullAtBytes = 64U << 10;

struct MessageBlock : DeliveryStatesRow {
    using DueListEntries = std::vector<std::pair<DueList, SetMs>>;

    std::uint64_t storage_id = 0;
    std::uint64_t last_number = 0;  // Its messages have consecutive numbers.
    SetMs sent_at = 0;
    std::string encoded_row;
    std::vector<StoredMessage> messages;  // They have views into `encoded_row`.
    DueListEntries due_list_entries;      // They are sorted.
    std::uint64_t shared_body_bytes = 0;  // Shared bodies are not in `encoded_row`.
    bool has_delivery_states_row = false;
    bool has_unwritten_changes = false;

    [[nodiscard]] std::size_t message_count() const { return messages.size(); }
    [[nodiscard]] std::uint64_t first_number() const { return last_number + 1 - message_count(); }
    // Returns the cost of looking at the block, in units of about the time that one message takes.
    [[nodiscard]] std::int64_t scan_cost() const {
        return static_cast<std::int64_t>(4 + message_count() +
                                         (encoded_row.size() + shared_body_bytes) / 2048);
    }
};

// Refers to one message. Like a MessageBlock&, it is valid until Blocks next writes its changes.
struct MessageRef {
    QueuePart& part;
    MessageBlock& block;
    std::size_t index_in_block = 0;

    [[nodiscard]] std::uint64_t number() const { return block.first_number() + index_in_block; }
    [[nodiscard]] const StoredMessage& stored() const { return block.messages[index_in_block]; }
    [[nodiscard]] const DeliveryState& delivery_state() const {
        return block.delivery_states[index_in_block];
    }
};

[[nodiscard]] mq::Message queue_message_of(const Item& item);
[[nodiscard]] bool matches_filter(const mq::Filter& filter, const MessageRef& ref,
                                  const Calendar& calendar);
// Returns the range of set times that covers the filter's dates; 0 means no bound.
[[nodiscard]] std::pair<SetMs, SetMs> sent_time_bounds(const mq::Filter& filter,
                                                       const Calendar& calendar);

class Blocks {
public:
    Blocks(Context& context, Items& items, QueueParts& parts, DueLists& due_lists)
        : context_(context), legacy_items_(items), queue_parts_(parts), due_lists_(due_lists) {}

    // Adds a block of ready messages. `row` is a varint time, followed by StoredMessage records.
    MessageBlock& add_block(QueuePart& part, std::uint64_t last_number, std::string row);
    // Returns the block that ends with message `last_number`, which a due list names.
    MessageBlock& block_ending_at(const QueuePart& part, std::uint64_t last_number);
    // Returns the message, if it exists. An item from below level 3 is converted to a block first.
    std::optional<MessageRef> find_message(QueuePart& part, std::uint64_t number);
    // Converts the next items from below level 3 to blocks. Returns the cost.
    std::int64_t convert_legacy_items(QueuePart& part);

    // Returns the message's delivery state for a change, which the next write_changes() stores.
    DeliveryState& mutable_delivery_state(const MessageRef& ref);
    // Writes all changes to the table and the due lists, and erases emptied blocks.
    void write_changes();
    // Calls write_changes() if the changed blocks take much memory. Loops over blocks call it.
    void write_changes_if_large();

    // Stores a body that `users` messages share, and returns its id.
    std::uint64_t store_shared_body(std::string_view body, std::uint64_t users);
    // Erases a block's row, and the shared bodies that no other block uses.
    void erase_block_row(std::string_view key, std::string_view row);

private:
    using BlockList = std::list<MessageBlock>;

    MessageBlock& add_to_cache(std::uint64_t storage_id, std::uint64_t last_number,
                               std::string row);
    MessageBlock& load_block(std::uint64_t storage_id, std::uint64_t last_number, std::string row);
    MessageBlock* find_cached_block(std::uint64_t storage_id, std::uint64_t number);
    MessageBlock* convert_legacy_item(QueuePart& part, std::uint64_t number);
    void write_block(QueuePart& part, MessageBlock& block);
    void remove_from_cache(const MessageBlock& block);
    void trim_cache();

    Context& context_;
    Items& legacy_items_;
    QueueParts& queue_parts_;
    DueLists& due_lists_;
    BlockList cached_blocks_;  // The most recently used block is last.
    absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, BlockList::iterator>
        cache_by_last_number_;
    std::size_t cache_bytes_ = 0;
    std::vector<std::pair<QueuePart*, MessageBlock*>> changed_blocks_;
    std::int64_t changed_blocks_scan_cost_ = 0;
};

}  // namespace causeway::state
