// Keeps this set's routing hints (docs/decisions/0070-spread-prefixes.md). A home set forwards a
// publish under a spread prefix to its owner only if a plain subscription may match, so every set
// must know roughly what all others subscribe to there. Apply thread only.
//
// Invariants:
// - Each plain filter of this set's sessions under a listed prefix has one row, which names its
//   hint. Only the prefix whose hints are being sent may still lack some.
// - A hint matches all that its filters match, and lasts as long as one of them.
// - A set has a bounded number of hints, however many filters it has.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/state/table/context.h"
#include "core/state/table/interests.h"

namespace causeway::state {

class RoutingHints {
public:
    // The pattern of a filter has `+` for each level after the prefix that has a digit. This many
    // filters of one pattern get exact hints, and the pattern is the hint of all further ones.
    static constexpr std::uint64_t kExactHintsPerFilterPatternMax = 64;
    // Beyond this many hints, no filter gets an exact one. Beyond twice as many no pattern is
    // added, and `prefix/#` stands for the filter.
    static constexpr std::size_t kExactHintsMax = 1'024;

    RoutingHints(Context& context, Interests& interests)
        : context_(context), interests_(interests) {}
    void load();

    [[nodiscard]] bool needs_hint(std::string_view filter) const {
        return context_.spread.spread_or_pending_prefixes.covers(filter);
    }
    // Gives the filter a hint, and announces it to all other sets. Returns the hint's name, as
    // Interests knows it. Precondition: needs_hint() is true.
    std::string add_filter(std::string_view filter, std::uint8_t qos);
    // Call when the last subscription to the filter has ended.
    void remove_filter(std::string_view filter);

    [[nodiscard]] std::vector<SpreadView::Hint> hints_for_api() const;

private:
    [[nodiscard]] std::string choose_hint(std::string_view filter) const;
    void count_filter_under_hint(std::string_view filter, const std::string& hint);

    Context& context_;
    Interests& interests_;
    absl::btree_map<std::string, std::uint64_t> filter_count_by_hint_;
    absl::btree_map<std::string, std::uint64_t> exact_hint_count_by_filter_pattern_;
};

}  // namespace causeway::state
