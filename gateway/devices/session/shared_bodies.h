// Holds the large bodies that wait for the clients of one gateway loop. Equal bodies are kept once,
// whichever entry, set or node they came from. Each is a copy, because a slice would keep its whole
// entry or frame alive, and so bytes() is what they really take. Pure; one thread, on which the
// bytes must also be let go. They may outlive this object.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/base/bytes.h"

namespace causeway::session {

class SharedBodies {
public:
    // A body up to this size is not worth sharing. It is copied for each client.
    static constexpr std::size_t kCopiedBodyBytesMax = 1024;

    // Returns the one copy of these bytes.
    [[nodiscard]] SharedBytes intern(std::string_view body);
    // Returns the one copy too, but hashes the bytes only once in a turn of the loop.
    [[nodiscard]] SharedBytes intern(const SharedBytes& body);
    // Returns whether intern() would take no further memory.
    [[nodiscard]] bool contains(const SharedBytes& body);
    // Releases the references to the arguments of intern() and contains().
    void end_loop_turn() {
        if (!bodies_hashed_this_turn_.empty()) {
            bodies_hashed_this_turn_.clear();
        }
    }

    [[nodiscard]] std::size_t bytes() const { return table_->bytes; }
    [[nodiscard]] std::uint64_t total_copied_bytes() const { return total_copied_bytes_; }

private:
    struct Body;
    struct InternTable {
        // Of bodies with the same hash, only the first is shared.
        absl::flat_hash_map<std::uint64_t, std::weak_ptr<const Body>> by_hash;
        std::size_t bytes = 0;
    };
    struct CachedBodyHash {
        SharedBytes source;  // While it lives, no other bytes have its address.
        std::uint64_t hash = 0;
        std::weak_ptr<const Body> interned;
    };

    CachedBodyHash& cached_hash_of(const SharedBytes& body);
    [[nodiscard]] std::shared_ptr<const Body> find(std::string_view body, std::uint64_t hash) const;
    [[nodiscard]] std::shared_ptr<const Body> find_or_make(std::string_view body,
                                                           std::uint64_t hash);

    std::shared_ptr<InternTable> table_ = std::make_shared<InternTable>();
    // The key is the address.
    absl::flat_hash_map<const char*, CachedBodyHash> bodies_hashed_this_turn_;
    std::uint64_t total_copied_bytes_ = 0;
};

}  // namespace causeway::session
