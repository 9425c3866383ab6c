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

// One step gives hints to at most this many sessions and subscriptions.
constexpr std::uint64_t kHintSlice = 1'024;
// The prefix's owner sends at most this many of its refused publishes to another set.
constexpr std::size_t kSentRefusalsMax = 8'192;

std::string set_text(GroupId set) { return "set " + std::to_string(set.value()); }

}  // namespace

bool Spreading::load() {
    std::string bytes;
    if (context_.kv.get(key_of(Table::kSpread), bytes) && !flat::read_exactly(bytes, row_)) {
        return false;
    }
    update_derived_fields();
    return true;
}

void Spreading::store() {
    std::string bytes;
    flat::write(row_, bytes);
    context_.kv.put(key_of(Table::kSpread), bytes);
    update_derived_fields();
}

void Spreading::update_derived_fields() {
    for (std::size_t place = 0; place < row_.prefixes.size(); ++place) {
        row_.listed.add(row_.prefixes[place]);
        if (place < row_.done) {
            row_.spread.add(row_.prefixes[place]);
        }
    }
    const bool is_due = row_.phase == SpreadPhase::kReady &&
                        context_.layout.owns(pending_prefix()) && !first_unready_set();
    row_.turn = row_.phase == SpreadPhase::kClosing ? SpreadTurn::kClosing
                : is_due                            ? SpreadTurn::kDue
                                                    : SpreadTurn::kNone;
}

ResultCode Spreading::apply(const SpreadOrder& command) {
    if (context_.below_level_21()) {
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
        send_notice(set, notice);
    }
    add_prefix(std::string(command.prefix));
    return ResultCode::kOk;
}

void Spreading::add_prefix(std::string prefix) {
    row_.prefixes.push_back(std::move(prefix));
    store();
}

