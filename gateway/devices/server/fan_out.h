// Hands the core's deliveries to connections. One message may go to all of them, so a turn of the
// loop hands out a bounded number. The rest waits here while sockets are read. Loop thread.
//
// Waiting deliveries are handed out in rounds, connection by connection, so all that a round has
// for one connection goes out in one write. Going message by message, a busy topic would cost one
// system call for each delivery.
//
// While any deliveries wait, new ones queue after them, so each connection gets its deliveries in
// the order of its command channel. Results and takeovers do not wait. A result may thus overtake
// an earlier delivery, which MQTT allows (PUBLISH may precede SUBACK, and may follow UNSUBACK).
// Deliveries for a connection that has closed or been taken over meanwhile are dropped, as if it
// had left earlier: its inbox still has them.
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
        // Effect: gives the delivery to its connection, if that is still there. Delivery::message
        // is an index into `messages`. `set_now`: the time of the set that the delivery came from.
        virtual void hand_out(const Delivery& delivery, const std::vector<Message>& messages,
                              SetMs set_now) = 0;
    };

    // `output_bytes_max`: what a connection may leave unread.
    FanOut(std::size_t output_bytes_max, transport::TurnClock& clock, Host& host)
        : output_bytes_max_(output_bytes_max), clock_(clock), host_(host) {}

    // Effect: hands out as many deliveries as this turn allows, and keeps the others.
    void take(const StreamOutputs& outputs);
    // Effect: hands out a share of the waiting deliveries. Call at the end of every turn.
    void end_turn();

private:
    struct Late {  // deliveries that wait for a later turn, of one StreamOutputs
        SetMs time = 0;
        MonoMs since = 0;  // when they came
        std::vector<Message> messages;
        std::vector<Delivery> deliveries;
    };
    // One delivery of a round.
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
    // Effect: hands out waiting deliveries until one of the limits of `share` is reached.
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
