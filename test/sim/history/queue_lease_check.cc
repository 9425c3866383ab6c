// The rules of queue_check.h about who may hold a message when.
#include "test/sim/history/queue_check.h"
#include "test/sim/history/queue_ledger.h"

namespace causeway::sim::ledger {
namespace {

std::uint64_t end_ms(const Op& receive) { return receive.at_ms + receive.seconds * 1000; }

// The earliest time at which `next` may follow the lease. A delay holds back only the same message.
std::uint64_t free_ms(const Ledger& ledger, const Op& receive, const Op& next) {
    const Ops& receipts = ledger.receipts_of(receive);
    std::uint64_t free =
        any(receipts, [](const Op& op) { return op.done(); }) ? Op::kNever : end_ms(receive);
    for (const Op* receipt : receipts) {
        const bool late = next.before(*receipt);
        if (receipt->kind == Kind::kAcknowledgeLate && receive.n != next.n) {
            free = std::min(free, end_ms(receive));
        }
        const bool replaced = any(receipts, [&](const Op& op) {
            return op.done() && op.kind != Kind::kAcknowledgeLate && receipt->before(op);
        });
        if (!late && !replaced) {
            const bool waits = receipt->kind == Kind::kExtend || receive.n == next.n;
            free = std::min(free,
                            ledger.earliest_ms(*receipt) + (waits ? receipt->seconds * 1000 : 0));
        }
    }
    return free;
}

void check_accepted(Ledger& ledger, const Op& receipt, const Op& receive) {
    if (any(ledger.trail_of(receive).receives,
            [&](const Op& op) { return precedes(receive, op) && op.before(receipt); })) {
        ledger.fail("receipt", receipt, "counted after the message was received again");
    }
    const Ops& others = ledger.receipts_of(receive);
    const bool late = receipt.kind == Kind::kAcknowledgeLate;
    if (any(others, [&](const Op& op) {
            const bool ends = late ? acknowledges(op) : op.kind != Kind::kExtend;
            const bool both = acknowledges(op) && acknowledges(receipt);
            return &op != &receipt && op.done() && ends && (both || op.before(receipt));
        })) {
        ledger.fail("receipt", receipt, "counted though it was used up");
    }
    if (!late && ledger.earliest_ms(receipt) >= end_ms(receive) &&
        !any(others, [&](const Op& op) { return &op != &receipt && op.kind == Kind::kExtend; })) {
        ledger.fail("receipt", receipt, "counted after its lease");
    }
}

void check_receipt(Ledger& ledger, const Op& receipt) {
    const Op* receive = ledger.receive_of(receipt);
    if (receive == nullptr) {
        if (receipt.done()) {
            ledger.fail("receipt", receipt, "counted though this queue never gave it");
        }
    } else if (receipt.done()) {
        check_accepted(ledger, receipt, *receive);
    } else if (receipt.outcome == Op::Outcome::kDenied &&
               ledger.latest_ms(receipt) < end_ms(*receive) &&
               !any(ledger.receipts_of(*receive),
                    [&](const Op& op) { return !receipt.before(op); }) &&
               !any(ledger.trail_of(*receive).offers, [&](const Op& offer) {
                   return ledger.may_be_removed(receipt.queue, offer, *receive);
               })) {
        ledger.fail("receipt", receipt, "did not count during its lease");
    }
}

void check_waiting(Ledger& ledger, const Op& receive) {
    const Trail& trail = ledger.trail_of(receive);
    if (!trail.offers.empty() &&
        receive.at_ms < receive.sent_ms + trail.offers.front()->seconds * 1000) {
        ledger.fail("early", receive, "came before its delay was over");
    }
    for (const Op* earlier : trail.receives) {
        if (place_of(*earlier) == place_of(receive) && precedes(*earlier, receive) &&
            receive.at_ms < free_ms(ledger, *earlier, receive)) {
            ledger.fail("early", receive, "came too soon after " + text_of(*earlier));
        }
    }
}

// Of one key, and `first` was leased first.
void check_receives(Ledger& ledger, const Op& first, const Op& second) {
    if (first.request == second.request) {
        if (!first.runs || first.n > second.n || &first > &second) {
            ledger.fail("order", second, "came together with " + text_of(first));
        }
        return;
    }
    const bool passes = second.runs && second.n < first.n;  // the rest of its run
    if (!passes && second.at_ms < free_ms(ledger, first, second) &&
        !any(
            ledger.trail_of(first).offers,
            [&](const Op& offer) { return ledger.may_be_removed(first.queue, offer, first); })) {
        ledger.fail("order", second, "came while its key was held by " + text_of(first));
    }
    // It may come again if it was in the same run, or by a rewind.
    if (second.n < first.n && !any(
                                  ledger.trail_of(second).receives,
                                  [&](const Op& op) {
                                      return op.request == first.request ||
                                             (precedes(op, first) &&
                                              any(ledger.receipts_of(op), acknowledges));
                                  })) {
        ledger.fail("order", second, "was overtaken by " + text_of(first));
    }
}

void check_key(Ledger& ledger, const Op& a, const Op& b) {
    if (a.set != b.set) {
        ledger.fail("order", b, "is in another set than " + text_of(a));
    } else if (a.kind == Kind::kReceive) {
        if (a.n != b.n && precedes(a, b)) {
            check_receives(ledger, a, b);
        }
    } else if (!b.duplicate && a.n >= b.n && (a.request == b.request ? &a < &b : a.before(b))) {
        ledger.fail("order", b, "was not put behind " + text_of(a));
    }
}

}  // namespace

void check_leases(Ledger& ledger) {
    std::map<std::tuple<Kind, std::string_view, std::string_view>, Ops> keys;
    for (const Op& op : ledger.history()) {
        if (settles(op)) {
            check_receipt(ledger, op);
        } else if (op.done() && op.kind == Kind::kReceive) {
            check_waiting(ledger, op);
        }
        if (op.done() && (op.kind == Kind::kReceive || op.kind == Kind::kSend) && !op.key.empty() &&
            ledger.definition(op.queue).ordered) {
            keys[{op.kind, op.queue, op.key}].push_back(&op);
        }
    }
    for (const auto& [key, line] : keys) {
        for (const Op* a : line) {
            for (const Op* b : line) {
                check_key(ledger, *a, *b);
            }
        }
    }
}

}  // namespace causeway::sim::ledger
