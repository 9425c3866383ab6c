// Client ids, topics and filters as they stand in a URL. They may be 65,535 bytes long, and
// browsers take "." and ".." out of a path, so those get a name that begins with '@'. Pure; one
// owner.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::sessions {

// A longer text is named by its digest, and is cut in lists.
inline constexpr std::size_t kShortBytesMax = 256;

[[nodiscard]] std::string handle_of(std::string_view text);
[[nodiscard]] bool is_digest_handle(std::string_view handle);

// Remembers the long texts that were shown last.
class Handles {
public:
    explicit Handles(std::size_t bytes_max = 16U << 20) : bytes_max_(bytes_max) {}

    // Returns handle_of(text), and remembers the text for text_of().
    std::string show(std::string_view text);
    // nullopt: `handle` is no handle, or one that was not shown here lately.
    [[nodiscard]] std::optional<std::string> text_of(std::string_view handle) const;

private:
    using Texts = std::map<std::string, std::string, std::less<>>;

    std::size_t bytes_max_;
    // When the younger half is full, it takes the place of the older one.
    Texts young_;
    Texts old_;
    std::size_t young_bytes_ = 0;
};

}  // namespace causeway::sessions
