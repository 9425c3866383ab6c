#include "core/state/keyed_state.h"

#include <algorithm>
#include <vector>

#include "core/base/seeded_bug.h"
#include "core/message/records.h"
#include "core/state/births.h"
#include "core/state/table/orphaned_rows.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr SetMs kSetDateSkewMs = 30'000;  // The dates of two sets differ by less than this.
constexpr std::uint32_t kRowsPerStepMax = 256;
// These limit the backlog of deferred rule runs. Timers pause far below the limit of events.
// Publishes are refused at the second pair of limits, and older levels drop at twice that.
constexpr std::uint64_t kTimersPauseItems = 4'096;
constexpr std::uint64_t kTimersPauseBytes = 16U << 20;
constexpr std::uint64_t kDeferredRunsMax = 262'144;
constexpr std::uint64_t kDeferredRunBytesMax = PeerChannelReserves::kDeferredRunBytesMax;

const std::string& timer_prefix() {
    static const std::string prefix = key_of(Table::kKeptTimer);
    return prefix;
}

bool is_rule_backlog_below(Queues& queues, std::uint64_t items, std::uint64_t bytes) {
    const Queue* self = queues.find(QueueKind::kSelf, "self");
    return self == nullptr || (self->messages < items && self->bytes < bytes);
}

std::uint64_t bytes_of_key(std::size_t key_bytes, std::string_view row) {
    return row.empty() ? 0 : key_bytes + row.size();
}

}  // namespace

bool KeyedState::load() {
    bool ok = true;
    std::string prefix = key_of(Table::kKeptRule);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view value) {
        RuleStateRow rule;
        ok = decode(value, rule);
        storage_id_by_rule_[rule.name] = rule.storage_id;
        rule_states_by_storage_id_[rule.storage_id] = rule;
        return ok;
    });
    prefix = key_of(Table::kForgotten);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view at) {
        erase_cursor_by_forgotten_storage_id_[ByteReader(key.substr(1)).key_u64()] = at;
        return true;
    });
    is_next_timer_stale_ = true;
    end_entry();
    return ok;
}

void KeyedState::flush() {
    for (const std::uint64_t storage : dirty_storage_ids_) {
        encode_buffer_.clear();
        encode(rule_states_by_storage_id_.at(storage), encode_buffer_);
        context_.kv.put(key_of(Table::kKeptRule, storage), encode_buffer_);
    }
    dirty_storage_ids_.clear();
}

bool KeyedState::can_defer_rule_run() const {
    return is_rule_backlog_below(queues_, kDeferredRunsMax, kDeferredRunBytesMax) ||
           peer_channels_.reserves().is_lending(PeerChannelReserves::kDeferredRuns);
}

void KeyedState::route_observation(std::string_view key, std::string_view observation) {
    if (context_.layout.owns(key)) {
        return apply_observation(observation, context_.from_event);
    }
    send_observation(key, observation, context_.from_event);
}

void KeyedState::send_observation(std::string_view key, std::string_view observation,
                                  bool from_event) {
    PeerItem item;
    item.kind = PeerItemKind::kObservation;
    item.body = observation;
    item.from_event = from_event;
    peer_channels_.append(context_.layout.owner(key), item);
}

void KeyedState::apply_observation(std::string_view observation, bool from_event) {
    const bool sound = decode(observation, decoded_observation_);
    if (sound && context_.has_moved(decoded_observation_.key)) {
        if (!context_.half.for_both) {  // Only a recovery leaves such an item.
            send_observation(decoded_observation_.key, observation, from_event);
        }
        return;
    }
    RuleStateRow* rule = sound ? find_or_add_rule(decoded_observation_.name) : nullptr;
    if (rule == nullptr) {
        ++context_.counters().events_dropped;
        context_.lose(sound ? Loss::kRuleFull : Loss::kUnreadable,
                      sound ? decoded_observation_.name.rule : "");
        return;
    }
    decoded_observation_.from_event = from_event;
    // The observation is from before the clock was put back, or from a set that was put forward.
    if (!context_.below_level_22() && decoded_observation_.at > context_.date() + kSetDateSkewMs) {
        decoded_observation_.at = context_.date();
    }
    const RuleKeyRow before = read_key_row(*rule, decoded_observation_.key);
    if (is_sparkplug_birth(decoded_observation_) && !context_.below_level_21()) {
        store_key_row(*rule, decoded_observation_.key, before,
                      store_sparkplug_birth_within_quota(context_, before.encoded_state,
                                                         decoded_observation_, rule->totals),
                      decoded_observation_.device_key);
        return;
    }
    store_key_row(*rule, decoded_observation_.key, before,
                  keyed::apply_observation(before.encoded_state, decoded_observation_,
                                           context_.now(), rule->totals, context_.calendar()));
}

