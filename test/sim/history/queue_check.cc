// The rules of queue_check.h about where messages come from and go to.
#include "test/sim/history/queue_check.h"

#include "test/sim/history/queue_ledger.h"

namespace causeway::sim::ledger {
namespace {

bool rejects(const Op& op) { return op.kind == Kind::kReject; }

class TrailCheck {
public:
    TrailCheck(Ledger& ledger, std::string_view queue, const Trail& trail)
        : ledger_(ledger), queue_(queue), settings_(ledger.definition(queue)), trail_(trail) {}

    void run() {
        for (const Op* offer : trail_.offers) {
            check_repeats(*offer);
        }
        for (const Op* receive : trail_.receives) {
            if (!any(trail_.offers, [&](const Op& offer) { return explains(offer, *receive); })) {
                ledger_.fail("phantom", *receive, "got what nobody had put there");
                return;
            }
            if (!selects(*receive, message())) {
                ledger_.fail("selection", *receive, "got a message without any of its tags");
            }
            check_dead_letter(*receive);
            check_purges(*receive);
            for (const Op* other : trail_.receives) {
                check_places(*other, *receive);
                if (precedes(*other, *receive)) {
                    check_again(*other, *receive);
                }
            }
        }
        if (trail_.owed) {
            check_end();
        }
    }

private:
    [[nodiscard]] const Op& message() const { return *trail_.offers.front(); }

    [[nodiscard]] bool explains(const Op& offer, const Op& receive) const {
        return !receive.before(offer) && offer.key == receive.key &&
               (offer.kind != Kind::kPrepare ||
                any(ledger_.all(Kind::kCommit, queue_, offer.transaction),
                    [&](const Op& commit) { return !receive.before(commit); }));
    }

    [[nodiscard]] bool may_be_redriven() const {
        return any(ledger_.all(Kind::kRedrive, settings_.target), [&](const Op& job) {
            return selects(job, message()) && (job.source.empty() || job.source == queue_) &&
                   any(trail_.offers, [&](const Op& offer) { return !job.before(offer); });
        });
    }

    void check_repeats(const Op& offer) {
        if (!offer.done() || offer.kind == Kind::kPrepare) {
            return;
        }
        if (offer.duplicate &&
            !any(trail_.offers, [&](const Op& op) { return !op.duplicate && !offer.before(op); })) {
            ledger_.fail("lost", offer, "is called a duplicate, and is the first");
        }
        if (!offer.duplicate && any(trail_.offers, [&](const Op& op) {
                return &op != &offer && op.done() && !op.duplicate;
            })) {
            ledger_.fail("twice", offer, "was taken as new more than once");
        }
        for (const Op* receive : trail_.receives) {
            check_places(offer, *receive);
        }
    }

    // A message gets another place only as a dead letter, and never its old one again.
    void check_places(const Op& known, const Op& receive) {
        const bool moved = known.n != 0 && place_of(known) != place_of(receive);
        const bool back = moved && known.kind == Kind::kReceive && precedes(known, receive) &&
                          any(trail_.receives, [&](const Op& op) {
                              return place_of(op) == place_of(known) && precedes(receive, op);
                          });
        if (back || (known.uid != 0 && receive.uid != 0 && known.uid != receive.uid) ||
            (moved && known.queue == receive.queue && !may_be_redriven())) {
            ledger_.fail("twice", receive, "is a second message beside " + text_of(known));
        }
    }

    void check_dead_letter(const Op& receive) {
        if (receive.queue == queue_) {
            if (settings_.count != 0 &&
                receive.count > std::min(settings_.count, receive.attempts + 1)) {
                ledger_.fail("dead letter", receive, "has more receives than allowed or on record");
            }
            return;
        }
        // Not every receive is seen, so the record of attempts must speak for them.
        const bool used_up = settings_.count != 0 && receive.attempts >= settings_.count;
        const bool rejected = any(trail_.receives, [&](const Op& op) {
            return !precedes(receive, op) && any(ledger_.receipts_of(op), rejects);
        });
        if (receive.queue != settings_.target || (!rejected && !used_up)) {
            ledger_.fail("dead letter", receive, "has no reason to be there");
        }
    }

