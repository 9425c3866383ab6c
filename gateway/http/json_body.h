// Request bodies and payloads of the API as JSON. Only for sources that answer requests: the header
// brings in nlohmann.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include "core/io/http_message.h"
#include "core/message/output.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"
#include "gateway/http/routes.h"

namespace causeway::api {

using Json = nlohmann::json;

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

// The body of a request, for a handler that has no Request. An empty body is {}. Keys that are
// unknown, repeated or null are a problem. The strings live until this thread reads another body or
// answers a request.
class JsonBody {
public:
    JsonBody(std::string_view text, JsonFields::Keys keys);
    explicit JsonBody(const Call& call);  // with the keys that its route has
    JsonBody(const JsonBody&) = delete;
    JsonBody& operator=(const JsonBody&) = delete;

    JsonFields& fields() { return fields_; }

private:
    explicit JsonBody(std::string_view text);

    std::string problem_;
    JsonView view_;
    JsonFields fields_;
};

// `handler` gets the fields of the call's JsonBody. One with a problem is answered in its place.
Handler with_body(std::function<void(Call& call, JsonFields& body)> handler);
// Effect: answers 400 if something that was read is wrong. Returns whether it has answered.
bool refuse_problem(const JsonFields& body, io::HttpResponder& responder);

// The payload of {"payload": "...", "encoding": "utf8" | "base64"}.
std::string payload_of(JsonFields& body);

// The text under `key`; empty: none.
[[nodiscard]] std::string text_under(const Json& json, const char* key);

// A whole number under `key` in [min, max], or `fallback` when absent; nullopt when it is something
// else.
std::optional<std::uint64_t> number(const Json& json, const char* key, std::uint64_t min,
                                    std::uint64_t max, std::uint64_t fallback);

// The whole number in the query, or `fallback` when it has none; nullopt when it is something else.
std::optional<std::uint64_t> number_of(const io::HttpRequest& request, std::string_view name,
                                       std::uint64_t fallback);

}  // namespace causeway::api
