#include "test/sim/cluster/queue_requests.h"

#include <algorithm>
#include <deque>

#include "core/message/body.h"
#include "test/sim/cluster/checker.h"
#include "test/sim/history/queue_check.h"

namespace causeway::sim {
namespace {

using QueueOp = QueueOperation;
using QueueKind = QueueOperation::Kind;

// Half are long enough for the copies of a publish to share them, and a few too long to be taken.
std::string queue_body(std::uint64_t id) {
    return make_body({}, payload_of(id) + std::string(id % 29 == 0 ? 200 : id % 2 * 60, '.'));
}

// A request as a command, whose views live as long as this and the request.
class Translation {
public:
    explicit Translation(const QueueRequest& request)
        : request_(request), first_(request.operations.front()) {}

    mq::Action action() {
        const std::uint64_t expected =
            first_.expected == QueueOp::kNever ? kAnyRevision : first_.expected;
        switch (first_.kind) {
            case QueueKind::kSend:
                return mq::Send{messages()};
            case QueueKind::kPublish:
                return mq::FanOut{messages()};
            case QueueKind::kPrepare:
                return mq::Prepare{first_.transaction, messages()};
            case QueueKind::kCommit:
            case QueueKind::kRollBack:
                return mq::Decide{first_.transaction, first_.kind == QueueKind::kCommit};
            case QueueKind::kCheckBack:
                return mq::TakeChecks{request_.max};
            case QueueKind::kReceive:
                return mq::Receive{request_.max,
                                   static_cast<std::uint32_t>(first_.seconds),
                                   {first_.tags.begin(), first_.tags.end()},
                                   first_.consumer,
                                   first_.runs};
            case QueueKind::kRedrive:
                return job(mq::JobOrder::Kind::kRedrive);
            case QueueKind::kDrop:
                return job(mq::JobOrder::Kind::kDrop);
            case QueueKind::kRewind:
                return job(mq::JobOrder::Kind::kRewind);
            case QueueKind::kCancel:
                return mq::CancelJob{};
            case QueueKind::kPurge:
                return mq::Purge{};
            case QueueKind::kDefine:
                return mq::Define{expected, request_.settings};
            case QueueKind::kDelete:
                return mq::Delete{};
            case QueueKind::kDefineTopic:
                return mq::DefineTopic{expected, topic()};
            case QueueKind::kDeleteTopic:
                return mq::DeleteTopic{};
            default:
                return settle();
        }
    }

private:
    mq::Message message(const QueueOp& op) {
        mq::Message made;
        made.body = texts_.emplace_back(queue_body(op.id));
        made.key = op.key;
        made.topic = op.route;
        std::string& tags = texts_.emplace_back();
        for (const std::string& tag : op.tags) {
            ByteWriter(tags).string(tag);
        }
        made.tags = tags;
        if (request_.deduplicate) {
            made.deduplication_id = texts_.emplace_back(std::to_string(op.id));
        }
        if (op.seconds != 0) {
            made.delay_s = static_cast<std::uint32_t>(op.seconds);
        }
        return made;
    }

    std::vector<mq::Message> messages() {
        std::vector<mq::Message> all;
        all.reserve(request_.operations.size());
        for (const QueueOp& op : request_.operations) {
            all.push_back(message(op));
        }
        return all;
    }

    mq::Settle settle() {
        mq::Settle made;
        for (const QueueOp& op : request_.operations) {
            if (op.kind == QueueKind::kForward) {
                made.sends.push_back({op.queue, message(op)});
                continue;
            }
            // Both list them in the same order.
            const auto what = static_cast<mq::Receipt::Action>(
                static_cast<int>(op.kind) - static_cast<int>(QueueKind::kAcknowledge));
            const std::uint64_t seconds = op.kind == QueueKind::kRetry ? 0 : op.seconds;
            made.receipts.push_back(
                {op.n, op.lease, what, static_cast<std::uint32_t>(seconds), "note"});
        }
        return made;
    }

    [[nodiscard]] mq::StartJob job(mq::JobOrder::Kind kind) const {
        constexpr std::uint64_t kDayMs = 86'400'000;
        mq::JobOrder order;
        order.id = first_.request;
        order.kind = kind;
        order.filter.tag = first_.tags.empty() ? "" : first_.tags.front();
        order.target = order.filter.source = first_.source;
        order.rate_per_s = request_.rate_per_s;
        order.since = first_.at_ms;
        order.ago_ms = first_.at_ms == 0 ? kDayMs : 0;
        order.consumer = first_.consumer;
        return {order};
    }

