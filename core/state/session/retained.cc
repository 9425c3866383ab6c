#include "core/state/session/retained.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/state/table/budgets.h"
#include "core/state/table/orphaned_rows.h"
#include "core/state/table/rows.h"
#include "core/state/table/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

std::uint64_t size_of(std::string_view topic, std::string_view body) {
    return topic.size() + unmarked(body).size() + 32;
}

// When it is looked for, up to a second later: many expire together, and none takes a step of its
// own.
SetMs due_at(SetMs expires_at) { return expires_at | 0x3FF; }

std::string due_key(SetMs expires_at, std::string_view topic) {
    return key_of(Table::kRetainedDue, due_at(expires_at), topic);
}

// Topics share the rows, so that their number is bounded.
std::string cleared_key(std::string_view topic) {
    constexpr std::uint64_t kBuckets = 1U << 20;
    return key_of(Table::kCleared, hash64(topic) % kBuckets);
}

// What all topics that match the filter begin with.
std::string_view literal_prefix(std::string_view filter) {
    const std::size_t wildcard = filter.find_first_of("+#");
    if (wildcard == std::string_view::npos) {
        return filter;
    }
    // "a/#" matches "a" too: leave out the slash before it.
    const bool parent_too = filter[wildcard] == '#' && wildcard != 0;
    return filter.substr(0, parent_too ? wildcard - 1 : wildcard);
}

// Returns a key behind the topic's own, before which no later topic matches the filter. Returns
// nothing if the very next topic may match.
std::string next_key_to_try(std::string_view filter, std::string_view topic) {
    for (std::size_t matched = 0;;) {  // The topic's levels before this place match.
        const std::string_view literal = literal_prefix(filter);
        const std::string_view rest = topic.substr(matched);
        const std::size_t plus = literal.size();
        const bool is_last = plus == filter.size();
        if (rest < literal) {
            return key_of(Table::kRetained, topic.substr(0, matched)).append(literal);
        }
        if (is_last || !rest.starts_with(literal)) {
            return after_prefix(key_of(Table::kRetained, topic.substr(0, matched)));
        }
        const std::size_t slash = topic.find('/', matched + plus);
        if (filter[plus] != '+' || slash == std::string_view::npos) {
            return {};
        }
        if (plus + 1 == filter.size()) {  // Nothing below this level matches.
            return after_prefix(key_of(Table::kRetained, topic.substr(0, slash + 1)));
        }
        matched = slash + 1;
        filter.remove_prefix(plus + 2);
    }
}

}  // namespace

void Retained::load() {
    std::string record;
    if (context_.kv.get(key_of(Table::kRetainedDue), record)) {
        RetainedExpiryTimerRow timer;
        decode(record, timer);
        timer_at_ = timer.next_check_at;
        context_.timers.insert(Timer{timer_at_, Timer::Kind::kRetained, 0});
    }
}

// Kept in the table, not found again from the list: a replica that was restarted must make its
// steps like the others.
void Retained::arm(SetMs at) {
    context_.timers.erase(Timer{timer_at_, Timer::Kind::kRetained, 0});
    timer_at_ = at;
    if (at == 0) {
        context_.kv.erase(key_of(Table::kRetainedDue));
        return;
    }
    context_.timers.insert(Timer{at, Timer::Kind::kRetained, 0});
    std::string record;
    encode(RetainedExpiryTimerRow{at}, record);
    context_.kv.put(key_of(Table::kRetainedDue), record);
}

void Retained::expire(std::uint32_t budget) {
    std::vector<std::pair<SetMs, std::string>> over;
    SetMs next = 0;
    context_.kv.scan(key_of(Table::kRetainedDue, timer_at_),
                     after_prefix(key_of(Table::kRetainedDue)),
                     [&](std::string_view key, std::string_view) {
                         ByteReader reader(key.substr(1));
                         const SetMs at = reader.key_u64();
                         if (at > context_.now() || over.size() == budget) {
                             next = at;
                             return false;
                         }
                         over.emplace_back(at, reader.rest());
                         return true;
                     });
    for (const auto& [at, topic] : over) {
        // After a gap a message may be listed at a later time than its own, even once it is gone.
        context_.kv.erase(due_key(at, topic));
        std::string record;
        RetainedRow row;
        if (!context_.kv.get(key_of(Table::kRetained, topic), record) || !decode(record, row) ||
            context_.has_expired(row.expires_at)) {
            erase(topic);
        } else if (const SetMs end = context_.calendar().end_of(row.expires_at); end != 0) {
            context_.kv.put(due_key(end, topic), {});
            next = earlier(next, due_at(end));
        }
    }
    arm(next);
}

