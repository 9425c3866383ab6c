// Caches the sizes of the deliveries that were read from an outbox and have not ended, so that
// ending them needs no second scan. No result depends on the cache.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

namespace causeway::state {

class DeliverySizeCache {
public:
    // Keeps the size of the delivery if its number directly follows the kept ones.
    void remember_size(std::uint64_t item_number, std::uint64_t bytes) {
        if (delivery_sizes_.empty()) {
            first_item_number_ = item_number;
        }
        if (item_number == first_item_number_ + delivery_sizes_.size() &&
            delivery_sizes_.size() < kRememberedMax) {
            delivery_sizes_.push_back(static_cast<std::uint32_t>(bytes));
        }
    }
    void forget_through(std::uint64_t item_number) {
        for (; !delivery_sizes_.empty() && first_item_number_ <= item_number;
             ++first_item_number_) {
            delivery_sizes_.pop_front();
        }
    }
    [[nodiscard]] bool has_size_of(std::uint64_t item_number) const {
        return item_number >= first_item_number_ &&
               item_number - first_item_number_ < delivery_sizes_.size();
    }
    // Returns the size of the delivery. Precondition: has_size_of() is true of it.
    [[nodiscard]] std::uint64_t size_of(std::uint64_t item_number) const {
        return delivery_sizes_[item_number - first_item_number_];
    }

private:
    static constexpr std::size_t kRememberedMax = 131'072;  // A sink's dispatcher holds fewer.

    std::uint64_t first_item_number_ = 0;
    std::deque<std::uint32_t> delivery_sizes_;
};

}  // namespace causeway::state
