#include "core/state/spreading.h"

#include <algorithm>
#include <utility>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/seeded_bug.h"
#include "core/state/table/outboxes.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Sessions and subscriptions in one step.
constexpr std::uint64_t kHintSlice = 1'024;
// The homes remember so many of the owner's refusals.
constexpr std::size_t kHandedRefusalsMax = 8'192;

std::string set_text(GroupId set) { return "set " + std::to_string(set.value()); }

}  // namespace

bool Spreading::load() {
    std::string bytes;
    if (context_.kv.get(key_of(Table::kSpread), bytes) && !flat::read_exactly(bytes, row_)) {
        return false;
    }
    derive();
    return true;
}

void Spreading::store() {
    std::string bytes;
    flat::write(row_, bytes);
    context_.kv.put(key_of(Table::kSpread), bytes);
    derive();
}

void Spreading::derive() {
    for (std::size_t place = 0; place < row_.prefixes.size(); ++place) {
        row_.listed.add(row_.prefixes[place]);
        if (place < row_.done) {
            row_.spread.add(row_.prefixes[place]);
        }
    }
    const bool is_due =
        row_.phase == SpreadPhase::kReady && context_.layout.owns(pending()) && !first_unready();
    row_.turn = row_.phase == SpreadPhase::kClosing ? SpreadTurn::kClosing
                : is_due                            ? SpreadTurn::kDue
                                                    : SpreadTurn::kNone;
}

ResultCode Spreading::perform(const SpreadOrder& command) {
    if (!context_.since(kLevelOfSpreading)) {
        return ResultCode::kInvalid;
    }
    if (command.action == SpreadOrder::Action::kClose) {
        closes_ = row_.turn != SpreadTurn::kNone;
        return ResultCode::kOk;
    }
    if (!why_not_a_prefix(command.prefix).empty() ||
        context_.layout.owner(kSpreadListSlot) != context_.layout.self()) {
        return ResultCode::kInvalid;
    }
    if (row_.listed.covers(command.prefix)) {
        return ResultCode::kOk;
    }
    if (row_.prefixes.size() == kSpreadPrefixesMax) {
        return ResultCode::kQuotaExceeded;
    }
    std::string notice;
    encode(SpreadNotice{SpreadNotice::Kind::kListed, row_.prefixes.size(),
                        std::string(command.prefix)},
           notice);
    for (const GroupId set : context_.layout.others()) {
        tell(set, notice);
    }
    list(std::string(command.prefix));
    return ResultCode::kOk;
}

void Spreading::list(std::string prefix) {
    row_.prefixes.push_back(std::move(prefix));
    store();
}

// After a recovery a notice may be one that this set has had, or be for a prefix that it lacks.
void Spreading::take(GroupId from, std::string_view bytes) {
    SpreadNotice notice;
    if (!decode(bytes, notice)) {
        return;
    }
    switch (notice.kind) {
        case SpreadNotice::Kind::kListed:
            if (notice.place == row_.prefixes.size() && notice.place < kSpreadPrefixesMax) {
                list(std::move(notice.prefix));
            }
            break;
        case SpreadNotice::Kind::kReady:
            std::erase_if(row_.ready, [from](const auto& one) { return one.set == from; });
            row_.ready.push_back({from, notice.place + 1});
            store();
            break;
        case SpreadNotice::Kind::kClosing:
            for (const RefusalMark& mark : notice.refusals) {
                uses_.refusals.adopt(mark);
            }
            break;
        case SpreadNotice::Kind::kSpread:
            if (!CAUSEWAY_BUG(kHomeCallsSinkEarly)) {
                Outboxes(uses_.queues).await_only(notice.sinks, from);
            }
            if (row_.is_pending() && notice.place == row_.done) {
                end_prefix();
            }
            break;
    }
}

// --- hints ---------------------------------------------------------------------------------------

void Spreading::step() {
    if (!has_work()) {
        return;
    }
    if (tell_hints(kHintSlice)) {
        row_.phase = SpreadPhase::kConfirm;
        for (const GroupId set : context_.layout.others()) {
            row_.awaited.push_back({set, uses_.peers.signal(set, PeerItemKind::kMark)});
        }
    }
    store();
}

bool Spreading::tell_hints(std::uint64_t count) {
    SessionParts& sessions = uses_.sessions;
    auto next = sessions.table.all().upper_bound(row_.cursor);
    for (std::uint64_t done = 0; next != sessions.table.all().end() && done < count; ++next) {
        row_.cursor = next->first;
        const Session& session = *next->second;
        done += 1 + session.subscriptions.size();
        for (const Subscription& held : session.subscriptions) {
            if (sessions.hints.needs_one(held.filter) && !context_.is_ghost(session.client_id)) {
                sessions.hints.add(held.filter, held.qos);
            }
        }
    }
    return next == sessions.table.all().end();
}

// --- the switch ----------------------------------------------------------------------------------

