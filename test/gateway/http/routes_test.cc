// What comes from a table of routes: the handler, 404 and 405, the right asked for, and the file.
#include "gateway/http/routes.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "gateway/http/authorizer.h"
#include "gateway/http/json_body.h"
#include "gateway/http/openapi.h"

namespace causeway::api::routes_test {

using access::Need;

struct OpenDoor final : Authorizer {
    void admit(Call call, const Right& right, Handler go) override {
        asked = right;
        go(call);
    }
    void change(Call call, Handler go) override { go(call); }
    sqs::Or<access::Principal> recognize_signed(const io::HttpRequest&,
                                                const sqs::Or<std::optional<sqs::Signature>>&,
                                                std::string_view) override {
        return {};
    }
    void note_forbidden(const io::HttpRequest&, const access::Principal&, std::string_view,
                        std::string) override {}
    void end_with_token(io::HttpResponder&, const access::Principal&) override {}
    std::optional<Error> take_place(io::Loop&, io::HttpResponder&,
                                    const access::Principal&) override {
        return {};
    }
    std::uint64_t pay(io::Loop&, const access::Principal&, auth::Traffic) override { return 0; }
    [[nodiscard]] std::string holder_for(const access::Principal&) const override { return {}; }
    [[nodiscard]] bool tls() const override { return false; }

    Right asked;
    [[nodiscard]] std::string quota_in_words(const access::Principal& /*who*/) const override {
        return {};
    }
};

class RoutesTest : public testing::Test {
protected:
    RoutesTest() {
        const Handler tell = [](Call& call) {
            call.responder.respond(ok({call.route->row.summary, call.names}));
        };
        const Handler read = with_body([](Call& call, JsonFields& /*body*/) {
            call.responder.respond(ok(parse_json(call.request.body)));
        });
        routes.add("apps/topics.md",
                   {{"PUT /v1/things/{id}", changes(Area::kRules), read, "Put", "{}",
                     "{size!:1..9 inner:{a b:[x|y] ...} name}"},
                    {"GET /v1/things/{id}?max:int all!", kReader, tell, "Show one", "{n!:int}"},
                    {"POST /v1/things/count", changes(Area::kBans), tell, "Count"},
                    {"GET /v1/others", kReader, tell},
                    {"GET /livez", kAnybody, tell}});
    }

    io::HttpResponse ask(const std::string& method, const std::string& path,
                         const std::string& body = "") {
        io::HttpRequest request;
        request.method = method;
        request.path = path;
        request.body = body;
        io::HttpResponse answer;
        auto to = io::HttpResponder::local([&](io::HttpResponse got) { answer = std::move(got); });
        routes.serve(authorizer, {loop, std::move(request), std::move(to)});
        return answer;
    }
    std::pair<int, std::string> allowed(const std::string& method, const std::string& path) {
        const io::HttpResponse answer = ask(method, path);
        return {answer.status, answer.headers.empty() ? "" : answer.headers.front().second};
    }
    Need need(const std::string& method, const std::string& path) {
        ask(method, path);
        return authorizer.asked.need;
    }

