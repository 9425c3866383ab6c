// What operators do to one client.
#include <limits>

#include "cluster/node/node.h"
#include "core/queue/name.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/registry/ban.h"
#include "gateway/admin/sessions/request.h"

namespace causeway::sessions {
namespace {

using api::Json;
using Action = session_admin::Command::Action;

void perform_at_home(const SharedRequest& request, const session_admin::Command& command,
                     const SetsLink::Done& then) {
    SetsLink& sets = request->context.sets;
    sets.perform(slot_of(request->name), command, [request, then](const Steered& steered) {
        if (request->take(steered)) {
            then(steered);
        }
    });
}

void clear_slices(const SharedRequest& request, const session_admin::Command& command,
                  std::uint64_t cleared) {
    perform_at_home(request, command, [request, command, cleared](const Steered& steered) {
        const session_admin::Answer answer =
            steered.answer.value_or(session_admin::Answer{0, 0, command.after});
        if (steered.code == ResultCode::kOk && (!steered.answer || answer.after != 0)) {
            session_admin::Command next = command;
            next.after = answer.after;
            return clear_slices(request, next, cleared + answer.removed);
        }
        request->body = Json{{"cleared", cleared + answer.removed}, {"left", answer.left}};
        request->answer();
    });
}

void store_ban(const SharedRequest& request, const registry::BanDocument& document) {
    const std::string text = registry::to_json(document);
    if (!registry::parse_ban(text)) {
        return request->refuse(400,
                               "a ban takes a client id of at most 256 bytes: ban its address or "
                               "its device with `causeway ban add`");
    }
    request->body = api::parse_json(text);
    const control::PutDocument put{std::string(registry::kBanDocuments),
                                   registry::name_of(document.ban), control::kAnyDocument, text};
    const ClientsApi::Parts& parts = request->context.parts;
    parts.node.propose(parts.loop, put, [request](const node::Answer& done) {
        if (done.ok) {
            request->answer();
        } else {
            request->responder.respond(api::refusal_of(done));
        }
    });
}

}  // namespace

void kick_client(const SharedRequest& request) {
    request->context.presence.kick(request->name, [request](const Json& said) {
        request->body.update(said);
        request->answer();
    });
}

void ban_client(const SharedRequest& request) {
    api::JsonBody read(request->http.body, {"for_s", "reason"});
    api::JsonFields& given = read.fields();
    const auto for_s = given.number("for_s", 1, std::numeric_limits<std::uint32_t>::max());
    const std::string reason(given.text("reason", registry::kBanReasonBytesMax));
    if (given.failed()) {
        return request->refuse(400, given.problem());
    }
    const std::uint64_t until_s =
        for_s ? request->context.parts.node.clock().wall_ms() / 1000 + *for_s : 0;
    request->context.presence.why(request->name, {}, [request, until_s, reason](const Json& said) {
        const std::string& id = request->name;
        const std::string device = api::text_under(said, "device");
        const bool assigned = auth::is_assigned_client_id(id);
        if (!device.empty() && (assigned || auth::is_client_id_of(id, device))) {
            store_ban(request, {{auth::Ban::Kind::kDevice, device, until_s}, reason});
        } else if (assigned) {
            request->refuse(409,
                            "the client sends no id, and would get another one when it returns: "
                            "ban its address with `causeway ban add address`");
        } else {
            store_ban(request, {{auth::Ban::Kind::kClientId, id, until_s}, reason});
        }
    });
}

// The set would close the connection too, but could only say that it was taken over.
void end_session(const SharedRequest& request) {
    find_session(request, false, [request](const session_admin::SessionView& session) {
        const auto end = [request, id = session.id, held = session.inbox_messages](const Json&) {
            perform_at_home(
                request, {Action::kEndSession, id}, [request, held](const Steered& done) {
                    // kNotFound: it has ended with its connection.
                    const bool counted = done.code == ResultCode::kOk && done.answer;
                    request->body =
                        Json{{"ended", true}, {"messages", counted ? done.answer->removed : held}};
                    request->answer();
                });
        };
        if (session.connected) {
            request->context.presence.kick(request->name, end);
        } else {
            end({});
        }
    });
}

void clear_inbox(const SharedRequest& request) {
    find_session(request, false, [request](const session_admin::SessionView& session) {
        clear_slices(request, {Action::kClearInbox, session.id, 0, session.inbox_tail}, 0);
    });
}

void unsubscribe(const SharedRequest& request) {
    if (request->filter.empty()) {
        return request->refuse(400, "filter: name the subscription, with # as %23 and + as %2B");
    }
    const auto finish = [request](const Steered& steered) {
        request->body["unsubscribed"] = true;
        if (steered.code == ResultCode::kNotFound) {
            request->refuse(404,
                            "the session has no subscription with exactly this filter; `causeway "
                            "client show` lists them");
        } else if (is_queue_filter(request->filter)) {
            kick_client(request);  // its gateway would go on fetching for it
        } else {
            request->answer();
        }
    };
    find_session(request, false, [request, finish](const session_admin::SessionView& session) {
        perform_at_home(request, {Action::kUnsubscribe, session.id, 0, 0, {request->filter}},
                        finish);
    });
}

}  // namespace causeway::sessions
