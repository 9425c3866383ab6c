// One pass of compaction over one partition. It first reads the dirty records, and notes the newest
// offset of each key until its table is full. Then it sweeps from the partition's start to there,
// and removes each record whose key has a newer one. The rest is left to the next pass.
//
// A record goes only when a later one of its key was seen, so a pass may end anywhere, and may run
// beside another. A key is known by 128 bits of its SHA-256, so nobody can make a key that passes
// for somebody else's. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include <absl/container/flat_hash_map.h>

#include "core/streaming/batch.h"
#include "core/streaming/command.h"
#include "core/streaming/query.h"

namespace causeway::upkeep {

class Pass {
public:
    using Offset = streaming::Offset;
    struct Plan {
        streaming::PartitionStatus status{};
        Offset end = 0;         // Records from this offset on are not read.
        SetMs appended_by = 0;  // Records appended later than this are not read.
        Offset tombstones = 0;  // Tombstones before this offset are removed.
        std::size_t keys_max = 1;
        bool is_due = false;  // The pass sweeps for any new record, whether or not that pays.
    };
    enum class Phase : std::uint8_t {
        kNoting,
        kSweeping,
        kDone,
        kTooEarly,  // Too little may be looked at yet to pay for a sweep.
    };

    // Whether at least half of the partition is dirty. A sweep then reads at most two bytes for
    // each that was appended.
    [[nodiscard]] static bool pays(std::uint64_t dirty_bytes, const streaming::PartitionStatus& of);

    explicit Pass(const Plan& plan);

    [[nodiscard]] const Plan& plan() const { return plan_; }
    [[nodiscard]] Phase phase() const { return phase_; }
    // The offset of the next fetch, which must ask for times.
    [[nodiscard]] Offset next() const { return next_; }
    // Returns what to swap, which lives until the next call. The pass may go on only if all of it
    // was swapped.
    [[nodiscard]] streaming::Compact take(const streaming::Fetched& fetched);

    // For the phase kDone. stuck(): some batch could not be rewritten. conclusion(): the last
    // command. mark(): the offset for compaction's cursor.
    [[nodiscard]] bool ran_out_of_keys() const { return newest_.size() >= plan_.keys_max; }
    [[nodiscard]] bool stuck() const { return stuck_at_ < upto_; }
    [[nodiscard]] streaming::Compact conclusion() const;
    [[nodiscard]] Offset mark() const { return has_tombstones_ ? std::min(upto_, stuck_at_) : 0; }

private:
    using Digest = std::pair<std::uint64_t, std::uint64_t>;

    void note(std::string_view batch, const streaming::BatchHead& head, SetMs appended_at);
    void sweep(std::string_view batch, const streaming::BatchHead& head, streaming::Compact& out);
    bool keeps(const streaming::BatchRecord& record);
    void change_phase();

    Plan plan_;
    Phase phase_ = Phase::kNoting;
    Offset next_;
    Offset upto_;  // where both phases end
    std::uint64_t noted_bytes_ = 0;
    absl::flat_hash_map<Digest, Offset> newest_;
    // The first batch that could not be rewritten. Tombstones after it may still hide a value.
    Offset stuck_at_ = ~Offset{0};
    bool has_tombstones_ = false;
    std::deque<std::string> rewritten_;
    std::size_t rewritten_bytes_ = 0;
};

}  // namespace causeway::upkeep
