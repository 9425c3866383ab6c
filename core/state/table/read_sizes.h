// The sizes of the deliveries that were read from an outbox and have not ended, so that ending them
// needs no second scan. Only in memory, and only a short cut: no result depends on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

namespace causeway::state {

class ReadSizes {
public:
    // Keeps the size of delivery `n` if `n` directly follows the kept ones.
    void note(std::uint64_t n, std::uint64_t bytes) {
        if (sizes_.empty()) {
            first_ = n;
        }
        if (n == first_ + sizes_.size() && sizes_.size() < kRememberedMax) {
            sizes_.push_back(static_cast<std::uint32_t>(bytes));
        }
    }
    // Forgets the sizes of delivery `n` and all before it.
    void forget(std::uint64_t n) {
        for (; !sizes_.empty() && first_ <= n; ++first_) {
            sizes_.pop_front();
        }
    }
    [[nodiscard]] bool has(std::uint64_t n) const {
        return n >= first_ && n - first_ < sizes_.size();
    }
    // Returns the size of delivery `n`. Precondition: has(n) is true.
    [[nodiscard]] std::uint64_t of(std::uint64_t n) const { return sizes_[n - first_]; }

private:
    static constexpr std::size_t kRememberedMax = 131'072;  // more than a dispatcher holds

    std::uint64_t first_ = 0;
    std::deque<std::uint32_t> sizes_;
};

}  // namespace causeway::state
