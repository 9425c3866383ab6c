// Runs QueueConsumers on a loop: supplies its timer, core access and clients. Loop thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/devices/server/connections.h"
#include "gateway/devices/server/queue_consumers.h"
#include "gateway/devices/server/queue_permits.h"

namespace causeway::net {

class QueueFeed final : QueueConsumers::Host {
public:
    // The slot in the tags of this object's commands; no connection has that slot.
    static constexpr std::uint32_t kSlot = ~0U;

    // `waiters` is passed on to QueueConsumers.
    QueueFeed(io::Loop& loop, std::uint32_t output_bytes_max, std::atomic<std::size_t>& waiters);
    // Call once, before the loop runs.
    void attach(Submitter& submitter, Connections& connections) {
        submitter_ = &submitter;
        connections_ = &connections;
        submitter.watch_splits([this](GroupId, GroupId) { consumers_.wake({}, loop_.now_ms()); });
    }

    [[nodiscard]] QueueConsumers& consumers() { return consumers_; }
    [[nodiscard]] const QueuePermits& permits() const { return permits_; }
    // False: the packet names a queue at QoS 0 whose home is being asked. Its connection is
    // resumed at the answer.
    bool knows_permits(Connection& connection, const mqtt::Subscribe& packet);
    // Effect: sends the clients' acknowledgements, and sets the timer. Call as each turn ends.
    void end_turn();
    // Effect: leases no more messages.
    void stop() { stopped_ = true; }

private:
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return submitter_->sets(); }
    [[nodiscard]] GroupId home(std::string_view queue) const override {
        return submitter_->home(queue);
    }
    [[nodiscard]] bool may_ask(GroupId set) const override;
    void ask(GroupId set, std::string_view command, std::uint64_t token) override;
    [[nodiscard]] std::uint32_t room(std::uint64_t nonce) override;
    [[nodiscard]] bool stands_back(std::uint64_t nonce, std::string_view queue) override;
    [[nodiscard]] std::string_view client_id(std::uint64_t nonce) override;
    void deliver(std::uint64_t nonce, const session::LeasedMessage& leased) override;
    void on_permit(std::uint64_t nonce);

    io::Loop& loop_;
    std::uint32_t output_bytes_max_;
    Submitter* submitter_ = nullptr;
    Connections* connections_ = nullptr;
    QueueConsumers consumers_;
    QueuePermits permits_;
    io::Timer timer_;
    MonoMs timer_at_ = 0;
    bool stopped_ = false;
};

}  // namespace causeway::net
