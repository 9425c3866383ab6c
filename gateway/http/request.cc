#include "gateway/http/request.h"

#include <utility>

namespace causeway::api {

Request::Request(Authorizer& authorizer, Call call)
    : http(std::move(call.request)),
      responder(std::move(call.responder)),
      who(std::move(call.who)),
      peer(std::move(call.peer)),
      route(*call.route),
      names(std::move(call.names)),
      authorizer_(authorizer),
      loop_(call.loop) {}

JsonFields Request::body() {
    auto view = view_json(http.body);
    if (!view) {
        problem = view.error();
    }
    body_ = std::move(view).value_or(JsonView{});
    JsonFields fields(body_, {}, problem);
    return route.body_keys ? fields.only_of(*route.body_keys) : fields;
}

JsonFields Request::query() {
    query_ = view_query(http.query, query_texts_);
    return JsonFields(query_, {}, problem).only_of(route.query_keys);
}

void Request::refuse(const Error& error) {
    Error told = error;
    if (told.text.ends_with(kSeeUsage)) {
        told.text += "; " + authorizer_.quota_in_words(who);
    }
    respond(told.response());
}

bool Request::refuse_problem() {
    if (!problem.empty()) {
        refuse(Error::invalid(problem));
    }
    return !problem.empty();
}

Error Request::forbidden(std::string why) {
    authorizer_.note_forbidden(http, who, peer, why);
    return {403, "forbidden", std::move(why)};
}

void Request::audit(std::function<void()> then) {
    authorizer_.change({loop_, std::move(http), std::move(responder), peer, who},
                       [this, go_on = std::move(then)](Call& recorded) {
                           http = std::move(recorded.request);
                           responder = std::move(recorded.responder);
                           go_on();
                       });
}

bool Request::pay(auth::Traffic sent) {
    const std::uint64_t wait_s = authorizer_.pay(loop_, who, sent);
    if (wait_s != 0) {
        respond(Error::too_fast().response(wait_s));
    }
    return wait_s == 0;
}

void Request::shrink() {
    const io::HttpRequest over = std::exchange(http, {});  // Assigning alone keeps the buffers.
    body_ = {};
}

}  // namespace causeway::api
