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
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/message/output.h"
#include "gateway/access/transport/turn_clock.h"

namespace causeway::net {

class FanOut {
public:
    class Host {
    public:
        virtual ~Host() = default;
        // Effect: gives the delivery to its connection, if that is still there. `messages`: what
        // Delivery::message counts in. `set_now`: the time of the set that it came from.
        virtual void hand_out(const Delivery& delivery, const std::vector<Message>& messages,
                              SetMs set_now) = 0;
    };

    // `output_bytes_max`: what a connection may leave unread.
    FanOut(std::size_t output_bytes_max, transport::TurnClock& clock, Host& host)
        : output_bytes_max_(output_bytes_max), clock_(clock), host_(host) {}

    // Effect: hands out the deliveries that this turn has room for, and keeps the others.
    void take(const StreamOutputs& outputs);
    // Effect: hands out a share of those that wait. At the end of every turn.
    void end_turn();

private:
    struct Late {  // deliveries that wait for a later turn, of one StreamOutputs
        SetMs time = 0;
        MonoMs since = 0;  // when they came
        std::vector<Message> messages;
        std::vector<Delivery> deliveries;
    };
    // One of a round.
    struct Due {
        std::uint32_t place = 0;  // the slot of its connection
        std::uint32_t outputs = 0;
        std::uint32_t delivery = 0;
    };
    struct TurnShare {
        std::size_t deliveries = 0;
        std::size_t connections = 0;
        std::size_t bytes_to_one = 0;  // of messages
    };

    [[nodiscard]] bool any_late() const { return !due_.empty() || !late_.empty(); }
    void begin_round();
    // Effect: hands out of those that wait until one of the limits is reached.
    void hand_out_late(TurnShare share);

    std::size_t output_bytes_max_;
    transport::TurnClock& clock_;
    Host& host_;
    std::vector<Late> round_;  // being handed out, in the order of due_
    std::vector<Due> due_;     // empty: no round
    std::size_t due_next_ = 0;
    std::vector<Late> late_;  // for the next round
    std::size_t late_bytes_ = 0;
    std::size_t connections_left_ = 0;  // to hand out to in this turn
};

}  // namespace causeway::net
