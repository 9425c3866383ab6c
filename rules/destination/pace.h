// How large the next batch of a connection may be, and when it may begin. Pure; one thread.
// Source: docs/rules/sinks.md, "Slow lines and quotas".
//
// Size: each failure after the first in a row halves it, and each batch that passes doubles it. If
// a doubled one fails, the size before it holds for a while.
//
// Rate: there is none until a server that takes deliveries says that they are over its quota. It
// then begins a little below what the server has taken in a second, and rises ever faster until it
// meets the quota again or is gone. It is never above one that the sink's settings name.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace causeway::rules {

struct WrittenBatch {
    MonoMs began_at = 0;
    MonoMs ended_at = 0;
    std::size_t items = 0;
    std::size_t bytes = 0;
    std::size_t delivered = 0;
    bool failed = false;  // some are to be retried
    bool over_quota = false;
};

class Pace {
public:
    Pace(std::size_t items_max, std::size_t bytes_max, std::uint32_t per_s_max = 0)
        : items_max_(items_max), bytes_max_(bytes_max), per_s_max_(per_s_max), bytes_(bytes_max) {}

    // Returns true if the batch's failure lowers the rate, and so does not count as a failure.
    bool note(const WrittenBatch& batch);

    [[nodiscard]] std::size_t items(MonoMs now) const;
    // The byte limit of the next batch. A batch may still take one delivery of any size.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] MonoMs not_before() const { return not_before_; }
    // Whether the waiting deliveries were held up before, so that no batch waits to fill up.
    [[nodiscard]] bool catches_up() const { return failed_ || (bytes_ < bytes_max_ && held_ == 0); }

private:
    static constexpr std::uint32_t kFirstHold = 16;

    void resize(const WrittenBatch& batch);
    void count(const WrittenBatch& batch);
    // Deliveries a second. 0: no limit.
    [[nodiscard]] double rate(MonoMs now) const;

    const std::size_t items_max_;
    const std::size_t bytes_max_;
    const double per_s_max_;
    std::size_t bytes_;
    std::size_t passed_bytes_ = 0;  // of the last batch, if that has passed
    bool failed_ = false;           // the last batch has failed
    std::uint32_t held_ = 0;        // so many more batches pass before the size grows
    std::uint32_t next_hold_ = kFirstHold;

    MonoMs second_ = 0;  // the second of the clock in which the last batch began
    std::size_t in_second_ = 0;
    std::size_t in_second_before_ = 0;
    double first_rate_ = 0;
    MonoMs slowed_at_ = 0;
    MonoMs not_before_ = 0;
};

}  // namespace causeway::rules
