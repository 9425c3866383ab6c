// Our way to one peer: waits, looks up its name, connects, shakes hands, is open, and begins again.
// Internal to cluster/link; one loop. Destroyed at the end of a turn only, never from its own
// callbacks.
//
// A direct way owns a second Outgoing, its detour, which dials through relays while the direct one
// finds nobody. The detour is closed before the direct way sends its hello. So at most one of them
// is open, and frames never overtake each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/types/span.h>

#include "cluster/link/transport.h"
#include "cluster/link/links.h"
#include "cluster/link/tunnel.h"
#include "cluster/wire/frame_reader.h"
#include "core/io/name_lookup.h"
#include "core/io/timer.h"

namespace causeway::link {

class Hub;

// Large because looking up, dialing, the handshake and silence are states of one machine with one
// timer, and any of them can end in the next try.
class Outgoing final : public Transport::Handler {
public:
    enum class Route : std::uint8_t { kDirect, kRelayed };

    // Effect: dials, if the address says so.
    Outgoing(Hub& hub, const PeerAddress& address, Route route = Route::kDirect);

    // The detour if that is open, and else this way.
    [[nodiscard]] Outgoing& in_use() { return is_relayed() ? *detour_ : *this; }
    // Whom it has dialed last, which is the peer or a relay.
    [[nodiscard]] const DirectlyLinkedPeer& first_hop() const { return first_hop_; }
    [[nodiscard]] bool can_relay() const { return is_open() && address_.relays && both_relay_; }

    bool send(std::string_view frames);
    bool send(absl::Span<const SharedBytes> pieces);
    [[nodiscard]] bool is_open() const { return state_ == State::kOpen; }
    [[nodiscard]] std::size_t queued_bytes() const;
    // Effect: the peer is alive, and says that it listens there: what waits or tries elsewhere
    // tries there at once.
    void hurry(const Place& place);
    // Effect: from the next try on it is looked for where this says; the same peer as before.
    void set_address(const PeerAddress& address);
    // Effect: closes and dials anew, unless it is open and the present context takes the peer.
    void begin_again();
    // Effect: it dials from now on, or closes what it has and rests.
    void want(bool wanted);
    // Effect: fills in what this side knows.
    void fill(PeerStatus& status) const;

private:
    enum class State : std::uint8_t { kWaiting, kResolving, kConnecting, kOpen };

    void on_open(Transport::PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override;

    [[nodiscard]] std::vector<Place> places() const;
    [[nodiscard]] bool is_relayed() const { return detour_ && detour_->is_open(); }
    void dial();
    void dial_relay();
    void want_detour(bool wanted);
    void await_handshake(std::unique_ptr<Transport> stream);
    void on_resolved(Result<std::vector<std::string>> found);
    void connect(std::vector<std::string> addresses);
    void connect_next();
    void try_again_now();
    void on_timer();
    bool on_frame(std::uint8_t type, const SharedBytes& body);
    bool on_hello(const SharedBytes& body);
    bool on_refusal(std::string_view why);
    bool has_room(std::size_t bytes);
    void refuse(bool certificate, std::string_view why);
    // Effect: the stream is gone and the next try is set.
    void close(std::string_view why);
    void close_and_tell(std::string_view why);
    void note_error(std::string_view why);
    void wait();

    Hub& hub_;
    PeerAddress address_;
    Route route_;
    bool wanted_;
    std::unique_ptr<Outgoing> detour_;  // A seed and a detour have none.
    std::size_t relays_tried_ = 0;      // since the peer was last known to be alive
    DirectlyLinkedPeer first_hop_;
    bool both_relay_ = false;  // Such a peer also sends signs of life on this connection.
    unsigned silent_ticks_ = 0;
    Place told_;                          // by itself
    std::size_t next_ = 0;                // in places(): where it is looked for, or was found
    Place place_;                         // of the last try
    std::string looked_up_;               // the last host that was a name
    std::vector<std::string> addresses_;  // the last that it had
    std::unique_ptr<io::NameLookup> lookup_;
    std::vector<std::string> untried_;  // addresses of place_
    MonoMs tell_unresolved_at_ = 0;
    State state_ = State::kWaiting;
    std::unique_ptr<Transport> stream_;
    wire::FrameReader reader_;
    Certified certified_;
    MonoMs backoff_ms_;
    MonoMs opened_ms_ = 0;
    PeerStatus counters_;  // Of it: the counts and last_error.
    io::Timer timer_;      // The next try, the end of our patience, or a tick of silence.
};

}  // namespace causeway::link
