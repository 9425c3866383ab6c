#include "gateway/admin/api/audit/audit_api.h"

#include <memory>
#include <string_view>
#include <utility>

#include "gateway/admin/api/audit/descriptions.h"
#include "gateway/http/time_text.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

// Of the records, for people.
Json times_of(const audit::Page& page) {
    Json times = Json::array();
    for (const std::string& line : page.lines) {
        const Json record = parse_json(line);
        const bool known =
            record.is_object() && record.contains("at_ms") && record["at_ms"].is_number_unsigned();
        times.push_back(known ? time_text(record["at_ms"].get<std::uint64_t>()) : "");
    }
    return times;
}

// The records as they are in the file, so that their hashes can be checked.
io::HttpResponse page_of(const audit::Page& page) {
    io::HttpResponse response = ok(Json{{"first", page.first},
                                        {"last", page.head.seq},
                                        {"hash", page.head.hash},
                                        {"times", times_of(page)},
                                        {"records", Json::array()}});
    std::string records = "[";
    for (const std::string& line : page.lines) {
        records += records.size() > 1 ? ",\n" : "\n";
        records += line;
    }
    constexpr std::string_view kEmpty = "\"records\":[]";
    response.body.replace(response.body.find(kEmpty) + kEmpty.size() - 2, 2, records + "]");
    return response;
}

void answer_audit(io::Loop& loop, audit::Log* log, const io::HttpRequest& request,
                  io::HttpResponder responder) {
    constexpr std::uint64_t kMax = 1'000;
    const auto from = number_of(request, "from", 0);
    const auto max = number_of(request, "max", 100);
    if (log == nullptr) {
        responder.respond(error(404, "this node keeps no audit log"));
    } else if (!from || !max || *max == 0 || *max > kMax) {
        responder.respond(error(400, "from is a record's number, max 1 to 1000"));
    } else {
        auto to = std::make_shared<io::HttpResponder>(std::move(responder));
        log->read(*from, *max, [&loop, to](audit::Page page) {
            loop.post([to, page = std::move(page)] { to->respond(page_of(page)); });
        });
    }
}

}  // namespace

void add_audit_routes(Routes& routes, audit::Log* log) {
    const auto answer = [log](Call& call) {
        answer_audit(call.loop, log, call.request, std::move(call.responder));
    };
    routes.describe(kAuditDescriptions);
    routes.add("reference/access-api.md",
               {{"GET /v1/audit?from:int max:1..1000", kReader, answer, "Read the audit log",
                 "{first!:int last!:int hash! records!:[{}] times!:[text]}"}});
}

}  // namespace causeway::api
