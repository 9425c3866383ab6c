#include "core/state/session/hints.h"

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

std::string hint_of(std::string_view filter) { return kHintMark + std::string(filter); }

std::string hint_of_filter_pattern(std::string_view filter) {
    std::size_t at = device_key(filter).size();
    std::string form = hint_of(filter.substr(0, at));
    while (at < filter.size()) {
        const std::size_t end = std::min(filter.find('/', at + 1), filter.size());
        const std::string_view level = filter.substr(at, end - at);  // `level` includes its slash.
        form += level.find_first_of("0123456789") == std::string_view::npos ? level : "/+";
        at = end;
    }
    return form;
}

bool is_exact_hint(std::string_view filter, std::string_view hint) {
    return hint.substr(1) == filter && hint != hint_of_filter_pattern(filter);
}

// Decrements the key's count, and returns true if that has reached 0.
bool decrement_and_erase_at_zero(absl::btree_map<std::string, std::uint64_t>& counts,
                                 const std::string& key) {
    return --counts[key] == 0 && counts.erase(key) != 0;
}

}  // namespace

void RoutingHints::load() {
    const std::string prefix = key_of(Table::kHinted);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [this](std::string_view key, std::string_view row) {
                         count_filter_under_hint(key.substr(1), hint_of(row));
                         return true;
                     });
}

void RoutingHints::count_filter_under_hint(std::string_view filter, const std::string& hint) {
    ++filter_count_by_hint_[hint];
    if (is_exact_hint(filter, hint)) {
        ++exact_hint_count_by_filter_pattern_[hint_of_filter_pattern(filter)];
    }
}

std::string RoutingHints::choose_hint(std::string_view filter) const {
    std::string form = hint_of_filter_pattern(filter);
    if (filter_count_by_hint_.contains(form)) {
        return form;
    }
    const auto exact = exact_hint_count_by_filter_pattern_.find(form);
    if (filter_count_by_hint_.size() < kExactHintsMax &&
        (exact == exact_hint_count_by_filter_pattern_.end() ||
         exact->second < kExactHintsPerFilterPatternMax)) {
        return hint_of(filter);
    }
    return filter_count_by_hint_.size() < 2 * kExactHintsMax ? form
                                                             : hint_of(device_key(filter)) + "/#";
}

std::string RoutingHints::add_filter(std::string_view filter, std::uint8_t qos) {
    const std::string key = key_of(Table::kHinted, filter);
    std::string row;
    const bool known = context_.kv.get(key, row);
    std::string hint = known ? hint_of(row) : choose_hint(filter);
    const bool alone = !filter_count_by_hint_.contains(hint);
    if (!known) {
        context_.kv.put(key, std::string_view{hint}.substr(1));
        count_filter_under_hint(filter, hint);
    }
    if (context_.layout.shared()) {
        interests_.add(hint, qos, alone);
    }
    return hint;
}

void RoutingHints::remove_filter(std::string_view filter) {
    const std::string key = key_of(Table::kHinted, filter);
    std::string row;
    if (!context_.kv.get(key, row)) {
        return;
    }
    context_.kv.erase(key);
    const std::string hint = hint_of(row);
    if (is_exact_hint(filter, hint)) {
        decrement_and_erase_at_zero(exact_hint_count_by_filter_pattern_,
                                    hint_of_filter_pattern(filter));
    }
    if (decrement_and_erase_at_zero(filter_count_by_hint_, hint) ||
        CAUSEWAY_BUG(kHintEndsWithFirstFilter)) {
        interests_.drop(hint);
    }
}

std::vector<SpreadView::Hint> RoutingHints::hints_for_api() const {
    std::vector<SpreadView::Hint> all;
    for (const auto& [hint, filters] : filter_count_by_hint_) {
        all.push_back({hint.substr(1), filters});
    }
    // Hints with a wildcard are listed first, because they make the prefix's owner work most.
    std::stable_partition(all.begin(), all.end(),
                          [](const auto& one) { return has_wildcard(one.filter); });
    all.resize(std::min(all.size(), kSpreadViewHintsMax));
    return all;
}

}  // namespace causeway::state
