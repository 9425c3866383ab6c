// What goes to S3 and what comes back: lines, keys, signed requests and errors. Pure; any thread.
// Source: docs/rules/s3.md; the S3 API Reference, "Signature Version 4" and "Error
// responses".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/curl/client.h"
#include "rules/destination/destination.h"

namespace causeway::rules {

inline constexpr std::size_t kObjectKeyBytesMax = 1'024;

// Effect: appends the record as one line of JSON.
void append_object_line(const Record& record, std::string& out);

// `pattern` is the sink's "object_key". Other content gives another key, so that no attempt
// replaces lines that an earlier one has stored. The key may be too long.
[[nodiscard]] std::string object_key(std::string_view pattern, const Record& first,
                                     std::string_view content);

struct S3Request {
    std::string_view method;
    std::string_view key;    // empty: the bucket itself
    std::string_view query;  // encoded and sorted
    std::string_view body;
};

// The request with its address and signature. Without a usable "url" it has no address.
[[nodiscard]] curl::Call signed_call(const SinkSettings& settings, const S3Request& request,
                                     std::uint64_t now_ms);

// The text of the first element with that name in an answer; empty: there is none.
[[nodiscard]] std::string_view s3_element(std::string_view xml, std::string_view name);

// kPermanent: the server will never take this key.
[[nodiscard]] DeliveryOutcome s3_outcome(const curl::Reply& reply);

}  // namespace causeway::rules
