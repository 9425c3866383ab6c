// Indexes the folds, or aggregated filters, of other sets (core/message/fold.h). A fold matches a
// topic only if the client id in it belongs to the fold's set, or to a child for which that set
// still stands (INV-fold-covers). It is a part of SubscriptionIndex. Apply thread only.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "core/message/fold.h"
#include "core/message/trie.h"
#include "core/state/session/permitted_filter_index.h"
#include "core/state/table/context.h"

namespace causeway::state {

class FoldIndex {
public:
    explicit FoldIndex(const Context& context) : context_(context) {}

    // Returns false if the fold is held already, at that QoS.
    bool add_fold(GroupId set, const Fold& fold, bool qos0_only);
    void remove_fold(GroupId set, const Fold& fold);

    // Appends a target for each fold that wants the topic. Returns true if the filter of some fold
    // matches it, so another layout may give another result.
    bool match(std::string_view topic, std::vector<MatchTarget>& out) const;

    [[nodiscard]] std::size_t size() const { return fold_trie_.size(); }

private:
    struct RemoteFold {
        GroupId set;
        NamePlace client_id_position;
        bool qos0_only = false;
    };
    [[nodiscard]] bool set_or_its_child_owns_slot(GroupId set, Slot slot) const;

    const Context& context_;
    TopicTrie<RemoteFold> fold_trie_;
};

}  // namespace causeway::state
