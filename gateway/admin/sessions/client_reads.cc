// Joins what the sets know of sessions with what the gateways know of connections.
#include <map>
#include <utility>
#include <vector>

#include "gateway/admin/sessions/request.h"

namespace causeway::sessions {
namespace {

using api::Json;

// `connection` may be null.
Json joined(const Request& request, Json row, std::string_view client_id, Json connection) {
    row["set"] = request.context.sets.home(client_id).value();
    if (connection.is_object()) {
        connection.erase("client_id");
        row["connection"] = std::move(connection);
    }
    return row;
}

bool is_asked_for(const ConnectedQuery& where, const Json& connection) {
    return connection.is_object() &&
           (where.node.empty() || connection.value("node", "") == where.node) &&
           (where.product.empty() ||
            connection.value("client_id", "").starts_with(where.product + "/") ||
            connection.value("identity", Json::object()).value("product", "") == where.product);
}

void add_connections(const SharedRequest& request, std::vector<session_admin::SessionView> found,
                     const std::optional<ConnectedQuery>& where) {
    std::vector<std::string> ids;
    for (const session_admin::SessionView& session : found) {
        if (session.connected) {
            ids.push_back(session.client_id);
        }
    }
    auto finish = [request, where, rows = std::move(found)](Json said) {
        std::size_t next = 0;
        for (const session_admin::SessionView& session : rows) {
            Json connection = session.connected ? std::move(said["connections"][next++]) : Json();
            if (!where || is_asked_for(*where, connection)) {
                request->body["clients"].push_back(joined(*request, request->show.row(session),
                                                          session.client_id,
                                                          std::move(connection)));
            }
        }
        request->note_missing_nodes(said);
        request->answer();
    };
    if (ids.empty()) {
        finish(Json::object());
    } else {
        request->context.presence.connections(std::move(ids), std::move(finish));
    }
}

// A connection whose set does not answer is listed without its session.
void add_sessions(const SharedRequest& request, Json said) {
    request->note_missing_nodes(said);
    Json& connections = said["connections"];
    if (said.value("more", false) && !connections.empty()) {
        request->set_next(connections.back().value("client_id", ""));
    }
    session_admin::Query query{session_admin::Query::Kind::kNamed};
    for (const Json& connection : connections) {
        query.names.push_back(connection.value("client_id", ""));
    }
    auto finish = [request, all = std::move(connections)](const Reading& reading) mutable {
        std::map<std::string_view, const session_admin::SessionView*> by_id;
        for (const session_admin::View& view : reading.parts) {
            for (const session_admin::SessionView& session : view.sessions) {
                by_id.emplace(session.client_id, &session);
            }
        }
        for (Json& connection : all) {
            const std::string id = connection.value("client_id", "");
            const auto found = by_id.find(id);
            Json row = found == by_id.end() ? request->show.named("client_id", id)
                                            : request->show.row(*found->second);
            row["connected"] = true;
            request->body["clients"].push_back(
                joined(*request, std::move(row), id, std::move(connection)));
        }
        request->note_missing(reading);
        request->answer();
    };
    request->context.sets.read(query, std::move(finish));
}

Presence::Done pass_on_to(const SharedRequest& request) {
    return [request](Json said) {
        request->body = std::move(said);
        request->answer();
    };
}

}  // namespace

void list_clients(const SharedRequest& request) {
    session_admin::Query& page = request->page;
    bool connected = false;
    for (const auto& [key, flag] :
         {std::pair("connected", &connected), std::pair("backlog", &page.backlog),
          std::pair("dropped", &page.dropped)}) {
        *flag = request->http.query_value(key).has_value();
        if (*flag && request->query(key) != "true") {
            return request->refuse(400, std::string(key) + ": must be true, or be left out");
        }
    }
    page.kind = session_admin::Query::Kind::kSessions;
    page.text = request->query("prefix");
    request->body["clients"] = Json::array();
    std::optional where = ConnectedQuery{request->query("node"), request->query("product"),
                                         page.text, page.after, page.max};
    if (!connected && where->node.empty() && where->product.empty()) {
        where.reset();
    } else if (!page.backlog && !page.dropped) {
        return request->context.presence.connected(
            *where, [request](Json said) { add_sessions(request, std::move(said)); });
    }
    request->context.sets.read_page(page, [request, where](Reading& reading) {
        request->note_missing(reading);
        request->set_next(reading.parts.front().stopped_at);
        add_connections(request, std::move(reading.parts.front().sessions), where);
    });
}

void show_client(const SharedRequest& request) {
    find_session(request, true, [request](const session_admin::SessionView& session) {
        auto finish = [request, row = request->show.whole(session)](Json said) {
            request->body = joined(*request, row, request->name, std::move(said["connections"][0]));
            if (!request->user.empty()) {
                request->body["user"] = request->user;
            }
            if (request->filtered) {
                request->body["filter_deliveries"] = true;
            }
            request->note_missing_nodes(said);
            request->answer();
        };
        if (session.connected) {
            request->context.presence.connections({request->name}, std::move(finish));
        } else {
            finish(Json::object());
        }
    });
}

void show_history(const SharedRequest& request) {
    request->context.presence.history(request->name, pass_on_to(request));
}

void show_why(const SharedRequest& request) {
    const session_admin::Query query{.kind = session_admin::Query::Kind::kNamed,
                                     .names = {request->name}};
    SetsLink& sets = request->context.sets;
    sets.read(query, [request](const Reading& reading) {
        SessionFacts facts;
        facts.known = !reading.parts.empty();
        facts.exists = facts.known && !reading.parts.front().sessions.empty();
        if (facts.exists) {
            const session_admin::SessionView& session = reading.parts.front().sessions.front();
            facts.connected = session.connected;
            facts.inbox_messages = session.inbox_messages;
            facts.user = reading.parts.front().user;
        }
        request->context.presence.why(request->name, std::move(facts), pass_on_to(request));
    });
}

void list_refusals(const SharedRequest& request) {
    request->context.presence.newest("refusals", request->query("prefix"), request->page.max,
                                     pass_on_to(request));
}

void list_denials(const SharedRequest& request) {
    request->context.presence.newest("denials", request->query("prefix"), request->page.max,
                                     pass_on_to(request));
}

}  // namespace causeway::sessions
