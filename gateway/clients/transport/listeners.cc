#include "gateway/clients/transport/listeners.h"

#include "core/io/address.h"

namespace causeway::transport {
namespace {

// More than the lobby lets in, so that a crowd waits there and the backlog does not overflow.
constexpr unsigned kAcceptsPerTurn = 256;

std::string listener_name(const ListenerOptions& options, std::uint16_t port) {
    const bool tls = options.tls != nullptr;
    const std::string type = options.websocket ? (tls ? "wss" : "ws") : (tls ? "tls" : "tcp");
    const bool v6 = options.host.find(':') != std::string::npos;
    return type + "://" + (v6 ? "[" + options.host + "]" : options.host) + ":" +
           std::to_string(port);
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
    auto socket = io::TcpListener::listen(services_.loop, listen,
                                          [this, at = listeners_.size()](io::StreamPtr stream) {
                                              accept_(std::move(stream), listeners_[at]);
                                          });
    if (!socket) {
        return tl::unexpected(socket.error());
    }
    listeners_.push_back(Listener{options, services_, listener_name(options, (*socket)->port())});
    if (!accepting_) {
        (*socket)->pause();
    }
    return sockets_.emplace_back(std::move(*socket))->port();
}

void Listeners::set_tls(std::size_t listener, const ListenerTls& tls) {
    ListenerOptions& options = listeners_[listener].options;
    options.tls = tls.context;
    options.psks = tls.psks;
}

void Listeners::set_accepting(bool accepting) {
    accepting_ = accepting;
    for (const auto& socket : sockets_) {
        if (accepting) {
            socket->resume();
        } else {
            socket->pause();
        }
    }
}

std::string host_of(const io::TcpStream& stream) {
    const std::string address = stream.peer_address();  // "host:port", "[host]:port"
    const std::string host = address.substr(0, address.rfind(':'));
    return host.starts_with('[') ? io::normal_address(host).value_or(host) : host;
}

}  // namespace causeway::transport
