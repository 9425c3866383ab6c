#include "gateway/admin/api/backup_api.h"

#include <utility>

#include "gateway/admin/api/json_body.h"
#include "gateway/admin/api/secrets.h"
#include "gateway/admin/backup/manifest.h"
#include "gateway/clients/auth/crypto.h"

namespace causeway::api {
namespace {

tl::expected<node::CutRequest, io::HttpResponse> cut_request_of(const io::HttpRequest& request) {
    constexpr std::string_view kOne = "/v1/backups/";
    constexpr std::size_t kCutIdBytes = 8;
    node::CutRequest asked;
    asked.keep_log = request.query_value("keep_log").has_value();
    if (!request.path.starts_with(kOne)) {
        if (request.method != "POST") {
            return tl::unexpected(not_allowed(request, "POST"));
        }
        asked.step = node::CutStep::kOpen;
        asked.id = auth::to_hex(random_bytes(kCutIdBytes));
        asked.base = request.query_value("base").value_or("");
        return parse_body(request, {}).map([&asked](const Json&) { return asked; });
    }
    asked.id = request.path.substr(kOne.size());
    if (request.method == "DELETE") {
        asked.step = node::CutStep::kEnd;
        return asked;
    }
    if (request.method != "GET") {
        return tl::unexpected(not_allowed(request, "GET, DELETE"));
    }
    const auto part = request.query_value("part");
    const auto at = number_of(request, "at", 0);
    if (!part || !at) {
        return tl::unexpected(error(400, "say which piece: ?part=NAME&at=NUMBER"));
    }
    asked.step = node::CutStep::kRead;
    asked.part = *part;
    asked.at = *at;
    return asked;
}

io::HttpResponse cut_response(node::CutStep step, Result<std::string> answer) {
    if (!answer) {
        return error(step == node::CutStep::kEnd ? 404 : 503, answer.error().message);
    }
    io::HttpResponse response = ok(Json::object());
    if (step == node::CutStep::kRead) {
        response.content_type = "application/octet-stream";
        response.headers.emplace_back("Cache-Control", "no-store");
        response.body = std::move(*answer);
    } else if (node::Cut cut; step == node::CutStep::kOpen && node::decode(*answer, cut)) {
        response.status = 201;
        response.body = backup::json_of(cut);
        response.notes.emplace_back("backup", cut.id);
    }
    return response;
}

}  // namespace

void answer_backups(io::Loop& loop, node::Node& node, const io::HttpRequest& request,
                    io::HttpResponder responder) {
    const auto asked = cut_request_of(request);
    if (!asked) {
        responder.respond(asked.error());
        return;
    }
    node.backup(
        loop, *asked,
        [step = asked->step, responder = std::move(responder)](Result<std::string> answer) mutable {
            responder.respond(cut_response(step, std::move(answer)));
        });
}

}  // namespace causeway::api
