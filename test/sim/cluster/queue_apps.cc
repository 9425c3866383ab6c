#include "test/sim/cluster/queue_apps.h"

#include <algorithm>
#include <initializer_list>

namespace causeway::sim {
namespace {

template <typename T>
T one_of(Random& random, std::initializer_list<T> all) {
    return all.begin()[random.below(all.size())];
}

}  // namespace

QueueApps::QueueApps(World& world, Fleet& fleet)
    : world_(world), random_(world.random), fleet_(fleet), requests_(world, fleet) {
    // The name decides the home.
    const std::string suffix = std::to_string(random_.below(100));
    const std::array names{"work", "ordered", "keeping", "brief", "plain", "scratch", "dead"};
    for (std::size_t role = 0; role < kRoles; ++role) {
        queues_[role].name = names[role] + suffix;
        queues_[role].settings.check_after_s = 1;
    }
    topic_ = "news" + suffix;
    scratch_topic_ = "gossip" + suffix;
    for (const Role role : {kWork, kOrdered}) {
        mq::Settings& settings = queues_[role].settings;
        settings.messages_max = random_.between(4, 30);
        settings.message_bytes_max = 100;
        settings.receive_count_max = static_cast<std::uint32_t>(random_.between(1, 4));
        settings.dead_letter = queues_[kDead].name;
        settings.retry_s = {2, 0};
    }
    queues_[kOrdered].settings.ordered = true;
    queues_[kKeeping].settings.ordered = one_in(2);
    queues_[kKeeping].settings.rewind_s = 86'400;
    queues_[kBrief].settings.retention_s = queues_[kBrief].settings.transaction_timeout_s = 2;
    queues_[kPlain].ready = true;
    queues_[kDead].settings.messages_max = one_in(10) ? 3 : 0;
    world_.after(500 * kMs, [this] { act(); });
}

bool QueueApps::idle() const {
    return requests_.last_answer() + kSecond < world_.now() &&
           std::all_of(queues_.begin(), queues_.end(), [](const Queue& one) { return one.idle; });
}

void QueueApps::act() {
    ready_ = std::all_of(queues_.begin(), queues_.end(), [](const Queue& q) { return q.ready; });
    world_.after(ready_ && !finishing_ ? world_.delay(0, 120 * kMs) : 250 * kMs, [this] { act(); });
    for (Queue& queue : queues_) {
        if (finishing_ || !queue.ready) {
            look(queue);
        }
    }
    if (finishing_ || fleet_.rests()) {
        return;
    }
    const std::uint64_t draw = random_.below(20);
    if (draw < 9) {
        receive(queues_[ready_ ? any_before(one_in(3) ? kBrief : kRoles) : kPlain]);
    } else if (!ready_ || draw < 13) {
        send(ready_ ? any_before(one_in(3) ? kKeeping : kDead) : kPlain);
    } else if (draw < 15) {
        publish();
    } else if (draw == 15) {
        transact(queues_[any_before(kPlain)]);
    } else if (draw == 16) {
        check_back(queues_[any_before(kPlain)]);
    } else {
        administer();
    }
}

void QueueApps::look(Queue& queue) {
    requests_.look(queue.name,
                   [this, &queue](const std::vector<mq::View>& views) { on_views(queue, views); });
}

void QueueApps::on_views(Queue& queue, const std::vector<mq::View>& views) {
    mq::Counts sum;
    bool busy = false;
    bool limited = false;
    std::size_t defined = 0;
    for (const mq::View& view : views) {
        busy |= view.fault != mq::Fault::kNone && view.fault != mq::Fault::kNotFound;
        for (const mq::QueueView& part : view.queues) {
            sum += part.counts;
            busy |= !part.jobs.empty() && part.jobs.back().active();
            limited |= part.settings.messages_max != 0;
            defined += part.revision.number != 0 ? 1 : 0;
        }
    }
    if (sum.sent + sum.rewound != sum.messages + sum.acknowledged + sum.expired +
                                      sum.dead_lettered + sum.redriven + sum.purged) {
        world_.fail("queue counts: those of " + queue.name + " do not add up");
    }
    queue.ready |= defined == views.size();
    queue.idle = finishing_ && !busy && sum.messages + sum.transactions == 0;
    if (!finishing_) {
        if (!queue.ready && defined == 0 && (!busy || one_in(10))) {
            define(queue, 0);
        }
        return;
    }
    // A dead letter that finds no room waits for half a minute.
    if (limited && &queue == &queues_[kDead]) {
        queue.settings.messages_max = 0;
        define(queue, Op::kNever);
    }
    if (sum.ready() != 0) {
        receive(queue);
    }
    if (sum.transactions != 0) {
        check_back(queue);
    }
}

// --- producers ---------------------------------------------------------------------------------

std::vector<std::string> QueueApps::maybe_tag() {
    if (!ready_ || finishing_ || !one_in(3)) {
        return {};
    }
    return {one_of(random_, {"red", "blue"})};
}

std::vector<QueueOperation> QueueApps::messages(Kind kind, const std::string& queue) {
    std::vector<Op> all(one_in(2) ? 1 : random_.between(2, 4), Op{.kind = kind, .queue = queue});
    for (Op& op : all) {
        op.id = fleet_.next_id++;
        op.key = one_of(random_, {"", "a", "b", "c"});
        op.seconds = one_in(10) ? 1 : 0;
        op.tags = one_in(6) ? std::vector<std::string>{"red", "blue"} : maybe_tag();
    }
    return all;
}

void QueueApps::repeat_later(const QueueRequest& request) {
    world_.after(world_.delay(0, 4 * kSecond), [this, request] {
        if (!finishing_) {
            requests_.ask(request);
        }
    });
}

// What is deleted forgets its deduplication ids.
void QueueApps::send(Role role) {
    const QueueRequest request{messages(Kind::kSend, queues_[role].name),
                               role != kScratch && one_in(3)};
    requests_.ask(request);
    if (request.deduplicate) {
        repeat_later(request);
    }
}

void QueueApps::publish() {
    const std::string& topic = one_in(4) ? scratch_topic_ : topic_;
    if (!revisions_.contains(topic)) {
        define_topic(topic);
    }
    QueueRequest request{messages(Kind::kPublish, topic), topic == topic_ && one_in(3)};
    for (Op& op : request.operations) {
        op.route = one_of(random_, {"eu", "eu.fr", "eu.fr.paris", "us.paris"});
    }
    requests_.ask(request);
    if (request.deduplicate) {
        repeat_later(request);
    }
}

void QueueApps::transact(const Queue& queue) {
    QueueRequest request{messages(Kind::kPrepare, queue.name), one_in(4)};
    for (Op& op : request.operations) {
        op.transaction = "t" + std::to_string(fleet_.next_id);
    }
    requests_.ask(request);
    if (one_in(2)) {
        repeat_later(request);
    }
    // It stays silent, decides, or decides twice and perhaps differently.
    for (std::uint64_t times = random_.below(3); times > 0; --times) {
        world_.after(world_.delay(0, kSecond), [this, op = request.operations[0]] { decide(op); });
    }
}

void QueueApps::decide(const Op& transaction) {
    requests_.ask({{Op{.kind = one_in(3) ? Kind::kRollBack : Kind::kCommit,
                       .queue = transaction.queue,
                       .transaction = transaction.transaction}}});
}

void QueueApps::check_back(const Queue& queue) {
    QueueRequest request{{Op{.kind = Kind::kCheckBack, .queue = queue.name}}};
    request.wait_ms = finishing_ ? 0 : random_.below(1'000);
    requests_.ask(std::move(request), [this](const std::vector<Op>& asked) {
        for (const Op& transaction : asked) {
            if (finishing_ || !one_in(4)) {
                decide(transaction);
            }
        }
    });
}

// --- consumers ---------------------------------------------------------------------------------

void QueueApps::receive(Queue& queue) {
    QueueRequest request{{Op{.kind = Kind::kReceive,
                             .queue = queue.name,
                             .seconds = random_.between(1, 2),
                             .runs = finishing_ || one_in(2),
                             .consumer = one_of(random_, {"ann", "bob"}),
                             .tags = maybe_tag()}}};
    request.max = static_cast<std::uint32_t>(finishing_ ? 64 : random_.between(1, 8));
    request.wait_ms = !finishing_ && one_in(4) ? random_.below(1'500) : 0;
    requests_.ask(std::move(request), [this, &queue](const std::vector<Op>& held) {
        if (held.empty()) {
            return;
        }
        queue.received.insert(queue.received.end(), held.begin(), held.end());
        const TimeUs work = finishing_ ? 0 : world_.delay(0, one_in(6) ? 4 * kSecond : 200 * kMs);
        world_.after(work, [this, &queue, held] { settle(queue, held); });
    });
}

QueueOperation QueueApps::receipt_for(const Queue& queue, const Op& held, bool acknowledges) {
    Op op{.kind = ready_ && one_in(4) ? Kind::kAcknowledgeLate : Kind::kAcknowledge,
          .queue = queue.name,
          .set = held.set,
          .n = held.n,
          .lease = held.lease};
    // The delays of further retries would outlast the run.
    if (acknowledges || held.count > 2 || one_in(2)) {
        return op;
    }
    op.kind = one_of(random_, {Kind::kExtend, Kind::kRelease, Kind::kRetry, Kind::kReject});
    if (op.kind == Kind::kRetry) {
        const auto& schedule = queue.settings.retry_s;
        op.seconds = schedule.empty() ? held.count : schedule.at(held.count - 1);
    } else if (op.kind != Kind::kReject) {
        op.seconds = random_.below(3);
    }
    return op;
}

void QueueApps::settle(const Queue& queue, std::vector<Op> held) {
    const bool forwards = ready_ && !finishing_ && one_in(4);
    if (!finishing_ && one_in(8)) {
        held.resize(random_.below(held.size()));  // the consumer dies with the rest
    }
    const std::vector<Op>& old = (one_in(4) ? queues_[any_before(kRoles)] : queue).received;
    if (!finishing_ && !old.empty() && one_in(3)) {
        const std::size_t back = random_.below(std::min<std::size_t>(old.size(), 16));
        const Op& stale = old[old.size() - 1 - back];
        if (!forwards || held.empty() || stale.set == held.front().set) {
            held.push_back(stale);
        }
    }
    QueueRequest request{{}, one_in(3)};
    for (const Op& one : held) {
        request.operations.push_back(receipt_for(queue, one, forwards || finishing_ || !ready_));
        if (request.operations.back().kind == Kind::kExtend) {
            world_.after(world_.delay(0, 3 * kSecond),
                         [this, &queue, one] { settle(queue, {one}); });
        }
    }
    if (forwards && !held.empty()) {
        for (Op& op : messages(Kind::kForward, {})) {
            op.queue = queues_[any_before(kDead)].name;
            request.operations.push_back(std::move(op));
        }
    }
    requests_.ask(std::move(request));
}

// --- the administrator -------------------------------------------------------------------------

void QueueApps::administer() {
    std::vector<GroupId> sets = fleet_.sets();
    sets.emplace(sets.begin());  // all
    Op op{.kind = one_of(random_, {Kind::kRedrive, Kind::kRedrive, Kind::kRedrive, Kind::kRewind,
                                   Kind::kRewind, Kind::kCancel, Kind::kDrop, Kind::kPurge,
                                   Kind::kDefine, Kind::kDefineTopic, Kind::kDelete}),
          // Seldom another, because what may have been removed is not missed.
          .queue = queues_[one_in(10) ? any_before(kRoles) : kScratch].name,
          .set = world_.any_of(sets).value(),
          .tags = maybe_tag()};
    switch (op.kind) {
        case Kind::kRedrive:
            op.queue = queues_[kDead].name;
            op.source = one_in(4) ? queues_[any_before(kKeeping)].name : "";
            break;
        case Kind::kRewind: {
            const std::vector<Op>& received = queues_[kKeeping].received;
            op.queue = queues_[kKeeping].name;
            op.consumer = one_of(random_, {"", "ann", "bob"});
            op.at_ms =
                received.empty() || one_in(8) ? 0 : received.back().at_ms - random_.below(1'500);
            break;
        }
        case Kind::kCancel:
            op.queue = queues_[one_in(4) ? kKeeping : kDead].name;
            break;
        case Kind::kDefine: {
            const Queue& queue = queues_[one_of(random_, {kWork, kOrdered, kScratch})];
            define(queue, one_in(3) ? Op::kNever : revisions_[queue.name]);
            define(queue, revisions_[queue.name]);
            return;
        }
        case Kind::kDefineTopic:
            define_topic(one_in(2) ? topic_ : scratch_topic_);
            return;
        case Kind::kDelete:
            op = one_in(2) ? Op{.kind = Kind::kDelete, .queue = queues_[kScratch].name}
                           : Op{.kind = Kind::kDeleteTopic, .queue = scratch_topic_};
            break;
        default:
            break;
    }
    QueueRequest request{{op}};
    request.rate_per_s = one_in(2) ? 10 : 0;
    requests_.ask(std::move(request));
}

void QueueApps::define(const Queue& queue, std::uint64_t expected) {
    QueueRequest request{{Op{.kind = Kind::kDefine,
                             .queue = queue.name,
                             .count = queue.settings.receive_count_max,
                             .seconds = queue.settings.retention_s,
                             .expected = expected,
                             .ordered = queue.settings.ordered,
                             .target = queue.settings.dead_letter}}};
    request.settings = queue.settings;
    request.settings.messages_max *= random_.between(1, 2);
    change(std::move(request));
}

void QueueApps::define_topic(const std::string& topic) {
    const Op head{.kind = Kind::kDefineTopic,
                  .queue = topic,
                  .expected = one_in(2) ? Op::kNever : revisions_[topic]};
    QueueRequest request{std::vector<Op>(random_.between(2, 5), head)};
    for (Op& subscription : request.operations) {
        subscription.target = queues_[any_before(kDead)].name;
        subscription.route = one_of(random_, {"", "", "eu.#", "*.fr.#", "#.paris", "*.*"});
        subscription.tags = maybe_tag();
    }
    change(std::move(request));
}

void QueueApps::change(QueueRequest request) {
    requests_.ask(std::move(request), [this](const std::vector<Op>& heard) {
        revisions_[heard.front().queue] = heard.front().revision;
    });
}

}  // namespace causeway::sim
