// Indexes the folds, or aggregated filters, of other sets (core/message/fold.h). A fold matches a
// topic only if the client id in it belongs to the fold's set, or to a child for which that set
// still stands (INV-fold-covers). It is a part of SubscriptionIndex. Apply thread only.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "core/message/fold.h"
#include "core/message/trie.h"
#include "core/state/session/narrowed_index.h"
#include "core/state/table/context.h"

namespace causeway::state {

class FoldIndex {
public:
    explicit FoldIndex(const Context& context) : context_(context) {}

    // Returns false if the fold is held already, at that QoS.
    bool add(GroupId set, const Fold& fold, bool qos0_only);
    void drop(GroupId set, const Fold& fold);

    // Appends a target for each fold that wants the topic. Returns true if the filter of some fold
    // matches it, so another layout may give another result.
    bool match(std::string_view topic, std::vector<Target>& out) const;

    [[nodiscard]] std::size_t size() const { return trie_.size(); }

private:
    struct Held {
        GroupId set;
        NamePlace place;
        bool qos0_only = false;
    };
    [[nodiscard]] bool serves_slot(GroupId set, Slot slot) const;

    const Context& context_;
    TopicTrie<Held> trie_;
};

}  // namespace causeway::state
