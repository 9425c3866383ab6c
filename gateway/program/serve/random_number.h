// Chance for identities and seeds, from the system.
#pragma once

#include <cstdint>
#include <cstring>

#include "gateway/admin/api/secrets.h"

namespace causeway::root {

inline std::uint64_t random_number() {
    std::uint64_t number = 0;
    std::memcpy(&number, api::random_bytes(sizeof(number)).data(), sizeof(number));
    return number;
}

}  // namespace causeway::root
