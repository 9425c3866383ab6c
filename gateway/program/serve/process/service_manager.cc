#include "gateway/program/serve/process/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <system_error>

#include <spdlog/spdlog.h>

namespace causeway::root {

void notify_service_manager(std::string_view state) {
    const char* name = std::getenv("NOTIFY_SOCKET");
    const std::string_view path = name == nullptr ? std::string_view{} : name;
    sockaddr_un to{};
    if (path.empty() || path.size() >= sizeof(to.sun_path)) {
        return;
    }
    to.sun_family = AF_UNIX;
    std::copy(path.begin(), path.end(), to.sun_path);
    if (path.front() == '@') {
        to.sun_path[0] = '\0';  // an abstract name
    }
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (socket < 0 || ::sendto(socket, state.data(), state.size(), MSG_NOSIGNAL,
                               reinterpret_cast<const sockaddr*>(&to), size) < 0) {
        spdlog::warn("{}: the service manager cannot be told {}: {}", path, state,
                     std::generic_category().message(errno));
    }
    if (socket >= 0) {
        ::close(socket);
    }
}

std::uint64_t watchdog_limit_ms() {
    const char* limit_us = std::getenv("WATCHDOG_USEC");
    const char* meant = std::getenv("WATCHDOG_PID");
    if (limit_us == nullptr || (meant != nullptr && meant != std::to_string(::getpid()))) {
        return 0;
    }
    return std::strtoull(limit_us, nullptr, 10) / 1000;
}

}  // namespace causeway::root