// After a recovery a notice may be a repeat, or be for a prefix that this set lacks.
void Spreading::receive_notice(GroupId from, std::string_view bytes) {
    SpreadNotice notice;
    if (!decode(bytes, notice)) {
        return;
    }
    switch (notice.kind) {
        case SpreadNotice::Kind::kListed:
            if (notice.place == row_.prefixes.size() && notice.place < kSpreadPrefixesMax) {
                add_prefix(std::move(notice.prefix));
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
    if (send_hints(kHintSlice)) {
        row_.phase = SpreadPhase::kConfirm;
        for (const GroupId set : context_.layout.others()) {
            row_.awaited.push_back({set, uses_.peers.signal(set, PeerItemKind::kMark)});
        }
    }
    store();
}

bool Spreading::send_hints(std::uint64_t count) {
    SessionParts& sessions = uses_.sessions;
    auto next = sessions.table.all().upper_bound(row_.cursor);
    for (std::uint64_t done = 0; next != sessions.table.all().end() && done < count; ++next) {
        row_.cursor = next->first;
        const Session& session = *next->second;
        done += 1 + session.subscriptions.size();
        for (const Subscription& held : session.subscriptions) {
            if (sessions.hints.needs_hint(held.filter) && !context_.is_ghost(session.client_id)) {
                sessions.hints.add(held.filter, held.qos);
            }
        }
    }
    return next == sessions.table.all().end();
}

// --- the switch ----------------------------------------------------------------------------------

GroupId Spreading::first_lagging_set() const {
    for (const auto& [set, n] : row_.awaited) {
        if (!uses_.peers.acknowledged(set, n)) {
            return set;
        }
    }
    return {};
}

GroupId Spreading::first_unready_set() const {
    for (const GroupId set : context_.layout.others()) {
        const auto told = std::ranges::find(row_.ready, set, &SpreadRow::SetNumber::set);
        if (told == row_.ready.end() || told->n <= row_.done) {
            return set;
        }
    }
    return {};
}

// A set is not ready while one of its sinks waits, or two sets could come to wait for each other.
void Spreading::advance_phase() {
    if (row_.phase == SpreadPhase::kConfirm && !first_lagging_set() && !is_splitting() &&
        Outboxes(uses_.queues).first_awaiting_sink().empty()) {
        if (!context_.layout.owns(pending_prefix())) {
            std::string notice;
            encode(SpreadNotice{SpreadNotice::Kind::kReady, row_.done}, notice);
            send_notice(context_.layout.owner(pending_prefix()), notice);
        }
        row_.phase = SpreadPhase::kReady;
        row_.awaited.clear();
        store();
    }
    // Closing waits until no record waits for its stream, as that would reach its partition later.
    if (std::exchange(closes_, false) && uses_.stream_service.totals().waiting == 0) {
        begin_closing();
    }
    if (row_.phase == SpreadPhase::kClosing &&
        (!first_lagging_set() || CAUSEWAY_BUG(kSpreadUndrained))) {
        spread_prefix();
    }
}

void Spreading::begin_closing() {
    row_.phase = SpreadPhase::kClosing;
    send_to_all_sets(
        {SpreadNotice::Kind::kClosing, row_.done, {}, uses_.refusals.newest(kSentRefusalsMax)});
    store();
}

void Spreading::hand_over_refusals(const Publish& publish, GroupId set) {
    if (set && !context_.below_level_21()) {
        send_refusals(set, uses_.refusals.overtaken_by(publish, kSentRefusalsMax));
    }
}

void Spreading::hand_over_newest_refusals(GroupId set) {
    if (!context_.below_level_21()) {
        send_refusals(set, uses_.refusals.newest(kSentRefusalsMax));
    }
}

void Spreading::send_refusals(GroupId set, std::vector<RefusalMark> marks) {
    if (!marks.empty() && uses_.peers.has_room_for_control(set)) {
        std::string bytes;
        encode(SpreadNotice{SpreadNotice::Kind::kClosing, row_.done, {}, std::move(marks)}, bytes);
        send_notice(set, bytes);
    }
}

void Spreading::cancel_closing() {
    if (row_.phase == SpreadPhase::kClosing) {
        row_.phase = SpreadPhase::kReady;
        row_.awaited.clear();
        store();
    }
}

void Spreading::spread_prefix() {
    Outboxes outboxes(uses_.queues);
    send_to_all_sets(
        {SpreadNotice::Kind::kSpread, row_.done, {}, {}, outboxes.sinks_with_backlog()});
    outboxes.make_sets_await(context_.layout.others());
    for (const StreamId stream : uses_.streams.leap()) {
        context_.out->stream(stream).spread = pending_prefix();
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

void Spreading::send_to_all_sets(const SpreadNotice& notice) {
    std::string bytes;
    encode(notice, bytes);
    row_.awaited.clear();
    for (const GroupId set : context_.layout.others()) {
        row_.awaited.push_back({set, send_notice(set, bytes)});
    }
}

std::uint64_t Spreading::send_notice(GroupId set, std::string_view notice) {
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
    if (const GroupId set = first_lagging_set()) {
        return set_text(set) + " to take what it was sent";
    }
    if (row_.phase == SpreadPhase::kConfirm) {
        return "another set to end its deliveries to the sink " +
               std::string(Outboxes(uses_.queues).first_awaiting_sink());
    }
    if (!context_.layout.owns(pending_prefix())) {
        return {};
    }
    const GroupId set = first_unready_set();
    return set ? set_text(set) + " to get ready" : "a moment in which its ways are empty";
}

SpreadView Spreading::view() const {
    return {row_.prefixes, row_.done, row_.is_pending() ? waits_for() : "",
            uses_.sessions.hints.view()};
}

void Spreading::catch_up(std::vector<std::string> listed, std::uint64_t done) {
    row_ = {std::move(listed), done};
    update_derived_fields();
    send_hints(UINT64_MAX);
    row_.cursor = 0;
    store();
}

}  // namespace causeway::state
