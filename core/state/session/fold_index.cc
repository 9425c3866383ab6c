#include "core/state/session/fold_index.h"

#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {

bool FoldIndex::add_fold(GroupId set, const Fold& fold, bool qos0_only) {
    const auto same = [&](const RemoteFold& one) {
        return one.set == set && one.client_id_position == fold.place;
    };
    if (RemoteFold* held = fold_trie_.find(fold.filter, same)) {
        return std::exchange(held->qos0_only, qos0_only) != qos0_only;
    }
    fold_trie_.insert(fold.filter, RemoteFold{set, fold.place, qos0_only});
    return true;
}

void FoldIndex::remove_fold(GroupId set, const Fold& fold) {
    fold_trie_.erase(fold.filter, [&](const RemoteFold& one) {
        return one.set == set && one.client_id_position == fold.place;
    });
}

// A set never gains slots, so a layout that is behind gives it too many, and never too few.
bool FoldIndex::set_or_its_child_owns_slot(GroupId set, Slot slot) const {
    const GroupId home = context_.layout.owner(slot);
    const SplitRow& split = context_.split;
    return home == set || !context_.layout.shared() ||
           (home == split.child && split.observes_split_of(set) &&
            !split.has_received_split_interests && !CAUSEWAY_BUG(kFoldForgetsChild));
}

bool FoldIndex::match(std::string_view topic, std::vector<MatchTarget>& out) const {
    // Most folds have the client id at the same position, so its slot is computed once.
    NamePlace place;
    Slot slot;
    fold_trie_.match(topic, [&](const RemoteFold& held) {
        if (held.client_id_position != place) {
            place = held.client_id_position;
            slot = slot_named(topic, place);
        }
        if (set_or_its_child_owns_slot(held.set, slot)) {
            MatchTarget& target = out.emplace_back();
            target.identifier = held.set.value();
            target.qos = held.qos0_only ? 0 : 2;
        }
    });
    return place != NamePlace{};
}

}  // namespace causeway::state
