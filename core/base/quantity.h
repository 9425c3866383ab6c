// Hints for numbers with units, "10MB" or "5 min", where plain ones are expected. Such numbers are
// never accepted: whether MB is 1,000² or 1,024² is for the writer to say. Pure.
#pragma once

#include <string>
#include <string_view>

namespace causeway {

// A hint to append to an error: " (10MB is 10000000, 10MiB is 10485760)". A `key` that ends in _us,
// _ms or _s is a time. Empty if `text` is not a number with a unit that fits the key.
[[nodiscard]] std::string plain_number_hint(std::string_view key, std::string_view text);

}  // namespace causeway
