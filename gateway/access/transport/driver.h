// The connections of a second protocol on a gateway loop. They share the loop's listeners, lobby,
// admission and limit of connections with those of MQTT. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "gateway/access/transport/lobby.h"

namespace causeway::transport {

class Driver {
public:
    // The nonces of a driver's channels have this bit, and no others do.
    static constexpr std::uint64_t kNonceBit = std::uint64_t{1} << 63U;

    virtual ~Driver() = default;
    virtual void let_in(Lobby::Guest guest) = 0;
    // Null: the channel is not open any more.
    [[nodiscard]] virtual Channel* channel(std::uint64_t nonce) const = 0;
    [[nodiscard]] virtual std::size_t connection_count() const = 0;
    // Effect: every channel soon gets a check_trust().
    virtual void on_trust_changed() = 0;
    // Effect: reads no more, and closes each connection when its requests are answered. `emptied`
    // is called when the last one has gone, unless there was none.
    virtual void shut_down(io::Task emptied) = 0;
};

}  // namespace causeway::transport
