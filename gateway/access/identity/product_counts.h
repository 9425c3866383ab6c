// How many connections each owner (core/message/usage.h) has on this node, and which client ids a
// device uses beside its own. Shared by the loops; the lock is taken at a login, and at the end of
// connections with those further ids or with a quota.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include <absl/container/flat_hash_map.h>

#include "core/message/usage.h"
#include "gateway/access/identity/quota_hits.h"

namespace causeway::identity {

// A node's capacity cannot be exceeded, so its reserve is small.
inline constexpr std::uint64_t kNodeReserveParts = 32;

// Whether an owner with `own` of the `used` places gets another. This is fair_capacity() with the
// reserve inside the capacity: an owner that is alone gets 31/32, and one that has nothing gets the
// last.
constexpr bool has_fair_place(std::uint64_t capacity, std::uint64_t used, std::uint64_t own) {
    return fair_capacity({used * kNodeReserveParts, capacity * (kNodeReserveParts - 1)},
                     own * kNodeReserveParts, kNodeReserveParts - 1) != 0;
}

class ProductCounts {
    using Total = std::atomic<std::uint64_t>;
    struct Count {
        std::atomic<std::uint32_t> own{0};
        std::shared_ptr<Total> total;
    };

public:
    // Each kind is counted apart.
    enum class Kind : std::uint8_t { kClient, kApiConnection, kApiRequest };

    // One connection or request; counts until it is destroyed. It may outlive the counts.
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
                --count_->own;
                --*count_->total;
            }
        }
        explicit operator bool() const { return count_ != nullptr; }
        // How many other places its owner has. Precondition: it is true.
        [[nodiscard]] std::uint32_t beside() const { return count_->own - 1; }

    private:
        std::shared_ptr<Count> count_;
    };

    // False in the result: `max` are there already. 0: any number.
    Place enter(const std::string& owner, std::uint32_t max, Kind kind = Kind::kClient) {
        const std::lock_guard lock(mutex_);
        Owners& owners = owners_.at(static_cast<std::size_t>(kind));
        if (owners.counts.size() >= owners.sweep_at) {
            std::erase_if(owners.counts, [](const auto& one) { return one.second->own == 0; });
            owners.sweep_at = std::max(kSweepAtMin, 2 * owners.counts.size());
        }
        std::shared_ptr<Count>& count = owners.counts[owner];
        if (count == nullptr) {
            count = std::make_shared<Count>();
            count->total = owners.total;
        }
        if (max != 0 && count->own >= max) {
            return {};
        }
        ++count->own;
        ++*count->total;
        return Place(count);
    }
    // As enter(), where `max` is for a token's clients and requests together.
    Place enter_token(const std::string& owner, std::uint32_t max, Kind kind) {
        Place place = enter(owner, max, kind);
        const bool over =
            place && max != 0 && held(owner, Kind::kClient) + held(owner, Kind::kApiRequest) > max;
        return over ? Place() : std::move(place);
    }
    // The places of all owners.
    [[nodiscard]] std::uint64_t total(Kind kind) const {
        return *owners_.at(static_cast<std::size_t>(kind)).total;
    }
    // What each owner has of what a quota of connections counts. None has 0.
    [[nodiscard]] std::map<std::string, std::uint64_t> connections() {
        const std::lock_guard lock(mutex_);
        std::map<std::string, std::uint64_t> all;
        for (const Kind kind : {Kind::kClient, Kind::kApiRequest}) {
            for (const auto& [owner, count] : owners_.at(static_cast<std::size_t>(kind)).counts) {
                if (const std::uint32_t own = count->own; own != 0) {
                    all[owner] += own;
                }
            }
        }
        return all;
    }
    // The doors count here whom they have refused for a quota.
    [[nodiscard]] QuotaHits& hits() { return hits_; }
    // Effect: a loop's clients, with or without an owner, go from `before` to `now`. Returns those
    // of the node.
    std::uint64_t count_open(std::uint64_t before, std::uint64_t now) {
        return before == now ? open() : open_ += now - before;
    }
    [[nodiscard]] std::uint64_t open() const { return open_; }

    // A connection under a quota, by the hash of its device and client id, until it is destroyed.
    class Named {
    public:
        Named(ProductCounts& of, std::uint64_t hash) : of_(of), hash_(hash) {
            const std::lock_guard lock(of_.mutex_);
            ++of_.named_[hash_];
        }
        Named(const Named&) = delete;
        Named& operator=(const Named&) = delete;
        ~Named() {
            const std::lock_guard lock(of_.mutex_);
            if (const auto found = of_.named_.find(hash_); --found->second == 0) {
                of_.named_.erase(found);
            }
        }

    private:
        ProductCounts& of_;
        std::uint64_t hash_;
    };
    static constexpr std::uint32_t kTakenOverMax = 4;
    // Whether a new connection will end one that is there, and so needs no place of its own. Those
    // that are ended linger a moment, but only a few may.
    [[nodiscard]] bool takes_over(std::uint64_t hash) {
        const std::lock_guard lock(mutex_);
        const auto found = named_.find(hash);
        return found != named_.end() && found->second <= kTakenOverMax;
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

    static constexpr std::size_t kSweepAtMin = 64;
    struct Owners {
        std::map<std::string, std::shared_ptr<Count>> counts;
        std::shared_ptr<Total> total = std::make_shared<Total>(0);
        std::size_t sweep_at = kSweepAtMin;  // Owners without a place go at this size.
    };

    std::uint64_t held(const std::string& owner, Kind kind) {
        const std::lock_guard lock(mutex_);
        const auto& counts = owners_.at(static_cast<std::size_t>(kind)).counts;
        const auto found = counts.find(owner);
        return found == counts.end() ? 0 : found->second->own.load();
    }

    std::atomic<std::uint64_t> open_{0};
    QuotaHits hits_;
    std::mutex mutex_;  // of all below
    std::array<Owners, 3> owners_;  // by Kind
    absl::flat_hash_map<std::string, Connections> further_;  // by device
    absl::flat_hash_map<std::uint64_t, std::uint32_t> named_;
    std::uint64_t assigned_ = 0;
};

}  // namespace causeway::identity
