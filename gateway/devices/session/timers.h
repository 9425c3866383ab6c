// The deadlines of one connection: CONNECT, keep alive, half packets, unread output and expiring
// credentials. session.h explains the functions that the driver calls.
#pragma once

#include "core/base/time.h"
#include "gateway/devices/session/types.h"

namespace causeway::session {

struct Context;

class Timers {
public:
    explicit Timers(MonoMs now) : last_packet_at_(now) {}

    void on_packet(MonoMs now) {
        last_packet_at_ = now;
        partial_since_ = 0;
    }
    void on_partial(Context& c, MonoMs now, Effects& out);
    void on_not_read(Context& c, MonoMs now);
    void on_unread(MonoMs now, Effects& out);
    void on_read_again(Context& c, MonoMs now, Effects& out);
    void on_timer(Context& c, MonoMs now, Effects& out);
    [[nodiscard]] MonoMs deadline(const Context& c) const;
    // Returns when the last packet came. While a packet is handled, that is the current time.
    [[nodiscard]] MonoMs last_packet_at() const { return last_packet_at_; }

private:
    [[nodiscard]] MonoMs online_deadline(const Context& c) const;
    [[nodiscard]] MonoMs partial_deadline(const Context& c) const;

    MonoMs last_packet_at_;
    MonoMs partial_since_ = 0;  // when an incomplete packet began; 0: there is none
    MonoMs unread_since_ = 0;   // since when the client is paused for not reading; 0: it is not
};

}  // namespace causeway::session