RuleStateRow* KeyedState::find_or_add_rule(const keyed::RuleStateName& name) {
    if (const auto found = storage_id_by_rule_.find(name); found != storage_id_by_rule_.end()) {
        return &rule_states_by_storage_id_.at(found->second);
    }
    if (rule_states_by_storage_id_.size() >= kRulesMax) {
        const auto idle =
            std::find_if(rule_states_by_storage_id_.begin(), rule_states_by_storage_id_.end(),
                         [](const auto& one) { return one.second.totals.keys == 0; });
        if (idle == rule_states_by_storage_id_.end()) {
            return nullptr;
        }
        forget_rule(keyed::RuleStateName(idle->second.name));
    }
    const std::uint64_t storage = context_.meta.next_id++;
    storage_id_by_rule_[name] = storage;
    return &(rule_states_by_storage_id_[storage] = RuleStateRow{storage, name, {}});
}

void KeyedState::forget_rule(const keyed::RuleStateName& name) {
    const std::uint64_t storage = storage_id_by_rule_.extract(name).mapped();
    if (rule_states_by_storage_id_.extract(storage).mapped().totals.keys != 0) {
        erase_cursor_by_forgotten_storage_id_[storage] = {};
        context_.kv.put(key_of(Table::kForgotten, storage), {});
    }
    dirty_storage_ids_.erase(storage);
    context_.kv.erase(key_of(Table::kKeptRule, storage));
}

RuleKeyRow KeyedState::read_key_row(const RuleStateRow& rule, std::string_view key) {
    RuleKeyRow row;
    const bool found = context_.kv.get(key_of(Table::kKeptKey, rule.storage_id, key), read_buffer_);
    return found && decode(read_buffer_, row) ? row : RuleKeyRow{};
}

void KeyedState::store_key_row(RuleStateRow& rule, std::string_view key, RuleKeyRow before,
                               const keyed::KeyChange& change,
                               std::optional<std::string_view> owner_and_member) {
    dirty_storage_ids_.insert(rule.storage_id);
    const std::string row_key = key_of(Table::kKeptKey, rule.storage_id, key);
    if ((owner_and_member || change.encoded_state.size() != before.encoded_state.size()) &&
        rule.name.rule == keyed::kSparkplugBirthsRuleId) {
        update_sparkplug_birth_usage(context_, row_key,
                                     {bytes_of_key(key.size(), before.encoded_state),
                                      bytes_of_key(key.size(), change.encoded_state)},
                                     owner_and_member);
    }
    RuleKeyRow after{before.timer_at, before.timer_id, change.encoded_state};
    if (after.timer_at != 0 &&
        (change.encoded_state.empty() || change.next_due_at < after.timer_at)) {
        key_timers_.erase(context_.kv, timer_prefix(), after.timer_at, after.timer_id);
        is_next_timer_stale_ = true;
        after.timer_at = 0;
    }
    if (!change.encoded_state.empty()) {
        if (after.timer_at == 0) {
            after.timer_at = change.next_due_at;
            after.timer_id = context_.meta.next_id++;
            key_timers_.put(context_.kv, timer_prefix(), after.timer_at, after.timer_id, row_key);
            is_next_timer_stale_ = true;
        }
        // An unchanged row is not written: a large Sparkplug catalog is read for every message.
        if (after.timer_id != before.timer_id || after.encoded_state != before.encoded_state) {
            encode_buffer_.clear();
            encode(after, encode_buffer_);
            context_.kv.put(row_key, encode_buffer_);
        }
    } else if (!before.encoded_state.empty()) {
        context_.kv.erase(row_key);
    }
    for (const keyed::DeferredRun& one : change.deferred_runs) {
        enqueue_deferred_run(rule, one);
    }
}