    void check_purges(const Op& receive) {
        const auto took_it = [&](const Op& purge) {
            const auto was_there = [&](const Op& op) {
                return place_of(op) == place_of(receive) && op.before(purge);
            };
            return reaches(purge, receive) && purge.before(receive) &&
                   (any(trail_.offers, was_there) || any(trail_.receives, was_there));
        };
        if (any(ledger_.all(Kind::kPurge, receive.queue), took_it) ||
            any(ledger_.all(Kind::kDelete, receive.queue), took_it)) {
            ledger_.fail("returned", receive, "came after it was purged or deleted");
        }
    }

    void check_again(const Op& earlier, const Op& receive) {
        // Then that one is judged.
        if (any(trail_.receives, [&](const Op& op) {
                return precedes(earlier, op) && precedes(op, receive) &&
                       any(ledger_.receipts_of(op), acknowledges);
            })) {
            return;
        }
        const Ops& receipts = ledger_.receipts_of(earlier);
        if (place_of(earlier) == place_of(receive) && receive.count <= earlier.count &&
            !any(receipts, acknowledges)) {
            ledger_.fail("dead letter", receive, "was not counted");
        }
        for (const Op* ack : receipts) {
            if (ack->done() && acknowledges(*ack) &&
                !any(ledger_.all(Kind::kRewind, ack->queue), [&](const Op& job) {
                    return reaches(job, *ack) && !job.before(*ack) && !receive.before(job) &&
                           job.at_ms <= ledger_.latest_ms(*ack) && selects(job, message()) &&
                           (job.consumer.empty() || job.consumer == receive.consumer);
                })) {
                ledger_.fail("returned", receive, "came after " + text_of(*ack));
            }
        }
    }

    void check_end() {
        const Op* last = nullptr;
        for (const Op* receive : trail_.receives) {
            last = last == nullptr || precedes(*last, *receive) ? receive : last;
        }
        if (any(trail_.offers, [&](const Op& offer) {
                return ledger_.may_be_removed(queue_, offer, last != nullptr ? *last : offer);
            })) {
            return;
        }
        if (last == nullptr) {
            ledger_.fail("lost", message(), "never came out of " + std::string(queue_));
            return;
        }
        const Ops& receipts = ledger_.receipts_of(*last);
        if (!any(receipts, acknowledges) &&
            !(any(receipts, rejects) && ledger_.definition(last->queue).target.empty())) {
            ledger_.fail("lost", *last, "was not acknowledged, and never came again");
        }
        for (const Op* ack : receipts) {
            if (acknowledges(*ack)) {
                check_rewinds(*ack);
            }
        }
    }

    void check_rewinds(const Op& last_ack) {
        for (const Op* job : ledger_.all(Kind::kRewind, last_ack.queue)) {
            if (job->done() && reaches(*job, last_ack) && last_ack.before(*job) &&
                job->at_ms <= ledger_.earliest_ms(last_ack) && selects(*job, message()) &&
                !any(ledger_.all(Kind::kCancel, job->queue),
                     [&](const Op& cancel) { return !cancel.before(*job); })) {
                ledger_.fail("rewind", *job, "did not undo " + text_of(last_ack));
            }
        }
    }

