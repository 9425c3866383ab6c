// What a leader expects a publish to cost in apply (core/state/table/cost.h), by the filters that
// have many subscriptions. Deterministic; a lane's loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/message/event.h"
#include "core/message/trie.h"
#include "core/state/table/cost.h"

namespace causeway::node {

class PublishCosts {
public:
    // With `anew`, the known subscription counts are dropped before `changes` are added.
    void update(const state::WidthChanges& changes, bool anew);
    // Effect: a copy costs more if rules want an event of what becomes of it.
    void weigh(EventMask events);
    // Whether a filter has been wide since this leader began.
    [[nodiscard]] bool has_wide_filters() const { return widths_ != nullptr; }

    // `outputs` are those of the rules, whose republishes count too.
    [[nodiscard]] std::uint64_t of(std::string_view topic, std::string_view outputs = {}) const {
        return widths_ == nullptr ? 0 : look_up(topic, outputs);
    }

private:
    [[nodiscard]] std::uint64_t look_up(std::string_view topic, std::string_view outputs) const;

    std::unique_ptr<TopicTrie<std::int64_t>> widths_;  // It is null until a filter is wide.
    std::uint64_t copy_cost_ = 1;
};

}  // namespace causeway::node