void Retained::add_need(std::string_view topic, std::string_view body, RetainedNeed& need) const {
    if (parse_body(body).payload.empty()) {
        return;
    }
    std::uint64_t held = 0;
    std::string record;
    RetainedRow old;
    if (context_.kv.get(key_of(Table::kRetained, topic), record) && decode(record, old)) {
        held = size_of(topic, old.body);
    } else {
        ++need.messages;
    }
    const std::uint64_t size = size_of(topic, body);
    need.bytes += size > held ? size - held : 0;
}

bool Retained::fits(const RetainedNeed& need, std::string_view holder, bool strictly) const {
    holder = context_.holder_of(holder);
    const OwnerAccount& account = context_.ledger.find_account(holder);
    const auto judge = [&](const RetainedOrBirthUsageRow& own, bool is_whole) {
        const Meta& meta = context_.meta;
        const BudgetClaim messages{Budget::kRetainedMessages, meta.retained_messages, account,
                             own.messages, is_whole};
        const BudgetClaim bytes{Budget::kRetainedBytes, meta.retained_bytes, account, own.bytes,
                                is_whole};
        return ((need.messages == 0 && !strictly) ||
                is_within_share_and_quota(context_, messages, need.messages)) &&
               ((need.bytes == 0 && !strictly) ||
                is_within_share_and_quota(context_, bytes, need.bytes));
    };
    // A device has at most what its owner has, so its row is read only near a limit.
    RetainedOrBirthUsageRow own{account[Budget::kRetainedMessages].used,
                       account[Budget::kRetainedBytes].used};
    const bool is_whole = member_in(holder).empty();
    if (const bool as_owner = judge(own, is_whole); as_owner || is_whole) {
        return as_owner;
    }
    own = {};
    get_row(context_.kv, key_of(Table::kRetainer, holder), own);
    return judge(own, false);
}

bool Retained::has_room(const RetainedNeed& need, std::string_view holder) const {
    return (need.messages == 0 && need.bytes == 0) || fits(need, holder, false);
}

bool Retained::is_beyond(std::string_view holder) const { return !fits({}, holder, true); }

void Retained::enter(std::string_view holder, UsageChange bytes) {
    if (holder.empty() || bytes.before == bytes.after) {
        return;
    }
    const UsageChange count{bytes.before != 0 ? 1U : 0U, bytes.after != 0 ? 1U : 0U};
    UsageLedger& ledger = context_.ledger;
    OwnerAccount& account = ledger.open_account(holder);
    const std::string_view member = member_in(holder);
    if (member.empty()) {
        ledger.record_change(account, Budget::kRetainedMessages, count);
        ledger.record_change(account, Budget::kRetainedBytes, bytes);
        return;
    }
    const std::string key = key_of(Table::kRetainer, holder);
    RetainedOrBirthUsageRow old;
    get_row(context_.kv, key, old);
    const RetainedOrBirthUsageRow own{old.messages + count.after - count.before,
                          old.bytes + bytes.after - bytes.before};
    ledger.record_change(account, Budget::kRetainedMessages, member, {old.messages, own.messages});
    ledger.record_change(account, Budget::kRetainedBytes, member, {old.bytes, own.bytes});
    if (own.messages == 0) {
        context_.kv.erase(key);
    } else {
        put_row(context_.kv, key, own);
    }
}

Retained::Removed Retained::remove(std::string_view topic) {
    std::string record;
    const std::string key = key_of(Table::kRetained, topic);
    RetainedRow old;
    if (!context_.kv.get(key, record) || !decode(record, old)) {
        return {};
    }
    --context_.meta.retained_messages;
    context_.meta.retained_bytes -= size_of(topic, old.body);
    context_.kv.erase(key);
    if (old.expires_at != 0) {
        context_.kv.erase(due_key(old.expires_at, topic));
    }
    return {std::string(old.owner_and_member), size_of(topic, old.body)};
}

bool Retained::erase(std::string_view topic) {
    const Removed old = remove(topic);
    enter(old.holder, {old.bytes, 0});
    return old.bytes != 0;
}

bool Retained::erase_ghosts(std::string& cursor) {
    return erase_rows_moved_by_split(context_, Table::kRetained, 1, cursor,
                            [this](std::string_view key) { erase(key.substr(1)); });
}

// Only a hub that has gone back to an earlier state is sent replays, and its ids have leapt.
void Retained::note_cleared(std::string_view topic, SetMs at) {
    if (!context_.below_level_21() && context_.meta.next_id >= kSkippedNumbers) {
        std::string row;
        ByteWriter(row).u64(hash64(topic));
        ByteWriter(row).varint(at);
        context_.kv.put(cleared_key(topic), row);
    }
}

SetMs Retained::cleared_at(std::string_view topic) const {
    std::string row;
    if (!context_.kv.get(cleared_key(topic), row)) {
        return 0;
    }
    ByteReader in(row);
    return in.u64() == hash64(topic) ? in.varint() : 0;
}

