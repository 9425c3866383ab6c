// Stores the keys of rules with memory in one set (INV-rule-state). core/keyed decides how a key
// changes. This class keeps the rows and their timers, and appends deferred rule runs to the set's
// peer channel to itself. Memory holds only each rule's totals and the nearest timers. A key
// belongs to the set of its slot, to which other sets send their observations. Apply thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/keyed/key.h"
#include "core/state/table/due.h"
#include "core/state/table/keyed_rows.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class KeyedState {
public:
    // At most this many rules have state. At the limit, rules without keys are forgotten.
    static constexpr std::size_t kRulesMax = 4'096;

    KeyedState(Context& context, Queues& queues, Peers& peers)
        : context_(context), queues_(queues), peer_channels_(peers) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Returns false if the rules' backlog is so long that an observation should be refused.
    [[nodiscard]] bool can_defer_rule_run() const;
    // Applies an encoded keyed::Observation, or sends it to the set of its key.
    void route_observation(std::string_view key, std::string_view observation);
    void apply_observation(std::string_view observation, bool from_event);
    // Erases one key of a rule, or all. `detail` gets the number of erased keys, as a varint.
    ResultCode forget_rule_state(const Forget& command, std::string& detail);
    // For an erasure, which reads Table::kKeptKey itself. The rule's id is empty if its state was
    // forgotten, and must not be for forget_stored_key().
    [[nodiscard]] std::string_view rule_with_storage(std::uint64_t storage) const {
        const auto rule = rule_states_by_storage_id_.find(storage);
        return rule == rule_states_by_storage_id_.end() ? std::string_view()
                                                        : rule->second.name.rule;
    }
    bool forget_stored_key(std::uint64_t storage, std::string_view key) {
        return forget_key(rule_states_by_storage_id_.at(storage), key);
    }

    // Fires up to 256 timers, and erases up to 256 rows of forgotten state.
    void step();
    void end_entry();
    // Returns when the next timer is due, or 0 if none is set or timers are paused.
    [[nodiscard]] SetMs next_timer() const;
    [[nodiscard]] bool has_work() const;

    // Call at a split, so that past counts stay with the parent.
    void reset_counters_in_split_child();
    // Erases a slice of what a split has given to the other half. Returns true if nothing is left.
    bool erase_keys_moved_by_split(std::string& cursor);

    [[nodiscard]] keyed::RuleStateView read(const keyed::RuleStateQuery& query) const;
    [[nodiscard]] keyed::RuleStateTotals sparkplug_birth_totals() const;

private:
    void send_observation(std::string_view key, std::string_view observation, bool from_event);
    RuleStateRow* find_or_add_rule(const keyed::RuleStateName& name);
    void forget_rule(const keyed::RuleStateName& name);
    // Returns the key's row. Its views point into read_buffer_, and are valid until the next call.
    RuleKeyRow read_key_row(const RuleStateRow& rule, std::string_view key);
    // Writes the key's row and timer. `owner_and_member` is the sender of a new Sparkplug birth.
    void store_key_row(RuleStateRow& rule, std::string_view key, RuleKeyRow before,
                       const keyed::KeyChange& change,
                       std::optional<std::string_view> owner_and_member = {});
    bool forget_key(RuleStateRow& rule, std::string_view key);
    void enqueue_deferred_run(RuleStateRow& rule, const keyed::DeferredRun& run);
    void fire_timer(const DueTimeIndex::Row& timer);
    void erase_forgotten_rules_slice();

    Context& context_;
    Queues& queues_;
    Peers& peer_channels_;
    std::map<std::uint64_t, RuleStateRow> rule_states_by_storage_id_;
    std::map<keyed::RuleStateName, std::uint64_t> storage_id_by_rule_;
    std::set<std::uint64_t> dirty_storage_ids_;
    std::map<std::uint64_t, std::string> erase_cursor_by_forgotten_storage_id_;
    DueTimeIndex key_timers_;
    SetMs next_timer_at_ = 0;
    bool is_next_timer_stale_ = false;
    keyed::Observation decoded_observation_;
    std::string read_buffer_;
    std::string encode_buffer_;
};

}  // namespace causeway::state
