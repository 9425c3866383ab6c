// Sockets that were accepted and wait unread until admission takes new connections again. The
// kernel's backlog is smaller, and a client that finds it full loses a second or more. Loop thread.
//
// Sockets are admitted oldest first while the wait is short. In a long queue the oldest clients are
// about to give up, and work for them would be lost, so the newest go first. A socket that has
// waited `patience_ms` is dropped if its client has left. Otherwise such sockets get one admission
// in kOverdueOneIn, so that none waits for ever.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "core/io/tcp_stream.h"
#include "gateway/access/transport/listeners.h"
#include "gateway/access/transport/turn_clock.h"

namespace causeway::transport {

class Lobby {
public:
    struct Guest {
        io::AnyStreamPtr stream;  // not started
        std::string host;
        const Listener* listener = nullptr;
        MonoMs came_at = 0;
        bool waited = false;
        bool tls = false;
    };
    class Host {
    public:
        virtual ~Host() = default;
        // Effect: the listeners take sockets, or leave them in the kernel, as they do at first.
        virtual void set_listening(bool listening) = 0;
        // Admits the guest. The host may call set_open() from here.
        virtual void let_in(Guest guest) = 0;
        // How many CONNECTs the core takes at a time. A turn lets in no more; 0: it does not say.
        [[nodiscard]] virtual std::uint64_t core_window() const = 0;
        [[nodiscard]] virtual bool has_left(const Guest& guest) const {
            return guest.stream->unread_at_end().has_value();
        }
    };
    static constexpr unsigned kPerTurn = 64;  // the most guests that one turn admits
    static constexpr MonoMs kLongMs = 2'000;
    static constexpr unsigned kOverdueOneIn = 8;

    Lobby(std::size_t size_max, MonoMs patience_ms, TurnClock& clock, Host& host)
        : size_max_(size_max), patience_ms_(patience_ms), clock_(clock), host_(host) {}

    // Effect: admits the guest, now or later.
    void enter(Guest guest);
    // Effect: false, the initial state, admits no guest.
    void set_open(bool open);
    // Call at the end of every turn. Effect: admits the guests whose turn has come.
    void end_turn();
    void clear() { guests_.clear(); }

    [[nodiscard]] std::size_t size() const { return guests_.size(); }
    // How many guests were dropped because their clients had left.
    [[nodiscard]] std::uint64_t gave_up() const { return gave_up_; }

private:
    [[nodiscard]] bool lets_in() const;
    void let_in(Guest guest);
    void pace_listeners();

    std::size_t size_max_;
    MonoMs patience_ms_;
    TurnClock& clock_;
    Host& host_;
    std::deque<Guest> guests_;
    unsigned entered_ = 0;  // guests admitted in this turn
    unsigned called_ = 0;   // admissions while the oldest guest was overdue
    bool open_ = false;
    bool listening_ = false;
    std::uint64_t gave_up_ = 0;
};

}  // namespace causeway::transport
