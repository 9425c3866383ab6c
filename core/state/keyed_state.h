// The keys of rules with memory in one set (INV-rule-state). core/keyed decides how a key changes;
// this class keeps the rows and their timers in the table, and hands recalls to the set's peer
// channel to itself. Memory holds only the totals of each rule and the nearest timers, however many
// keys there are. A key belongs to the set of its slot, and an observation from elsewhere travels
// there. Apply thread only.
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
    // The most rules with state at one time. At the limit, rules without keys are forgotten.
    static constexpr std::size_t kRulesMax = 4'096;

    KeyedState(Context& context, Queues& queues, Peers& peers)
        : context_(context), queues_(queues), peers_(peers) {}
    // False: a row is damaged.
    bool load();
    void flush();

    // False: so much waits for the rules that a publish with an observation should be refused.
    [[nodiscard]] bool has_room() const;
    // Effect: applies an encoded keyed::Observation, or sends it to the set of its key.
    void take(std::string_view key, std::string_view observation);
    void take_from_peer(std::string_view observation, bool from_event);
    // Answer in `detail`: varint, the number of keys.
    ResultCode forget(const Forget& command, std::string& detail);

    // Effect: fires up to 256 timers, and erases up to 256 rows of forgotten state.
    void step();
    void end_entry();
    // When the next timer is due. 0: none is, the disk is low, or the rules have a backlog.
    [[nodiscard]] SetMs next_timer() const;
    [[nodiscard]] bool has_work() const;

    // Effect: the child of a split leaves to its parent what was counted so far.
    void divide();
    // Effect: erases a slice of what a split has given to the other half. True: nothing is left.
    bool erase_ghosts(std::string& cursor);

    [[nodiscard]] keyed::View read(const keyed::Query& query) const;
    [[nodiscard]] keyed::Totals births() const;

private:
    void send(std::string_view key, std::string_view observation, bool from_event);
    KeptRuleRow* open(const keyed::Name& name);
    void drop(const keyed::Name& name);
    // The views live in stored_, until the next call.
    KeptKeyRow find(const KeptRuleRow& rule, std::string_view key);
    // `holder`: of a birth that replaces the key's.
    void keep(KeptRuleRow& rule, std::string_view key, KeptKeyRow before,
              const keyed::Change& change, std::optional<std::string_view> holder = {});
    bool forget_key(KeptRuleRow& rule, std::string_view key);
    void recall(KeptRuleRow& rule, const keyed::Recall& recall);
    void fire(const DueRows::Row& timer);
    void erase_forgotten();

    Context& context_;
    Queues& queues_;
    Peers& peers_;
    std::map<std::uint64_t, KeptRuleRow> rules_;  // by storage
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
