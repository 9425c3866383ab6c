#include "gateway/http/routes.h"

#include <algorithm>

#include <absl/strings/str_replace.h>

#include "gateway/access/auth/repeated_key.h"
#include "gateway/http/authorizer.h"
#include "gateway/http/aws/forms.h"
#include "gateway/http/aws/text.h"
#include "gateway/http/json_body.h"
#include "gateway/http/openapi.h"
#include "gateway/http/setting_json.h"

namespace causeway::api {
namespace {

using Segments = std::vector<std::string_view>;

Segments segments_of(std::string_view path) {
    constexpr std::size_t kSegmentsMax = 8;  // more than any route has
    Segments segments;
    segments.reserve(kSegmentsMax);
    while (path.starts_with('/') && segments.size() < kSegmentsMax) {
        path.remove_prefix(1);
        segments.push_back(path.substr(0, path.find('/')));
        path.remove_prefix(segments.back().size());
    }
    return segments;
}

// SDKs of SQS choose their paths themselves.
Segments segments_of(const io::HttpRequest& request) {
    const bool sqs = sqs::is_for_sqs(request.method, request.path, request.query);
    return segments_of(sqs ? sqs::kPath : std::string_view{request.path});
}

bool is_variable(std::string_view segment) { return segment.starts_with('{'); }

std::size_t fitting_count(const Segments& wanted, const Segments& given) {
    const auto fits = [](std::string_view a, std::string_view b) {
        return a == b || is_variable(a);
    };
    return static_cast<std::size_t>(
        std::mismatch(wanted.begin(), wanted.end(), given.begin(), given.end(), fits).first -
        wanted.begin());
}

std::vector<std::string> names_in(const Route& route, const Segments& given) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < std::min(route.segments.size(), given.size()); ++i) {
        if (is_variable(route.segments[i])) {
            names.emplace_back(given[i]);
        }
    }
    return names;
}

bool only_reads(std::string_view method) { return method == "GET" || method == "OPTIONS"; }

// False: the request is answered.
bool take_limit(Call& call) {
    const Route& route = *call.route;
    std::string& query = call.request.query;
    if (route.limit_is_max) {
        query = absl::StrReplaceAll("&" + query, {{"&limit=", "&max="}}).substr(1);
    }
    if (route.cut_list.empty() || !call.request.query_value("limit")) {
        return true;
    }
    const std::uint64_t limit = number_of(call.request, "limit", 0).value_or(0);
    if (limit == 0) {
        call.responder.respond(error(400, "limit must be a whole number from 1 on"));
        return false;
    }
    call.responder.filter([key = std::string(route.cut_list), limit](io::HttpResponse response,
                                                                     io::HttpResponder responder) {
        if (Json body = parse_json(response.body); response.status == 200 && body.contains(key)) {
            auto& list = body[key].get_ref<Json::array_t&>();
            body["more"] = list.size() > limit;
            list.resize(std::min<std::uint64_t>(list.size(), limit));
            response.body = ok(body).body;
        }
        responder.respond(std::move(response));
    });
    return true;
}

}  // namespace

struct Routes::Found {
    Segments given;
    const Route* of_path = nullptr;  // with any method
    const Route* route = nullptr;
};

Row::Row(std::string_view method_and_path, Right needed, Handler handles,
         std::string_view summary_text, std::string_view answer_shape, std::string_view body_shape)
    : request(method_and_path),
      right(needed),
      handler(std::move(handles)),
      summary(summary_text),
      answer(answer_shape),
      body(body_shape) {}

void Routes::add(std::string_view page, std::initializer_list<Row> rows,
                 LatencyCounts ApiLatencies::* timed) {
    for (const Row& row : rows) {
        Route route{row, page, timed};
        route.method = row.request.substr(0, row.request.find(' '));
        const std::string_view target = row.request.substr(route.method.size() + 1);
        route.path = target.substr(0, target.find('?'));
        route.query = target.substr(std::min(route.path.size() + 1, target.size()));
        route.segments = segments_of(route.path);
        route.query_keys = keys_of(route.query);
        if (row.body.starts_with('{') && !row.body.ends_with("...}")) {
            route.body_keys = keys_of(row.body.substr(1));
        }
        route.limit_is_max =
            route.method == "GET" && std::ranges::count(route.query_keys, "max") != 0;
        if (route.query == "limit") {
            route.cut_list = first_list_of(row.answer);
        }
        routes_.push_back(std::move(route));
    }
}

