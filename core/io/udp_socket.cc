#include "core/io/udp_socket.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "core/base/check.h"
#include "core/io/loop_state.h"

namespace causeway::io {
namespace {

constexpr std::size_t kDatagramsInACall = 32;
constexpr int kReadsInATurn = 8;
constexpr std::array<std::uint8_t, 12> kMappedV4 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};

// What the kernel needs beside the bytes of one datagram.
struct Envelope {
    sockaddr_in6 address{};  // or a sockaddr_in
    iovec bytes{};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};

    msghdr header() {
        return {&address, sizeof(address), &bytes, 1, control.data(), control.size(), 0};
    }
};

void map_v4(in_addr address, std::array<std::uint8_t, 16>& out) {
    std::memcpy(out.data(), kMappedV4.data(), kMappedV4.size());
    std::memcpy(out.data() + kMappedV4.size(), &address, sizeof(address));
}

UdpWay way_in(const Envelope& envelope, const msghdr& header) {
    UdpWay way;
    way.port = ntohs(envelope.address.sin6_port);
    const cmsghdr* control = CMSG_FIRSTHDR(&header);
    if (envelope.address.sin6_family == AF_INET6) {
        std::memcpy(way.peer.data(), &envelope.address.sin6_addr, way.peer.size());
        way.scope = envelope.address.sin6_scope_id;
        if (control != nullptr && control->cmsg_type == IPV6_PKTINFO) {
            std::memcpy(way.own.data(), CMSG_DATA(control), way.own.size());
        }
        return way;
    }
    sockaddr_in peer{};
    std::memcpy(&peer, &envelope.address, sizeof(peer));
    map_v4(peer.sin_addr, way.peer);
    if (in_pktinfo own{}; control != nullptr && control->cmsg_type == IP_PKTINFO) {
        std::memcpy(&own, CMSG_DATA(control), sizeof(own));
        map_v4(own.ipi_spec_dst, way.own);
    }
    return way;
}

msghdr addressed(const UdpWay& way, bool is_v6, Envelope& envelope) {
    msghdr header = envelope.header();
    cmsghdr control{};
    const auto port = htons(static_cast<std::uint16_t>(way.port));
    char* const data = envelope.control.data() + CMSG_LEN(0);
    if (is_v6) {
        envelope.address = {AF_INET6, port, 0, {}, way.scope};
        std::memcpy(&envelope.address.sin6_addr, way.peer.data(), way.peer.size());
        control = {CMSG_LEN(sizeof(in6_pktinfo)), IPPROTO_IPV6, IPV6_PKTINFO};
        std::memcpy(data, way.own.data(), way.own.size());
    } else {
        sockaddr_in peer{AF_INET, port, {}, {}};
        in_pktinfo own{};
        std::memcpy(&peer.sin_addr, &way.peer.at(kMappedV4.size()), sizeof(in_addr));
        std::memcpy(&own.ipi_spec_dst, &way.own.at(kMappedV4.size()), sizeof(in_addr));
        std::memcpy(&envelope.address, &peer, sizeof(peer));
        std::memcpy(data, &own, sizeof(own));
        control = {CMSG_LEN(sizeof(own)), IPPROTO_IP, IP_PKTINFO};
        header.msg_namelen = sizeof(peer);
        header.msg_controllen = CMSG_SPACE(sizeof(own));
    }
    std::memcpy(envelope.control.data(), &control, sizeof(control));
    return header;
}