    io::Loop loop;
    OpenDoor authorizer;
    Routes routes;
};

TEST_F(RoutesTest, AWordGoesBeforeAName) {
    EXPECT_EQ(ask("GET", "/v1/things/a%2Fb").body, "[\"Show one\",[\"a%2Fb\"]]\n");
    EXPECT_EQ(ask("POST", "/v1/things/count").body, "[\"Count\",[]]\n");
    EXPECT_EQ(allowed("GET", "/v1/things/count"), std::pair(405, std::string("POST, OPTIONS")));
}

TEST_F(RoutesTest, APathSaysItsMethods) {
    const std::string both = "GET, HEAD, PUT, OPTIONS";
    EXPECT_EQ(allowed("PATCH", "/v1/things/a"), std::pair(405, both));
    EXPECT_EQ(allowed("OPTIONS", "/v1/things/a"), std::pair(204, both));
    EXPECT_EQ(allowed("OPTIONS", "*"),
              std::pair(204, std::string("GET, HEAD, POST, PUT, OPTIONS")));
    for (const char* path : {"/v1/things", "/v1/things/a/", "/v1/things/a/b/c/d/e/f/g/h/i"}) {
        EXPECT_EQ(ask("GET", path).status, 404) << path;
        EXPECT_NE(ask("GET", path).body.find("docs/apps/topics.md"), std::string::npos) << path;
    }
}

TEST_F(RoutesTest, WhatHasNoRouteNeedsTheRightOfItsNeighboursOrAnAdmin) {
    EXPECT_EQ(need("GET", "/v1/things/a/b"), Need::kRead);
    EXPECT_EQ(need("DELETE", "/v1/things/a"), Need::kOperate);
    EXPECT_TRUE(authorizer.asked.change);
    EXPECT_EQ(need("POST", "/livez"), Need::kNothing);
    EXPECT_EQ(need("POST", "/v1/others"), Need::kAdmin);
    for (const char* path : {"/livez/x", "/v1", "/v1/thingsx", "//v1/things", "/v1/%74hings/a"}) {
        EXPECT_EQ(need("GET", path), Need::kAdmin) << path;
    }
}

TEST_F(RoutesTest, ABodyHasTheKeysOfItsShapeOnce) {
    EXPECT_EQ(ask("PUT", "/v1/things/a", R"({"size": 1, "inner": {}, "name": ""})").status, 200);
    EXPECT_EQ(ask("PUT", "/v1/things/a", R"({"size": 1, "a": ""})").status, 400);
    EXPECT_EQ(ask("PUT", "/v1/things/a", R"({"size": 1, "size": 2})").status, 400);
}

TEST_F(RoutesTest, ShapesBecomeSchemas) {
    const Json paths = parse_json(openapi_text(routes, nullptr, "1"))["paths"];
    EXPECT_FALSE(paths.contains("/v1/others"));
    const Json& thing = paths["/v1/things/{id}"];
    EXPECT_EQ(thing["put"]["requestBody"]["content"]["application/json"]["schema"], parse_json(R"({
        "type": "object", "additionalProperties": false, "required": ["size"], "properties": {
            "size": {"type": "integer", "minimum": 1, "maximum": 9}, "name": {"type": "string"},
            "inner": {"type": "object", "additionalProperties": true, "properties": {
                "a": {"type": "string"},
                "b": {"type": "array", "items": {"type": "string", "enum": ["x", "y"]}}}}}})"));
    EXPECT_EQ(thing["get"]["parameters"], parse_json(R"([
        {"name": "id", "in": "path", "required": true, "schema": {"type": "string"}},
        {"name": "max", "in": "query", "required": false, "schema": {"type": "integer", "minimum": 0}},
        {"name": "limit", "in": "query", "required": false, "schema": {"type": "integer", "minimum": 0}},
        {"name": "all", "in": "query", "required": true, "schema": {"type": "string"}}])"));
    EXPECT_EQ(thing["get"]["operationId"], "show_one");
}

TEST_F(RoutesTest, ARouteGetsItsOwnSectionOfTheDescriptions) {
    routes.describe(
        "\n# GET /v1/things/{id}/parts\nParts.\n\n# GET /v1/things/{id}\nOne.\n\nMore.\n"
        "\n# PUT /v1/things/{id}\nLast.\n");
    const Json paths = parse_json(openapi_text(routes, nullptr, "1"))["paths"];
    const Json& thing = paths["/v1/things/{id}"];
    EXPECT_EQ(thing["get"]["description"], "One.\n\nMore.\n\nSee docs/apps/topics.md.");
    EXPECT_EQ(thing["put"]["description"], "Last.\n\nSee docs/apps/topics.md.");
    EXPECT_EQ(paths["/v1/things/count"]["post"]["description"], "See docs/apps/topics.md.");
}

}  // namespace causeway::api::routes_test
