// What a listener for datagrams in the clear must know of its protocol, to tell clients apart and
// to have them prove their addresses. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causeway {

struct DatagramClaim {
    bool is_request = false;  // Only a request can be a client's first datagram.
    bool wants_much = false;  // The answers may be far larger than the datagram.
    std::uint64_t login = 0;  // a hash of the credentials that it shows; 0: it shows none
    std::string name{};       // the user name that the client claims
    std::string cookie{};     // the cookie that the client echoes
};

struct DatagramGate {
    enum class Proof : std::uint8_t { kNever, kForMuch, kAlways };

    DatagramClaim (*read)(std::string_view datagram) = nullptr;
    // Returns the answer to a datagram that is not accepted, which may be empty. The answer to a
    // request asks the client to repeat it with the cookie.
    std::string (*turn_away)(std::string_view datagram, std::string_view cookie) = nullptr;
    Proof proof = Proof::kForMuch;
};

}  // namespace causeway
