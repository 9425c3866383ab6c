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
constexpr std::uint64_t kHintSliceItems = 1'024;
// The prefix's owner sends at most this many of its refused publishes to another set.
constexpr std::size_t kSentRefusalsMax = 8'192;

std::string set_text(GroupId set) { return "set " + std::to_string(set.value()); }

}  // namespace

bool PrefixSpreading::load() {
    std::string bytes;
    if (context_.kv.get(key_of(Table::kSpread), bytes) && !flat::read_exactly(bytes, spread_row_)) {
        return false;
    }
    update_derived_fields();
    return true;
}

void PrefixSpreading::store_row() {
    std::string bytes;
    flat::write(spread_row_, bytes);
    context_.kv.put(key_of(Table::kSpread), bytes);
    update_derived_fields();
}

void PrefixSpreading::update_derived_fields() {
    for (std::size_t place = 0; place < spread_row_.prefixes.size(); ++place) {
        spread_row_.spread_or_pending_prefixes.add(spread_row_.prefixes[place]);
        if (place < spread_row_.spread_prefix_count) {
            spread_row_.spread_prefixes.add(spread_row_.prefixes[place]);
        }
    }
    const bool is_due = spread_row_.phase == SpreadPhase::kReady &&
                        context_.layout.owns(prefix_being_spread()) && !first_unready_set();
    spread_row_.leader_action = spread_row_.phase == SpreadPhase::kClosing ? SpreadTurn::kClosing
                                : is_due                                   ? SpreadTurn::kDue
                                                                           : SpreadTurn::kNone;
}

ResultCode PrefixSpreading::apply(const SpreadOrder& command) {
    if (context_.below_level_21()) {
        return ResultCode::kInvalid;
    }
    if (command.action == SpreadOrder::Action::kClose) {
        begins_draining_at_entry_end_ = spread_row_.leader_action != SpreadTurn::kNone;
        return ResultCode::kOk;
    }
    if (!why_not_a_prefix(command.prefix).empty() ||
        context_.layout.owner(kSpreadListSlot) != context_.layout.self()) {
        return ResultCode::kInvalid;
    }
    if (spread_row_.spread_or_pending_prefixes.covers(command.prefix)) {
        return ResultCode::kOk;
    }
    if (spread_row_.prefixes.size() == kSpreadPrefixesMax) {
        return ResultCode::kQuotaExceeded;
    }
    const SpreadNotice notice{SpreadNotice::Kind::kListed, spread_row_.prefixes.size(),
                              std::string(command.prefix)};
    for (const GroupId set : context_.layout.others()) {
        send_notice(set, notice);
    }
    list_pending_prefix(std::string(command.prefix));
    return ResultCode::kOk;
}

void PrefixSpreading::list_pending_prefix(std::string prefix) {
    spread_row_.prefixes.push_back(std::move(prefix));
    store_row();
}

// After a recovery a notice may be a repeat, or be for a prefix that this set lacks.
void PrefixSpreading::receive_notice(GroupId from, std::string_view bytes) {
    SpreadNotice notice;
    if (!decode(bytes, notice)) {
        return;
    }
    switch (notice.kind) {
        case SpreadNotice::Kind::kListed:
            if (notice.place == spread_row_.prefixes.size() && notice.place < kSpreadPrefixesMax) {
                list_pending_prefix(std::move(notice.prefix));
            }
            break;
        case SpreadNotice::Kind::kReady:
            std::erase_if(spread_row_.ready_prefix_count_by_set,
                          [from](const auto& one) { return one.set == from; });
            spread_row_.ready_prefix_count_by_set.push_back({from, notice.place + 1});
            store_row();
            break;
        case SpreadNotice::Kind::kClosing:
            for (const RefusalMark& mark : notice.refusals) {
                uses_.refused_publishes.add_refusal_from_other_set(mark);
            }
            break;
        case SpreadNotice::Kind::kSpread:
            if (!CAUSEWAY_BUG(kHomeCallsSinkEarly)) {
                Outboxes(uses_.queues).pause_only_these_sinks(notice.sinks, from);
            }
            if (spread_row_.has_prefix_being_spread() &&
                notice.place == spread_row_.spread_prefix_count) {
                finish_spreading_prefix();
            }
            break;
    }
}

