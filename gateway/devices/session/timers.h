// Keeps the deadlines of one connection: CONNECT, keep alive, half packets, unread output and
// expiring credentials. session.h explains the functions that the driver calls.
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
        partial_packet_since_ = 0;
    }
    void on_partial_packet(Context& c, MonoMs now, Effects& out);
    void restart_timeouts(Context& c, MonoMs now);
    void on_reading_paused(MonoMs now, Effects& out);
    void on_reading_resumed(Context& c, MonoMs now, Effects& out);
    void on_timer(Context& c, MonoMs now, Effects& out);
    [[nodiscard]] MonoMs deadline(const Context& c) const;
    // Returns when the last packet came. While a packet is handled, that is the current time.
    [[nodiscard]] MonoMs last_packet_at() const { return last_packet_at_; }

private:
    [[nodiscard]] MonoMs online_deadline(const Context& c) const;
    [[nodiscard]] MonoMs partial_packet_deadline(const Context& c) const;

    MonoMs last_packet_at_;
    MonoMs partial_packet_since_ = 0;  // It is 0 if no packet is incomplete.
    MonoMs reading_paused_since_ = 0;  // It is 0 unless the client leaves its output unread.
};

}  // namespace causeway::session
