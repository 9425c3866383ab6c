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
        : context_(context), queues_(queues), peers_(peers) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Returns false if the rules' backlog is so long that an observation should be refused.
    [[nodiscard]] bool has_backlog_capacity() const;
    // Applies an encoded keyed::Observation, or sends it to the set of its key.
    void route_observation(std::string_view key, std::string_view observation);
    void apply_observation(std::string_view observation, bool from_event);
    // Erases one key of a rule, or all. `detail` gets the number of erased keys, as a varint.
    ResultCode forget_rule_state(const Forget& command, std::string& detail);

    // Fires up to 256 timers, and erases up to 256 rows of forgotten state.
    void step();
    void end_entry();
    // Returns when the next timer is due, or 0 if none is set or timers are paused.
    [[nodiscard]] SetMs next_timer() const;
    [[nodiscard]] bool has_work() const;

    // Applies a split. The child resets its counters, so past counts stay with the parent.
    void divide();
    // Erases a slice of what a split has given to the other half. Returns true if nothing is left.
    bool erase_orphaned_keys(std::string& cursor);

    [[nodiscard]] keyed::View read(const keyed::Query& query) const;
    [[nodiscard]] keyed::Totals birth_totals() const;

private:
    void send_observation(std::string_view key, std::string_view observation, bool from_event);
    RuleStateRow* find_or_add_rule(const keyed::Name& name);
    void drop_rule(const keyed::Name& name);
    // Returns the key's row. Its views point into stored_, and are valid until the next call.
    RuleKeyRow read_key(const RuleStateRow& rule, std::string_view key);
    // Writes the key's row and timer. `tenant_member` is the sender of a new Sparkplug birth.
    void store_key(RuleStateRow& rule, std::string_view key, RuleKeyRow before,
                   const keyed::Change& change, std::optional<std::string_view> tenant_member = {});
    bool forget_key(RuleStateRow& rule, std::string_view key);
    void enqueue_deferred_run(RuleStateRow& rule, const keyed::DeferredRun& recall);
    void fire_timer(const DueRows::Row& timer);
    void erase_forgotten();

    Context& context_;
    Queues& queues_;
    Peers& peers_;
    std::map<std::uint64_t, RuleStateRow> rules_;  // by storage
    std::map<keyed::Name, std::uint64_t> storages_;
    std::set<std::uint64_t> dirty_;
    std::map<std::uint64_t, std::string> forgotten_;  // storage: the key that erasing goes on from
    DueRows timers_;
    SetMs next_timer_ = 0;
    bool timers_changed_ = false;
    keyed::Observation observation_;
    std::string stored_;
    std::string scratch_;
};

}  // namespace causeway::state
