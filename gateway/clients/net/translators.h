// The translators of one loop's open connections on HTTP listeners. They are kept apart from the
// connections, so that no other connection pays for the pointer. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "gateway/clients/device_http/translator.h"
#include "gateway/clients/session/session.h"
#include "gateway/clients/transport/channel.h"

namespace causeway::net {

// While the loop keeps too much of first packets that are not complete, only small ones may wait.
inline constexpr std::uint32_t kEarlySmall = 16U << 10;

class Translators {
public:
    void add(std::uint64_t nonce, std::uint32_t packet_bytes_max) {
        all_[nonce] = std::make_unique<device_http::Translator>(packet_bytes_max);
    }
    void remove(std::uint64_t nonce) { all_.erase(nonce); }

    // Precondition of these three: the channel has one. Effect: its client is sent what is due.
    // Returns the packets for the session.
    [[nodiscard]] std::string take(transport::Channel& channel, std::string_view bytes);
    void answer(transport::Channel& channel, std::string_view packets);
    void end_input(const transport::Channel& channel) { all_.at(channel.nonce())->end_input(); }

    // Of any connection. True: it has had its last response, and `out` ends its session.
    [[nodiscard]] bool ends(std::uint64_t nonce, session::Session& session, session::Effects& out) {
        return !all_.empty() && end_if_over(nonce, session, out);
    }

private:
    bool end_if_over(std::uint64_t nonce, session::Session& session, session::Effects& out);

    absl::flat_hash_map<std::uint64_t, std::unique_ptr<device_http::Translator>> all_;
};

}  // namespace causeway::net
