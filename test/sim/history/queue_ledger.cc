#include "test/sim/history/queue_ledger.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "test/sim/history/queue_check.h"

namespace causeway::sim::ledger {
namespace {

constexpr std::size_t kViolationsOfRuleMax = 3;

// Every word of both ends with a dot.
bool binds(std::string_view pattern, std::string_view route) {
    const auto first = [](std::string_view words) { return words.substr(0, words.find('.')); };
    const auto rest = [](std::string_view words) { return words.substr(words.find('.') + 1); };
    if (first(pattern) == "#") {
        return binds(rest(pattern), route) || (!route.empty() && binds(pattern, rest(route)));
    }
    if (pattern.empty() || route.empty()) {
        return pattern == route;
    }
    return (first(pattern) == "*" || first(pattern) == first(route)) &&
           binds(rest(pattern), rest(route));
}

std::string_view origin_of(const Op& receive) {
    return receive.source.empty() ? receive.queue : receive.source;
}

}  // namespace

bool selects(const Op& filter, const Op& message) {
    return filter.tags.empty() ||
           std::find_first_of(filter.tags.begin(), filter.tags.end(), message.tags.begin(),
                              message.tags.end()) != filter.tags.end();
}

Ledger::Ledger(std::vector<Op> history) : history_(std::move(history)) {
    for (const Op& op : history_) {
        if (!op.possible()) {
            continue;
        }
        by_kind_[{op.kind, op.queue, op.transaction}].push_back(&op);
        by_request_[op.request].push_back(&op);
        if (op.kind <= Kind::kPrepare) {
            offers_[op.id].push_back(&op);
        } else if (op.kind == Kind::kReceive && op.done()) {
            note_receive(op);
        }
    }
    close_readings();
    resolve_forwards();
    for (const Op& op : history_) {
        if (op.possible() && op.kind <= Kind::kPrepare) {
            note_offer(op);
        } else if (op.possible() && settles(op)) {
            leases_[{op.queue, op.set, op.n, op.lease}].receipts.push_back(&op);
        }
    }
}

void Ledger::note_receive(const Op& receive) {
    const auto lower = [](auto& map, std::uint64_t key, std::uint64_t value) {
        std::uint64_t& known = map.try_emplace(key, value).first->second;
        known = std::min(known, value);
    };
    Lease& lease = leases_[{receive.queue, receive.set, receive.n, receive.lease}];
    if (std::exchange(lease.receive, &receive) != nullptr) {
        fail("receipt", receive, "has the receipt of another receive");
    }
    Trail& trail = trails_[{origin_of(receive), receive.id}];
    trail.receives.push_back(&receive);
    trail.owed = true;
    lower(seen_us_, receive.id, receive.return_us);
    lower(readings_[receive.set].at_most_until, receive.call_us, receive.at_ms);
    readings_[receive.set].at_least_from[receive.return_us] = receive.at_ms;
}

// The clock of a set never falls.
void Ledger::close_readings() {
    for (auto& [set, readings] : readings_) {
        std::uint64_t bound = 0;
        for (auto& [us, ms] : readings.at_least_from) {
            ms = bound = std::max(bound, ms);
        }
        bound = Op::kNever;
        for (auto at = readings.at_most_until.rbegin(); at != readings.at_most_until.rend(); ++at) {
            at->second = bound = std::min(bound, at->second);
        }
    }
}

// What became of its sends tells what became of an acknowledgement that was not answered.
void Ledger::resolve_forwards() {
    for (Op& op : history_) {
        if (op.outcome != Op::Outcome::kUnknown) {
            continue;
        }
        for (const Op* send : request_of(op)) {
            if (send->kind != Kind::kForward) {
                continue;
            }
            if (const auto seen = seen_us_.find(send->id); seen != seen_us_.end()) {
                op.outcome = Op::Outcome::kDone;
                op.return_us = seen->second;
                break;
            }
            if (!may_be_removed(send->queue, *send, *send)) {
                op.outcome = Op::Outcome::kRefused;
            }
        }
    }
}

void Ledger::note_offer(const Op& offer) {
    if (offer.kind == Kind::kPublish) {
        note_publish(offer);
        return;
    }
    Trail& trail = trails_[{offer.queue, offer.id}];
    trail.offers.push_back(&offer);
    if (offer.kind != Kind::kPrepare) {
        trail.owed |= offer.done();
        return;
    }
    trail.owed |= any(all(Kind::kCommit, offer.queue, offer.transaction),
                      [](const Op& commit) { return commit.done(); }) ||
                  any(request_of(offer), [&](const Op& op) { return seen_us_.contains(op.id); });
}

// A queue may get it if some definition that can have been in force says so, and must if all do.
void Ledger::note_publish(const Op& publish) {
    const Ops& tries = offers_[publish.id];
    const Ops& subscriptions = all(Kind::kDefineTopic, publish.queue);
    std::set<std::uint64_t> definitions;
    std::map<std::string_view, std::set<std::uint64_t>> wanted_by;
    for (const Op* one : subscriptions) {
        const bool in_force = any(tries, [&](const Op& attempt) {
            const auto replaces = [&](const Op& op) {
                return one->before(op) && op.before(attempt);
            };
            return !attempt.duplicate && !attempt.before(*one) && !any(subscriptions, replaces) &&
                   !any(all(Kind::kDeleteTopic, publish.queue), replaces);
        });
        if (!in_force) {
            continue;
        }
        definitions.insert(one->request);
        if (selects(*one, publish) &&
            (one->route.empty() || binds(one->route + '.', publish.route + '.'))) {
            wanted_by[one->target].insert(one->request);
        }
    }
    if (publish.done() && definitions.empty()) {
        fail("phantom", publish, "was taken by a topic that did not exist");
    }
    for (const auto& [queue, by] : wanted_by) {
        Trail& trail = trails_[{queue, publish.id}];
        trail.offers.push_back(&publish);
        trail.owed |= by == definitions && (publish.done() || seen_us_.contains(publish.id));
    }
}

const Trail& Ledger::trail_of(const Op& receive) const {
    return trails_.at({origin_of(receive), receive.id});
}

const Op& Ledger::definition(std::string_view queue) const {
    const Ops& defines = all(Kind::kDefine, queue);
    return defines.empty() ? undefined_ : *defines.front();
}

const Op* Ledger::receive_of(const Op& receipt) const {
    const auto found = leases_.find({receipt.queue, receipt.set, receipt.n, receipt.lease});
    return found == leases_.end() ? nullptr : found->second.receive;
}

const Ops& Ledger::all(Kind kind, std::string_view queue, std::string_view transaction) const {
    const auto found = by_kind_.find({kind, queue, transaction});
    return found == by_kind_.end() ? none_ : found->second;
}

const Ops& Ledger::receipts_of(const Op& receive) const {
    return leases_.at({receive.queue, receive.set, receive.n, receive.lease}).receipts;
}

const Ops& Ledger::request_of(const Op& op) const { return by_request_.at(op.request); }

std::uint64_t Ledger::earliest_ms(const Op& op) const {
    const auto& bounds = readings_.at(op.set).at_least_from;
    const auto next = bounds.lower_bound(op.call_us);
    return next == bounds.begin() ? 0 : std::prev(next)->second;
}

std::uint64_t Ledger::latest_ms(const Op& op) const {
    const auto& bounds = readings_.at(op.set).at_most_until;
    const auto next = bounds.upper_bound(op.return_us);
    return next == bounds.end() || op.outcome == Op::Outcome::kUnknown ? Op::kNever : next->second;
}

// A delete reaches the sets beside the home at any later time, and a drop takes its time.
bool Ledger::may_be_removed(std::string_view queue, const Op& offer, const Op& seen) const {
    // It became a dead letter in some set that has held both parts.
    const auto held_it = [&](std::uint64_t set) {
        return set == seen.set || std::ranges::count(seen.earlier_sets, set) != 0;
    };
    const auto meets = [&](const Op& op) {
        return reaches(op, seen) ||
               (op.queue != seen.queue &&
                (held_it(op.set) || std::ranges::any_of(op.earlier_sets, held_it)));
    };
    const auto in = [&](std::string_view name) {
        return definition(name).seconds != 0 ||
               any(all(Kind::kPurge, name),
                   [&](const Op& op) { return meets(op) && !op.before(seen); }) ||
               any(all(Kind::kDelete, name),
                   [&](const Op& op) { return op.set != seen.set || !op.before(seen); }) ||
               any(all(Kind::kDrop, name), [&](const Op& op) {
                   return meets(op) && selects(op, offer) && !op.before(offer);
               });
    };
    return in(queue) || in(definition(queue).target);
}

void Ledger::fail(std::string_view rule, const Op& op, std::string_view what) {
    if (++broken_[rule] <= kViolationsOfRuleMax) {
        violations.push_back(std::string(rule) + ": [" + text_of(op) + "] " + std::string(what));
    }
}

}  // namespace causeway::sim::ledger
