#include "core/state/session/fold_index.h"

#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {

bool FoldIndex::add(GroupId set, const Fold& fold, bool qos0_only) {
    const auto same = [&](const Held& one) { return one.set == set && one.place == fold.place; };
    if (Held* held = trie_.find(fold.filter, same)) {
        return std::exchange(held->qos0_only, qos0_only) != qos0_only;
    }
    trie_.insert(fold.filter, Held{set, fold.place, qos0_only});
    return true;
}

void FoldIndex::drop(GroupId set, const Fold& fold) {
    trie_.erase(fold.filter,
                [&](const Held& one) { return one.set == set && one.place == fold.place; });
}

// A set never gains slots, so a layout that is behind gives it too many, and never too few.
bool FoldIndex::serves_slot(GroupId set, Slot slot) const {
    const GroupId home = context_.layout.owner(slot);
    const SplitRow& split = context_.split;
    return home == set || !context_.layout.shared() ||
           (home == split.child && split.observes_split_of(set) && !split.ready &&
            !CAUSEWAY_BUG(kFoldForgetsChild));
}

bool FoldIndex::match(std::string_view topic, std::vector<Target>& out) const {
    NamePlace place;  // of `slot`; the folds of all sets mostly have the same
    Slot slot;
    trie_.match(topic, [&](const Held& held) {
        if (held.place != place) {
            place = held.place;
            slot = slot_named(topic, place);
        }
        if (serves_slot(held.set, slot)) {
            Target& target = out.emplace_back();
            target.identifier = held.set.value();
            target.qos = held.qos0_only ? 0 : 2;
        }
    });
    return place != NamePlace{};
}

}  // namespace causeway::state
