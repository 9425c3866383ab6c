// Stores the messages of queues. The messages that one entry gives to one queue form a block, which
// is written once and erased as a whole. Each message's state is in the block's marks, and due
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
inline constexpr std::uint64_t kBlockBytes = 64U << 10;  // a block ends once it reaches this size

struct Block : MarksRow {
    using Listings = std::vector<std::pair<DueList, SetMs>>;

    std::uint64_t storage = 0;
    std::uint64_t last = 0;  // the numbers of its messages end here, and have no gaps
    SetMs sent_at = 0;
    std::string row;
    std::vector<Stored> messages;    // with views into `row`
    Listings listed;                 // the block's entries in due lists; sorted
    std::uint64_t shared_bytes = 0;  // size of the shared bodies, which are not in `row`
    bool has_marks_row = false;
    bool touched = false;

    [[nodiscard]] std::size_t size() const { return messages.size(); }
    [[nodiscard]] std::uint64_t first() const { return last + 1 - size(); }
    // Returns the cost of looking at the block, in units of about the time that one message takes.
    [[nodiscard]] std::int64_t cost() const {
        return static_cast<std::int64_t>(4 + size() + (row.size() + shared_bytes) / 2048);
    }
};

// Refers to one message. Like a Block&, it is valid until Blocks::write() or write_if_large().
struct MessageRef {
    Part& part;
    Block& block;
    std::size_t index = 0;

    [[nodiscard]] std::uint64_t n() const { return block.first() + index; }
    [[nodiscard]] const Stored& stored() const { return block.messages[index]; }
    [[nodiscard]] const Mark& mark() const { return block.marks[index]; }
};

[[nodiscard]] mq::Message message_of(const Item& item);
[[nodiscard]] bool matches_filter(const mq::Filter& filter, const MessageRef& place,
                                  const Calendar& calendar);
// Returns the range of set times that covers the filter's dates; 0 means no bound.
[[nodiscard]] std::pair<SetMs, SetMs> sent_time_bounds(const mq::Filter& filter,
                                                       const Calendar& calendar);

class Blocks {
public:
    Blocks(Context& context, Items& items, QueueParts& parts, DueLists& due_lists)
        : context_(context), items_(items), parts_(parts), due_lists_(due_lists) {}

    // Stores `row`, which is a varint time and Stored records. All its messages are ready.
    Block& add(Part& part, std::uint64_t last, std::string row);
    // Returns the block that ends with message `last`, which a due list names.
    Block& at(const Part& part, std::uint64_t last);
    // Returns message `n`, if it exists. An item from below level 3 is converted to a block first.
    std::optional<MessageRef> find(Part& part, std::uint64_t n);
    // Converts the next items from below level 3 to blocks. Returns the cost.
    std::int64_t convert_legacy_items(Part& part);

    // Returns the message's mark for a change, which the next write() stores.
    Mark& mutable_mark(const MessageRef& place);
    // Writes all changes to the table and the due lists, and erases emptied blocks.
    void write();
    // Calls write() only if the changed blocks take much memory. For loops over many blocks.
    void write_if_large();

    // Stores a body that `users` Stored records share. Returns its id.
    std::uint64_t share_body(std::string_view body, std::uint64_t users);
    // Erases a block's row, and the shared bodies that no other block uses.
    void erase_row(std::string_view key, std::string_view row);

private:
    using Cache = std::list<Block>;

    Block& add_to_cache(std::uint64_t storage, std::uint64_t last, std::string row);
    Block& load(std::uint64_t storage, std::uint64_t last, std::string row);
    Block* find_cached(std::uint64_t storage, std::uint64_t n);
    Block* convert_legacy(Part& part, std::uint64_t n);
    void write(Part& part, Block& block);
    void remove_from_cache(const Block& block);
    void trim_cache();

    Context& context_;
    Items& items_;
    QueueParts& parts_;
    DueLists& due_lists_;
    Cache cache_;  // the most recently used block is last
    absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, Cache::iterator> by_number_;
    std::size_t cache_bytes_ = 0;
    std::vector<std::pair<Part*, Block*>> touched_;
    std::int64_t touched_cost_ = 0;
};

}  // namespace causeway::state
