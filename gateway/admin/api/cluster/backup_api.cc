#include "gateway/admin/api/cluster/backup_api.h"

#include <utility>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/admin/api/cluster/descriptions.h"
#include "gateway/admin/backup/manifest.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

tl::expected<node::CutRequest, io::HttpResponse> cut_request_of(const Call& call) {
    const io::HttpRequest& request = call.request;
    constexpr std::size_t kCutIdBytes = 8;
    node::CutRequest asked;
    asked.keep_log_for_incremental = request.query_value("keep_log").has_value();
    if (request.method == "POST") {
        asked.kind = node::CutRequestKind::kOpen;
        asked.cut_id = to_hex(crypto::random_bytes(kCutIdBytes));
        asked.base_backup_id = request.query_value("base").value_or("");
        if (JsonBody body(call); body.fields().failed()) {
            return tl::unexpected(error(400, body.fields().problem()));
        }
        return asked;
    }
    asked.cut_id = call.names[0];
    if (request.method == "DELETE") {
        asked.kind = node::CutRequestKind::kEnd;
        return asked;
    }
    const auto part = request.query_value("part");
    const auto at = number_of(request, "at", 0);
    if (!part || !at) {
        return tl::unexpected(error(400, "say which piece: ?part=NAME&at=NUMBER"));
    }
    asked.kind = node::CutRequestKind::kRead;
    asked.part_name = *part;
    asked.piece_position = *at;
    return asked;
}

io::HttpResponse cut_response(node::CutRequestKind step, Result<std::string> answer) {
    if (!answer) {
        const std::string& why = answer.error().message;
        const int status = why == control::text_of(control::Code::kStandby) ? 409 : 503;
        return error(step == node::CutRequestKind::kEnd ? 404 : status, why);
    }
    io::HttpResponse response = ok(Json::object());
    if (step == node::CutRequestKind::kRead) {
        response.content_type = "application/octet-stream";
        response.headers.emplace_back("Cache-Control", "no-store");
        response.body = std::move(*answer);
    } else if (node::BackupCut cut;
               step == node::CutRequestKind::kOpen && node::decode(*answer, cut)) {
        response.status = 201;
        response.body = backup::json_of(cut);
        response.notes.emplace_back("backup", cut.id);
    }
    return response;
}

}  // namespace

void add_backup_routes(Routes& routes, node::Node& node) {
    const auto step = [&node](Call& call) {
        const auto asked = cut_request_of(call);
        if (!asked) {
            return call.responder.respond(asked.error());
        }
        node.backup(call.loop, *asked,
                    [which = asked->kind,
                     to = std::move(call.responder)](Result<std::string> answer) mutable {
                        to.respond(cut_response(which, std::move(answer)));
                    });
    };
    constexpr Right kCutter{.change = true, .secrets = true};
    // clang-format off
    routes.describe(kBackupDescriptions);
    routes.add("reference/cluster-api.md", {
        {"POST /v1/backups?keep_log base", kCutter, step, "Take a cut",
         "{id:any sets:[{}]}", "{}"},
        {"GET /v1/backups/{id}?part! at:int", {.secrets = true}, step, "Read a cut",
         "application/octet-stream"},
        {"DELETE /v1/backups/{id}?keep_log", kCutter, step, "Let go of a cut",
         "{...}"},
    });
    // clang-format on
}

}  // namespace causeway::api
