// Erases the rows of purged and deleted queues in steps. No lookup finds those rows any more. Apply
// thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/state/queue/blocks.h"

namespace causeway::state {

class PurgedRowEraser {
public:
    PurgedRowEraser(Context& context, Blocks& blocks)
        : context_(context), kv_(context.kv), blocks_(blocks) {}
    void load();

    // `prefix_id` is the storage id or the id of a part, or the id of an outbox.
    void schedule_erasure(std::uint64_t prefix_id, std::string_view queue = {});
    [[nodiscard]] bool empty() const { return resume_key_by_prefix_id_.empty(); }
    void erase_rows_within_budget(std::int64_t budget);

private:
    // Returns false if the prefix has rows left, from the key `from` on.
    bool erase_rows_with_key_prefix(std::uint64_t prefix_id, std::string& from,
                                    std::int64_t& budget);

    Context& context_;
    Kv& kv_;
    Blocks& blocks_;
    std::map<std::uint64_t, std::string> resume_key_by_prefix_id_;
    std::map<std::uint64_t, std::string> queue_names_for_traces_;  // It is not stored.
};

}  // namespace causeway::state
