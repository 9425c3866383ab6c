// What apps publish by HTTP.
#include "gateway/apps/messages_api.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/message/command.h"
#include "core/message/output.h"
#include "core/message/own_topic.h"
#include "core/message/run.h"
#include "core/message/topic.h"
#include "core/message/usage.h"
#include "gateway/apps/descriptions.h"
#include "gateway/apps/publish_options.h"
#include "gateway/http/json_body.h"
#include "gateway/queues/api/marking.h"

namespace causeway::api {
namespace {

io::HttpResponse refusal_of(ResultCode code, std::string_view detail) {
    switch (code) {
        case ResultCode::kRejected:
            return error(422, std::string("a rule has rejected the message")
                                  .append(detail.empty() ? "" : ": ")
                                  .append(reason_in(detail)));
        case ResultCode::kUnserved:
            return error(422, "the hub does not serve this topic of another platform, and no rule, "
                              "capture or subscriber takes it");
        case ResultCode::kQuotaExceeded:
            return error(507, std::string("quota exceeded: either the queue or the disk is full, or a limit of the set, or a share or quota is reached").append(kSeeUsage));
        default:
            return error(503, "the core did not take the request: try again");
    }
}

Publish publish_of(const PublishOptions& options) {
    Publish command;
    command.qos = options.qos;
    command.expiry_s = options.expiry_s;
    command.first_at = options.replayed.at;
    command.client_id = options.replayed.client_id;
    command.username = options.replayed.username;
    command.peer_host = options.replayed.peer_host;
    command.device = options.replayed.device;
    return command;
}

}  // namespace

MessagesApi::MessagesApi(Submitter& submitter, Marking& marking, Authorizer& authorizer, Routes& routes,
                         shadow::FeaturesOf features_of)
    : submitter_(submitter), marking_(marking), authorizer_(authorizer), features_of_(std::move(features_of)) {
    routes.describe(kPublishDescriptions);
    routes.add(
        "reference/client-api.md",
        {{"POST /v1/publish",
          {access::Need::kPublish, Area::kPublish},
          by(this, &MessagesApi::publish),
          "Publish a message",
          "{subscribers!:bool}",
          "{topic! payload! encoding:utf8|base64 retain:bool qos:0..2 expiry_s:1..4294967295 "
          "payload_is_utf8:bool content_type response_topic correlation_data "
          "user_properties:[[text]] replayed:{at_ms!:int client_id username peer_host product "
          "device tags:{...}}}"}},
        &ApiLatencies::publish);
}

// A message of nobody's session: logged at any QoS, through the rules, answered when it is applied.
void MessagesApi::publish(Call& call) {
    io::HttpResponder& responder = call.responder;
    JsonBody read(call);
    JsonFields& body = read.fields();
    const PublishOptions options = publish_options_of(body);
    const std::string payload = payload_of(body);
    const bool retain = body.flag("retain");
    const std::string name(body.text("topic"));
    if (!valid_topic_name(name) || is_own_topic(name)) {
        body.refuse("topic", "must be a topic's name and none of the hub's own ($SYS, $share, $queue, $events)");
    }
    if (refuse_problem(body, responder)) {
        return;
    }
    if (options.replayed.at != 0 &&
        !access::may(call.who, {access::Need::kAdmin, {}, Area::kCluster})) {
        responder.respond(error(403, "only an admin may replay a message in a device's name"));
        return;
    }
    if (shadow::is_reserved(name, features_of_)) {
        responder.respond(error(403,
                                "only the hub and the device publish here: use "
                                "/v1/devices/PRODUCT/DEVICE/shadow or /commands"));
        return;
    }
    const bool permitted = access::may_publish(call.who, name);
    const std::string message =
        marking_.body_of(call.request, name, options.properties, payload, permitted);
    const std::optional<trace::Mark> mark = trace::mark_in(message);
    if (!permitted) {
        marking_.answered(mark, "HTTP 403", trace::Outcome::kFailed);
        responder.respond(error(403, "the token's topics do not allow this one"));
        return;
    }
    if (!submitter_.available(submitter_.home(name))) {
        marking_.answered(mark, "HTTP 503: the set has no leader", trace::Outcome::kFailed);
        io::HttpResponse busy = error(503, "the set has no leader: try again");
        busy.headers.emplace_back("Retry-After", "1");
        responder.respond(std::move(busy));
        return;
    }
    if (const auto wait_s = authorizer_.pay(call.loop, call.who, {1, name.size() + payload.size()})) {
        marking_.answered(mark, "HTTP 429", trace::Outcome::kFailed);
        responder.respond(Error::too_fast().response(wait_s));
        return;
    }
    Publish command = publish_of(options);
    // The leader names a device as the holder. Older programs skip the tag.
    const std::string holder = command.device.empty() ? owner_for_caller(call.who.id) : "";
    command.holder = holder;
    command.topic = name;
    command.body = message;
    command.retain = retain;
    submit(command, mark, std::move(responder));
}

void MessagesApi::submit(const Publish& command, const std::optional<trace::Mark>& mark,
                         io::HttpResponder responder) {
    const std::string_view name = command.topic;
    const GroupId set = submitter_.home(name);
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    const std::uint64_t ask = next_ask_++;
    pending_.emplace(ask, std::move(responder));
    if (mark) {
        traced_.emplace(ask, *mark);
    }
    const bool first = std::none_of(held_.begin(), held_.end(), [&](const Held& held) {
        return submitter_.home(held.topic) == set;
    });
    if (first && submitter_.takes_messages(set)) {
        submitter_.submit(name, bytes, CommandTag{kSlot, 1, ask});
    } else {
        held_.push_back(Held{std::string(name), std::move(bytes), ask});
        pending_.at(ask).on_gone([this, ask] { give_up(ask); });
    }
}

// Out of the table first: the answer lets the connection's next request in, which is added to it.
void MessagesApi::conclude(std::uint64_t ask, io::HttpResponse response, trace::Outcome outcome) {
    if (const auto traced = traced_.extract(ask)) {
        marking_.answered(traced.mapped(), "HTTP " + std::to_string(response.status), outcome);
    }
    if (auto over = pending_.extract(ask)) {
        over.mapped().respond(std::move(response));
    }
}

// Who gave up may send it again.
void MessagesApi::give_up(std::uint64_t ask) {
    const auto found = std::find_if(held_.begin(), held_.end(),
                                    [ask](const Held& held) { return held.ask == ask; });
    if (found != held_.end()) {
        held_.erase(found);
        on_result_lost(CommandTag{kSlot, 1, ask}, false);
    }
}

void MessagesApi::on_room() {
    for (Held& held : std::exchange(held_, {})) {
        const CommandTag tag{kSlot, 1, held.ask};
        const GroupId set = submitter_.home(held.topic);
        if (!submitter_.available(set)) {
            on_result_lost(tag, false);
        } else if (submitter_.takes_messages(set)) {
            submitter_.submit(held.topic, held.command, tag);
        } else {
            held_.push_back(std::move(held));
        }
    }
}

void MessagesApi::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    const bool taken = code == ResultCode::kOk || code == ResultCode::kNoSubscribers;
    conclude(tag.token,
             taken ? ok(Json{{"subscribers", code == ResultCode::kOk}}) : refusal_of(code, detail),
             taken ? trace::Outcome::kOk : trace::Outcome::kFailed);
}

void MessagesApi::on_result_lost(const CommandTag& tag, bool sent) {
    conclude(tag.token,
             error(503, sent ? "the outcome is not known: the core was lost"
                             : "nothing was done: the set has no leader; try again"),
             sent ? trace::Outcome::kSkipped : trace::Outcome::kFailed);
}

}  // namespace causeway::api