GroupId Spreading::first_behind() const {
    for (const auto& [set, n] : row_.awaited) {
        if (!uses_.peers.acknowledged(set, n)) {
            return set;
        }
    }
    return {};
}

GroupId Spreading::first_unready() const {
    for (const GroupId set : context_.layout.others()) {
        const auto told = std::ranges::find(row_.ready, set, &SpreadRow::OfSet::set);
        if (told == row_.ready.end() || told->n <= row_.done) {
            return set;
        }
    }
    return {};
}

// A set is not ready while one of its sinks waits, or two sets could come to wait for each other.
void Spreading::go_on() {
    if (row_.phase == SpreadPhase::kConfirm && !first_behind() && !is_splitting() &&
        Outboxes(uses_.queues).one_that_awaits().empty()) {
        if (!context_.layout.owns(pending())) {
            std::string notice;
            encode(SpreadNotice{SpreadNotice::Kind::kReady, row_.done}, notice);
            tell(context_.layout.owner(pending()), notice);
        }
        row_.phase = SpreadPhase::kReady;
        row_.awaited.clear();
        store();
    }
    // A record that waits for its stream would go to its partition later.
    if (std::exchange(closes_, false) && uses_.stream_service.totals().waiting == 0) {
        close();
    }
    if (row_.phase == SpreadPhase::kClosing &&
        (!first_behind() || CAUSEWAY_BUG(kSpreadUndrained))) {
        spread();
    }
}

void Spreading::close() {
    row_.phase = SpreadPhase::kClosing;
    tell_all(
        {SpreadNotice::Kind::kClosing, row_.done, {}, uses_.refusals.newest(kHandedRefusalsMax)});
    store();
}

void Spreading::hand_over_refusals(const Publish& publish, GroupId set) {
    if (set && context_.since(kLevelOfFairWaits)) {
        tell_refusals(set, uses_.refusals.passed_by(publish, kHandedRefusalsMax));
    }
}

void Spreading::hand_over_newest_refusals(GroupId set) {
    if (context_.since(kLevelOfCoveredRefusals)) {
        tell_refusals(set, uses_.refusals.newest(kHandedRefusalsMax));
    }
}

void Spreading::tell_refusals(GroupId set, std::vector<RefusalMark> marks) {
    if (!marks.empty() && uses_.peers.has_room_for_control(set)) {
        std::string bytes;
        encode(SpreadNotice{SpreadNotice::Kind::kClosing, row_.done, {}, std::move(marks)}, bytes);
        tell(set, bytes);
    }
}

void Spreading::reopen() {
    if (row_.phase == SpreadPhase::kClosing) {
        row_.phase = SpreadPhase::kReady;
        row_.awaited.clear();
        store();
    }
}

void Spreading::spread() {
    Outboxes outboxes(uses_.queues);
    tell_all({SpreadNotice::Kind::kSpread, row_.done, {}, {}, outboxes.with_backlog()});
    outboxes.bequeath(context_.layout.others());
    for (const StreamId stream : uses_.streams.leap()) {
        context_.out->stream(stream).spread = pending();
    }
    end_prefix();
}

void Spreading::end_prefix() {
    ++row_.done;
    row_.phase = SpreadPhase::kTell;
    row_.cursor = 0;
    row_.awaited.clear();
    store();
}

void Spreading::tell_all(const SpreadNotice& notice) {
    std::string bytes;
    encode(notice, bytes);
    row_.awaited.clear();
    for (const GroupId set : context_.layout.others()) {
        row_.awaited.push_back({set, tell(set, bytes)});
    }
}

std::uint64_t Spreading::tell(GroupId set, std::string_view notice) {
    PeerItem item;
    item.kind = PeerItemKind::kSpread;
    item.body = notice;
    return uses_.peers.append(set, item);
}

// --- operators and recovery ----------------------------------------------------------------------

std::string Spreading::waits_for() const {
    if (is_splitting() && row_.phase < SpreadPhase::kReady) {
        return "the end of a split";
    }
    if (row_.phase == SpreadPhase::kTell) {
        return "the hints for its subscriptions";
    }
    if (const GroupId set = first_behind()) {
        return set_text(set) + " to take what it was sent";
    }
    if (row_.phase == SpreadPhase::kConfirm) {
        return "another set to end its deliveries to the sink " +
               std::string(Outboxes(uses_.queues).one_that_awaits());
    }
    if (!context_.layout.owns(pending())) {
        return {};
    }
    const GroupId set = first_unready();
    return set ? set_text(set) + " to get ready" : "a moment in which its ways are empty";
}

SpreadView Spreading::view() const {
    return {row_.prefixes, row_.done, row_.is_pending() ? waits_for() : "",
            uses_.sessions.hints.view()};
}

void Spreading::catch_up(std::vector<std::string> listed, std::uint64_t done) {
    row_ = {std::move(listed), done};
    derive();
    tell_hints(UINT64_MAX);
    row_.cursor = 0;
    store();
}

}  // namespace causeway::state
