// The two things that the Kafka connections of one loop share: its memory and its time. The loop's
// thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "gateway/streams/client/calls.h"

namespace causeway::broker {

// The memory budget of a loop for requests and unsent responses. Owners share it by
// fair_capacity().
class Room {
public:
    // While memory is short, a client has this long to send a request or to read a response.
    static constexpr MonoMs kPatienceMs = 5'000;

    class Tenant {
    public:
        virtual ~Tenant() = default;
        // Memory is short, or just was. A waiting tenant tries again, and a slow one is closed.
        virtual void on_crowded() = 0;
    };

    // What one owner holds.
    using Account = std::shared_ptr<std::size_t>;

    // Bytes that count against the budget while the Share lives. It may outlive the Room.
    class Share {
    public:
        Share(const Room& room, Account account) : held_(room.held_), own_(std::move(account)) {}
        ~Share() { resize(0); }
        Share(const Share&) = delete;
        Share& operator=(const Share&) = delete;

        [[nodiscard]] std::size_t size() const { return size_; }
        [[nodiscard]] const Account& account() const { return own_; }
        void resize(std::size_t bytes) {
            *own_ += bytes - size_;
            *held_ += bytes - std::exchange(size_, bytes);
        }
        void move_to(Account account) {
            *own_ -= size_;
            own_ = std::move(account);
            *own_ += size_;
        }

    private:
        std::shared_ptr<std::size_t> held_;
        Account own_;
        std::size_t size_ = 0;
    };

    Room(partitions::Calls& calls, std::size_t bytes_max) : calls_(calls), bytes_max_(bytes_max) {}
    ~Room() { calls_.sets.cancel(alarm_); }
    Room(const Room&) = delete;
    Room& operator=(const Room&) = delete;

    // Returns a number for leave().
    std::uint64_t enter(Tenant& tenant);
    void leave(std::uint64_t tenant) { tenants_.erase(tenant); }
    Account account_of(const std::string& owner);
    // Whether `bytes` more fit for the owner of `share`. Effect: if not, all tenants soon get
    // on_crowded().
    bool ask(const Share& share, std::size_t bytes);
    [[nodiscard]] std::size_t held_bytes() const { return *held_; }

private:
    void tell_tenants();

    partitions::Calls& calls_;
    std::size_t bytes_max_;
    std::shared_ptr<std::size_t> held_ = std::make_shared<std::size_t>();
    std::map<std::string, Account> accounts_;
    std::map<std::uint64_t, Tenant*> tenants_;
    std::uint64_t last_ = 0;
    std::size_t rounds_ = 0;
    SetClient::Alarm alarm_{};
};

// Limits the work in one turn of the loop, counted in bytes that were looked at.
class Turns {
public:
    static constexpr std::size_t kBytesPerTurn = 4U << 20;

    explicit Turns(partitions::Calls& calls) : calls_(calls) {}
    ~Turns() { calls_.sets.cancel(alarm_); }
    Turns(const Turns&) = delete;
    Turns& operator=(const Turns&) = delete;

    void spend(std::size_t bytes) { spent_ += bytes; }
    [[nodiscard]] bool exhausted() const { return spent_ >= kBytesPerTurn; }
    // Effect: runs `task` in a later turn that is not exhausted, after the tasks already waiting.
    void defer(absl::AnyInvocable<void()> task);

private:
    void schedule();

    partitions::Calls& calls_;
    std::size_t spent_ = 0;
    std::deque<absl::AnyInvocable<void()>> waiting_;  // at most two for each connection
    SetClient::Alarm alarm_{};
};

}  // namespace causeway::broker