void Retained::put(const Outgoing& message, bool is_sent) {
    if (message.replayed &&
        std::max(kept_at(message.topic), cleared_at(message.topic)) > message.first_at) {
        steps::trace_dropped(context_, message.body, {},
                             "not retained: the topic has changed since");
        return;
    }
    const SetMs at = message.first_at != 0 ? message.first_at : context_.accepted_at();
    const Removed old = remove(message.topic);  // [MQTT-3.3.1-5]
    const std::string_view holder = context_.holder_of(message.holder);
    const std::uint64_t bytes =
        parse_body(message.body).payload.empty() ? 0 : size_of(message.topic, message.body);
    if (old.holder != holder) {
        enter(old.holder, {old.bytes, 0});
    }
    enter(holder, {old.holder == holder ? old.bytes : 0, bytes});
    if (bytes == 0) {  // [MQTT-3.3.1-6] [MQTT-3.3.1-7]
        steps::trace_step(context_, message.body, steps::Kind::kRetained, {{}, message.topic},
                          "cleared");
        note_cleared(message.topic, at);
        return;
    }
    steps::trace_step(context_, message.body, steps::Kind::kRetained, {{}, message.topic});
    scratch_.clear();
    // Without its mark, or each new subscriber would add to its trace for ever.
    encode(RetainedRow{unmarked(message.body), message.client_id, message.expires_at, message.qos,
                       context_.below_level_12() ? 0 : at, holder,
                       is_sent && !context_.below_level_21() ? context_.meta.next_work : 0},
           scratch_);
    context_.kv.put(key_of(Table::kRetained, message.topic), scratch_);
    ++context_.meta.retained_messages;
    context_.meta.retained_bytes += bytes;
    if (message.expires_at != 0) {
        context_.kv.put(due_key(message.expires_at, message.topic), {});
        if (const SetMs due = due_at(message.expires_at); timer_at_ == 0 || due < timer_at_) {
            arm(due);
        }
    }
}

SetMs Retained::kept_at(std::string_view topic) const {
    std::string record;
    RetainedRow row;
    const bool kept = context_.kv.get(key_of(Table::kRetained, topic), record);
    return kept && decode(record, row) ? row.accepted_at : 0;
}

bool Retained::lacks(std::string_view filter) const {
    std::string row;
    return !has_wildcard(filter) &&
           (context_.meta.retained_messages == 0 || context_.is_ghost(filter) ||
            !context_.kv.get(key_of(Table::kRetained, filter), row));
}

void Retained::scan(std::string_view filter, std::string_view after, Kv::Visitor visitor) const {
    const std::string prefix = key_of(Table::kRetained, literal_prefix(filter));
    if (!has_wildcard(filter)) {
        // Most SUBSCRIBEs come here, and a read costs the store far less than a scan.
        if (std::string row; after < filter && context_.kv.get(prefix, row)) {
            visitor(filter, row);
        }
        return;
    }
    std::string from =
        after.empty() ? prefix : std::max(prefix, key_of(Table::kRetained, after) + '\0');
    const std::string to = after_prefix(prefix);
    while (!from.empty() && from < to) {
        std::string next;
        context_.kv.scan(from, to, [&](std::string_view key, std::string_view value) {
            const std::string_view topic = key.substr(1);
            if (!visitor(topic, value)) {
                return false;
            }
            if (!context_.below_level_22() && !topic_matches(filter, topic)) {
                next = next_key_to_try(filter, topic);
            }
            return next.empty();
        });
        from = std::move(next);
    }
}

std::uint32_t Retained::visit_slice(WorkItem& item, std::uint32_t budget, bool& more,
                                    absl::FunctionRef<void(const Outgoing& message)> visit) {
    std::uint32_t looked_at = 0;
    more = false;
    std::vector<std::pair<std::string, std::string>> found;
    scan(item.text, item.after_text, [&](std::string_view topic, std::string_view value) {
        if (topic_matches(item.text, topic) && !context_.is_ghost(topic)) {
            found.emplace_back(topic, value);
            context_.count_replay(topic.size() + value.size());
        }
        item.after_text = std::string(topic);
        more = ++looked_at == budget || context_.replay_left == 0;
        return !more;
    });
    for (const auto& [topic, value] : found) {
        RetainedRow record;
        if (!decode(value, record) ||
            ReplayStart::passes(item.after, record.first_replay_id_after_fanout)) {
            continue;
        }
        if (context_.has_expired(record.expires_at)) {
            erase(topic);
            continue;
        }
        Outgoing message;
        message.topic = topic;
        message.body = record.body;
        message.client_id = record.client_id;
        message.expires_at = record.expires_at;
        message.qos = record.qos;
        message.retain = true;
        visit(message);
    }
    return looked_at + 1;
}

}  // namespace causeway::state
