#include "gateway/access/transport/listeners.h"

#include "core/io/address.h"
#include "core/io/clock.h"

namespace causeway::transport {
namespace {

// More than the lobby lets in, so that a crowd waits there and the backlog does not overflow.
constexpr unsigned kAcceptsPerTurn = 256;

std::string listener_name(const ListenerOptions& options, std::uint16_t port) {
    const bool tls = options.tls != nullptr;
    const std::string type(type_of_listener(tls, options.websocket, options.datagrams));
    const bool v6 = options.host.find(':') != std::string::npos;
    return type + "://" + (v6 ? "[" + options.host + "]" : options.host) + ":" +
           std::to_string(port);
}

// Of "host:port" or "[host]:port".
std::string host_in(const std::string& address) {
    const std::string host = address.substr(0, address.rfind(':'));
    return host.starts_with('[') ? io::normal_address(host).value_or(host) : host;
}

}  // namespace

Result<std::uint16_t> Listeners::listen(const ListenerOptions& options) {
    io::ListenOptions listen;
    listen.host = options.host;
    listen.port = options.port;
    listen.reuse_port = true;
    listen.first = options.first;
    listen.backlog = options.backlog;
    listen.accepts_per_turn = kAcceptsPerTurn;
    auto port = options.datagrams ? listen_udp(listen, options.gate) : listen_tcp(listen);
    if (port) {
        listeners_.push_back(Listener{options, services_, listener_name(options, *port)});
        set_accepting(accepting_);
    }
    return port;
}

Result<std::uint16_t> Listeners::listen_tcp(const io::ListenOptions& options) {
    auto socket = io::TcpListener::listen(
        services_.loop, options, [this, at = listeners_.size()](io::StreamPtr stream) {
            const bool has_room = io::TcpStream::place(stream, io::SocketUse::kClient);
            accept_(std::move(stream), listeners_[at], has_room);
        });
    if (!socket) {
        return tl::unexpected(socket.error());
    }
    return sockets_.emplace_back(std::move(*socket))->port();
}

Result<std::uint16_t> Listeners::listen_udp(const io::ListenOptions& options,
                                            const DatagramGate& gate) {
    auto socket = io::UdpListener::listen(
        services_.loop, options, gate,
        [this, at = listeners_.size()](io::AnyStreamPtr stream) {
            accept_(std::move(stream), listeners_[at], true);
        },
        [this, at = listeners_.size()](const std::string& address, std::string_view name) {
            tell_unproven(listeners_[at], address, name);
        });
    if (!socket) {
        return tl::unexpected(socket.error());
    }
    return udp_.emplace_back(std::move(*socket))->port();
}

void Listeners::tell_unproven(const Listener& listener, const std::string& address,
                              std::string_view name) const {
    constexpr history::Cause kCause = history::Cause::kUnprovenAddress;
    const std::string host = host_in(address);
    // A user name that names no product may be a token.
    const std::string_view device =
        services_.authenticator.memberships().is_device_client_id(name) ? name : std::string_view();
    if (services_.refusals != nullptr) {
        services_.refusals->refused(host, device, history::reason(kCause, {}),
                                    history::remedy(kCause, {}), services_.loop.now_ms());
    }
    services_.note({.cause = kCause,
                    .client_id = device,
                    .name = device,
                    .address = host,
                    .listener = listener.name,
                    .time_ms = io::boot_ms()});
}

void Listeners::close() {
    is_closed_ = true;
    sockets_.clear();
    set_accepting(false);
}

void Listeners::set_tls(std::size_t listener, const ListenerTls& tls) {
    ListenerOptions& options = listeners_[listener].options;
    options.tls = tls.context;
    options.psks = tls.psks;
}

void Listeners::set_accepting(bool accepting) {
    accepting_ = accepting;
    for (const auto& socket : udp_) {
        socket->set_accepting(accepting && !is_closed_);
    }
    for (const auto& socket : sockets_) {
        if (accepting) {
            socket->resume();
        } else {
            socket->pause();
        }
    }
}

std::string host_of(const io::Stream& stream) { return host_in(stream.peer_address()); }

}  // namespace causeway::transport
