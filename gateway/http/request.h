// An app's HTTP request until it is answered. Queues, streams and shadows derive their requests
// from this class. Its loop only.
#pragma once

#include <forward_list>
#include <functional>
#include <string>
#include <vector>

#include "gateway/http/authorizer.h"
#include "gateway/http/error.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"

namespace causeway::api {

class Request {
public:
    Request(Authorizer& authorizer, Call call);

    // body() and query() refuse keys that the route lacks. The strings of the body live only until
    // this or another request is read or answered.
    JsonFields body();
    JsonFields query();

    void respond(io::HttpResponse response) { responder.respond(std::move(response)); }
    // An error that ends in kSeeUsage also gets the caller's quota.
    void refuse(const Error& error);
    // Effect: answers 400 if something that was read is wrong. Returns whether it has answered.
    bool refuse_problem();
    // Effect: counts and records that the caller was refused, and returns what to answer.
    Error forbidden(std::string why);

    // Effect: calls `then` when the audit log has the request. `then` must keep this alive.
    void audit(std::function<void()> then);
    // See Authorizer::end_with_token().
    void end_with_token() { authorizer_.end_with_token(responder, who); }
    // See Authorizer::pay(). False: the request is answered.
    bool pay(auth::Traffic sent);
    // See Authorizer::holder_for().
    [[nodiscard]] std::string holder() const { return authorizer_.holder_for(who); }
    // Effect: lets go of the HTTP request, because thousands may wait for their answers.
    void shrink();

    io::HttpRequest http;
    io::HttpResponder responder;
    access::Principal who;
    std::string peer;
    const Route& route;
    std::vector<std::string> names;  // as in Call
    std::string problem;             // the first in body() and query()

private:
    Authorizer& authorizer_;
    io::Loop& loop_;
    JsonView body_;
    JsonView query_;
    std::forward_list<std::string> query_texts_;
};

}  // namespace causeway::api
