#include "core/state/session/hints.h"

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

std::string hint_of(std::string_view filter) { return kHintMark + std::string(filter); }

std::string hint_of_form(std::string_view filter) {
    std::size_t at = device_key(filter).size();
    std::string form = hint_of(filter.substr(0, at));
    while (at < filter.size()) {
        const std::size_t end = std::min(filter.find('/', at + 1), filter.size());
        const std::string_view level = filter.substr(at, end - at);  // with its slash
        form += level.find_first_of("0123456789") == std::string_view::npos ? level : "/+";
        at = end;
    }
    return form;
}

bool is_own_hint(std::string_view filter, std::string_view hint) {
    return hint.substr(1) == filter && hint != hint_of_form(filter);
}

// Decrements the key's count, and returns true if that has reached 0.
bool count_down(absl::btree_map<std::string, std::uint64_t>& counts, const std::string& key) {
    return --counts[key] == 0 && counts.erase(key) != 0;
}

}  // namespace

void Hints::load() {
    const std::string prefix = key_of(Table::kHinted);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [this](std::string_view key, std::string_view row) {
                         count_filter(key.substr(1), hint_of(row));
                         return true;
                     });
}

void Hints::count_filter(std::string_view filter, const std::string& hint) {
    ++filters_[hint];
    if (is_own_hint(filter, hint)) {
        ++exact_[hint_of_form(filter)];
    }
}

std::string Hints::choose_hint(std::string_view filter) const {
    std::string form = hint_of_form(filter);
    if (filters_.contains(form)) {
        return form;
    }
    const auto exact = exact_.find(form);
    if (filters_.size() < kExactHintsMax &&
        (exact == exact_.end() || exact->second < kExactHintsPerFormMax)) {
        return hint_of(filter);
    }
    return filters_.size() < 2 * kExactHintsMax ? form : hint_of(device_key(filter)) + "/#";
}

std::string Hints::add(std::string_view filter, std::uint8_t qos) {
    const std::string key = key_of(Table::kHinted, filter);
    std::string row;
    const bool known = context_.kv.get(key, row);
    std::string hint = known ? hint_of(row) : choose_hint(filter);
    const bool alone = !filters_.contains(hint);
    if (!known) {
        context_.kv.put(key, std::string_view{hint}.substr(1));
        count_filter(filter, hint);
    }
    if (context_.layout.shared()) {
        interests_.add(hint, qos, alone);
    }
    return hint;
}

void Hints::drop(std::string_view filter) {
    const std::string key = key_of(Table::kHinted, filter);
    std::string row;
    if (!context_.kv.get(key, row)) {
        return;
    }
    context_.kv.erase(key);
    const std::string hint = hint_of(row);
    if (is_own_hint(filter, hint)) {
        count_down(exact_, hint_of_form(filter));
    }
    if (count_down(filters_, hint) || CAUSEWAY_BUG(kHintEndsWithFirstFilter)) {
        interests_.drop(hint);
    }
}

std::vector<SpreadView::Hint> Hints::view() const {
    std::vector<SpreadView::Hint> all;
    for (const auto& [hint, filters] : filters_) {
        all.push_back({hint.substr(1), filters});
    }
    // Hints with a wildcard are listed first, because they make the prefix's owner work most.
    std::stable_partition(all.begin(), all.end(),
                          [](const auto& one) { return has_wildcard(one.filter); });
    all.resize(std::min(all.size(), kSpreadViewHintsMax));
    return all;
}

}  // namespace causeway::state
