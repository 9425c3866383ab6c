// The blocks of files that a node has sent last, for all its loops. Concurrent misses of one block
// share one read. A block is kept in pieces with an allocation each, so a slow device keeps only
// its piece alive once the block is evicted. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <mutex>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>

#include "core/base/bytes.h"
#include "gateway/files/store/reader.h"

namespace causeway::downloads {

inline constexpr std::uint32_t kPieceBytes = 64U << 10U;
static_assert(files::kBlockBytes % kPieceBytes == 0);

class BlockCache {
public:
    // The answers of reads share the links between nodes with replication.
    static constexpr std::size_t kReadsMax = 16;

    explicit BlockCache(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

    enum class Outcome : std::uint8_t {
        kFound,
        kMustRead,  // The caller reads the block and calls put(), which calls `take`.
        kWaits,     // Another caller reads it, and put() calls `take`.
        kBusy,      // kReadsMax blocks are being read. Ask again later.
    };
    struct Lookup {
        Outcome outcome{};
        SharedBytes piece{};  // for kFound
    };
    using Take = absl::AnyInvocable<void(files::Read<SharedBytes> piece)>;
    // Looks for the piece that has the byte at `offset`, which must be within the file. `take` is
    // called on the thread of put().
    Lookup find(files::FileId file, std::uint64_t offset, Take take);
    // Ends a read that find() has asked for. An error is passed on, and not kept.
    void put(files::FileId file, std::uint32_t index, const files::Read<files::Block>& block);

    [[nodiscard]] std::uint64_t bytes() const;

private:
    using Key = std::pair<files::FileId, std::uint64_t>;  // with the block's index
    struct Entry {
        Key key;
        std::array<SharedBytes, files::kBlockBytes / kPieceBytes> pieces{};
        std::uint64_t bytes = 0;
    };
    struct Waiter {
        std::size_t piece = 0;
        Take take;
    };

    std::uint64_t bytes_max_;
    mutable std::mutex mutex_;  // guards the members below
    std::list<Entry> entries_;  // the one used last comes first
    absl::flat_hash_map<Key, std::list<Entry>::iterator> index_;
    absl::flat_hash_map<Key, std::vector<Waiter>> reads_;
    std::uint64_t bytes_ = 0;
};

}  // namespace causeway::downloads
