// How many connections the devices of each product have on this node, and which client ids a device
// uses beside its own. Shared by the loops; the lock is taken at CONNECT, and at the end of
// connections with those further ids.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include <absl/container/flat_hash_map.h>

namespace causeway::identity {

class ProductCounts {
    using Count = std::atomic<std::uint32_t>;

public:
    // One connection; counts until it is destroyed.
    class Place {
    public:
        Place() = default;
        explicit Place(std::shared_ptr<Count> count) : count_(std::move(count)) {}
        Place(Place&& other) noexcept : count_(std::move(other.count_)) {}
        Place& operator=(Place&& other) noexcept {
            std::swap(count_, other.count_);
            return *this;
        }
        ~Place() {
            if (count_ != nullptr) {
                count_->fetch_sub(1, std::memory_order_relaxed);
            }
        }
        explicit operator bool() const { return count_ != nullptr; }

    private:
        std::shared_ptr<Count> count_;
    };

    // False in the result: `max` are there already. 0: any number.
    Place enter(const std::string& product, std::uint32_t max) {
        std::shared_ptr<Count> count;
        {
            const std::lock_guard lock(mutex_);
            auto& found = counts_[product];
            if (found == nullptr) {
                found = std::make_shared<Count>(0);
            }
            count = found;
        }
        if (count->fetch_add(1, std::memory_order_relaxed) >= max && max != 0) {
            count->fetch_sub(1, std::memory_order_relaxed);
            return {};
        }
        return Place(std::move(count));
    }

    static constexpr std::size_t kFurtherMax = 8;  // client ids of one device

    // A connection of a device with a further client id, which counts until the last is destroyed.
    class Further {
    public:
        Further(ProductCounts& of, std::string device, std::string client_id)
            : of_(of), device_(std::move(device)), client_id_(std::move(client_id)) {}
        Further(const Further&) = delete;
        Further& operator=(const Further&) = delete;
        ~Further() {
            const std::lock_guard lock(of_.mutex_);
            const auto ids = of_.further_.find(device_);
            const auto connections = ids->second.find(client_id_);
            if (--connections->second == 0) {
                ids->second.erase(connections);
            }
            if (ids->second.empty()) {
                of_.further_.erase(ids);
            }
        }

    private:
        ProductCounts& of_;
        std::string device_;
        std::string client_id_;
    };

    // Null: the device has kFurtherMax client ids, and this is another. One that it has is not: the
    // connection before may be dead, and its session is taken over. Each empty one is, as the
    // server will assign it.
    std::unique_ptr<Further> enter_further(const std::string& device, std::string client_id) {
        const std::lock_guard lock(mutex_);
        if (client_id.empty()) {
            client_id = '\0' + std::to_string(++assigned_);  // no client can name that
        }
        Connections& ids = further_[device];
        if (ids.size() >= kFurtherMax && !ids.contains(client_id)) {
            return nullptr;
        }
        ++ids[client_id];
        return std::make_unique<Further>(*this, device, std::move(client_id));
    }

private:
    using Connections = std::map<std::string, std::uint32_t>;  // by client id

    std::mutex mutex_;  // of all; as many counts_ as there are products that devices came from
    std::map<std::string, std::shared_ptr<Count>> counts_;
    absl::flat_hash_map<std::string, Connections> further_;  // by device
    std::uint64_t assigned_ = 0;
};

}  // namespace causeway::identity