    [[nodiscard]] mq::TopicSettings topic() const {
        mq::TopicSettings made{{}, request_.settings.document};
        for (const QueueOp& op : request_.operations) {
            made.subscriptions.push_back(
                {std::to_string(made.subscriptions.size()), op.target, op.tags,
                 std::vector<std::string>(op.route.empty() ? 0 : 1, op.route)});
        }
        return made;
    }

    const QueueRequest& request_;
    const QueueOp& first_;
    std::deque<std::string> texts_;
};

QueueOp::Outcome outcome_of(mq::Fault fault) {
    switch (fault) {
        case mq::Fault::kNone:
            return QueueOp::Outcome::kDone;
        case mq::Fault::kUnknown:
            return QueueOp::Outcome::kUnknown;
        case mq::Fault::kBadReceipt:
        case mq::Fault::kLeaseOver:
        case mq::Fault::kNoTransaction:
        case mq::Fault::kCommitted:
        case mq::Fault::kRolledBack:
            return QueueOp::Outcome::kDenied;
        default:
            return QueueOp::Outcome::kRefused;
    }
}

bool goes_to_all_sets(const QueueOp& op) {
    return op.set == 0 && op.kind >= QueueKind::kRedrive && op.kind <= QueueKind::kPurge;
}

void note_answer(QueueOp& op, std::size_t index, GroupId set, const mq::Answer& answer) {
    op.outcome = outcome_of(answer.fault);
    op.revision = answer.number;
    if (goes_to_all_sets(op) && !op.done()) {
        op.outcome = QueueOp::Outcome::kUnknown;
    } else if (op.kind == QueueKind::kDelete) {
        op.set = set.value();
        op.outcome = answer.fault == mq::Fault::kNotFound ? QueueOp::Outcome::kDone : op.outcome;
    } else if (op.kind != QueueKind::kCommit && index < answer.outcomes.size()) {
        const mq::Outcome& own = answer.outcomes[index];
        const bool for_another = answer.fault != mq::Fault::kNone && own.fault == mq::Fault::kNone;
        op.outcome = for_another ? QueueOp::Outcome::kRefused : outcome_of(own.fault);
        op.duplicate = own.duplicate;
        op.uid = own.uid;
        if (op.kind <= QueueKind::kForward && own.n != 0) {
            op.set = set.value();
            op.n = own.n;
        }
    }
}

std::vector<QueueOp> taken_by(QueueOp asked, GroupId set, const mq::Answer& answer) {
    std::vector<QueueOp> all;
    asked.outcome = QueueOp::Outcome::kDone;
    asked.set = set.value();
    for (const mq::Transaction& transaction : answer.transactions) {
        all.emplace_back(asked).transaction = transaction.id;
    }
    for (const mq::Held& held : mq::messages_of(answer.messages)) {
        const mq::Message& message = held.message;
        QueueOp& op = all.emplace_back(asked);
        const std::uint64_t id = id_of(parse_body(message.body).payload);
        op.id = message.body == queue_body(id) ? id : 0;
        op.n = held.n;
        op.lease = held.lease;
        op.uid = message.uid;
        op.count = held.receive_count;
        op.attempts = mq::attempts_of(message.attempts).size();
        op.at_ms = held.visible_at - op.seconds * 1000;
        op.sent_ms = message.first_sent_at;
        op.key = message.key;
        op.source = message.source;
    }
    return all;
}

}  // namespace

void QueueRequests::ask(QueueRequest request, Then then) {
    const Fleet::Gateway to = fleet_.pick_gateway();
    if (to.gateway == nullptr || request.operations.empty()) {
        return;
    }
    for (QueueOp& op : request.operations) {
        op.request = requests_.size() + 1;
        op.call_us = world_.now();
        if (world_.traced()) {
            world_.note("app asks: " + text_of(op));
        }
    }
    requests_.push_back(request.operations);
    request.settings.document = std::to_string(requests_.size());
    // A few are overtaken by what the app does next.
    const TimeUs way = world_.delay(500, world_.random.chance(1, 20) ? 400 * kMs : 3 * kMs);
    to.host->soon(way, [this, to, request = std::move(request), then = std::move(then)]() mutable {
        arrive(*to.gateway, std::move(request), std::move(then));
        to.gateway->flush();
    });
}

// A receipt may name a set that this gateway has not heard of yet.
void QueueRequests::arrive(SimGateway& gateway, QueueRequest request, Then then) {
    if (std::ranges::all_of(request.operations, [&gateway](const QueueOp& op) {
            return op.set == 0 ||
                   gateway.calls().sets.has(GroupId(static_cast<std::uint32_t>(op.set)));
        })) {
        submit(gateway, request, std::move(then));
        return;
    }
    gateway.calls().learn_sets([this, &gateway, kept = std::move(request),
                                told = std::move(then)](mq::Fault fault) mutable {
        if (fault == mq::Fault::kNone) {
            submit(gateway, kept, std::move(told));
        }
    });
}

void QueueRequests::submit(SimGateway& gateway, const QueueRequest& request, Then then) {
    const QueueOp& first = request.operations.front();
    Translation translation(request);
    const mq::Command command{first.queue, translation.action()};
    if (first.kind == QueueKind::kReceive || first.kind == QueueKind::kCheckBack) {
        queues::Polls::Done took = [this, first, then = std::move(then)](
                                       GroupId set, const mq::Answer& heard) mutable {
            answer(first.request, taken_by(first, set, heard), std::move(then));
        };
        if (const auto* receive = std::get_if<mq::Receive>(&command.action)) {
            gateway.polls().receive(first.queue, *receive, request.wait_ms, std::move(took));
        } else {
            gateway.polls().take_checks(first.queue, request.max, request.wait_ms, std::move(took));
        }
        return;
    }
    queues::Calls& calls = gateway.calls();
    const auto set_of = [&](const QueueOp& op) {
        return op.set == 0 ? calls.sets.home(op.queue)
                           : GroupId(static_cast<std::uint32_t>(op.set));
    };
    queues::Calls::Done done = [this, number = first.request,
                                then = std::move(then)](const mq::Answer& heard) mutable {
        std::vector<QueueOp> all = requests_[number - 1];
        for (std::size_t i = 0; i < all.size(); ++i) {
            note_answer(all[i], i, heard.set, heard);
        }
        answer(number, std::move(all), std::move(then));
    };
    const auto* settle = std::get_if<mq::Settle>(&command.action);
    if (settle != nullptr && settle->sends.empty()) {
        std::vector<queues::SetReceipt> receipts(settle->receipts.size());
        for (std::size_t i = 0; i < receipts.size(); ++i) {
            receipts[i] = {set_of(request.operations[i]), settle->receipts[i]};
        }
        calls.settle(first.queue, receipts, std::move(done));
    } else if (goes_to_all_sets(first)) {
        calls.call_all(command, std::move(done));
    } else {
        calls.call(set_of(first), command, std::move(done));
    }
}

void QueueRequests::answer(std::uint64_t request, std::vector<QueueOp> heard, Then then) {
    // The app's connection breaks.
    if (!fleet_.finishing && world_.random.chance(1, 40)) {
        return;
    }
    world_.after(world_.delay(500, 3 * kMs),
                 [this, request, heard = std::move(heard), then = std::move(then)]() mutable {
                     for (QueueOp& op : heard) {
                         op.return_us = last_answer_ = world_.now();
                         if (world_.traced()) {
                             world_.note("app hears: " + text_of(op));
                         }
                     }
                     requests_[request - 1] = heard;
                     if (then) {
                         then(heard);
                     }
                 });
}

void QueueRequests::look(const std::string& queue,
                         absl::AnyInvocable<void(std::vector<mq::View>)> seen) {
    const Fleet::Gateway to = fleet_.pick_gateway();
    if (to.gateway == nullptr) {
        return;
    }
    to.host->soon(kMs, [to, queue, seen = std::move(seen)]() mutable {
        mq::Query query;
        query.name = queue;
        to.gateway->calls().read_all(query, std::move(seen));
        to.gateway->flush();
    });
}

std::vector<QueueOp> QueueRequests::history() const {
    std::vector<QueueOp> all;
    for (const auto& request : requests_) {
        all.insert(all.end(), request.begin(), request.end());
    }
    return all;
}

RequestTotals QueueRequests::totals() const {
    RequestTotals sum;
    for (const QueueOp& op : history()) {
        ++sum.outcomes.at(static_cast<std::size_t>(op.outcome));
        if (op.done()) {
            ++sum.done.at(static_cast<std::size_t>(op.kind));
            sum.duplicates += op.duplicate ? 1 : 0;
            sum.dead_letters += op.kind == QueueKind::kReceive && !op.source.empty() ? 1 : 0;
            sum.to_other_sets += op.kind == QueueKind::kForward && op.n == 0 ? 1 : 0;
        }
    }
    return sum;
}

}  // namespace causeway::sim