    Ledger& ledger_;
    std::string_view queue_;
    const Op& settings_;
    const Trail& trail_;
};

void check_transaction(Ledger& ledger, const Op& op) {
    const Ops& prepares = ledger.all(Kind::kPrepare, op.queue, op.transaction);
    const Ops& commits = ledger.all(Kind::kCommit, op.queue, op.transaction);
    const Ops& rollbacks = ledger.all(Kind::kRollBack, op.queue, op.transaction);
    const auto earlier = [&](const Op& other) { return other.before(op); };
    const auto not_later = [&](const Op& other) { return !op.before(other); };
    const auto demand = [&](bool holds, std::string_view otherwise) {
        if (!holds) {
            ledger.fail("transaction", op, otherwise);
        }
    };
    const bool expires = ledger.definition(op.queue).seconds != 0;
    if (op.outcome == Op::Outcome::kDenied) {
        const bool may_be_off = expires || any(rollbacks, not_later);
        demand(op.kind == Kind::kCommit
                   ? may_be_off || !any(prepares, earlier)
                   : any(commits, not_later) || (op.kind == Kind::kPrepare && may_be_off),
               "had nothing in its way");
    }
    if (!op.done() || op.kind == Kind::kRollBack) {
        return;
    }
    demand(any(prepares, not_later), "was never prepared");
    if (op.kind == Kind::kCommit) {
        demand(!any(rollbacks, [](const Op& other) { return other.done(); }),
               "was rolled back too");
        return;
    }
    demand(!any(commits, earlier) && !any(rollbacks, earlier), "was decided before");
    demand(expires || !commits.empty() || !rollbacks.empty(), "was never decided");
    const auto trail = ledger.trails().find({op.queue, op.id});
    demand(trail == ledger.trails().end() || trail->second.receives.empty() ||
               !any(rollbacks, [](const Op& other) { return other.done(); }),
           "was rolled back, and received");
}

void check_forward(Ledger& ledger, const Op& forward) {
    const std::vector<Op>& history = ledger.history();
    for (const Op* op = &forward; op != history.data() && op[-1].request == forward.request;) {
        --op;
        if (op->done() != forward.done()) {
            ledger.fail(forward.done() ? "phantom" : "lost", forward,
                        "did not share the fate of " + text_of(*op));
        }
    }
}

void check_definition(Ledger& ledger, const Op& define) {
    for (const Op* other : ledger.all(define.kind, define.queue)) {
        const bool between = define.expected != 0 && define.expected < other->revision &&
                             other->revision < define.revision;
        if (between || (other->before(define) && other->revision >= define.revision)) {
            ledger.fail("definition", define, "took no notice of " + text_of(*other));
        }
    }
}

// The parent may get a new part of the queue, as any set may.
void follow_move(Op& op, const QueueMove& move) {
    if (op.lease != 0) {
        op.set = op.lease < move.lease ? move.child : op.set;
        return;
    }
    if (op.call_us > move.return_us) {
        return;
    }
    const bool before = op.outcome != Op::Outcome::kUnknown && op.return_us < move.call_us;
    if (before || op.kind == Kind::kSend || op.kind == Kind::kDelete) {
        op.set = move.child;
        return;
    }
    // Nobody knows which of the two parts it has met.
    op.set = op.n = 0;
    if (op.done() && op.kind >= Kind::kRedrive && op.kind <= Kind::kPurge) {
        op.outcome = Op::Outcome::kUnknown;
    }
}

}  // namespace
}  // namespace causeway::sim::ledger

namespace causeway::sim {

void follow_moves(std::vector<QueueOperation>& history, const std::vector<QueueMove>& moves) {
    for (QueueOperation& op : history) {
        op.first_set = op.first_set != 0 ? op.first_set : op.set;
    }
    for (const QueueMove& move : moves) {
        for (QueueOperation& op : history) {
            if (op.set == move.parent && op.queue == move.queue) {
                ledger::follow_move(op, move);
            }
        }
    }
    for (auto move = moves.rbegin(); move != moves.rend(); ++move) {
        for (QueueOperation& op : history) {
            if (op.queue == move->queue &&
                move->child == (op.earlier_sets.empty() ? op.set : op.earlier_sets.back())) {
                op.earlier_sets.push_back(move->parent);
            }
        }
    }
}

std::vector<std::string> check_queues(std::vector<QueueOperation> history) {
    using ledger::Kind;
    ledger::Ledger all(std::move(history));
    for (const QueueOperation& op : all.history()) {
        if (!op.transaction.empty()) {
            ledger::check_transaction(all, op);
        } else if (op.kind == Kind::kForward) {
            ledger::check_forward(all, op);
        } else if (op.done() && (op.kind == Kind::kDefine || op.kind == Kind::kDefineTopic)) {
            ledger::check_definition(all, op);
        }
    }
    ledger::check_leases(all);
    for (const auto& [name, trail] : all.trails()) {
        ledger::TrailCheck(all, name.first, trail).run();
    }
    return std::move(all.violations);
}

std::string text_of(const QueueOperation& operation) {
    std::string text(kQueueKindNames.at(static_cast<std::size_t>(operation.kind)));
    const auto word = [&text](std::string_view name, std::string_view value) {
        if (!value.empty() && value != "0") {
            text.append(name).append(value);
        }
    };
    word(" ", operation.queue);
    word(" request ", std::to_string(operation.request));
    word(" id ", std::to_string(operation.id));
    word(" set ", std::to_string(operation.set));
    word(" n ", std::to_string(operation.n));
    word(" lease ", std::to_string(operation.lease));
    word(" count ", std::to_string(operation.count));
    word(" at_ms ", std::to_string(operation.at_ms));
    word(" seconds ", std::to_string(operation.seconds));
    word(" key ", operation.key);
    word(" consumer ", operation.consumer);
    word(" transaction ", operation.transaction);
    word(" ", kQueueOutcomeNames.at(static_cast<std::size_t>(operation.outcome)));
    return text;
}

}  // namespace causeway::sim
