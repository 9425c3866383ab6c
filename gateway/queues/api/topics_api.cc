// Everything below /v1/topics (docs/apps/topics.md).
#include <algorithm>
#include <map>
#include <utility>

#include "core/base/digits.h"
#include "core/queue/name.h"
#include "gateway/queues/api/descriptions.h"
#include "gateway/queues/api/queue_json.h"
#include "gateway/queues/api/topic_request.h"

namespace causeway::api {
namespace {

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
    put_utf8(R"({"uid":)", hex_of(outcome.uid), out);
    put_number(R"(,"copies":)", outcome.n, out);
    out += outcome.duplicate ? R"(,"duplicate":true})" : R"(,"duplicate":false})";
}

// The answer names only the last queue that refused something, and none if the batch was too much.
Error fan_out_error(mq::Fault fault, const std::string& blamed, bool the_only) {
    Error why = queue_error(fault, blamed);
    if (fault == mq::Fault::kFull && blamed.empty()) {
        why.text =
            "either the batch makes too many copies for one step, or the topic's owner has no room "
            "to remember another deduplication id; send this message again, or raise the owner's "
            "quota";
        why.text += kSeeUsage;
    } else if (!the_only) {
        why.text +=
            " (of several failures in a batch, only the last queue is known; send this message "
            "alone to be sure)";
    }
    return why;
}

std::string fan_out_results(const std::vector<std::string>& problems, const mq::Answer& answer) {
    const auto refused = std::ranges::count_if(
        answer.outcomes, [](const auto& one) { return one.fault != mq::Fault::kNone; });
    std::string out = R"({"results":[)";
    std::size_t next = 0;
    for (const std::string& problem : problems) {
        put_comma(out);
        if (!problem.empty()) {
            Error::invalid(problem).put("{", out);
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
    request->call(request->client.sets.home(request->queue), mq::FanOut{std::move(batch.messages)},
                  [request, single = batch.single,
                   problems = std::move(batch.problems)](const mq::Answer& answer) {
                      if (request->refuse_topic_fault(answer.fault)) {
                          return;
                      }
                      if (!single) {
                          request->answer(fan_out_results(problems, answer));
                      } else if (const mq::Fault fault = answer.outcomes.at(0).fault;
                                 fault != mq::Fault::kNone) {
                          request->refuse(fan_out_error(fault, answer.blamed, true));
                      } else {
                          std::string out;
                          put_fanned_out(answer.outcomes.front(), out);
                          request->answer(std::move(out), 201);
                      }
                  });
}

void admit_to_topic(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    const bool reads = request->route.method == "GET";
    const bool sees = reads && may_see_topic(request->who, request->queue, request->topic.settings);
    if (!sees && request->refuse_without(request->route.row.right.held)) {
        return;
    }
    if (reads || request->operation == fan_out) {
        request->operation(asked);
    } else {
        request->change();
    }
}

Handler for_topic(const QueuesApi& api, QueueOperation operation) {
    return [&api, operation](Call& call) {
        const auto request = std::make_shared<TopicRequest>(api, call, operation);
        if (!request->names.empty() && !is_queue_name(request->queue)) {
            request->problem = "a topic's name has 1 to 128 characters of A-Z a-z 0-9 - _ .";
        } else if (request->names.size() > 1) {
            request->id = request->names[1];
            if (!is_queue_name(request->id) || request->id.find('.') != std::string::npos) {
                request->problem =
                    "a subscription's name has 1 to 128 characters of A-Z a-z 0-9 - _";
            }
        }
        if (request->refuse_problem()) {
            return;
        }
        if (request->names.empty() || (operation == fan_out && request->has(queues::kMaySend))) {
            operation(request);  // the topic's own rights do not matter
        } else {
            request->load(admit_to_topic);
        }
    };
}

constexpr Right on_topic(std::uint8_t bits) { return {.need = access::Need::kKnown, .held = bits}; }

}  // namespace

void add_topic_routes(const QueuesApi& api, Routes& routes) {
    namespace change = topic_operations;
    // clang-format off
    routes.define("Topic", "{name! revision!:int owner subscriptions!:[{name! queue! ...}] ...}");
    routes.describe(kTopicDescriptions);
    routes.add("reference/queue-api.md", {
        {"GET /v1/topics?prefix after max:1..1000", on_topic(0), for_topic(api, list_topics),
         "List topics", "{topics!:[Topic] next}"},
        {"GET /v1/topics/{topic}", on_topic(queues::kMayReceive), for_topic(api, change::describe),
         "Describe a topic", "Topic"},
        // What a GET gave can be sent back.
        {"PUT /v1/topics/{topic}?revision:int", on_topic(queues::kMayManage),
         for_topic(api, change::define), "Create or replace a topic", "Topic",
         "{owner rights:{...} description labels:{...} revision:int name created_at_ms:int "
         "changed_at_ms:int published:int unmatched:int copies:int subscriptions:[any]}"},
        {"DELETE /v1/topics/{topic}?revision:int", on_topic(queues::kMayManage),
         for_topic(api, change::erase), "Delete a topic", "{deleted!}"},
        {"POST /v1/topics/{topic}/messages", on_topic(queues::kMaySend), for_topic(api, fan_out),
         "Send to a topic", "{uid copies:int duplicate:bool results:[{}]}",
         "{payload encoding:utf8|base64 routing_key messages:[Message] ...}"},
        {"PUT /v1/topics/{topic}/subscriptions/{name}?revision:int confirm:bool", on_topic(queues::kMayReceive),
         for_topic(api, change::subscribe), "Subscribe to a topic", "Topic",
         "{queue url tags:[text] binding_keys:[text] ...}"},
        {"DELETE /v1/topics/{topic}/subscriptions/{name}?revision:int confirm:bool",
         on_topic(queues::kMayReceive), for_topic(api, change::unsubscribe),
         "Unsubscribe from a topic", "{deleted!}"},
    }, &ApiLatencies::publish);
    // clang-format on
}

}  // namespace causeway::api
