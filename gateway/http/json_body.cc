#include "gateway/http/json_body.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/digits.h"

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

JsonView view_of_body(std::string_view text, std::string& problem) {
    auto view = view_json(text);
    if (!view) {
        problem = view.error();
    }
    return std::move(view).value_or(JsonView{});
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

JsonBody::JsonBody(std::string_view text)
    : view_(view_of_body(text, problem_)), fields_(view_, {}, problem_) {
    // A null is mostly a script's mistake, and a default such as "never expires" would hide it.
    for (const JsonView& member : view_.items) {
        if (member.kind == JsonView::Kind::kNull) {
            fields_.refuse(member.key, "must not be null");
        }
    }
}

JsonBody::JsonBody(std::string_view text, JsonFields::Keys keys) : JsonBody(text) {
    fields_.only(keys);
}

JsonBody::JsonBody(const Call& call) : JsonBody(std::string_view(call.request.body)) {
    CW_CHECK(call.route->body_keys.has_value());
    fields_.only_of(*call.route->body_keys);
}

Handler with_body(std::function<void(Call&, JsonFields&)> handler) {
    return [handle = std::move(handler)](Call& call) {
        if (JsonBody body(call); !refuse_problem(body.fields(), call.responder)) {
            handle(call, body.fields());
        }
    };
}

bool refuse_problem(const JsonFields& body, io::HttpResponder& responder) {
    if (body.failed()) {
        responder.respond(error(400, body.problem()));
    }
    return body.failed();
}

std::string payload_of(JsonFields& body) {
    body.require("payload");
    const std::string_view encoding = body.names("encoding") ? body.text("encoding") : "utf8";
    if (encoding != "utf8" && encoding != "base64") {
        body.refuse("encoding", "must be utf8 or base64");
    }
    return encoding == "base64" ? body.base64("payload") : std::string(body.text("payload"));
}

std::string text_under(const Json& json, const char* key) {
    const auto found = json.find(key);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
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

std::optional<std::uint64_t> number_of(const io::HttpRequest& request, std::string_view name,
                                       std::uint64_t fallback) {
    const auto text = request.query_value(name);
    return text ? whole_number(*text) : fallback;
}

}  // namespace causeway::api
