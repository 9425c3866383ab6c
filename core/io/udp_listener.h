// Makes a Stream of the datagrams from one address, in the clear or under DTLS. Each datagram is
// one on_bytes(), and each write one datagram. Nothing is repeated or put in order, and what comes
// for a paused stream beyond a few datagrams is dropped.
//
// A datagram's source address can be forged. So until an address has echoed a cookie, it gets at
// most three times the bytes that came from it, and only kUnprovenMax such addresses have a stream
// (INV-unproven-address). With reuse_port the kernel always gives an address to the same loop. The
// listener is made and destroyed as a TcpListener is, and must outlive its streams.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "core/base/datagram_gate.h"
#include "core/io/stream.h"
#include "core/io/timer.h"
#include "core/io/udp_socket.h"

namespace causeway::io {

class UdpListener {
public:
    static constexpr std::size_t kAmplificationMax = 3;
    // The most streams of unproven addresses. One more evicts the oldest.
    static constexpr std::size_t kUnprovenMax = 16'384;
    // The most unproven streams that came within a second and have had no answer yet. A further
    // client must prove its address.
    static constexpr std::size_t kUnansweredMax = 256;
    // After this much silence, a client with another login may take over a client's address.
    static constexpr MonoMs kHeldMs = 10'000;
    // Gets the address and the name of a client that was asked for proof, and has given none.
    using Unproven = absl::AnyInvocable<void(const std::string& address, std::string_view name)>;
    // Gets each stream, whose first datagram comes after start().
    using Accept = absl::AnyInvocable<void(AnyStreamPtr)>;

    // If `gate` has no functions, the clients speak DTLS. Errors: as for TcpListener::listen().
    static Result<std::unique_ptr<UdpListener>> listen(Loop& loop, const ListenOptions& options,
                                                       const DatagramGate& gate, Accept accept,
                                                       Unproven unproven);
    ~UdpListener();
    UdpListener(const UdpListener&) = delete;
    UdpListener& operator=(const UdpListener&) = delete;

    // Effect: false drops the datagrams of addresses without a stream.
    void set_accepting(bool accepting) { accepting_ = accepting; }
    [[nodiscard]] std::uint16_t port() const { return socket_->port(); }

private:
    class Peer;

    // An address's current cookie, and that of a minute ago. Both are accepted.
    using Cookies = std::array<std::string, 2>;
    struct Asked {
        MonoMs at = 0;
        std::string name;
    };

    UdpListener(Loop& loop, const DatagramGate& gate, Accept accept, Unproven unproven);
    void take_secure(const UdpWay& way, std::string_view datagram, Peer* former);
    void take_clear(const UdpWay& way, std::string_view datagram, Peer* former);
    void ask_for_proof(const UdpWay& way, std::string name);
    void reply(const UdpWay& way, std::string_view datagram, std::string_view answer);
    // Effect: `peer` takes over the address from `former`, and begins with this datagram.
    void add(std::unique_ptr<Peer> peer, std::string_view datagram, Peer* former);
    // `salt` is further data that the cookies are bound to, beside the address.
    [[nodiscard]] Cookies cookies_for(const UdpWay& way, std::string_view salt) const;
    void end_turn();
    void keep_time();
    void on_timer();

    Loop& loop_;
    DatagramGate gate_;
    Accept accept_;
    Unproven tell_unproven_;
    std::string secret_;
    std::unique_ptr<UdpSocket> socket_;
    absl::flat_hash_map<std::string_view, Peer*> peers_;  // by UdpWay::bytes()
    absl::flat_hash_set<Peer*> handshaking_;
    std::vector<Peer*> woken_;  // Peers that have resumed reading and hold buffered datagrams.
    std::vector<std::unique_ptr<Peer>> closed_;
    std::list<Peer*> unproven_;  // the oldest first
    std::size_t unanswered_ = 0;
    absl::flat_hash_map<std::string, Asked> asked_;  // clients asked for proof, by address
    Timer timer_;
    TurnHook hook_;
    bool accepting_ = false;
};

}  // namespace causeway::io