void KeyedState::enqueue_deferred_run(RuleStateRow& rule, const keyed::DeferredRun& run) {
    SelfItem told{0, run.message.topic, {}, run.message.client_id, 0, false, {}, context_.now()};
    encode(run, told.event);
    Item item;
    item.message.topic = told.topic;
    item.message.client_id = told.client_id;
    item.event = told.event;
    item.from_event = run.from_event;
    // A deferred rule run that no event caused is owed to an acknowledged message or a will, so it
    // is never dropped. Its sources are bounded: publishes are refused, sets wait, timers pause.
    const bool is_owed = !run.from_event && !context_.below_level_21();
    if (!is_owed &&
        !is_rule_backlog_below(queues_, 2 * kDeferredRunsMax, 2 * kDeferredRunBytesMax) &&
        !queues_.keeps_more_for_rules({}, item.message.client_id, item.bytes())) {
        ++rule.totals.dropped_runs;
        context_.lose(Loss::kRuleFull, rule.name.rule);
        return;
    }
    told.n = queues_.send(queues_.open(QueueKind::kSelf, "self"), item, 0);
    context_.out->self_items.push_back(std::move(told));
}

bool KeyedState::forget_key(RuleStateRow& rule, std::string_view key) {
    const RuleKeyRow before = read_key_row(rule, key);
    if (before.encoded_state.empty()) {
        return false;
    }
    --rule.totals.keys;
    rule.totals.bytes -= key.size() + before.encoded_state.size();
    store_key_row(rule, key, before, {});
    return true;
}

ResultCode KeyedState::forget_rule_state(const Forget& command, std::string& detail) {
    if (command.key && context_.has_moved(*command.key)) {
        return ResultCode::kMoved;
    }
    std::uint64_t keys = 0;
    auto at = storage_id_by_rule_.lower_bound({std::string(command.rule), 0});
    while (at != storage_id_by_rule_.end() && at->first.rule == command.rule) {
        RuleStateRow& rule = rule_states_by_storage_id_.at(at++->second);
        if (command.key) {
            keys += forget_key(rule, *command.key) ? 1 : 0;
        } else {
            keys += rule.totals.keys;
            forget_rule(keyed::RuleStateName(rule.name));
        }
    }
    ByteWriter(detail).varint(keys);
    return ResultCode::kOk;
}

void KeyedState::step() {
    for (std::uint32_t done = 0; done < kRowsPerStepMax; ++done) {
        const DueTimeIndex::Row timer = key_timers_.earliest_row(context_.kv, timer_prefix());
        if (timer.at == 0 || timer.at > context_.now() || context_.meta.limits.disk_low ||
            !is_rule_backlog_below(queues_, kTimersPauseItems, kTimersPauseBytes)) {
            break;
        }
        fire_timer(timer);
    }
    erase_forgotten_rules_slice();
}

void KeyedState::fire_timer(const DueTimeIndex::Row& timer) {
    const std::string row_key = key_timers_.take_value(context_.kv, timer_prefix(), timer);
    is_next_timer_stale_ = true;
    ByteReader in(row_key);
    in.u8();
    const auto rule = rule_states_by_storage_id_.find(in.key_u64());
    if (rule == rule_states_by_storage_id_.end()) {
        return;  // The rule's state was forgotten.
    }
    RuleStateRow& kept = rule->second;
    const std::string_view key = in.rest();
    if (context_.is_ghost(key)) {
        forget_key(kept, key);
        return;
    }
    RuleKeyRow before = read_key_row(kept, key);
    before.timer_at = 0;
    keyed::KeyChange change = keyed::fire_due_timers(
        before.encoded_state, kept.name, key, context_.now(), kept.totals, context_.calendar());
    if (CAUSEWAY_BUG(kTimerNotSetAgain) && !change.encoded_state.empty()) {
        change.next_due_at += 3'600'000;
    }
    store_key_row(kept, key, before, change);
}

