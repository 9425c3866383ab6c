#include "core/state/session/folds.h"

#include <utility>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/message/fold.h"

namespace causeway::state {

void FilterFolds::add_subscription(const Session& session, const Subscription& held) {
    const std::string fold = fold_of(held.filter, session.client_id);
    if (fold.empty()) {
        return;
    }
    ++subscription_count_by_fold_hash_[hash64(fold)];
    if (held.folded) {
        ++folded_count_by_fold_[fold];
    }
}

void FilterFolds::remove_subscription(const Session& session, const Subscription& held) {
    const std::string fold = fold_of(held.filter, session.client_id);
    if (fold.empty()) {
        return;
    }
    if (const auto alike = subscription_count_by_fold_hash_.find(hash64(fold));
        --alike->second == 0) {
        subscription_count_by_fold_hash_.erase(alike);
    }
    if (held.folded) {
        decrement_folded_count(fold);
    }
}

void FilterFolds::decrement_folded_count(const std::string& fold) {
    const bool last = --folded_count_by_fold_.at(fold) == 0;
    if (last) {
        folded_count_by_fold_.erase(fold);
    }
    if (last || CAUSEWAY_BUG(kFoldEndsWithFirstFilter)) {
        interests_.drop(fold);
    }
}

bool FilterFolds::may_fold(const Session& session, const Subscription& held,
                           const std::string& fold) const {
    if (context_.below_level_21() || context_.layout.owns(held.filter) ||
        !context_.layout.owns(session.client_id) ||
        subscription_count_by_fold_hash_.at(hash64(fold)) <=
            context_.meta.limits.peer.unfolded_filters_max ||
        subscription_index_.other_subscriber(held.filter, session) != nullptr) {
        return false;
    }
    if (context_.wants(EventKind::kMessageDropped)) {
        return false;  // The owner could no longer tell the rules that nobody has subscribed.
    }
    // A SUBSCRIBE that repeats a granted one must not come to wait for an owner that is offline.
    return !interests_.is_told(held.filter) ||
           (interests_.is_told(fold) && interests_.outstanding(fold).empty());
}

std::string FilterFolds::fold_and_announce(const Session& session, const Subscription& held) {
    std::string fold = fold_of(held.filter, session.client_id);
    if (fold.empty() || !(held.folded || may_fold(session, held, fold))) {
        return {};
    }
    const bool joins = !std::exchange(held.folded, true);
    const bool first = joins && ++folded_count_by_fold_[fold] == 1;
    // Only the copies for a filter with a wildcard of its own may be dropped at QoS 0.
    interests_.add(fold, has_wildcard(held.filter) ? held.qos : std::uint8_t{1}, first);
    if (joins) {
        interests_.drop(held.filter);
    }
    return fold;
}

const Session* FilterFolds::unfold_other_subscription(std::string_view filter,
                                                      const Session& newcomer) {
    const Session* other = folded_count_by_fold_.empty()
                               ? nullptr
                               : subscription_index_.other_subscriber(filter, newcomer);
    const Subscription* held = other == nullptr ? nullptr : subscription_of(*other, filter);
    if (held == nullptr || !std::exchange(held->folded, false)) {
        return nullptr;
    }
    interests_.add(filter, held->qos, true);
    decrement_folded_count(fold_of(filter, other->client_id));
    return other;
}

}  // namespace causeway::state
