#include "gateway/admin/api/topics_api.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/message/queue_name.h"
#include "gateway/admin/api/queue_json.h"
#include "gateway/admin/api/topic_request.h"

namespace causeway::api {
namespace {

constexpr std::string_view kTopicsRoot = "/v1/topics";
constexpr std::string_view kSubscriptionsPart = "/subscriptions/";

bool may_see_topic(const access::Principal& who, const std::string& name,
                   const mq::TopicSettings& settings) {
    return access::may(who, {access::Need::kRead, {}}) ||
           has_queue_right(who, name, queues::document_of(settings.document),
                           queues::kMaySend | queues::kMayReceive);
}

// One page of a list, from as many rounds over the sets as it takes to find some. So `next` names
// no topic that the caller may not see.
struct TopicListing {
    std::shared_ptr<TopicRequest> request;
    mq::Query query{};
    std::size_t max = 0;
    Json page = {{"topics", Json::array()}};

    // Returns whether another round is needed.
    bool add(const std::vector<mq::View>& views) {
        std::map<std::string_view, const mq::TopicView*> by_name;
        std::string known_upto;  // unless it is empty, some set has not told what is behind it
        for (const mq::View& view : views) {
            for (const mq::TopicView& topic : view.topics) {
                by_name[topic.name] = &topic;
            }
            if (view.more && (known_upto.empty() || view.topics.back().name < known_upto)) {
                known_upto = view.topics.back().name;
            }
        }
        Json& topics = page["topics"];
        const auto end = known_upto.empty() ? by_name.end() : by_name.upper_bound(known_upto);
        auto at = by_name.begin();
        for (; at != end && topics.size() < max; ++at) {
            if (may_see_topic(request->who, at->second->name, at->second->settings)) {
                topics.push_back(topic_json(*at->second));
            }
        }
        const bool more = at != end || !known_upto.empty();
        if (more && !topics.empty()) {
            page["next"] = topics.back()["name"];
        }
        query.after = known_upto;
        return more && topics.empty();
    }
};

void read_topics(const std::shared_ptr<TopicListing>& listing) {
    listing->request->client.calls.read_all(
        listing->query, [listing](const std::vector<mq::View>& views) {
            for (const mq::View& view : views) {
                if (listing->request->refuse_topic_fault(view.fault)) {
                    return;
                }
            }
            if (listing->add(views)) {
                read_topics(listing);
            } else {
                listing->request->answer(ok(listing->page).body);
            }
        });
}

void list_topics(const QueueRequestPtr& asked) {
    const auto listing = std::make_shared<TopicListing>(TopicListing{TopicRequest::of(asked)});
    JsonFields query = asked->query();
    query.only({"prefix", "after", "max"});
    listing->query.kind = mq::Query::Kind::kTopics;
    listing->query.name = query.text("prefix", kQueueNameMax);
    listing->query.after = query.text("after", kQueueNameMax);
    listing->max = query.number("max", 1, mq::kBatchMax).value_or(listing->query.max);
    listing->query.max = std::max(listing->query.max, static_cast<std::uint32_t>(listing->max));
    if (!asked->refuse_problem()) {
        read_topics(listing);
    }
}

void put_fanned_out(const mq::Outcome& outcome, std::string& out) {
    put_utf8(R"({"uid":)", queues::uid_text(outcome.uid), out);
    put_number(R"(,"copies":)", outcome.n, out);
    out += outcome.duplicate ? R"(,"duplicate":true})" : R"(,"duplicate":false})";
}

// The answer names only the last queue that refused something, and none if the batch was too much.
QueueError fan_out_error(mq::Fault fault, const std::string& blamed, bool the_only) {
    QueueError why = QueueError::of(fault, blamed);
    if (fault == mq::Fault::kFull && blamed.empty()) {
        why.text = "the batch makes too many copies for one step; send this message again";
    } else if (!the_only) {
        why.text +=
            " (of several failures in a batch, only the last queue is known; send this message "
            "alone to be sure)";
    }
    return why;
}

std::string fan_out_results(const std::vector<std::string>& problems, const mq::Answer& answer) {
    const auto refused =
        std::count_if(answer.outcomes.begin(), answer.outcomes.end(),
                      [](const auto& one) { return one.fault != mq::Fault::kNone; });
    std::string out = R"({"results":[)";
    std::size_t next = 0;
    for (const std::string& problem : problems) {
        put_comma(out);
        if (!problem.empty()) {
            QueueError::invalid(problem).put("{", out);
        } else if (const mq::Outcome& outcome = answer.outcomes.at(next++);
                   outcome.fault != mq::Fault::kNone) {
            fan_out_error(outcome.fault, answer.blamed, refused == 1).put("{", out);
        } else {
            put_fanned_out(outcome, out);
        }
    }
    return out + "]}";
}

void fan_out(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    MessageReader reader("routing_key");
    JsonFields body = request->body();
    MessageReader::Batch batch = reader.read_batch(body);
    if (request->refuse_problem()) {
        return;
    }
    request->call(request->client.calls.home(request->queue), mq::FanOut{std::move(batch.messages)},
                  [request, single = batch.single,
                   problems = std::move(batch.problems)](const mq::Answer& answer) {
                      if (request->refuse_topic_fault(answer.fault)) {
                          return;
                      }
                      if (!single) {
                          request->answer(fan_out_results(problems, answer));
                      } else if (const mq::Fault fault = answer.outcomes.at(0).fault;
                                 fault != mq::Fault::kNone) {
                          request->refuse(QueueError::of(fault, answer.blamed));
                      } else {
                          std::string out;
                          put_fanned_out(answer.outcomes.front(), out);
                          request->answer(std::move(out), 201);
                      }
                  });
}

void admit_to_topic(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    const bool sees =
        request->needs == 0 && may_see_topic(request->who, request->queue, request->topic.settings);
    if (!sees &&
        request->refuse_without(request->needs == 0 ? queues::kMayReceive : request->needs)) {
        return;
    }
    if (request->http.method != "PUT" && request->http.method != "DELETE") {
        request->operation(asked);
        return;
    }
    request->api.guard.change(
        std::move(request->http), std::move(request->responder), request->who, request->peer,
        [request](io::HttpRequest http, io::HttpResponder responder, const access::Principal&) {
            request->http = std::move(http);
            request->responder = std::move(responder);
            request->operation(request);
        });
}

struct TopicRoute {
    std::string_view shape;  // of the path
    std::string_view method;
    QueueOperation operation;
    std::uint8_t needs;
};
constexpr TopicRoute kTopicRoutes[] = {
    {"", "GET", list_topics, 0},
    {"T", "GET", topic_operations::describe, 0},
    {"T", "PUT", topic_operations::define, queues::kMayManage},
    {"T", "DELETE", topic_operations::erase, queues::kMayManage},
    {"T/messages", "POST", fan_out, queues::kMaySend},
    {"T/subscriptions/", "PUT", topic_operations::subscribe, queues::kMayReceive},
    {"T/subscriptions/", "DELETE", topic_operations::unsubscribe, queues::kMayReceive},
};

// Effect: the request has the names of its path, or a problem. Returns the path's shape.
std::string read_topic_path(TopicRequest& request) {
    if (request.http.path == kTopicsRoot) {
        return {};
    }
    std::string_view rest = std::string_view{request.http.path}.substr(kTopicsRoot.size() + 1);
    request.queue = rest.substr(0, rest.find('/'));
    rest.remove_prefix(request.queue.size());
    if (!is_queue_name(request.queue)) {
        request.problem = "a topic's name has 1 to 128 characters of A-Z a-z 0-9 - _ .";
    } else if (rest.starts_with(kSubscriptionsPart)) {
        request.id = rest.substr(kSubscriptionsPart.size());
        rest = kSubscriptionsPart;
        if (!is_queue_name(request.id) || request.id.find('.') != std::string::npos) {
            request.problem = "a subscription's name has 1 to 128 characters of A-Z a-z 0-9 - _";
        }
    }
    return sentence({"T", rest});
}

}  // namespace

bool is_topics_path(std::string_view path) {
    return path.starts_with(kTopicsRoot) &&
           (path == kTopicsRoot || path[kTopicsRoot.size()] == '/');
}

void answer_topics(const QueuesApi& api, io::HttpRequest http, io::HttpResponder responder,
                   std::string_view peer) {
    auto who = api.guard.recognize(http, responder, peer);
    if (!who) {
        return;
    }
    const auto request = std::make_shared<TopicRequest>(api, std::move(http), std::move(responder));
    request->who = std::move(*who);
    request->peer = peer;
    const std::string shape = read_topic_path(*request);
    if (request->refuse_problem()) {
        return;
    }
    std::string allowed;
    for (const TopicRoute& route : kTopicRoutes) {
        if (route.shape != shape) {
            continue;
        }
        allowed.append(allowed.empty() ? "" : ", ").append(route.method);
        if (route.method == request->http.method) {
            request->operation = route.operation;
            request->needs = route.needs;
        }
    }
    if (allowed.empty()) {
        request->refuse({404, "not_found", "no such resource; docs/topics.md lists them"});
    } else if (request->operation == nullptr) {
        request->responder.respond(not_allowed(request->http, allowed));
    } else if (shape.empty() || (request->operation == fan_out && request->has(queues::kMaySend))) {
        request->operation(request);  // the topic's own rights do not matter
    } else {
        request->load(admit_to_topic);
    }
}

}  // namespace causeway::api