// --- hints ---------------------------------------------------------------------------------------

void PrefixSpreading::step() {
    if (!has_work()) {
        return;
    }
    if (send_hints(kHintSliceItems)) {
        spread_row_.phase = SpreadPhase::kAwaitHintsApplied;
        for (const GroupId set : context_.layout.others()) {
            spread_row_.awaited_items.push_back(
                {set, uses_.peer_channels.signal(set, PeerItemKind::kMark)});
        }
    }
    store_row();
}

bool PrefixSpreading::send_hints(std::uint64_t count) {
    SessionParts& sessions = uses_.sessions;
    auto next = sessions.table.all().upper_bound(spread_row_.last_hinted_session_id);
    for (std::uint64_t done = 0; next != sessions.table.all().end() && done < count; ++next) {
        spread_row_.last_hinted_session_id = next->first;
        const Session& session = *next->second;
        done += 1 + session.subscriptions.size();
        for (const Subscription& held : session.subscriptions) {
            if (sessions.routing_hints.needs_hint(held.filter) &&
                !context_.is_ghost(session.client_id)) {
                sessions.routing_hints.add_filter(held.filter, held.qos);
            }
        }
    }
    return next == sessions.table.all().end();
}

// --- the switch ----------------------------------------------------------------------------------

GroupId PrefixSpreading::first_set_lacking_awaited_item() const {
    for (const auto& [set, n] : spread_row_.awaited_items) {
        if (!uses_.peer_channels.acknowledged(set, n)) {
            return set;
        }
    }
    return {};
}

GroupId PrefixSpreading::first_unready_set() const {
    for (const GroupId set : context_.layout.others()) {
        const auto told = std::ranges::find(spread_row_.ready_prefix_count_by_set, set,
                                            &SpreadRow::SetAndNumber::set);
        if (told == spread_row_.ready_prefix_count_by_set.end() ||
            told->number <= spread_row_.spread_prefix_count) {
            return set;
        }
    }
    return {};
}

// A set is not ready while one of its sinks waits, or two sets could come to wait for each other.
void PrefixSpreading::advance_phase() {
    if (spread_row_.phase == SpreadPhase::kAwaitHintsApplied && !first_set_lacking_awaited_item() &&
        !is_splitting() && Outboxes(uses_.queues).first_sink_paused_for_other_set().empty()) {
        if (!context_.layout.owns(prefix_being_spread())) {
            send_notice(context_.layout.owner(prefix_being_spread()),
                        {SpreadNotice::Kind::kReady, spread_row_.spread_prefix_count});
        }
        spread_row_.phase = SpreadPhase::kReady;
        spread_row_.awaited_items.clear();
        store_row();
    }
    // The owner does not begin to drain while a record waits for its stream, as that record would
    // reach its partition after newer ones.
    if (std::exchange(begins_draining_at_entry_end_, false) &&
        uses_.stream_service.totals().waiting == 0) {
        begin_draining_prefix();
    }
    if (spread_row_.phase == SpreadPhase::kClosing &&
        (!first_set_lacking_awaited_item() || CAUSEWAY_BUG(kSpreadUndrained))) {
        switch_prefix_to_spread();
    }
}

void PrefixSpreading::begin_draining_prefix() {
    spread_row_.phase = SpreadPhase::kClosing;
    send_awaited_notice({SpreadNotice::Kind::kClosing,
                         spread_row_.spread_prefix_count,
                         {},
                         uses_.refused_publishes.newest_refusals(kSentRefusalsMax)});
    store_row();
}

