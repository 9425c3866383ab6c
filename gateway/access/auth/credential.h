// Something that a device proves itself with. Two of a kind may be live, so that one can be
// replaced without a moment in which neither is taken. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace causeway::auth {

struct Credential {
    std::string value;
    std::uint64_t until_s = 0;  // seconds since 1970 after which it is not taken; 0: no end

    [[nodiscard]] bool live(std::uint64_t now_s) const { return until_s == 0 || now_s < until_s; }
    friend bool operator==(const Credential&, const Credential&) = default;
};

}  // namespace causeway::auth
