// JSON that people write, such as the configuration or a product. Like a rule file it may have
// comments, and a comma before a closing bracket. Pure.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/base/result.h"

namespace causeway::root {

struct WrittenJson {
    nlohmann::json value;
    std::string repeated_key;  // the path of the first duplicate key; its last value counts
};

// Errors, as "FILE:LINE:COLUMN: what is wrong and what to do": it is not JSON, is nested more than
// 64 deep, or has more than 200,000 values.
[[nodiscard]] Result<WrittenJson> parse_written_json(const std::string& file,
                                                     std::string_view text);

}  // namespace causeway::root
