// Counts the subscriptions of a trie's wide filters, those that have many. A leader estimates from
// them what a publish will cost (cost.h). Other filters take no memory here. Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/message/trie.h"
#include "core/state/table/cost.h"

namespace causeway::state {

class WideFilters {
public:
    static constexpr std::int64_t kWidthMin = 8;

    // Call it after a subscription was inserted. `counts` says which values are subscriptions.
    template <typename T, typename Counts>
    void added(TopicTrie<T>& trie, std::string_view filter, Counts counts) {
        if (const auto wide = widths_.find(filter); wide != widths_.end()) {
            ++wide->second;
            ++changes_[wide->first];
            return;
        }
        std::int64_t width = 0;
        const auto makes_wide = [&](const T& one) { return counts(one) && ++width == kWidthMin; };
        if (trie.find(filter, makes_wide) != nullptr) {
            widths_.emplace(filter, width);
            changes_[std::string(filter)] += width;
        }
    }
    void removed(std::string_view filter) {
        const auto wide = widths_.find(filter);
        if (wide == widths_.end()) {
            return;
        }
        const std::int64_t less = wide->second == kWidthMin ? kWidthMin : 1;
        changes_[wide->first] -= less;
        wide->second -= less;
        if (wide->second == 0) {
            widths_.erase(wide);
        }
    }

    // Adds to `out` the changes since the last call, or with `all` the whole widths.
    void take_changes(bool all, WidthChanges& out) {
        for (const auto& [filter, change] : all ? widths_ : changes_) {
            out[filter] += change;
        }
        changes_.clear();
    }

private:
    std::map<std::string, std::int64_t, std::less<>> widths_;
    std::map<std::string, std::int64_t, std::less<>> changes_;
};

}  // namespace causeway::state
