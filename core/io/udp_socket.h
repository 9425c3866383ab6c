// A bound UDP socket on a loop. It reads and sends many datagrams in one call, and answers from the
// address that was asked, also when it is bound to all. Files of core/io only; loop thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/result.h"
#include "core/io/loop.h"
#include "core/io/tcp_listener.h"

namespace causeway::io {

// Both ends of a datagram. An address of IPv4 is mapped into IPv6.
struct UdpWay {
    std::array<std::uint8_t, 16> peer{};
    std::array<std::uint8_t, 16> own{};
    std::uint32_t scope = 0;  // the interface of a link-local peer
    std::uint32_t port = 0;   // the peer's

    [[nodiscard]] std::string_view bytes() const {
        return {reinterpret_cast<const char*>(this), sizeof(*this)};
    }
    // As Stream::peer_address().
    [[nodiscard]] std::string peer_address() const;
    friend bool operator==(const UdpWay&, const UdpWay&) = default;
};

class UdpSocket {
public:
    // A longer datagram is dropped.
    static constexpr std::size_t kReadBytesMax = 16U << 10;
    using Receive = absl::AnyInvocable<void(const UdpWay& way, std::string_view datagram)>;

    // Errors: as of TcpListener::listen().
    static Result<std::unique_ptr<UdpSocket>> open(Loop& loop, const ListenOptions& options,
                                                   Receive receive);
    ~UdpSocket();
    UdpSocket(const UdpSocket&) = delete;
    UdpSocket& operator=(const UdpSocket&) = delete;

    // Effect: sends the datagram by flush() at the latest. It is lost if the kernel is full.
    void send(const UdpWay& way, std::string_view datagram);
    void flush();
    [[nodiscard]] std::uint16_t port() const;

private:
    struct Handle;
    struct Outgoing {
        UdpWay way;
        std::size_t end = 0;  // in unsent_
    };

    UdpSocket(Loop& loop, int socket, bool is_v6, Receive receive);
    void read();

    Loop& loop_;
    int socket_;
    bool is_v6_;
    Receive receive_;
    Handle* handle_ = nullptr;  // Freed in its close callback.
    std::vector<char> buffers_;
    std::vector<Outgoing> outgoing_;
    std::string unsent_;
};

}  // namespace causeway::io
