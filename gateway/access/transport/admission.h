// Admission control (docs/reference/configuration.md, "When many come at once"). A new connection
// passes the kernel's backlog, the lobby, the TLS handshakes and the CONNECTs in the core. Each
// step holds a bounded number and the next one pulls from it at the end of a loop's turn, so that
// established connections wait for one turn's share of new ones at most.
//
// It knows connections by their nonces and has no socket of its own. Loop thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <utility>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "gateway/access/transport/options.h"
#include "gateway/access/transport/rate_table.h"
#include "gateway/access/transport/status.h"
#include "gateway/access/transport/turn_clock.h"

namespace causeway::transport {

// The states by which admission counts connections.
enum class Standing : std::uint8_t {
    kHalfOpen,  // its CONNECT has not come, or it is not known yet whose it is
    kQueued,    // its CONNECT waits for others
    kOpening,   // its CONNECT is in the core
    kOnline,
    kForeign,  // let in by a Driver's protocol or a signed URL, whose servers count it
    kEnded,    // a result is still owed to it
};

class Admission {
public:
    class Host {
    public:
        virtual ~Host() = default;
        // Effect: new connections are let in, or stay in the lobby, as they do at first.
        virtual void set_accepting(bool accepting) = 0;
        [[nodiscard]] virtual bool core_available() = 0;
        // Whether so many CONNECTs wait for the core that more would only time out.
        [[nodiscard]] virtual bool core_crowded() const = 0;
        [[nodiscard]] virtual bool is_open(std::uint64_t nonce) const = 0;
        // Starts an open connection's queued handshake. It and call_connect() may call Admission.
        virtual void begin_handshake(std::uint64_t nonce) = 0;
        // Resumes a queued CONNECT. False: it now waits for the core; resume no other in this turn.
        virtual bool call_connect(std::uint64_t nonce) = 0;
    };

    Admission(const AdmissionOptions& options, std::uint32_t handshakes_per_turn,
              std::uint64_t seed, TurnClock& clock, Host& host);
    // Effect: begins to accept when the core is available, after `core_wait_ms` at the latest.
    void start(std::uint32_t core_wait_ms);
    // Call both at the end of every turn. Effect: queued handshakes and CONNECTs go on as far as
    // the limits allow. serve_connects() also resumes accepting connections when it may.
    void serve_handshakes();
    void serve_connects();

    // These count a new half-open connection, a change of standing, and a connection that is gone.
    void add();
    void move(Standing from, Standing to);
    void remove(Standing standing) { --standings_[static_cast<std::size_t>(standing)]; }

    // Effect: counts a connection from the address, or a CONNECT of the client id from it. False:
    // it comes too often.
    [[nodiscard]] bool admit_address(std::string_view host);
    [[nodiscard]] bool admit_client(std::string_view client_id, std::string_view host);
    // Effect: notes how many bytes are buffered for a half-open connection; 0: none any more.
    // False: all half-open connections together buffer too much.
    bool keep_early(std::uint64_t nonce, std::size_t bytes);

    void queue_handshake(std::uint64_t nonce) { handshakes_.queue.push_back(nonce); }
    // Effect: frees the connection's place among the handshakes in progress, if it has one.
    void end_handshake(std::uint64_t nonce) { handshakes_.under_way.erase(nonce); }

    // Whether a CONNECT may go to the core without being queued.
    [[nodiscard]] bool connect_may_go() const;
    // False: the queue is full for this owner, by the rule of fair_capacity(). Else the caller
    // moves the connection to kQueued.
    [[nodiscard]] bool queue_connect(std::uint64_t nonce, std::size_t bytes,
                                     std::string_view owner);
    // Effect: counts a CONNECT that is refused because the queue is full, or because it has waited
    // there too long. Both return the seconds after which the client should retry.
    [[nodiscard]] std::uint32_t refuse_busy();
    [[nodiscard]] std::uint32_t refuse_overdue(std::uint32_t waited_s);

    [[nodiscard]] bool anybody_waits() const {
        return !handshakes_.queue.empty() || !connects_.queue.empty();
    }
    [[nodiscard]] AdmissionStatus status() const;

private:
    struct Handshakes {
        std::deque<std::uint64_t> queue;  // about half_open_max
        absl::flat_hash_set<std::uint64_t> under_way;
        // Handshakes with their start times, oldest first. Ended ones are removed from the front.
        std::deque<std::pair<std::uint64_t, MonoMs>> begun;
    };
    struct QueuedConnect {
        std::uint64_t nonce = 0;
        std::size_t bytes = 0;
        std::uint64_t owner = 0;  // a hash of its name
    };
    struct QueueShare {
        std::uint64_t connects = 0;
        std::uint64_t bytes = 0;
    };
    struct Connects {
        std::deque<QueuedConnect> queue;  // Some connections may have closed meanwhile.
        absl::flat_hash_map<std::uint64_t, QueueShare> shares;  // of `queue`, by owner
        std::uint64_t bytes = 0;
        std::uint64_t answered = 0;  // since `second`
        std::uint64_t answered_per_s = 0;
        MonoMs second = 0;
    };

    [[nodiscard]] std::uint32_t count(Standing standing) const {
        return standings_[static_cast<std::size_t>(standing)];
    }
    void free_handshakes();
    void pop_connect();
    void count_answered();
    std::uint32_t random_below(std::uint64_t bound);
    void pace_accepts();
    // How long the first clients are still to wait for the core; 0: no more.
    [[nodiscard]] MonoMs wait_for_core_ms();

    AdmissionOptions options_;
    std::uint32_t handshakes_per_turn_;
    std::uint64_t seed_;
    std::uint64_t random_;
    TurnClock& clock_;
    Host& host_;
    RateTable address_rates_;
    RateTable client_rates_;
    RateTable accept_rate_;
    std::array<std::uint32_t, static_cast<std::size_t>(Standing::kEnded) + 1> standings_{};
    Handshakes handshakes_;
    Connects connects_;
    absl::flat_hash_map<std::uint64_t, std::size_t> early_;  // bytes; about half_open_max entries
    std::size_t early_bytes_ = 0;                            // their sum
    MonoMs core_wait_until_ = 0;  // 0: nobody waits for the core any more
    bool accepting_ = false;
    AdmissionStatus status_;
};

}  // namespace causeway::transport
