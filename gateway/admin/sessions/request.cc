#include "gateway/admin/sessions/request.h"

#include <algorithm>
#include <utility>

#include "core/base/digits.h"

namespace causeway::sessions {

void Request::answer() {
    io::HttpResponse response = api::ok(body);
    if (http.method != "GET") {
        if (!name.empty()) {
            response.notes.emplace_back("name", name);  // a handle says nothing in the audit log
        }
        response.notes.emplace_back("answer", response.body.substr(0, response.body.size() - 1));
    }
    responder.respond(std::move(response));
}

void Request::note_missing(const Reading& reading) {
    for (const GroupId set : reading.missing) {
        api::Json& missing = body["missing_sets"];
        missing.push_back(set.value());
        std::sort(missing.begin(), missing.end());
    }
}

bool Request::take_all(const Reading& reading) {
    if (!reading.missing.empty()) {
        refuse(503, "set " + std::to_string(reading.missing.front().value()) +
                        " does not answer: try again, or see `causeway cluster status`");
        return false;
    }
    return true;
}

bool Request::take(const Steered& steered) {
    if (steered.code == ResultCode::kOk || steered.code == ResultCode::kNotFound) {
        return true;
    }
    refuse(503, !steered.code && steered.sent
                    ? "whether it was done is not known, because the set lost its leader: try again"
                    : "it was not completed, because the set takes no commands now: try again");
    return false;
}

void Request::set_next(std::string_view stopped_at) {
    if (!stopped_at.empty()) {
        body["next"] = to_base64url(context.handles.show(stopped_at));
    }
}

void Request::note_missing_nodes(const api::Json& said) {
    if (said.contains("missing_nodes")) {
        body["missing_nodes"] = said.at("missing_nodes");
    }
}

void find_session(const SharedRequest& request, bool whole,
                  const std::function<void(const session_admin::SessionView&)>& take) {
    constexpr std::uint32_t kInboxShown = 20;
    using Kind = session_admin::Query::Kind;
    const session_admin::Query query =
        whole ? session_admin::Query{.kind = Kind::kSession,
                                     .text = request->name,
                                     .max = kInboxShown}
              : session_admin::Query{.kind = Kind::kNamed, .names = {request->name}};
    SetsLink& sets = request->context.sets;
    sets.read(query, [request, take](const Reading& reading) {
        if (!request->take_all(reading)) {
            return;
        }
        if (reading.parts.front().sessions.empty()) {
            request->refuse(404, "the client has no session; `causeway client why` tells more");
        } else {
            request->user = reading.parts.front().user;
            request->filtered = reading.parts.front().filtered;
            take(reading.parts.front().sessions.front());
        }
    });
}

}  // namespace causeway::sessions
