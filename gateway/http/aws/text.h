// The kinds of text in SQS's protocol: numbers, names, URLs, ARNs and the pairs of a query.
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causeway::sqs {

inline constexpr std::string_view kPath = "/sqs";
inline constexpr std::string_view kAccount = "000000000000";
// A full batch with all its attributes has about 400 parameters.
inline constexpr std::size_t kParametersMax = 1'000;

using Pairs = std::vector<std::pair<std::string, std::string>>;

// A request as it came. Nothing is decoded.
struct Http {
    std::string_view method;
    std::string_view path;
    std::string_view query;
    const Pairs& headers;
    std::string_view body;

    // The first header of this name, whatever its case; empty if there is none.
    [[nodiscard]] std::string_view header(std::string_view name) const;
};

// How the client sees the hub. Queues are named to it in the same way.
struct Site {
    std::string endpoint;  // "http://localhost:8080", with kPath if the request came through that
    std::string region = "us-east-1";

    [[nodiscard]] std::string url_of(std::string_view queue) const;
    [[nodiscard]] std::string arn_of(std::string_view queue) const;
};

// The queue that a URL or ARN names; empty: none. Host, region and account are ignored.
[[nodiscard]] std::string_view queue_of_url(std::string_view url);
[[nodiscard]] std::string_view queue_of_arn(std::string_view arn);

// Returns what stands before the first `separator`, or all of `text`, and leaves the rest in it.
std::string_view cut(std::string_view& text, char separator);
// Decodes "a=1&b=2". Nullopt: an escape is broken, or there are more than kParametersMax pairs.
[[nodiscard]] std::optional<Pairs> pairs_of(std::string_view query);
// Compares without regard to case.
[[nodiscard]] bool same_letters(std::string_view a, std::string_view b);
// From 1 to `size_max` letters, digits and characters of `others`.
[[nodiscard]] bool is_word(std::string_view text, std::size_t size_max,
                           std::string_view others = "-_");
// UTF-8 with only the characters of «XML 1.0 §2.2». SQS carries no other text, in either form.
[[nodiscard]] bool is_text(std::string_view bytes);
// Replaces each byte that is not printable ASCII with a question mark.
[[nodiscard]] std::string printable(std::string_view bytes);
// What a client sent, in quotes and short enough for an error.
[[nodiscard]] std::string cited(std::string_view text);
// A UUID whose first eight and last eight hexadecimal digits are those of `id`.
[[nodiscard]] std::string uuid_of(std::uint64_t id);

}  // namespace causeway::sqs
