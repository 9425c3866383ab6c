// Addresses of HTTP, read as libcurl reads them. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::curl {

inline constexpr std::string_view kHidden = "…";  // stands for what is not shown
inline constexpr std::size_t kKeyBytesMin = 20;   // a segment of a path so long may be a key

struct Url {
    std::string scheme;  // "http" or "https"
    std::string host;    // an IPv6 address keeps its brackets
    std::string port;    // empty: the scheme's own
    std::string path;    // begins with '/'
    bool has_query = false;
    bool has_fragment = false;
};

// nullopt: `text` does not begin with http:// or https:// (in any case), or names no host.
[[nodiscard]] std::optional<Url> parse_url(const std::string& text);

// The URL for people and logs: without user, password, query and fragment, and with "…" for each
// path segment of at least kKeyBytesMin bytes (many services take their key in the path). With
// `path_hidden`, "…" replaces the whole path. Empty if parse_url() refuses the text.
[[nodiscard]] std::string shown_url(const std::string& text, bool path_hidden = false);

// Percent-encodes a part of a path or a query: all but letters, digits and -._~ become %XX.
[[nodiscard]] std::string escape(std::string_view text);

// Parses the date of an HTTP header field into seconds since 1970; nullopt if it is invalid.
[[nodiscard]] std::optional<std::uint64_t> parse_date(const std::string& text);

}  // namespace causeway::curl
