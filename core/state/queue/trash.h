// The rows of purged and deleted queues, which nobody finds any more. Steps erase them. Apply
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

    // `owner` is the storage or the id of a part, or the id of an outbox.
    void add(std::uint64_t owner, std::string_view queue = {});
    [[nodiscard]] bool empty() const { return owners_.empty(); }
    void erase_some(std::int64_t budget);

private:
    void note_purged(std::string_view queue, std::string_view key, std::string_view row) const;
    // Returns false if the owner has rows left, from the key `from` on.
    bool erase_rows(std::uint64_t owner, std::string& from, std::int64_t& budget);

    Context& context_;
    Kv& kv_;
    Blocks& blocks_;
    std::map<std::uint64_t, std::string> owners_;
    std::map<std::uint64_t, std::string> names_;  // of owners' queues, for traces; in memory only
};

}  // namespace causeway::state
