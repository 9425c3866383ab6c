// The listening sockets of one loop, and what the channels that come of them share. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/io/tcp_listener.h"
#include "core/io/udp_listener.h"
#include "gateway/access/history/history.h"
#include "gateway/access/identity/authenticator.h"
#include "gateway/access/transport/admission.h"
#include "gateway/access/transport/options.h"
#include "gateway/access/transport/status.h"

namespace causeway::transport {

class Channel;

// The parts of a loop that its channels work with. They outlive the channels.
struct Services {
    io::Loop& loop;
    Admission& admission;
    identity::Authenticator& authenticator;
    identity::RefusalLog* refusals;  // null: nothing is logged
    ChannelStatus& status;
    std::function<Channel*(std::uint64_t nonce)> find;      // null: it is not open any more
    std::function<void(const history::Note& note)> note{};  // of a client that has no channel
};

struct Listener {
    ListenerOptions options;
    const Services& services;
    std::string name;  // "tls://0.0.0.0:8883"
};

class Listeners {
public:
    // `has_room`: there is a descriptor for the stream, or it needs none.
    using Accept =
        std::function<void(io::AnyStreamPtr stream, const Listener& listener, bool has_room)>;
    Listeners(Services services, Accept accept)
        : services_(std::move(services)), accept_(std::move(accept)) {}

    // Effect: listens; returns the port bound. Errors: one line naming the address.
    Result<std::uint16_t> listen(const ListenerOptions& options);
    // Effect: new handshakes of the listener use `tls`. Listeners count in the order of listen().
    void set_tls(std::size_t listener, const ListenerTls& tls);
    // Effect: false, the initial state, leaves new connections in the kernel's backlog.
    void set_accepting(bool accepting);
    // Effect: takes no more clients. What channels refer to stays, and so do the sockets of UDP.
    void close();

private:
    Result<std::uint16_t> listen_tcp(const io::ListenOptions& options);
    Result<std::uint16_t> listen_udp(const io::ListenOptions& options, const DatagramGate& gate);
    void tell_unproven(const Listener& listener, const std::string& address,
                       std::string_view name) const;

    Services services_;
    Accept accept_;
    std::deque<Listener> listeners_;  // a deque, so that pointers to them stay valid
    std::vector<std::unique_ptr<io::TcpListener>> sockets_;
    std::vector<std::unique_ptr<io::UdpListener>> udp_;
    bool is_closed_ = false;
    bool accepting_ = false;
};

// The peer's address without its port.
[[nodiscard]] std::string host_of(const io::Stream& stream);

}  // namespace causeway::transport