void Routes::define(std::string_view name, std::span<const Setting> settings,
                    std::string_view more) {
    Shape& shape = shapes_[name] = {"{"};
    for (const Setting& setting : settings) {
        shape.text.append(setting.key).append(":" + shape_of(setting) + " ");
        shape.descriptions.emplace(setting.key, setting.plain_meaning());
    }
    shape.text.append(more).append("}");
}

Routes::Found Routes::look_up(const io::HttpRequest& request) const {
    Found found{segments_of(request)};
    for (const Route& route : routes_) {
        if (route.segments.size() != found.given.size() ||
            fitting_count(route.segments, found.given) != found.given.size()) {
            continue;
        }
        // '{' comes behind every letter.
        if (found.of_path == nullptr || route.segments < found.of_path->segments) {
            found.of_path = &route;
            found.route = nullptr;
        }
        if (route.path == found.of_path->path && route.method == request.method) {
            found.route = &route;
        }
    }
    return found;
}

const Route* Routes::find(const io::HttpRequest& request) const { return look_up(request).route; }

// Of the routes below the same /v1/NAME: one that reads or writes as the request does, and then the
// one whose path fits furthest.
const Route* Routes::nearest(const io::HttpRequest& request) const {
    const Segments given = segments_of(request);
    const Route* best = nullptr;
    std::pair<bool, std::size_t> best_rank;
    for (const Route& route : routes_) {
        const std::pair rank(only_reads(route.method) == only_reads(request.method),
                             fitting_count(route.segments, given));
        const bool near = rank.second >= 2 || (rank.second == 1 && route.segments == given);
        if (near && (best == nullptr || rank > best_rank)) {
            best = &route;
            best_rank = rank;
        }
    }
    return best;
}

void Routes::serve(Authorizer& authorizer, Call call) {
    const Found found = look_up(call.request);
    if (call.request.body.size() > body_bytes_max_ &&
        (found.route == nullptr || found.route->row.body != "application/octet-stream")) {
        call.responder.respond(
            error(413, "the body has more than " + std::to_string(body_bytes_max_) +
                           " bytes: send less, or raise limits.packet_bytes_max"));
        return;
    }
    const Route* like = found.route != nullptr ? found.route : nearest(call.request);
    const bool reads = only_reads(call.request.method);
    Right right{access::Need::kAdmin, {}, !reads};
    if (like != nullptr &&
        (like == found.route || reads || like->row.right.need != access::Need::kRead)) {
        right = like->row.right;
        right.change = right.change && !reads;
        call.names = names_in(*like, found.given);
    }
    call.route = found.route;
    call.responder.time(latencies_.*(like != nullptr ? like->timed : &ApiLatencies::other));
    authorizer.admit(std::move(call), right, [this](Call& admitted) { answer(admitted); });
}

void Routes::handle(Call call) const {
    const Found found = look_up(call.request);
    call.route = found.route;
    if (found.route != nullptr) {
        call.names = names_in(*found.route, found.given);
    }
    answer(call);
}

void Routes::answer(Call& call) const {
    if (call.route == nullptr) {
        call.responder.respond(refusal(call.request));
        return;
    }
    const Row& row = call.route->row;
    // Strangers get no second parse, and queues see such keys as they read.
    const bool checked = row.right.need >= access::Need::kPublish && !is_media_type(row.body);
    const std::string twice = checked ? auth::repeated_key(call.request.body) : std::string();
    if (!twice.empty()) {
        call.responder.respond(error(400, "the key " + twice + " is given twice"));
    } else if (take_limit(call)) {
        row.handler(call);
    }
}

io::HttpResponse Routes::refusal(const io::HttpRequest& request) const {
    const Route* of_path = look_up(request).of_path;
    if (of_path == nullptr && request.path != "*") {  // which is the server as a whole
        const Route* like = nearest(request);
        return ok({{"code", "not_found"},
                   {"error", "no such resource; docs/" +
                                 std::string(like != nullptr ? like->page : "reference/api.md") +
                                 " lists them, and a slash in a name is written %2F"}},
                  404);
    }
    std::string allow;
    for (const std::string_view method : {"GET", "POST", "PUT", "PATCH", "DELETE"}) {
        if (std::any_of(routes_.begin(), routes_.end(), [&](const Route& route) {
                return route.method == method &&
                       (of_path == nullptr || route.path == of_path->path);
            })) {
            allow.append(method).append(method == "GET" ? ", HEAD, " : ", ");
        }
    }
    io::HttpResponse response = error(405, "use " + allow.substr(0, allow.size() - 2));
    if (request.method == "OPTIONS") {
        response = {};
        response.status = 204;
    }
    response.headers.emplace_back("Allow", allow + "OPTIONS");
    return response;
}

}  // namespace causeway::api