// Returns the bound socket or -errno.
int bind_udp(const addrinfo& address, bool reuse_port) {
    constexpr int kBufferBytes = 4 << 20;  // The system may allow less.
    const int fd = ::socket(address.ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const auto set = [fd](int level, int name, int value) {
        return ::setsockopt(fd, level, name, &value, sizeof(value)) == 0;
    };
    if (fd >= 0 && (!reuse_port || set(SOL_SOCKET, SO_REUSEPORT, 1)) &&
        set(SOL_SOCKET, SO_RCVBUF, kBufferBytes) && set(SOL_SOCKET, SO_SNDBUF, kBufferBytes) &&
        (address.ai_family == AF_INET6
             ? set(IPPROTO_IPV6, IPV6_V6ONLY, 0) && set(IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
             : set(IPPROTO_IP, IP_PKTINFO, 1)) &&
        ::bind(fd, address.ai_addr, address.ai_addrlen) == 0) {
        return fd;
    }
    const int error = errno;
    ::close(fd);
    return -error;
}

}  // namespace

std::string UdpWay::peer_address() const {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const bool is_v4 = std::equal(kMappedV4.begin(), kMappedV4.end(), peer.begin());
    inet_ntop(is_v4 ? AF_INET : AF_INET6, &peer.at(is_v4 ? kMappedV4.size() : 0), text.data(),
              text.size());
    const std::string host = text.data();
    return (is_v4 ? host : "[" + host + "]") + ":" + std::to_string(port);
}

struct UdpSocket::Handle {
    uv_poll_t uv{};
    UdpSocket* socket = nullptr;
};

Result<std::unique_ptr<UdpSocket>> UdpSocket::open(Loop& loop, const ListenOptions& options,
                                                   Receive receive) {
    const std::string port = std::to_string(options.port);
    const std::string where = "cannot listen on " + options.host + ":" + port + " (UDP): ";
    addrinfo hints{};
    hints.ai_socktype = SOCK_DGRAM;
    hints.ai_flags = AI_PASSIVE;
    uv_getaddrinfo_t resolved{};
    if (const int status = uv_getaddrinfo(&loop.state().uv, &resolved, nullptr,
                                          options.host.c_str(), port.c_str(), &hints);
        status != 0) {
        return fail(where + uv_strerror(status));
    }
    // Bound alone first, so that neither another process nor the choice of a port shares one.
    int fd = bind_udp(*resolved.addrinfo, options.reuse_port && !options.first);
    if (fd >= 0 && options.reuse_port && options.first) {
        socklen_t size = resolved.addrinfo->ai_addrlen;
        ::getsockname(fd, resolved.addrinfo->ai_addr, &size);
        ::close(fd);
        fd = bind_udp(*resolved.addrinfo, true);
    }
    const bool is_v6 = resolved.addrinfo->ai_family == AF_INET6;
    uv_freeaddrinfo(resolved.addrinfo);
    if (fd < 0) {
        return fail(where + uv_strerror(fd));
    }
    return std::unique_ptr<UdpSocket>(new UdpSocket(loop, fd, is_v6, std::move(receive)));
}

UdpSocket::UdpSocket(Loop& loop, int socket, bool is_v6, Receive receive)
    : loop_(loop),
      socket_(socket),
      is_v6_(is_v6),
      receive_(std::move(receive)),
      handle_(new Handle{{}, this}),
      buffers_(kDatagramsInACall * kReadBytesMax) {
    CW_CHECK(uv_poll_init(&loop.state().uv, &handle_->uv, socket) == 0);
    handle_->uv.data = handle_;
    uv_poll_start(&handle_->uv, UV_READABLE, [](uv_poll_t* poll, int /*status*/, int /*events*/) {
        static_cast<Handle*>(poll->data)->socket->read();
    });
}

UdpSocket::~UdpSocket() {
    flush();
    uv_close(reinterpret_cast<uv_handle_t*>(&handle_->uv), [](uv_handle_t* handle) {
        const std::unique_ptr<Handle> freed(static_cast<Handle*>(handle->data));
    });
    ::close(socket_);
}

std::uint16_t UdpSocket::port() const {
    sockaddr_in6 address{};  // Both families have it in one place.
    socklen_t size = sizeof(address);
    ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size);
    return ntohs(address.sin6_port);
}

void UdpSocket::read() {
    std::array<Envelope, kDatagramsInACall> envelopes;
    std::array<mmsghdr, kDatagramsInACall> all{};
    int count = kDatagramsInACall;
    for (int reads = 0; reads < kReadsInATurn && count == kDatagramsInACall; ++reads) {
        for (std::size_t i = 0; i < all.size(); ++i) {
            envelopes[i].bytes = {&buffers_[i * kReadBytesMax], kReadBytesMax};
            all[i].msg_hdr = envelopes[i].header();
        }
        count = ::recvmmsg(socket_, all.data(), all.size(), 0, nullptr);
        for (std::size_t i = 0; std::cmp_less(i, count); ++i) {
            if ((all[i].msg_hdr.msg_flags & MSG_TRUNC) == 0) {
                receive_(way_in(envelopes[i], all[i].msg_hdr),
                         {&buffers_[i * kReadBytesMax], all[i].msg_len});
            }
        }
    }
}

void UdpSocket::send(const UdpWay& way, std::string_view datagram) {
    if (outgoing_.empty()) {
        loop_.again();  // The hook that flushes may have had its turn.
    }
    outgoing_.push_back({way, unsent_.append(datagram).size()});
    if (outgoing_.size() == kDatagramsInACall) {
        flush();
    }
}

void UdpSocket::flush() {
    if (outgoing_.empty()) {
        return;
    }
    std::array<Envelope, kDatagramsInACall> envelopes;
    std::array<mmsghdr, kDatagramsInACall> all{};
    for (std::size_t i = 0, begin = 0; i < outgoing_.size(); begin = outgoing_[i++].end) {
        envelopes[i].bytes = {&unsent_[begin], outgoing_[i].end - begin};
        all[i].msg_hdr = addressed(outgoing_[i].way, is_v6_, envelopes[i]);
    }
    // One that cannot be sent must not keep back those behind it.
    for (std::size_t done = 0; done < outgoing_.size();) {
        const auto left = static_cast<unsigned>(outgoing_.size() - done);
        done += static_cast<std::size_t>(std::max(::sendmmsg(socket_, &all[done], left, 0), 1));
    }
    outgoing_.clear();
    unsent_.clear();
}

}  // namespace causeway::io