void KeyedState::erase_forgotten_rules_slice() {
    if (erase_cursor_by_forgotten_storage_id_.empty()) {
        return;
    }
    auto& [storage, from] = *erase_cursor_by_forgotten_storage_id_.begin();
    const std::string prefix = key_of(Table::kKeptKey, storage);
    std::vector<std::pair<std::string, RuleKeyRow>> rows;
    context_.kv.scan(prefix + from, after_prefix(prefix), [&](auto key, std::string_view value) {
        decode(value, rows.emplace_back(key, RuleKeyRow{}).second);
        return rows.size() < kRowsPerStepMax;
    });
    for (const auto& [key, row] : rows) {
        key_timers_.erase(context_.kv, timer_prefix(), row.timer_at, row.timer_id);
        context_.kv.erase(key);
        from = key.substr(prefix.size());
        // The forgotten rule may have been the one that keeps Sparkplug's births.
        update_sparkplug_birth_usage(context_, key,
                                     {bytes_of_key(from.size(), row.encoded_state), 0}, {});
    }
    is_next_timer_stale_ = true;
    if (rows.size() == kRowsPerStepMax) {
        context_.kv.put(key_of(Table::kForgotten, storage), from);
    } else {
        context_.kv.erase(key_of(Table::kForgotten, storage));
        erase_cursor_by_forgotten_storage_id_.erase(erase_cursor_by_forgotten_storage_id_.begin());
    }
}

void KeyedState::reset_counters_in_split_child() {
    if (!context_.half.child) {
        return;
    }
    for (auto& [storage, rule] : rule_states_by_storage_id_) {
        rule.totals = {.keys = rule.totals.keys, .bytes = rule.totals.bytes};
        dirty_storage_ids_.insert(storage);
    }
}

// The keys of forgotten rules are left to erase_forgotten_rules_slice().
bool KeyedState::erase_keys_moved_by_split(std::string& cursor) {
    static constexpr std::size_t kKeyAt = 9;  // The key follows the table and the storage id.
    return erase_rows_moved_by_split(
        context_, Table::kKeptKey, kKeyAt, cursor, [this](std::string_view key) {
            if (const auto rule =
                    rule_states_by_storage_id_.find(ByteReader(key.substr(1)).key_u64());
                rule != rule_states_by_storage_id_.end()) {
                forget_key(rule->second, key.substr(kKeyAt));
            }
        });
}

void KeyedState::end_entry() {
    if (std::exchange(is_next_timer_stale_, false)) {
        next_timer_at_ = key_timers_.earliest_row(context_.kv, timer_prefix()).at;
    }
}

SetMs KeyedState::next_timer() const {
    if (context_.meta.limits.disk_low) {  // A timer's output could find its target full.
        return 0;
    }
    return next_timer_at_ != 0 &&
                   is_rule_backlog_below(queues_, kTimersPauseItems, kTimersPauseBytes)
               ? next_timer_at_
               : 0;
}

bool KeyedState::has_work() const {
    const SetMs next = next_timer();
    return !erase_cursor_by_forgotten_storage_id_.empty() || (next != 0 && next <= context_.now());
}

keyed::RuleStateTotals KeyedState::sparkplug_birth_totals() const {
    const auto found = storage_id_by_rule_.find({std::string(keyed::kSparkplugBirthsRuleId), 0});
    return found == storage_id_by_rule_.end() ? keyed::RuleStateTotals{}
                                              : rule_states_by_storage_id_.at(found->second).totals;
}

keyed::RuleStateView KeyedState::read(const keyed::RuleStateQuery& query) const {
    keyed::RuleStateView view;
    for (const auto& [name, storage] : storage_id_by_rule_) {
        if (query.name.rule.empty() || name.rule == query.name.rule) {
            view.rule_totals.push_back({name, rule_states_by_storage_id_.at(storage).totals});
        }
    }
    const auto found = storage_id_by_rule_.find(query.name);
    if (found == storage_id_by_rule_.end() || query.keys_max == 0) {
        return view;
    }
    const std::string all = key_of(Table::kKeptKey, found->second);
    const std::string first = all + query.key_prefix;
    std::size_t bytes = 0;
    const auto visit = [&](std::string_view key, std::string_view value) {
        view.has_more_keys = view.keys.size() >= std::min(query.keys_max, kRecordScanMax) ||
                             bytes >= kRecordScanBytes;
        if (RuleKeyRow row; !view.has_more_keys && !context_.is_ghost(key.substr(all.size())) &&
                            decode(value, row)) {
            view.keys.push_back({std::string(key.substr(all.size())),
                                 keyed::with_dates(row.encoded_state, context_.calendar())});
            bytes += key.size() + value.size();
        }
        return !view.has_more_keys;
    };
    context_.kv.scan(query.after_key ? std::max(first, all + *query.after_key + '\0') : first,
                     after_prefix(first), visit);
    return view;
}

}  // namespace causeway::state
