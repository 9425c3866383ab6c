// Deliveries of the core to connections. A message may be for all of them: a turn of the loop hands
// out a bounded number, the rest waits here, so that the others are read in between. Loop thread.
//
// What waits is handed out in rounds, connection by connection: all that a round has for one goes
// out with one write. Message by message, each turn would write one message to each of its
// connections, and a busy topic would cost a system call a delivery.
//
// While any wait, all that comes goes behind them: each connection gets its deliveries in the order
// of its stream. Results and takeovers do not wait. A result may so be told before a delivery that
// the core made earlier, which MQTT allows for each of them (PUBLISH may precede SUBACK, and may
// follow UNSUBACK); what was for a connection that is gone or taken over meanwhile is dropped with
// it, as if it had left before: its inbox has it.
#include <array>
#include <limits>
#include <utility>

#include "gateway/clients/net/connection.h"
#include "gateway/clients/net/shard.h"

namespace causeway::net {
namespace {

// A turn hands out to so many connections, each a write, and so much in all: a few milliseconds.
constexpr std::size_t kConnectionsPerTurn = 1'024;
constexpr std::size_t kDeliveriesPerTurn = 8'192;
constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();
// Behind the round. With more the loop does not keep up: it hands out at once, and what comes next
// waits where it comes from.
constexpr std::size_t kLateBytesMax = std::size_t{16} << 20;

}  // namespace

void Shard::on_outputs(const StreamOutputs& outputs) {
    for (const Takeover& takeover : outputs.takeovers) {
        if (Connection* connection = find(takeover.nonce)) {
            connection->session().on_takeover(takeover.epoch, effects_);
            perform(*connection);
            release_if_done(*connection);
        }
    }
    const std::vector<Delivery>& all = outputs.deliveries;
    std::size_t next = 0;
    for (; !any_late() && next < all.size() && connections_left_ != 0; --connections_left_) {
        hand_out(all[next++], outputs.messages, outputs.time);
    }
    if (next == all.size()) {
        return;
    }
    Late late;
    late.time = outputs.time;
    late.since = loop_.now_ms();
    late.messages = outputs.messages;
    late.deliveries.assign(all.begin() + static_cast<std::ptrdiff_t>(next), all.end());
    late_bytes_ += late.deliveries.size() * (sizeof(Delivery) + sizeof(Due));
    for (const Message& message : late.messages) {
        late_bytes_ += sizeof(Message) + message.topic.size() + message.body.size();
    }
    late_.push_back(std::move(late));
    if (late_bytes_ > kLateBytesMax) {
        hand_out_late(TurnShare{due_.size() - due_next_, kUnlimited, kUnlimited});
        begin_round();
    }
    loop_.again();
}

void Shard::hand_out(const Delivery& delivery, const std::vector<Message>& messages,
                     SetMs set_now) {
    Connection* connection = find(delivery.nonce);
    if (connection == nullptr || !connection->reachable()) {
        return;
    }
    session::Session& session = connection->session();
    if (delivery.release) {
        session.on_release(delivery, effects_);
    } else {
        const bool full = connection->stream().queued_bytes() > options_.output_bytes_max;
        const session::Arrival arrival{set_now, loop_.now_ms(), full};
        session.on_delivery(delivery, messages[delivery.message], arrival, effects_);
    }
    perform(*connection);
    release_if_done(*connection);
}

// All that waits, in the order of the connections' places; of one connection as it came.
void Shard::begin_round() {
    round_ = std::exchange(late_, {});
    late_bytes_ = 0;
    due_.clear();
    due_next_ = 0;
    for (std::uint32_t outputs = 0; outputs < round_.size(); ++outputs) {
        const std::vector<Delivery>& all = round_[outputs].deliveries;
        for (std::uint32_t i = 0; i < all.size(); ++i) {
            due_.push_back(Due{static_cast<std::uint32_t>(all[i].nonce >> 32), outputs, i});
        }
    }
    // By digits, the lowest first: a comparing sort would take as long as handing out.
    constexpr std::uint32_t kBits = 11;
    constexpr std::size_t kDigits = std::size_t{1} << kBits;
    std::vector<Due> sorted(due_.size());
    for (std::uint32_t shift = 0; slots_.size() >> shift != 0; shift += kBits) {
        std::array<std::uint32_t, kDigits + 1> first{};
        const auto digit = [&](const Due& due) { return (due.place >> shift) % kDigits; };
        for (const Due& due : due_) {
            ++first[digit(due) + 1];
        }
        for (std::size_t i = 1; i < kDigits; ++i) {
            first[i] += first[i - 1];
        }
        for (const Due& due : due_) {
            sorted[first[digit(due)]++] = due;
        }
        due_.swap(sorted);
    }
}

void Shard::hand_out_late(TurnShare share) {
    std::size_t to_this_one = 0;  // bytes
    while (any_late() && share.deliveries != 0 && share.connections != 0 &&
           to_this_one < share.bytes_to_one) {
        if (due_next_ == due_.size()) {
            begin_round();
        }
        const Due due = due_[due_next_++];
        const Late& from = round_[due.outputs];
        const Delivery& delivery = from.deliveries[due.delivery];
        hand_out(delivery, from.messages, from.time + (loop_.now_ms() - from.since));
        --share.deliveries;
        to_this_one += delivery.release ? 0 : from.messages[delivery.message].body.size();
        if (due_next_ == due_.size()) {
            round_ = {};
            due_ = {};
            due_next_ = 0;
            --share.connections;
        } else if (due_[due_next_].place != due.place) {
            --share.connections;
            to_this_one = 0;
        }
    }
}

void Shard::end_turn_of_deliveries() {
    // What one is given is written before it gets more, so that only who does not read runs full.
    hand_out_late(TurnShare{kDeliveriesPerTurn, connections_left_, options_.output_bytes_max / 8});
    connections_left_ = kConnectionsPerTurn;
    if (any_late()) {
        loop_.again();
    }
}

}  // namespace causeway::net
