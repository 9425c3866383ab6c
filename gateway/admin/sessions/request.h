// One request to ClientsApi on its way, and the functions that answer each kind. Inside this
// module; admin loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/io/http_server.h"
#include "gateway/admin/sessions/clients_api.h"
#include "gateway/admin/sessions/presence.h"
#include "gateway/admin/sessions/sets_link.h"
#include "gateway/admin/sessions/view_json.h"

namespace causeway::sessions {

// What all requests work with.
struct Context {
    explicit Context(const ClientsApi::Parts& given);

    ClientsApi::Parts parts;
    SetsLink sets;
    Presence presence;
    Handles handles;
};

struct Request {
    Context& context;
    io::HttpRequest http;
    io::HttpResponder responder;
    ViewJson show;
    std::string name{};                    // the client id or topic in the path
    std::string filter{};                  // in the path or the query
    session_admin::Query page{};           // has `after` and `limit`
    api::Json body = api::Json::object();  // of the answer, so far
    // What find_session() has found beside the session.
    std::string user{};
    bool filtered = false;

    [[nodiscard]] std::string query(std::string_view key) const {
        return http.query_value(key).value_or("");
    }
    void answer();
    void refuse(int status, std::string_view why) { responder.respond(api::error(status, why)); }

    // Effect: names the missing sets in the answer.
    void note_missing(const Reading& reading);
    // take_all() and take() return false when they have refused the request. take_all() refuses if
    // a set is missing.
    bool take_all(const Reading& reading);
    // Refuses the request unless the result is kOk or kNotFound.
    bool take(const Steered& steered);

    // Effect: the answer has a cursor, unless `stopped_at` is empty.
    void set_next(std::string_view stopped_at);
    // Notes in the answer the nodes that `said`, an answer of Presence, names as missing.
    void note_missing_nodes(const api::Json& said);
};
using SharedRequest = std::shared_ptr<Request>;

// Effect: calls `take` with the session of `name`, or refuses the request.
void find_session(const SharedRequest& request, bool whole,
                  const std::function<void(const session_admin::SessionView&)>& take);

// client_reads.cc
void list_clients(const SharedRequest& request);
void show_client(const SharedRequest& request);
void show_history(const SharedRequest& request);
void show_why(const SharedRequest& request);
void list_refusals(const SharedRequest& request);
void list_denials(const SharedRequest& request);

// client_changes.cc
void kick_client(const SharedRequest& request);
void ban_client(const SharedRequest& request);
void end_session(const SharedRequest& request);
void clear_inbox(const SharedRequest& request);
void unsubscribe(const SharedRequest& request);

// loss_requests.cc
void list_losses(const SharedRequest& request);
void clear_losses(const SharedRequest& request);

// topic_requests.cc
void list_subscribers(const SharedRequest& request);
void list_retained(const SharedRequest& request);
void show_retained(const SharedRequest& request);
void clear_retained(const SharedRequest& request);
void clear_retained_page(const SharedRequest& request);

}  // namespace causeway::sessions
