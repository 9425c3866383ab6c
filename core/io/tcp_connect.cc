// TcpStream: outgoing connections. A name is resolved on libuv's worker threads, and its
// addresses race (address_race.h).
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>
#include <utility>

#include "core/io/address_race.h"
#include "core/io/loop.h"
#include "core/io/loop_state.h"
#include "core/io/name_lookup.h"
#include "core/io/tcp_stream.h"

namespace causeway::io {
namespace {

int bind_source(uv_stream_s* handle, const std::string& address) {
    if (address.empty()) {
        return 0;
    }
    sockaddr_storage source{};
    if (uv_ip4_addr(address.c_str(), 0, reinterpret_cast<sockaddr_in*>(&source)) != 0 &&
        uv_ip6_addr(address.c_str(), 0, reinterpret_cast<sockaddr_in6*>(&source)) != 0) {
        return UV_EINVAL;
    }
    return uv_tcp_bind(reinterpret_cast<uv_tcp_t*>(handle),
                       reinterpret_cast<const sockaddr*>(&source), 0);
}

}  // namespace

// While `lookup` is there, the stream owns it. After that the callback of `connect` frees it, and
// it outlives an abandoned stream, whose pointer is then null.
struct TcpStream::ConnectRequest {
    std::optional<NameLookup> lookup;
    std::optional<AddressRace> race;
    uv_connect_t connect{};
    TcpStream* stream = nullptr;

    // False: `host` is a name.
    bool connect_to(const std::string& host, std::uint16_t port) {
        sockaddr_storage address{};
        if (uv_ip4_addr(host.c_str(), port, reinterpret_cast<sockaddr_in*>(&address)) != 0 &&
            uv_ip6_addr(host.c_str(), port, reinterpret_cast<sockaddr_in6*>(&address)) != 0) {
            return false;
        }
        lookup.reset();
        stream->connect_to(&address);
        return true;
    }

    // A socket that is bound to a source address cannot be exchanged, and tries only the first.
    void take_addresses(Loop& loop, Result<std::vector<std::string>> found, std::uint16_t port,
                        bool bound) {
        if (!found) {
            TcpStream* self = stream;
            self->abandon_connect();
            self->end(StreamEnd::kConnectFailed, found.error().message);
        } else if ((found->size() != 1 && !bound) || !connect_to(found->front(), port)) {
            race.emplace(loop, std::move(*found), port,
                         [this](int socket) { take_socket(socket); });
        }
    }

    void take_socket(int socket) const {
        TcpStream* self = stream;
        self->abandon_connect();
        const int status =
            socket < 0 ? socket : uv_tcp_open(reinterpret_cast<uv_tcp_t*>(self->handle()), socket);
        if (status != 0 && socket >= 0) {
            ::close(socket);
        }
        self->connected(status);
    }
};

StreamPtr TcpStream::connect(Loop& loop, const ConnectOptions& options, StreamOwner& owner) {
    LoopState& state = loop.state();
    StreamPtr stream(new TcpStream(state));
    stream->owner_ = &owner;
    uv_tcp_nodelay(reinterpret_cast<uv_tcp_t*>(stream->handle()), 1);
    if (options.tls != nullptr) {
        std::string name = options.server_name.empty() ? options.host : options.server_name;
        if (options.any_server_name) {
            name.clear();
        }
        auto session = TlsSession::client(options.tls.get(), name);
        if (!session) {
            stream->fail_later(StreamEnd::kConnectFailed, session.error().message);
            return stream;
        }
        stream->tls_ = std::move(*session);
    }
    if (const int status = bind_source(stream->handle(), options.source_address); status != 0) {
        stream->fail_later(
            StreamEnd::kConnectFailed,
            "cannot connect from " + options.source_address + ": " + uv_strerror(status));
        return stream;
    }
    ConnectRequest* request = std::make_unique<ConnectRequest>().release();
    request->stream = stream.get();
    request->connect.data = request;
    stream->connecting_ = request;
    if (!request->connect_to(options.host, options.port)) {
        request->lookup.emplace(
            loop, options.host,
            [&loop, request, port = options.port,
             bound = !options.source_address.empty()](Result<std::vector<std::string>> found) {
                request->take_addresses(loop, std::move(found), port, bound);
            });
    }
    return stream;
}

void TcpStream::connect_to(const void* address) {
    ConnectRequest* request = connecting_;
    const int status = uv_tcp_connect(
        &request->connect, reinterpret_cast<uv_tcp_t*>(handle()),
        static_cast<const sockaddr*>(address), [](uv_connect_t* uv, int result) {
            const std::unique_ptr<ConnectRequest> done(static_cast<ConnectRequest*>(uv->data));
            if (done->stream != nullptr) {
                done->stream->connected(result);
            }
        });
    if (status != 0) {
        const std::unique_ptr<ConnectRequest> done(std::exchange(connecting_, nullptr));
        fail_later(StreamEnd::kConnectFailed, uv_strerror(status));
    }
}

void TcpStream::connected(int status) {
    connecting_ = nullptr;
    if (status != 0) {
        end(StreamEnd::kConnectFailed, uv_strerror(status));
        return;
    }
    resume_reading();
    if (tls_ != nullptr) {
        on_ciphertext({});
    } else {
        announce_open();
    }
    if (!closing_) {
        mark_dirty();
    }
}

void TcpStream::set_unacknowledged_limit(unsigned limit_ms) {
    uv_os_fd_t socket = -1;
    if (uv_fileno(reinterpret_cast<const uv_handle_t*>(handle_), &socket) == 0) {
        static_cast<void>(
            ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof(limit_ms)));
    }
}

void TcpStream::abandon_connect() {
    if (ConnectRequest* request = std::exchange(connecting_, nullptr)) {
        request->stream = nullptr;
        const std::unique_ptr<ConnectRequest> freed(request->lookup ? request : nullptr);
    }
}

}  // namespace causeway::io
