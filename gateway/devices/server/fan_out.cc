#include "gateway/devices/server/fan_out.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "gateway/access/transport/slots.h"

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

void FanOut::take(const StreamOutputs& outputs) {
    const std::vector<Delivery>& all = outputs.deliveries;
    std::size_t next = 0;
    for (; !any_late() && next < all.size() && connections_left_ != 0; --connections_left_) {
        host_.hand_out(all[next++], outputs.messages, outputs.time);
    }
    if (next == all.size()) {
        return;
    }
    Late late;
    late.time = outputs.time;
    late.since = clock_.now_ms();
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
    clock_.wake_after(0);
}

// All that waits, in the order of the connections' places; of one connection as it came.
void FanOut::begin_round() {
    round_ = std::exchange(late_, {});
    late_bytes_ = 0;
    due_.clear();
    due_next_ = 0;
    std::uint64_t last_place = 0;
    for (std::uint32_t outputs = 0; outputs < round_.size(); ++outputs) {
        const std::vector<Delivery>& all = round_[outputs].deliveries;
        for (std::uint32_t i = 0; i < all.size(); ++i) {
            due_.push_back(Due{transport::slot_of(all[i].nonce), outputs, i});
            last_place = std::max<std::uint64_t>(last_place, due_.back().place);
        }
    }
    // By digits, the lowest first: a comparing sort would take as long as handing out.
    constexpr std::uint32_t kBits = 11;
    constexpr std::size_t kDigits = std::size_t{1} << kBits;
    std::vector<Due> sorted(due_.size());
    for (std::uint32_t shift = 0; last_place >> shift != 0; shift += kBits) {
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

void FanOut::hand_out_late(TurnShare share) {
    const MonoMs now = clock_.now_ms();  // once, since a reading costs a twentieth of a delivery
    std::size_t to_this_one = 0;         // bytes
    while (any_late() && share.deliveries != 0 && share.connections != 0 &&
           to_this_one < share.bytes_to_one) {
        if (due_next_ == due_.size()) {
            begin_round();
        }
        const Due due = due_[due_next_++];
        const Late& from = round_[due.outputs];
        const Delivery& delivery = from.deliveries[due.delivery];
        host_.hand_out(delivery, from.messages, from.time + (now - from.since));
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

void FanOut::end_turn() {
    // What one is given is written before it gets more, so that only who does not read runs full.
    hand_out_late(TurnShare{kDeliveriesPerTurn, connections_left_, output_bytes_max_ / 8});
    connections_left_ = kConnectionsPerTurn;
    if (any_late()) {
        clock_.wake_after(0);
    }
}

}  // namespace causeway::net
