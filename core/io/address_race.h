// Connects to one of several addresses of a server («RFC 8305 §5»). They are tried in their order.
// The next one begins when the last has failed or has been silent for 250 ms, and the first that
// accepts is taken. Made, used and destroyed on the loop's thread, before the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/io/loop.h"
#include "core/io/timer.h"

namespace causeway::io {

class AddressRace {
public:
    // Gets the descriptor of a connected socket, which it must close, or the negative error of
    // libuv with which the last attempt has failed. It may destroy the race.
    using Done = absl::AnyInvocable<void(int socket)>;

    // Effect: calls `done` once in a later turn, unless the race is destroyed before. `addresses`
    // are of IPv4 or IPv6, as text.
    AddressRace(Loop& loop, std::vector<std::string> addresses, std::uint16_t port, Done done);
    ~AddressRace();
    AddressRace(const AddressRace&) = delete;
    AddressRace& operator=(const AddressRace&) = delete;

private:
    struct Attempt;

    void try_next();
    void on_connect(Attempt& attempt, int status);
    void finish(int socket);

    Loop& loop_;
    std::vector<std::string> addresses_;
    std::size_t next_ = 0;
    std::uint16_t port_;
    Done done_;
    int error_;
    std::vector<Attempt*> attempts_;  // under way; each is freed in its close callback
    Timer timer_;
};

}  // namespace causeway::io
