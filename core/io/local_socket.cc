#include "core/io/local_socket.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <iomanip>
#include <sstream>
#include <string>

#include "core/io/text_file.h"

namespace causeway::io {
namespace {

struct DiagRequest {
    nlmsghdr header;
    inet_diag_req_v2 body;
};

// The attributes that follow are cut off.
struct DiagReply {
    nlmsghdr header;
    union {
        inet_diag_msg socket;
        int error;  // of NLMSG_DONE
    };
};

// Each thread keeps one, because opening it costs more than a look-up.
class DiagSocket {
public:
    DiagSocket() = default;
    ~DiagSocket() {
        if (fd_ >= 0) {
            ::close(fd_);
        }
    }
    DiagSocket(const DiagSocket&) = delete;
    DiagSocket& operator=(const DiagSocket&) = delete;

    // Returns zeros if there is no reply. The kernel queues it before send() returns.
    DiagReply ask(int family, const inet_diag_sockid& id, std::uint16_t flags) {
        if (fd_ < 0) {
            fd_ =
                ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
        }
        const DiagRequest request{{sizeof(DiagRequest), SOCK_DIAG_BY_FAMILY, flags, ++sequence_, 0},
                                  {static_cast<std::uint8_t>(family), IPPROTO_TCP, 0, 0, 0, id}};
        DiagReply reply{};
        if (fd_ >= 0 && ::send(fd_, &request, sizeof request, 0) > 0) {
            while (::recv(fd_, &reply, sizeof reply, 0) > 0) {
                if (reply.header.nlmsg_seq == sequence_) {
                    return reply;
                }
            }
        }
        return {};
    }

private:
    int fd_ = -1;
    std::uint32_t sequence_ = 0;
};

// The kernel returns the socket that would get a packet from the remote address. Where no such
// connection exists, that is a listener, whose remote port is 0.
LocalSocket find_by_sock_diag(int family, const inet_diag_sockid& id) {
    thread_local DiagSocket kernel;
    const DiagReply reply = kernel.ask(family, id, NLM_F_REQUEST);
    return reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
                   reply.socket.id.idiag_dport == id.idiag_dport
               ? LocalSocket{reply.socket.idiag_uid, reply.socket.idiag_inode}
               : LocalSocket{};
}

// For emulators and sandboxes without sock_diag. So that the work stays bounded, it finds nothing
// in a table of more than about 7,000 sockets.
LocalSocket find_in_proc(int family, const inet_diag_sockid& id) {
    constexpr std::size_t kTableBytesMax = std::size_t{1} << 20U;
    const auto hex = [family](const std::uint32_t* words, std::uint16_t port) {
        std::ostringstream text;
        text << std::hex << std::uppercase << std::setfill('0');
        for (int i = 0; i < (family == AF_INET ? 1 : 4); ++i) {
            text << std::setw(8) << (port == 0 || words == nullptr ? 0 : words[i]);
        }
        text << ':' << std::setw(4) << ntohs(port) << ' ';
        return text.str();
    };
    const std::string remote = hex(id.idiag_dst, id.idiag_dport);
    const std::string table =
        read_text(family == AF_INET ? "/proc/self/net/tcp" : "/proc/self/net/tcp6", kTableBytesMax)
            .value_or("");
    std::size_t at = table.find(hex(id.idiag_src, id.idiag_sport) + remote);
    if (at == std::string::npos && id.idiag_dport == 0) {
        at = table.find(hex(nullptr, id.idiag_sport) + remote);  // a listener on every address
    }
    if (at == std::string::npos) {
        return {};
    }
    // Its columns: both addresses, state, queues, timer, retransmits, uid, timeout, inode.
    std::istringstream line(table.substr(at, table.find('\n', at) - at));
    std::string skip;
    LocalSocket found;
    line >> skip >> skip >> skip >> skip >> skip >> skip >> found.user >> skip >> found.inode;
    return line ? found : LocalSocket{};
}

std::optional<LocalSocket> find_socket(SocketAddress own, SocketAddress remote) {
    constexpr std::uint32_t kLoopbackInterface = 1;
    const int family = own.host.find(':') == std::string_view::npos ? AF_INET : AF_INET6;
    inet_diag_sockid id{htons(own.port),
                        htons(remote.port),
                        {},
                        {},
                        kLoopbackInterface,
                        {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    if (::inet_pton(family, std::string(own.host).c_str(), &id.idiag_src) != 1 ||
        ::inet_pton(family, std::string(remote.host).c_str(), &id.idiag_dst) != 1) {
        return std::nullopt;
    }
    static const auto find = has_sock_diag() ? find_by_sock_diag : find_in_proc;
    const LocalSocket found = find(family, id);
    // A socket that its process has closed has no inode, and is reported as root's.
    return found.inode == 0 ? std::nullopt : std::optional(found);
}

}  // namespace

// Asks for a list of the sockets that are in no state, which is empty wherever sock_diag works.
bool has_sock_diag() {
    const DiagReply reply = DiagSocket().ask(AF_INET, {}, NLM_F_REQUEST | NLM_F_DUMP);
    return reply.header.nlmsg_type == NLMSG_DONE && reply.error == 0;
}

std::optional<LocalSocket> find_connected_socket(SocketAddress from, SocketAddress to) {
    return to.port == 0 ? std::nullopt : find_socket(from, to);
}

std::optional<LocalSocket> find_listening_socket(SocketAddress address) {
    return find_socket(address, {address.host, 0});
}

std::optional<std::uint32_t> distinct_own_user() {
    constexpr std::uint32_t kUnmappedUser = 65534;
    constexpr std::size_t kMapBytesMax = std::size_t{16} << 10U;
    const std::uint32_t own = ::geteuid();
    if (own != kUnmappedUser) {
        return own;
    }
    const auto map = read_text("/proc/self/uid_map", kMapBytesMax);
    const bool maps_every_user = map && map->find(" 4294967295") != std::string::npos;
    return maps_every_user ? std::optional(own) : std::nullopt;
}

}  // namespace causeway::io
