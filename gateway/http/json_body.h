// Request bodies and payloads of the API as JSON. Only for sources that answer requests: the header
// brings in nlohmann.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include "core/io/http_message.h"
#include "core/message/output.h"

namespace causeway::api {

using Json = nlohmann::json;
struct Call;

// {"error": "...", "code": "..."} with the status.
io::HttpResponse error(int status, std::string_view what);
io::HttpResponse ok(const Json& body, int status = 200);

// The numbers of the sets in both lists, for the member "missing_sets" of an answer.
[[nodiscard]] std::set<std::uint64_t> missing_sets(const std::vector<GroupId>& some,
                                                   const std::vector<GroupId>& more = {});

// The members in which two objects differ: "enabled=false, limits.publish_rate_max=5, secrets".
// Values of booleans and numbers only: a text may be a secret. `before` null: "new".
[[nodiscard]] std::string changes_of(const Json& before, const Json& after);

// The text as JSON; discarded: it is none, or nested deeper than anything of ours (printing it
// again recurses).
Json parse_json(std::string_view text);

// On one line; what is not UTF-8 is replaced.
std::string compact_json(const Json& json);

// An object with no other keys than `keys`; else the answer to give. An empty body is {}.
tl::expected<Json, io::HttpResponse> parse_body(const io::HttpRequest& request,
                                                std::initializer_list<std::string_view> keys);
// The same with the keys that its route has.
tl::expected<Json, io::HttpResponse> parse_body(const Call& call);

// A whole number under `key` in [min, max], or `fallback` when absent; nullopt when it is something
// else.
std::optional<std::uint64_t> number(const Json& json, const char* key, std::uint64_t min,
                                    std::uint64_t max, std::uint64_t fallback);

// The whole number in the query, or `fallback` when it has none; nullopt when it is something else.
std::optional<std::uint64_t> number_of(const io::HttpRequest& request, std::string_view name,
                                       std::uint64_t fallback);

// The payload of {"payload": "...", "encoding": "utf8" | "base64"}; nullopt when malformed.
std::optional<std::string> payload_of(const Json& json);

}  // namespace causeway::api
