// The folds of this set's subscriptions (docs/decisions/0073-folded-interests.md). When very many
// of them have one fold (core/message/fold.h), the owner of their prefix is told that fold in the
// place of each further filter. Apply thread only.
//
// Invariants (INV-fold-covers):
// - A folded subscription names its own session, which is in the set of that name after any split.
// - It is the only subscription of this set to its filter, and that filter is no interest.
// - A fold is an interest as long as one subscription is folded into it, also a ghost's.
// - When a subscription changes between its filter and its fold, the new interest is told first.
// - All counts follow from the subscriptions, so they have no rows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/state/session/subscription_index.h"
#include "core/state/table/context.h"
#include "core/state/table/interests.h"
#include "core/state/table/session.h"

namespace causeway::state {

class Folds {
public:
    Folds(Context& context, Interests& interests, SubscriptionIndex& index)
        : context_(context), interests_(interests), index_(index) {}

    // Call for each subscription that is new or was loaded.
    void enter(const Session& session, const Subscription& held);
    // Call for each subscription that has ended.
    void remove(const Session& session, const Subscription& held);

    // Effect: folds the subscription if it is one of many, and fits its fold to the layout. Returns
    // the fold. Empty: it is not folded, and the caller must tell its filter.
    std::string tell(const Session& session, const Subscription& held);
    // Call when the newcomer subscribes to a filter. Effect: if another session's subscription to
    // it is folded, the filter is told instead. Returns that session; null: there is none.
    const Session* unfold(std::string_view filter, const Session& newcomer);

private:
    [[nodiscard]] bool may_fold(const Session& session, const Subscription& held,
                                const std::string& fold) const;
    void leave(const std::string& fold);

    Context& context_;
    Interests& interests_;
    SubscriptionIndex& index_;
    // How many subscriptions have each fold, by its hash, whether they are folded or not.
    absl::flat_hash_map<std::uint64_t, std::uint64_t> alike_;
    absl::flat_hash_map<std::string, std::uint64_t> folded_;  // how many, by their fold
};

}  // namespace causeway::state
