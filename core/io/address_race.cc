#include "core/io/address_race.h"

#include <fcntl.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/io/loop_state.h"

namespace causeway::io {

struct AddressRace::Attempt {
    static constexpr std::uint64_t kHeadStartMs = 250;

    uv_tcp_t tcp{};
    uv_connect_t connect{};
    AddressRace* race = nullptr;  // null: the attempt is given up

    uv_handle_t* handle() { return reinterpret_cast<uv_handle_t*>(&tcp); }

    int begin(const std::string& host, std::uint16_t port) {
        sockaddr_storage address{};
        if (uv_ip4_addr(host.c_str(), port, reinterpret_cast<sockaddr_in*>(&address)) != 0 &&
            uv_ip6_addr(host.c_str(), port, reinterpret_cast<sockaddr_in6*>(&address)) != 0) {
            return UV_EINVAL;
        }
        return uv_tcp_connect(&connect, &tcp, reinterpret_cast<const sockaddr*>(&address),
                              [](uv_connect_t* uv, int status) {
                                  auto& self = *static_cast<Attempt*>(uv->handle->data);
                                  if (self.race != nullptr) {
                                      self.race->on_connect(self, status);
                                  }
                              });
    }

    void close() {
        race = nullptr;
        uv_close(handle(), [](uv_handle_t* closed) {
            const std::unique_ptr<Attempt> freed(static_cast<Attempt*>(closed->data));
        });
    }
};

AddressRace::AddressRace(Loop& loop, std::vector<std::string> addresses, std::uint16_t port,
                         Done done)
    : loop_(loop),
      addresses_(std::move(addresses)),
      port_(port),
      done_(std::move(done)),
      error_(UV_EAI_NODATA),
      timer_(loop, [this] { try_next(); }) {
    timer_.start(0);
}

AddressRace::~AddressRace() {
    for (Attempt* attempt : attempts_) {
        attempt->close();
    }
}

void AddressRace::try_next() {
    while (next_ < addresses_.size()) {
        Attempt* attempt = std::make_unique<Attempt>().release();
        CW_CHECK(uv_tcp_init(&loop_.state().uv, &attempt->tcp) == 0);
        attempt->tcp.data = attempt;
        attempt->race = this;
        const int status = attempt->begin(addresses_[next_++], port_);
        if (status == 0) {
            attempts_.push_back(attempt);
            timer_.start(Attempt::kHeadStartMs);
            return;
        }
        error_ = status;
        attempt->close();
    }
    if (attempts_.empty()) {
        finish(error_);
    }
}

void AddressRace::on_connect(Attempt& attempt, int status) {
    // libuv gives no socket back, so it gets to close one of two.
    uv_os_fd_t socket = -1;
    if (status == 0) {
        CW_CHECK(uv_fileno(attempt.handle(), &socket) == 0);
        socket = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
        status = socket < 0 ? uv_translate_sys_error(errno) : 0;
    }
    std::erase(attempts_, &attempt);
    attempt.close();
    if (status == 0) {
        finish(socket);
    } else {
        error_ = status;
        try_next();
    }
}

void AddressRace::finish(int socket) {
    timer_.stop();
    for (Attempt* attempt : std::exchange(attempts_, {})) {
        attempt->close();
    }
    std::exchange(done_, nullptr)(socket);
}

}  // namespace causeway::io
