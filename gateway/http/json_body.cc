#include "gateway/http/json_body.h"

#include <algorithm>
#include <charconv>
#include <span>

#include <absl/strings/escaping.h>

#include "core/base/check.h"
#include "gateway/http/routes.h"

namespace causeway::api {
namespace {

bool is_deeper_than(const Json& json, int depth) {
    return json.is_structured() &&
           std::any_of(json.begin(), json.end(), [depth](const Json& inner) {
               return depth == 0 || is_deeper_than(inner, depth - 1);
           });
}

void add(std::string& all, const std::string& one) { all += (all.empty() ? "" : ", ") + one; }

// Objects of ours are three deep at most: parse_json() and the readers of gateway/access/auth see
// to it.
void compare(const Json& before, const Json& after, const std::string& at, std::string& all) {
    for (const auto& [key, value] : after.items()) {
        const auto old = before.find(key);
        if (old != before.end() && *old == value) {
            continue;
        }
        if (value.is_object()) {
            const bool object = old != before.end() && old->is_object();
            compare(object ? *old : Json::object(), value, at + key + ".", all);
        } else {
            const bool plain = value.is_boolean() || value.is_number();
            add(all, at + key + (plain ? "=" + value.dump() : ""));
        }
    }
    for (const auto& [key, value] : before.items()) {
        if (!after.contains(key)) {
            add(all, at + key + " removed");
        }
    }
}

tl::expected<Json, io::HttpResponse> object_with(const io::HttpRequest& request,
                                                 std::span<const std::string_view> keys) {
    Json body = request.body.empty() ? Json::object() : parse_json(request.body);
    if (!body.is_object()) {
        return tl::unexpected(error(400, "the body must be a JSON object"));
    }
    for (const auto& [key, value] : body.items()) {
        if (std::find(keys.begin(), keys.end(), key) == keys.end()) {
            return tl::unexpected(error(400, "unknown key \"" + key + "\""));
        }
    }
    return body;
}

}  // namespace

io::HttpResponse error(int status, std::string_view what) {
    return ok({{"error", what}, {"code", io::error_code_of(status)}}, status);
}

io::HttpResponse ok(const Json& body, int status) {
    io::HttpResponse response;
    response.status = status;
    response.body = body.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
    return response;
}

std::set<std::uint64_t> missing_sets(const std::vector<GroupId>& some,
                                     const std::vector<GroupId>& more) {
    std::set<std::uint64_t> numbers;
    for (const auto* sets : {&some, &more}) {
        for (const GroupId set : *sets) {
            numbers.insert(set.value());
        }
    }
    return numbers;
}

std::string changes_of(const Json& before, const Json& after) {
    if (!before.is_object()) {
        return "new";
    }
    std::string all;
    compare(before, after, "", all);
    return all.empty() ? "nothing" : all;
}

std::string compact_json(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json parse_json(std::string_view text) {
    constexpr int kDepthMax = 32;
    // Not by the parser's callback, with which an array of n objects takes n² steps.
    Json json = Json::parse(text, nullptr, false);
    if (is_deeper_than(json, kDepthMax)) {
        json = Json::value_t::discarded;
    }
    return json;
}

tl::expected<Json, io::HttpResponse> parse_body(const io::HttpRequest& request,
                                                std::initializer_list<std::string_view> keys) {
    return object_with(request, {keys.begin(), keys.size()});
}

tl::expected<Json, io::HttpResponse> parse_body(const Call& call) {
    CW_CHECK(call.route->body_keys.has_value());
    return object_with(call.request, *call.route->body_keys);
}

std::optional<std::uint64_t> number(const Json& json, const char* key, std::uint64_t min,
                                    std::uint64_t max, std::uint64_t fallback) {
    const auto found = json.find(key);
    if (found == json.end()) {
        return fallback;
    }
    if (!found->is_number_unsigned() || found->get<std::uint64_t>() < min ||
        found->get<std::uint64_t>() > max) {
        return std::nullopt;
    }
    return found->get<std::uint64_t>();
}

std::optional<std::string> payload_of(const Json& json) {
    const auto payload = json.find("payload");
    const std::string encoding = json.value("encoding", Json("utf8")).is_string()
                                     ? json.value("encoding", Json("utf8")).get<std::string>()
                                     : std::string{};
    if (payload == json.end() || !payload->is_string()) {
        return std::nullopt;
    }
    const auto& text = payload->get_ref<const std::string&>();
    if (encoding == "utf8") {
        return text;
    }
    std::string bytes;
    if (encoding == "base64" && absl::Base64Unescape(text, &bytes)) {
        return bytes;
    }
    return std::nullopt;
}

std::optional<std::uint64_t> number_of(const io::HttpRequest& request, std::string_view name,
                                       std::uint64_t fallback) {
    const auto text = request.query_value(name);
    if (!text) {
        return fallback;
    }
    std::uint64_t number = 0;
    const char* end = text->data() + text->size();
    const auto [at, fault] = std::from_chars(text->data(), end, number);
    return fault == std::errc{} && at == end ? std::optional(number) : std::nullopt;
}

}  // namespace causeway::api
