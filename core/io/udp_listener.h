// Makes a Stream of the datagrams from one address, in the clear or under DTLS. Each datagram is
// one on_bytes(), and each write one datagram. Nothing is repeated or put in order, and what comes
// for a paused stream beyond a few datagrams is dropped.
//
// Anybody can write any address into a datagram. So an address gets a stream only when it has shown
// a cookie that was sent to it, and until then at most three times the bytes that came from it
// (INV-unproven-address). With reuse_port the kernel gives each address always to the same loop.
// Made and destroyed as a TcpListener is, and it must outlive its streams.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "core/io/stream.h"
#include "core/io/timer.h"
#include "core/io/udp_socket.h"

namespace causeway::io {

class UdpListener {
public:
    static constexpr std::size_t kAmplificationMax = 3;
    // What the address is given now, and what it was given a minute ago. Both are good.
    using Cookies = std::array<std::string, 2>;
    // For a datagram in the clear from an address without a stream. True: it shows a cookie. Else
    // `reply` may get what asks for one.
    using Gate = bool (*)(std::string_view datagram, const Cookies& cookies, std::string& reply);
    // Gets each stream, whose first datagram comes after start().
    using Accept = absl::AnyInvocable<void(AnyStreamPtr)>;

    // `gate` null: the clients speak DTLS. Errors: as of TcpListener::listen().
    static Result<std::unique_ptr<UdpListener>> listen(Loop& loop, const ListenOptions& options,
                                                       Gate gate, Accept accept);
    ~UdpListener();
    UdpListener(const UdpListener&) = delete;
    UdpListener& operator=(const UdpListener&) = delete;

    // Effect: false drops the datagrams of addresses without a stream.
    void set_accepting(bool accepting) { accepting_ = accepting; }
    [[nodiscard]] std::uint16_t port() const { return socket_->port(); }

private:
    class Peer;

    UdpListener(Loop& loop, Gate gate, Accept accept);
    void take(const UdpWay& way, std::string_view datagram);
    // `salt`: what else the cookies are for.
    [[nodiscard]] Cookies cookies_for(const UdpWay& way, std::string_view salt) const;
    void end_turn();
    void repeat_flights();

    Loop& loop_;
    Gate gate_;
    Accept accept_;
    std::array<unsigned char, 32> secret_{};
    std::unique_ptr<UdpSocket> socket_;
    absl::flat_hash_map<std::string_view, Peer*> peers_;  // by the bytes of their ways
    absl::flat_hash_set<Peer*> handshaking_;
    std::vector<Peer*> woken_;  // They read again, and have kept datagrams.
    std::vector<std::unique_ptr<Peer>> closed_;
    Timer flights_;
    TurnHook hook_;
    bool accepting_ = false;
};

}  // namespace causeway::io
