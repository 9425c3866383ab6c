// Erases the rows of purged and deleted queues in steps. No lookup finds those rows any more. Apply
// thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/state/queue/blocks.h"

namespace causeway::state {

class Trash {
public:
    Trash(Context& context, Blocks& blocks) : context_(context), kv_(context.kv), blocks_(blocks) {}
    void load();

    // `owner_id` is the storage id or the id of a part, or the id of an outbox.
    void schedule_erasure(std::uint64_t owner_id, std::string_view queue = {});
    [[nodiscard]] bool empty() const { return next_key_to_erase_by_owner_id_.empty(); }
    void erase_rows_within_budget(std::int64_t budget);

private:
    void trace_purged_block(std::string_view queue, std::string_view key,
                            std::string_view row) const;
    // Returns false if the owner has rows left, from the key `from` on.
    bool erase_rows_with_owner_id(std::uint64_t owner_id, std::string& from, std::int64_t& budget);

    Context& context_;
    Kv& kv_;
    Blocks& blocks_;
    std::map<std::uint64_t, std::string> next_key_to_erase_by_owner_id_;
    std::map<std::uint64_t, std::string> queue_names_by_id_;  // Traces use it. It is not stored.
};

}  // namespace causeway::state
