#include "gateway/http/system.h"

#include <chrono>

#include <openssl/rand.h>

#include "core/base/check.h"

namespace causeway::api {

std::string random_bytes(std::size_t count) {
    std::string bytes(count, '\0');
    CW_CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                        static_cast<int>(bytes.size())) == 1,
             "a system without random numbers makes no secrets");
    return bytes;
}

std::uint64_t now_s() { return wall_now_ms() / 1000; }

std::uint64_t wall_now_ms() {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                          std::chrono::system_clock::now().time_since_epoch())
                                          .count());
}

}  // namespace causeway::api
