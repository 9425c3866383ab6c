// SQS's actions as steps with the queues' client. gateway/queues/sqs says what goes in and comes
// out.
#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "gateway/http/json_body.h"
#include "gateway/queues/api/queue_request.h"
#include "gateway/queues/api/queue_settings.h"
#include "gateway/queues/api/sqs_api.h"
#include "gateway/queues/sqs/definition.h"
#include "gateway/queues/sqs/messages.h"

namespace causeway::api {
namespace sqs_actions {
namespace {

using queues::Definition;
using queues::Description;

void send(const SqsCallPtr& call, const Definition& queue, bool fifo) {
    std::deque<std::string> storage;
    mq::Send command = sqs::send_of(call->request, queue, call->who.id, storage);
    if (command.messages.empty()) {
        call->answer(sqs::entries_result(call->request, fifo, {}));
        return;
    }
    queues::Calls& calls = call->api.client.calls;
    const GroupId set =
        call->api.client.spreader.set_for(call->request.queue, queue.settings, command);
    mq::Command sent{call->request.queue, std::move(command)};
    if (const auto wait_s = call->api.authorizer.pay(call->api.loop, call->who, traffic_of(sent))) {
        call->turn_away(Error::too_fast(), wait_s, false);
        return;
    }
    const std::uint64_t id = call->api.marking.call(
        calls, set, std::move(sent), call->context, [call, fifo](const mq::Answer& answer) {
            if (!call->failed(answer.fault)) {
                call->answer(sqs::entries_result(call->request, fifo, answer.outcomes));
            }
        });
    call->responder.on_gone([&calls, id] { calls.sets.withdraw(id); });
    if (call->responder.gone()) {  // while its queue was looked up
        calls.sets.withdraw(id);
    }
}

void receive(const SqsCallPtr& call, const Definition& queue, bool fifo) {
    const sqs::Request& request = call->request;
    const mq::Receive command{request.max.value_or(1), request.visibility_timeout_s, {}, {}, fifo};
    const MonoMs wait_s =
        call->responder.gone()
            ? 0
            : std::min(request.wait_s.value_or(queue.document.wait_s), sqs::kWaitMaxS);
    queues::Polls& polls = call->api.client.polls;
    const std::uint64_t id = polls.receive(
        request.queue, command, wait_s * 1000, [call, fifo](GroupId set, const mq::Answer& answer) {
            if (!call->failed(answer.fault)) {
                call->answer(
                    sqs::receive_result(call->request, call->site, fifo, set, answer.messages));
            }
        });
    call->responder.on_gone([&polls, id] { polls.cancel(id); });
    call->api.authorizer.end_with_token(call->responder, call->who);
}

// A bad receipt of a FIFO queue is of a message that is gone, or that was received again. Only in
// the first case may a delete succeed, or a message could come after it was said to be deleted.
// The outcomes before `i` are final.
void find_expired(const SqsCallPtr& call, const std::vector<queues::SetReceipt>& receipts,
                  std::vector<mq::Outcome> outcomes, std::size_t i) {
    while (i < outcomes.size() && outcomes[i].fault != mq::Fault::kBadReceipt) {
        ++i;
    }
    if (i == outcomes.size()) {
        call->answer(sqs::entries_result(call->request, true, outcomes));
        return;
    }
    mq::Query query{mq::Query::Kind::kMessages, call->request.queue, {}, {}, 1, {}};
    query.filter.n = receipts[i].receipt.n;
    call->api.client.calls.read(
        receipts[i].set, query,
        [call, receipts, i, all = std::move(outcomes)](const mq::View& view) mutable {
            if (!view.messages.empty()) {
                all[i].fault = mq::Fault::kLeaseOver;
            } else if (view.fault != mq::Fault::kNone) {
                all[i].fault = view.fault;
            }
            find_expired(call, receipts, std::move(all), i + 1);
        });
}

void settle(const SqsCallPtr& call, bool fifo, const std::vector<queues::SetReceipt>& receipts) {
    call->api.client.calls.settle(
        call->request.queue, receipts, [call, fifo, receipts](const mq::Answer& answer) {
            if (call->failed(answer.fault)) {
                return;
            }
            if (fifo) {
                find_expired(call, receipts, answer.outcomes, 0);
            } else {
                call->answer(sqs::entries_result(call->request, fifo, answer.outcomes));
            }
        });
}

void settle(const SqsCallPtr& call, bool fifo) {
    const auto receipts = sqs::receipts_of(call->request, fifo);
    queues::Calls& calls = call->api.client.calls;
    if (std::ranges::all_of(receipts, [&](const auto& one) { return calls.sets.has(one.set); })) {
        settle(call, fifo, receipts);
        return;
    }
    calls.learn_sets([call, fifo, receipts](mq::Fault fault) {
        if (!call->failed(fault)) {
            settle(call, fifo, receipts);
        }
    });
}

void conclude(SqsCall& call, mq::Fault fault) {
    const sqs::Request& request = call.request;
    const bool tells_url =
        request.action == sqs::Action::kCreateQueue || request.action == sqs::Action::kGetUrl;
    if (!call.failed(fault)) {
        call.answer(tells_url ? Json{{"QueueUrl", call.site.url_of(request.queue)}} : Json());
    }
}

sqs::Or<void> check_undeclared(const SqsCall& call) {
    const auto active = call.api.active_rules ? call.api.active_rules() : nullptr;
    if (active && active->find_queue(call.request.queue) != nullptr) {
        return sqs::refuse(sqs::kUnsupported, "a rule file declares the queue ", call.request.queue,
                           ": change it there");
    }
    return {};
}

void create_again(SqsCall& call, const Definition& queue) {
    if (!call.lacks(0, call.request.queue, queue.document) &&
        !call.failed(sqs::check_same(call.request, call.site, queue))) {
        conclude(call, mq::Fault::kNone);
    }
}

// `queue` may be newer than the one by which the caller was let in. False: the call is answered.
bool edit(SqsCall& call, Definition& queue) {
    const bool creates = call.request.action == sqs::Action::kCreateQueue;
    if (creates && queue.fault == mq::Fault::kNone) {
        create_again(call, queue);
        return false;
    }
    if (!creates && (call.failed(queue.fault) ||
                     call.lacks(queues::kMayManage, call.request.queue, queue.document))) {
        return false;
    }
    const Definition before = queue;
    if (creates && call.who.role == access::Role::kApp) {
        queue.document.owner = call.who.id;
    }
    if (call.failed(sqs::edit(call.request, call.site, queue))) {
        return false;
    }
    call.changed = changes_of(settings_json(before), settings_json(queue));
    const auto active = call.api.active_rules ? call.api.active_rules() : nullptr;
    const Json declared = declared_json(active.get(), call.request.queue);
    return contradicted_key(declared, before, queue).empty() ||
           !call.failed(check_undeclared(call));
}

void define(const SqsCallPtr& call) {
    call->api.client.catalog.change(
        call->request.queue, [call](Definition& queue) { return edit(*call, queue); },
        [call](const Definition& queue) {
            if (!call->failed(sqs::check_deletion(call->request, queue.would_delete))) {
                conclude(*call, queue.fault);
            }
        },
        call->api.authorizer.holder_for(call->who));
}

// Calls `then` with a queue to which the request will have messages sent, if the caller may send
// there.
void with_target(const SqsCallPtr& call, const std::string& name, queues::Catalog::Known then) {
    call->api.client.catalog.find(
        name, [call, name, next = std::move(then)](const Definition& target) mutable {
            if ((target.fault == mq::Fault::kNotFound || !call->failed(target.fault)) &&
                !call->lacks(queues::kMaySend, name, target.document)) {
                next(target);
            }
        });
}

void change(const SqsCallPtr& call) {
    const std::string dead_letter = sqs::dead_letter_of(call->request);
    if (dead_letter.empty()) {
        define(call);
        return;
    }
    with_target(call, dead_letter, [call](const Definition& target) {
        if (!call->failed(sqs::check_dead_letter(call->request, target))) {
            define(call);
        }
    });
}

// The names of a list at which the caller has `right`, until there are more than `max`.
struct Listing {
    std::uint8_t right = 0;
    std::size_t max = 0;
    void (*done)(const SqsCallPtr& call, const std::vector<std::string>& names) = nullptr;
    std::vector<std::string> names{};
};

void list(const SqsCallPtr& call, const std::string& after, Listing begun) {
    const bool all = call->request.action == sqs::Action::kListQueues;
    const mq::Query query{all ? mq::Query::Kind::kQueues : mq::Query::Kind::kSourceQueues,
                          call->request.queue,
                          after,
                          {},
                          sqs::kListedMax,
                          {}};
    call->api.client.catalog.list(query, [call, listing = std::move(begun)](
                                             const mq::View& view) mutable {
        if (call->failed(view.fault)) {
            return;
        }
        for (const mq::QueueView& one : view.queues) {
            if (call->may(listing.right, one.name, {}) ||
                call->may(listing.right, one.name, queues::document_of(one.settings.document))) {
                listing.names.push_back(one.name);
            }
        }
        if (view.more && !view.queues.empty() && listing.names.size() <= listing.max) {
            list(call, view.queues.back().name, std::move(listing));
        } else {
            listing.done(call, listing.names);
        }
    });
}

void tell_list(const SqsCallPtr& call, const std::vector<std::string>& names) {
    const sqs::Request& request = call->request;
    const std::size_t count =
        std::min<std::size_t>(names.size(), request.max.value_or(sqs::kListedMax));
    const bool all = request.action == sqs::Action::kListQueues;
    Json result = all ? Json::object() : Json{{"queueUrls", Json::array()}};
    for (std::size_t i = 0; i < count; ++i) {
        result[all ? "QueueUrls" : "queueUrls"].push_back(call->site.url_of(names[i]));
    }
    if (count < names.size() && request.max) {
        result["NextToken"] = names[count - 1];
    }
    call->answer(result);
}

Json cancel_result(const sqs::Request& request, const Description& queue) {
    const auto job =
        std::ranges::find(queue.jobs, request.job, [](const auto& one) { return one.order.id; });
    return {{"ApproximateNumberOfMessagesMoved", job == queue.jobs.end() ? 0 : job->done}};
}

void describe(const SqsCallPtr& call) {
    call->api.client.catalog.describe(call->request.queue, [call](const Description& queue) {
        const sqs::Request& request = call->request;
        if (call->failed(queue.fault)) {
            return;
        }
        if (request.action == sqs::Action::kGetAttributes) {
            call->answer(sqs::attributes_result(request, call->site, queue));
        } else if (request.action == sqs::Action::kListTags) {
            const queues::Texts& tags = queue.document.labels;
            call->answer(tags.empty() ? Json::object() : Json{{"Tags", tags}});
        } else if (request.action == sqs::Action::kCancelMove) {
            call->answer(cancel_result(request, queue));
        } else if (queue.missing.empty()) {
            call->answer(sqs::moves_result(request, call->site, queue));
        } else {
            call->failed(mq::Fault::kUnavailable);  // a task would seem complete
        }
    });
}

void start_job(const SqsCallPtr& call, const std::string& source) {
    mq::JobOrder order;
    order.kind = mq::JobOrder::Kind::kRedrive;
    order.filter.source = source;
    order.rate_per_s = call->request.max.value_or(0);
    order.target = call->request.target;
    mq::Query query;
    query.name = call->request.queue;
    queues::Calls& calls = call->api.client.calls;
    calls.read_all(query, [call, &calls, order](const std::vector<mq::View>& views) mutable {
        if (call->failed(queue_operations::plan_job(views, order))) {
            return;
        }
        call->changed = "job " + std::to_string(order.id) + " moves to " +
                        (order.target.empty() ? "the sources" : order.target);
        calls.call_all({call->request.queue, mq::StartJob{order}}, [call, id = order.id](
                                                                       const mq::Answer& answer) {
            if (!call->failed(answer.fault)) {
                call->answer(Json{{"TaskHandle", sqs::task_handle(call->request.queue, id)}});
            }
        });
    });
}

void start_move(const SqsCallPtr& call) {
    if (!call->request.target.empty()) {
        with_target(call, call->request.target, [call](const Definition& target) {
            if (target.fault == mq::Fault::kNotFound) {
                call->answer(
                    sqs::refuse(sqs::kNoResource, "the queue of DestinationArn does not exist"));
            } else {
                start_job(call, {});
            }
        });
    } else if (call->who.role != access::Role::kApp) {
        start_job(call, {});
    } else {
        // Dead letters may have come from queues and sinks that are not the app's.
        list(call, {},
             {queues::kMaySend, 1,
              [](const SqsCallPtr& same, const std::vector<std::string>& sources) {
                  if (sources.size() == 1) {
                      start_job(same, sources.front());
                  } else {
                      same->forbid(
                          "an app must name a DestinationArn, unless it may send to exactly one "
                          "source queue");
                  }
              }});
    }
}

void perform(const SqsCallPtr& call, const Definition& queue) {
    const sqs::Request& request = call->request;
    queues::Client& client = call->api.client;
    const bool fifo = sqs::is_fifo(request.queue, queue);
    switch (request.action) {
        case sqs::Action::kSend:
            return send(call, queue, fifo);
        case sqs::Action::kReceive:
            return receive(call, queue, fifo);
        case sqs::Action::kDelete:
        case sqs::Action::kChangeVisibility:
            return settle(call, fifo);
        case sqs::Action::kGetUrl:
            return conclude(*call, queue.fault);
        case sqs::Action::kCreateQueue:
            return queue.fault == mq::Fault::kNone ? create_again(*call, queue) : change(call);
        case sqs::Action::kSetAttributes:
        case sqs::Action::kTag:
        case sqs::Action::kUntag:
        case sqs::Action::kAddPermission:
        case sqs::Action::kRemovePermission:
            return change(call);
        case sqs::Action::kDeleteQueue:
            if (!call->failed(check_undeclared(*call))) {
                client.catalog.erase(request.queue,
                                     [call](mq::Fault fault) { conclude(*call, fault); });
            }
            return;
        case sqs::Action::kPurge:
            return client.calls.call_all(
                {request.queue, mq::Purge{}}, [call](const mq::Answer& answer) {
                    call->changed = std::to_string(answer.number) + " messages were purged";
                    conclude(*call, answer.fault);
                });
        case sqs::Action::kListQueues:
        case sqs::Action::kListSources:
            return list(call, request.after, {0, request.max.value_or(sqs::kListedMax), tell_list});
        case sqs::Action::kGetAttributes:
        case sqs::Action::kListTags:
        case sqs::Action::kListMoves:
            return describe(call);
        case sqs::Action::kStartMove:
            return start_move(call);
        case sqs::Action::kCancelMove:
            return client.calls.call_all({request.queue, mq::CancelJob{request.job}},
                                         [call](const mq::Answer& answer) {
                                             if (!call->failed(answer.fault)) {
                                                 describe(call);
                                             }
                                         });
    }
}

}  // namespace
}  // namespace sqs_actions

void perform_sqs(const SqsCallPtr& call, const queues::Definition& queue) {
    sqs_actions::perform(call, queue);
}

}  // namespace causeway::api
