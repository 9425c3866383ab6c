// The connections of one loop by nonce. A nonce is a slot and a generation, so that what comes late
// for a connection does not reach the next one in its slot. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace causeway::transport {

constexpr std::uint64_t nonce_of(std::uint32_t slot, std::uint32_t generation) {
    return std::uint64_t{slot} << 32 | generation;
}
constexpr std::uint32_t slot_of(std::uint64_t nonce) {
    return static_cast<std::uint32_t>(nonce >> 32);
}
constexpr std::uint32_t generation_of(std::uint64_t nonce) {
    return static_cast<std::uint32_t>(nonce);
}

template <typename T>
class Slots {
public:
    // Effect: keeps the std::unique_ptr<T> that `make(nonce)` returns.
    template <typename Make>
    T& add(Make make) {
        auto index = static_cast<std::uint32_t>(slots_.size());
        if (free_.empty()) {
            slots_.emplace_back();
        } else {
            index = free_.back();
            free_.pop_back();
        }
        Slot& slot = slots_[index];
        slot.advance();
        slot.value = make(nonce_of(index, slot.generation));
        return *slot.value;
    }
    // Precondition: find(nonce) is not null.
    std::unique_ptr<T> remove(std::uint64_t nonce) {
        Slot& slot = slots_[slot_of(nonce)];
        slot.advance();
        free_.push_back(slot_of(nonce));
        return std::move(slot.value);
    }
    // Null: the connection is gone.
    [[nodiscard]] T* find(std::uint64_t nonce) const {
        const std::uint32_t index = slot_of(nonce);
        return index < slots_.size() && slots_[index].generation == generation_of(nonce) ? at(index)
                                                                                         : nullptr;
    }
    // Null: the slot is free.
    [[nodiscard]] T* at(std::size_t index) const { return slots_[index].value.get(); }
    [[nodiscard]] std::size_t slot_count() const { return slots_.size(); }
    [[nodiscard]] std::size_t memory_bytes() const {
        return slots_.capacity() * sizeof(Slot) + free_.capacity() * sizeof(std::uint32_t);
    }

private:
    struct Slot {
        std::unique_ptr<T> value;
        std::uint32_t generation = 0;

        void advance() { generation = generation == ~0U ? 1 : generation + 1; }
    };

    std::vector<Slot> slots_;
    std::vector<std::uint32_t> free_;
};

}  // namespace causeway::transport
