// Why a device does not get a file. Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace causeway::downloads {

inline constexpr std::array kRefusalStatuses = {400, 403, 404, 410, 416, 429, 503};

struct Refusal {
    int status = 400;  // one of kRefusalStatuses
    std::string why;
    std::string_view aws_code{};  // static; empty: it follows from the status

    [[nodiscard]] bool is_temporary() const { return status == 429 || status == 503; }
};

}  // namespace causeway::downloads
