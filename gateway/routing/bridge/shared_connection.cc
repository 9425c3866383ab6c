#include "gateway/routing/bridge/shared_connection.h"

#include <chrono>
#include <utility>

#include "core/io/clock.h"

namespace causeway::bridge {
namespace {

class Sharing final : public rules::Destination {
public:
    Sharing(const rules::DestinationOptions& options, std::shared_ptr<SharedConnection> shared)
        : terms_{version_of(options.settings), rules::bridge_name(options.settings),
                 rules::ways_in(options.settings)},
          shared_(std::move(shared)) {}

    std::vector<rules::DeliveryOutcome> write(std::span<const rules::Record> records,
                                              rules::Deadline& deadline) override {
        return shared_->write(records, terms_, deadline);
    }
    // `causeway sink test` has no running bridge, and connects by itself.
    std::vector<rules::TrialStep> examine(const rules::Record* /*sample*/,
                                          rules::Deadline& /*deadline*/) override {
        return {};
    }

private:
    Terms terms_;
    std::shared_ptr<SharedConnection> shared_;
};

}  // namespace

std::vector<rules::DeliveryOutcome> SharedConnection::write(std::span<const rules::Record> records,
                                                            const Terms& terms,
                                                            rules::Deadline& deadline) {
    constexpr std::chrono::milliseconds kSlice(rules::Deadline::kSliceMs);
    std::unique_lock lock(mutex_);
    while (flight_ &&
           !deadline.over()) {  // The sink was changed, and its former thread is at work.
        changed_.wait_for(lock, kSlice);
    }
    const rules::DeliveryOutcome late = rules::to_retry(
        "timeout: the broker has not answered in time", "check the broker and the way to it");
    if (flight_) {
        return {records.size(), late};
    }
    if (!wake_) {
        return {
            records.size(),
            rules::to_retry("connection: this node does not hold the bridge's one connection",
                            R"("one_connection" needs a hub in which one node leads all sets)")};
    }
    Flight& flight = flight_.emplace(records, terms);
    version_ = terms.version;
    trouble_.reset();
    wake_();
    for (std::uint64_t seen = 0; !flight.over() && !trouble_ && !deadline.over();) {
        changed_.wait_for(lock, kSlice);
        if (std::exchange(seen, flight.progress()) != flight.progress()) {
            deadline.renew();
        }
    }
    abandoned_ = (std::exchange(begun_, false) && !flight.over()) || abandoned_;
    std::vector<rules::DeliveryOutcome> outcomes = flight.outcomes(trouble_.value_or(late));
    flight_.reset();
    changed_.notify_all();
    return outcomes;
}

void SharedConnection::hold(std::function<void()> wake) {
    const std::lock_guard lock(mutex_);
    wake_ = std::move(wake);
}

bool SharedConnection::busy() {
    const std::lock_guard lock(mutex_);
    return flight_.has_value();
}

bool SharedConnection::step(Connection& connection, MonoMs connected_at, MonoMs now) {
    const std::lock_guard lock(mutex_);
    if (abandoned_ || !flight_ || flight_->over() || trouble_ ||
        (!begun_ && flight_->needs_quiet() && now - connected_at < kQuietMs)) {
        return !abandoned_;
    }
    Flight& flight = *flight_;
    if (!std::exchange(begun_, true)) {
        watch_.begin(now);
        progress_ = flight.progress();
    }
    flight.take_pongs(connection.pongs());
    if (std::exchange(progress_, flight.progress()) != flight.progress()) {
        watch_.answered(now);
    }
    flight.send(connection, on_lasting_session(connection.offer()), io::SystemClock().wall_ms());
    if (version_ != mqtt::Version::k5 && !flight.over() &&
        watch_.discards(connection, connection.pongs(), now)) {
        flight.discarded();
        abandoned_ = true;
    }
    if (flight.over()) {
        changed_.notify_all();
    }
    return !abandoned_;
}

bool SharedConnection::take(const mqtt::Packet& packet, Connection& connection) {
    const std::lock_guard lock(mutex_);
    if (!std::holds_alternative<mqtt::Puback>(packet)) {
        return false;
    }
    if (flight_ && begun_ && !abandoned_) {
        flight_->take(packet, connection);
        if (flight_->over()) {
            changed_.notify_all();
        }
    }
    return true;
}

bool SharedConnection::lost(const Connection* connection) {
    const std::lock_guard lock(mutex_);
    const bool ours = std::exchange(abandoned_, false);
    const bool begun = std::exchange(begun_, false);
    if (!flight_ || flight_->over() || (ours && !begun)) {
        return ours;
    }
    const rules::DeliveryOutcome ended = rules::to_retry("connection: this node has ended it");
    const rules::DeliveryOutcome why =
        connection != nullptr ? connection->end().value_or(ended) : ended;
    if (begun && connection != nullptr && connection->may_blame_message()) {
        flight_->closed(why.reason);
    } else {
        trouble_ = why;
    }
    changed_.notify_all();
    return !trouble_;
}

std::unique_ptr<rules::Destination> make_sharing(const rules::DestinationOptions& options,
                                                 std::shared_ptr<SharedConnection> shared) {
    return std::make_unique<Sharing>(options, std::move(shared));
}

}  // namespace causeway::bridge
