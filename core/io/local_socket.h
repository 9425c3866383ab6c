// Asks the kernel who holds a TCP socket of this network namespace (sock_diag(7)). The HTTP API
// learns by it which user is at the other end of a connection on loopback, and the command line
// whether a port is the hub's. Any thread. Each call is one hash look-up that the kernel answers
// at once, so loops may use it. Where sock_diag is missing, it reads a bounded table of /proc.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace causeway::io {

struct LocalSocket {
    std::uint32_t user = 0;   // who created it
    std::uint32_t inode = 0;  // differs between all sockets that are open at one time

    bool operator==(const LocalSocket&) const = default;
};

struct SocketAddress {
    std::string_view host;  // an IPv4 or IPv6 address, without brackets
    std::uint16_t port = 0;
};

// Whether the look-ups below take microseconds. Without sock_diag they take milliseconds.
[[nodiscard]] bool has_sock_diag();

// Returns the socket that is connected from `from` to `to`. Nullopt: there is none, its process has
// closed it, or the kernel does not answer, not even by /proc.
[[nodiscard]] std::optional<LocalSocket> find_connected_socket(SocketAddress from,
                                                               SocketAddress to);

// Returns the listening socket that would accept a connection to `address`. Nullopt as above.
[[nodiscard]] std::optional<LocalSocket> find_listening_socket(SocketAddress address);

// Returns the id of this process's user. Nullopt: its user namespace shows strangers under the
// same id, so that the id proves nothing. Reads a file of /proc.
[[nodiscard]] std::optional<std::uint32_t> distinct_own_user();

}  // namespace causeway::io