void PrefixSpreading::send_earlier_refusals_of_flow(const Publish& publish, GroupId set) {
    if (set && !context_.below_level_21()) {
        send_refusals(
            set, uses_.refused_publishes.earlier_refusals_in_flow_of(publish, kSentRefusalsMax));
    }
}

void PrefixSpreading::send_newest_refusals(GroupId set) {
    if (!context_.below_level_21()) {
        send_refusals(set, uses_.refused_publishes.newest_refusals(kSentRefusalsMax));
    }
}

void PrefixSpreading::send_refusals(GroupId set, std::vector<RefusalMark> marks) {
    if (!marks.empty() && uses_.peer_channels.has_room_for_control(set)) {
        send_notice(
            set,
            {SpreadNotice::Kind::kClosing, spread_row_.spread_prefix_count, {}, std::move(marks)});
    }
}

void PrefixSpreading::cancel_draining_of_prefix() {
    if (spread_row_.phase == SpreadPhase::kClosing) {
        spread_row_.phase = SpreadPhase::kReady;
        spread_row_.awaited_items.clear();
        store_row();
    }
}

void PrefixSpreading::switch_prefix_to_spread() {
    Outboxes outboxes(uses_.queues);
    send_awaited_notice({SpreadNotice::Kind::kSpread,
                         spread_row_.spread_prefix_count,
                         {},
                         {},
                         outboxes.sinks_with_backlog()});
    outboxes.make_sets_await_outbox_backlog(context_.layout.others());
    for (const StreamId stream : uses_.command_channels.leap()) {
        context_.out->stream(stream).spread = prefix_being_spread();
    }
    finish_spreading_prefix();
}

void PrefixSpreading::finish_spreading_prefix() {
    ++spread_row_.spread_prefix_count;
    spread_row_.phase = SpreadPhase::kSendHints;
    spread_row_.last_hinted_session_id = 0;
    spread_row_.awaited_items.clear();
    store_row();
}

void PrefixSpreading::send_awaited_notice(const SpreadNotice& notice) {
    spread_row_.awaited_items.clear();
    for (const GroupId set : context_.layout.others()) {
        spread_row_.awaited_items.push_back({set, send_notice(set, notice)});
    }
}

std::uint64_t PrefixSpreading::send_notice(GroupId set, const SpreadNotice& notice) {
    std::string bytes;
    encode(notice, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kSpread;
    item.body = bytes;
    return uses_.peer_channels.append(set, item);
}

// --- operators and recovery ----------------------------------------------------------------------

std::string PrefixSpreading::describe_what_spreading_awaits() const {
    if (is_splitting() && spread_row_.phase < SpreadPhase::kReady) {
        return "the end of a split";
    }
    if (spread_row_.phase == SpreadPhase::kSendHints) {
        return "the hints for its subscriptions";
    }
    if (const GroupId set = first_set_lacking_awaited_item()) {
        return set_text(set) + " to take what it was sent";
    }
    if (spread_row_.phase == SpreadPhase::kAwaitHintsApplied) {
        return "another set to end its deliveries to the sink " +
               std::string(Outboxes(uses_.queues).first_sink_paused_for_other_set());
    }
    if (!context_.layout.owns(prefix_being_spread())) {
        return {};
    }
    const GroupId set = first_unready_set();
    return set ? set_text(set) + " to get ready" : "a moment in which its ways are empty";
}

SpreadView PrefixSpreading::view() const {
    return {spread_row_.prefixes, spread_row_.spread_prefix_count,
            spread_row_.has_prefix_being_spread() ? describe_what_spreading_awaits() : "",
            uses_.sessions.routing_hints.hints_for_api()};
}

void PrefixSpreading::catch_up_after_recovery(std::vector<std::string> listed,
                                              std::uint64_t spread_prefix_count) {
    spread_row_ = {std::move(listed), spread_prefix_count};
    update_derived_fields();
    send_hints(UINT64_MAX);
    spread_row_.last_hinted_session_id = 0;
    store_row();
}

}  // namespace causeway::state
