// Aggregates filters that differ only in the client id (docs/decisions/0073-folded-interests.md).
// When very many subscriptions have the same fold (core/message/fold.h), the owner of their prefix
// is sent that fold in the place of each further filter. Apply thread only.
//
// Invariants (INV-fold-covers):
// - A folded subscription names its own session, which is in the set of that name after any split.
// - A folded subscription is this set's only one to its filter, and that filter is no interest.
// - A fold is an interest as long as one subscription is folded into it, even an orphaned one.
// - When a subscription changes between its filter and its fold, the new interest is sent first.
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

class FilterFolds {
public:
    FilterFolds(Context& context, Interests& interests, SubscriptionIndex& index)
        : context_(context), interests_(interests), subscription_index_(index) {}

    // Call for each subscription that is new or was loaded.
    void add_subscription(const Session& session, const Subscription& held);
    void remove_subscription(const Session& session, const Subscription& held);

    // Folds the subscription if it is one of many, and announces the fold to the sets that need it.
    // Returns the fold, or an empty string if the caller must announce the filter itself.
    std::string fold_and_announce(const Session& session, const Subscription& held);
    // Unfolds another session's subscription to the filter that `newcomer` subscribes to, and
    // announces the filter instead. Returns that session, or null if there is none.
    const Session* unfold_other_subscription(std::string_view filter, const Session& newcomer);

private:
    [[nodiscard]] bool may_fold(const Session& session, const Subscription& held,
                                const std::string& fold) const;
    void decrement_folded_count(const std::string& fold);

    Context& context_;
    Interests& interests_;
    SubscriptionIndex& subscription_index_;
    // This map counts the subscriptions that have each fold, whether they are folded or not.
    absl::flat_hash_map<std::uint64_t, std::uint64_t> subscription_count_by_fold_hash_;
    absl::flat_hash_map<std::string, std::uint64_t> folded_count_by_fold_;
};

}  // namespace causeway::state
