#include "gateway/queues/api/queue_request.h"

#include <set>
#include <utility>

#include "core/queue/sends.h"
#include "gateway/queues/api/queue_settings.h"

namespace causeway::api {
namespace {

// A command waits for the next leader, but a read is lost with the last. So it is repeated.
constexpr MonoMs kLookUpMs = 8'000;
constexpr MonoMs kLookUpAgainMs = 50;

}  // namespace

bool has_queue_right(const access::Principal& who, std::string_view queue,
                     const queues::Document& document, std::uint8_t right) {
    const bool by_token = access::may(who, {access::Need::kQueue, queue, access::Area::kQueues});
    if (!who.scope.empty()) {  // It only consumes, and no queue's own rights give it more.
        return who.role_in_scope != access::Role::kReadOnly && access::names(who.queues, queue) &&
               (right & queues::kMayReceive) != 0;
    }
    if (who.role != access::Role::kApp) {
        return by_token;
    }
    return (by_token && right != queues::kMayManage) || document.allows(who.id, right);
}

auth::Traffic traffic_of(const mq::Command& command) {
    auth::Traffic sent;
    mq::for_each_sent(command, [&sent](std::string_view, const mq::Message& one, std::size_t) {
        ++sent.messages;
        sent.bytes += one.body.size();
    });
    return sent;
}

QueueRequest::QueueRequest(const QueuesApi& of, Call& from, QueueOperation asked)
    : Request(of.authorizer, std::move(from)),
      api(of),
      client(of.client),
      operation(asked),
      queue(names.empty() ? "" : names.front()) {}

bool QueueRequest::knows(const std::vector<std::string_view>& queues, QueueOperation again) {
    std::set<std::string> missing;
    for (const std::string_view name : queues) {
        if (name.empty() || definitions_.contains(name)) {
            continue;
        }
        if (auto cached = client.catalog.cached(name)) {
            definitions_.emplace(name, std::move(cached));
        } else {
            missing.emplace(name);
        }
    }
    if (missing.size() > 1 && client.sets.reads_crowded()) {
        refuse({503, "unavailable", "nothing was done: too many look-ups wait already; try again"});
        return false;
    }
    lookups_ = missing.size();
    for (const std::string& name : missing) {
        look_up(name, again, client.sets.now() + kLookUpMs);
    }
    return missing.empty();
}

bool QueueRequest::knows_all_sets() {
    if (std::exchange(knows_all_sets_, true)) {
        return true;
    }
    client.calls.learn_sets([self = shared_from_this()](mq::Fault fault) {
        if (!self->refuse_fault(fault)) {
            self->problem.clear();
            self->operation(self);
        }
    });
    return false;
}

void QueueRequest::look_up(const std::string& name, QueueOperation again, MonoMs until) {
    client.catalog.find(name, [this, self = shared_from_this(), name, again,
                               until](const queues::Definition& found) {
        if (found.fault != mq::Fault::kUnavailable) {
            definitions_.emplace(name, std::make_shared<const queues::Definition>(found));
            if (--lookups_ == 0) {
                again(self);
            }
        } else if (client.sets.now() < until && !responder.gone() &&
                   api.submitter.available(client.sets.home(name))) {
            client.sets.after(kLookUpAgainMs,
                              [self, name, again, until] { self->look_up(name, again, until); });
        } else {
            refuse_fault(found.fault);
        }
    });
}

const queues::Definition& QueueRequest::definition(std::string_view name) const {
    static const queues::Definition defaults;
    const auto found = definitions_.find(name);
    return found == definitions_.end() ? defaults : *found->second;
}

bool QueueRequest::may(std::string_view name, std::uint8_t right) const {
    return has_queue_right(who, name, definition(name).document, right);
}

Error QueueRequest::lacks(std::string_view name, std::uint8_t right) {
    return forbidden(sentence({"the role ", access::name(who.role), " may not do this: ", who.id,
                               " lacks the right ", right_name(right), " on the queue ", name,
                               who.role == access::Role::kApp
                                   ? "; its owner or an operator can add that to its rights"
                                   : "; use a token that covers queues"}));
}

void QueueRequest::answer(std::string json, int status) {
    responder.respond(json_answer(std::move(json), status));
}

bool QueueRequest::refuse_fault(mq::Fault fault) {
    if (fault == mq::Fault::kNotFound) {
        find_similar([self = shared_from_this()](const std::string& similar) {
            Error told = queue_error(mq::Fault::kNotFound, self->queue);
            if (!similar.empty()) {
                told.text = sentence({"no such queue: ", self->queue,
                                      "; case matters, did you mean ", similar, "?"});
            }
            self->refuse(told);
        });
    } else if (fault != mq::Fault::kNone) {
        refuse(queue_error(fault, queue));
    }
    return fault != mq::Fault::kNone;
}

void QueueRequest::find_similar(absl::AnyInvocable<void(const std::string&)> take) {
    client.catalog.list(query_of(mq::Query::Kind::kAlikeQueues),
                        [take = std::move(take)](const mq::View& view) mutable {
                            take(view.queues.empty() ? std::string() : view.queues.front().name);
                        });
}

mq::Query QueueRequest::query_of(mq::Query::Kind kind) const {
    mq::Query asked;
    asked.kind = kind;
    asked.name = queue;
    return asked;
}

void QueueRequest::call(GroupId set, mq::Action action, queues::Calls::Done done) {
    mq::Command command{queue, std::move(action)};
    if (const auth::Traffic sent = traffic_of(command); sent.messages != 0 && !pay(sent)) {
        return;
    }
    const std::uint64_t number = api.marking.call(client.calls, set, std::move(command),
                                                  trace_context_of(http), std::move(done));
    if (responder.gone()) {
        client.sets.withdraw(number);
    }
    responder.on_gone([&calls = client.calls, number] { calls.sets.withdraw(number); });
    let_go();
}

void QueueRequest::change() {
    audit([self = shared_from_this()] { self->operation(self); });
}

void QueueRequest::await(std::uint64_t poll) {
    if (responder.gone()) {
        client.polls.cancel(poll);
    }
    responder.on_gone([&polls = client.polls, poll] { polls.cancel(poll); });
    end_with_token();
    let_go();
}

void QueueRequest::let_go() {
    shrink();
    std::string caller = std::move(who.id);  // A refusal tells the caller's quota.
    who = {};
    who.id = std::move(caller);
    definitions_.clear();
}

}  // namespace causeway::api
