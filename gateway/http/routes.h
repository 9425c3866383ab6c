// The table of routes. Each module adds the rows that it answers. Dispatch, 404 and 405, who is let
// in, which keys a request may have, and the OpenAPI file all come from it. A table is filled
// before its loop runs, and is used on that loop.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/setting.h"
#include "core/io/http_server.h"
#include "gateway/access/tokens/permit.h"

namespace causeway::api {

using access::Area;

struct Right {
    access::Need need = access::Need::kAdmin;
    std::optional<Area> area{};
    bool change = false;    // the audit log has it before it is made; messages are no changes
    bool own_page = false;  // no page of another origin may ask
    bool secrets = false;   // not for tokens that any user of the machine could have made
    // The bits of a right needed on the queue or topic, whose definition the handler must look up.
    std::uint8_t held = 0;
};
inline constexpr Right kAnybody{access::Need::kNothing};
inline constexpr Right kReader{access::Need::kRead};
constexpr Right changes(Area area) {
    return {area == Area::kCluster ? access::Need::kAdmin : access::Need::kOperate, area, true};
}

struct Route;
class Authorizer;

// A request on its way to its handler.
struct Call {
    io::Loop& loop;
    io::HttpRequest request;
    io::HttpResponder responder;
    std::string peer{};
    access::Principal who{};
    const Route* route = nullptr;
    std::vector<std::string> names{};  // what stands for each {name} of the path, not decoded
};
using Handler = std::function<void(Call& call)>;

// Makes a Handler of a method that takes the call, the request and responder, or the responder.
template <typename Object, typename Method>
Handler by(Object object, Method method) {
    return [object = std::move(object), method](Call& call) {
        if constexpr (std::is_invocable_v<Method, Object, Call&>) {
            std::invoke(method, object, call);
        } else if constexpr (std::is_invocable_v<Method, Object, io::HttpResponder>) {
            std::invoke(method, object, std::move(call.responder));
        } else {
            std::invoke(method, object, call.request, std::move(call.responder));
        }
    };
}

// A row's strings are literals. openapi.h explains how shapes and their limits are written.
// Every list takes `limit`. Where a GET has `max`, that is another name for it. A bare `limit` in
// the query is not seen by the handler: the table cuts the first list of the answer.
struct Row {
    // Not inline: clang's analyzer misses the end of a list of rows, and would see handlers leak.
    Row(std::string_view method_and_path, Right needed, Handler handles,
        std::string_view summary_text = {}, std::string_view answer_shape = "{}",
        std::string_view body_shape = {});

    std::string_view request;  // "GET /v1/things/{id}?max:1..100 after"
    Right right;
    Handler handler;
    std::string_view summary;  // empty: the OpenAPI file leaves it out
    std::string_view answer;
    std::string_view body;
};

// How long requests took until their answer.
struct ApiLatencies {
    LatencyCounts publish;  // and fan-out topics
    LatencyCounts queues;   // and SQS; a long poll counts with its wait
    LatencyCounts streams;
    LatencyCounts other;
};

struct Route {
    Row row;
    std::string_view page;  // the page below docs/ that lists it
    LatencyCounts ApiLatencies::* timed;
    std::string_view method{};
    std::string_view path{};
    std::string_view query{};
    std::vector<std::string_view> segments{};
    std::vector<std::string_view> query_keys{};
    std::optional<std::vector<std::string_view>> body_keys{};  // none: its reader knows them
    std::string_view cut_list{};                               // the member that `limit` cuts
    bool limit_is_max = false;
};

struct Shape {
    std::string text;
    std::map<std::string, std::string> descriptions{};  // of its members
};

class Routes {
public:
    void add(std::string_view page, std::initializer_list<Row> rows,
             LatencyCounts ApiLatencies::* timed = &ApiLatencies::other);
    // Effect: the OpenAPI file has the descriptions in this literal. openapi.h explains its form.
    void describe(std::string_view descriptions) { descriptions_.push_back(descriptions); }
    // Effect: other shapes may name this one.
    void define(std::string_view name, std::string_view shape) {
        shapes_[name] = {std::string(shape)};
    }
    // Defines the shape of an object with `settings`, which hold their defaults, and `more`
    // members.
    void define(std::string_view name, std::span<const Setting> settings, std::string_view more);
    // Effect: serve() answers a larger body with 413, unless its route takes a part of a file.
    void limit_bodies(std::size_t bytes_max) { body_bytes_max_ = bytes_max; }
    [[nodiscard]] std::size_t body_bytes_max() const { return body_bytes_max_; }

    // The request's route; null: none. A literal path segment takes precedence over a {name}.
    [[nodiscard]] const Route* find(const io::HttpRequest& request) const;
    // Effect: the route's handler gets the call if the authorizer lets it in. Without a route, the
    // authorizer is asked for the right of the nearest one, so that strangers learn nothing from
    // 404 or 405.
    void serve(Authorizer& authorizer, Call call);
    // Like serve() without the authorizer, for a call that the program itself makes as `call.who`.
    void handle(Call call) const;

    [[nodiscard]] const std::vector<Route>& all() const { return routes_; }
    [[nodiscard]] const std::map<std::string_view, Shape>& shapes() const { return shapes_; }
    [[nodiscard]] const std::vector<std::string_view>& descriptions() const {
        return descriptions_;
    }
    [[nodiscard]] const ApiLatencies& latencies() const { return latencies_; }

private:
    struct Found;
    [[nodiscard]] Found look_up(const io::HttpRequest& request) const;
    [[nodiscard]] const Route* nearest(const io::HttpRequest& request) const;
    void answer(Call& call) const;
    [[nodiscard]] io::HttpResponse refusal(const io::HttpRequest& request) const;

    std::vector<Route> routes_;
    std::map<std::string_view, Shape> shapes_;
    std::vector<std::string_view> descriptions_;
    ApiLatencies latencies_;
    std::size_t body_bytes_max_ = SIZE_MAX;
};

}  // namespace causeway::api
