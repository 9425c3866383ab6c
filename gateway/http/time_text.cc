#include "gateway/http/time_text.h"

#include <array>
#include <cstddef>
#include <cstdio>
#include <ctime>

namespace causeway::api {

std::string time_text(std::uint64_t at_ms) {
    const auto seconds = static_cast<std::time_t>(at_ms / 1000);
    std::tm fields{};
    gmtime_r(&seconds, &fields);
    std::array<char, 48> text{};
    std::size_t size = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &fields);
    if (at_ms % 1000 != 0) {
        size += static_cast<std::size_t>(std::snprintf(
            text.data() + size, text.size() - size, ".%03u", static_cast<unsigned>(at_ms % 1000)));
    }
    return std::string(text.data(), size) + "Z";
}

}  // namespace causeway::api
