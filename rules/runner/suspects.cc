#include "rules/runner/suspects.h"

#include <algorithm>

namespace causeway::rules {

void Suspects::add(std::uint64_t n, std::uint64_t serial, std::uint64_t probe) {
    const bool recalled = recall_ && recall_->after < n && n <= recall_->until;
    if (probe != 0 && probe <= contrasts_ && n <= evidence_upto_) {
        if (!recalled || recall_->trial == 0) {
            wait_from(n);
            all_.upto = std::max(all_.upto, n);
            contrasted_upto_ = std::max(contrasted_upto_, n);
        }
        return;
    }
    wait_from(n);
    evidence_upto_ = std::min(evidence_upto_, n - 1);
    highest_ = std::max(highest_, n);
    all_ = {std::max(all_.upto, n), std::max(all_.serial, serial)};
    contrasted_upto_ = std::min(contrasted_upto_, n - 1);
    older_.upto = std::min(older_.upto, n - 1);
    older_ = older_.upto == 0 ? all_ : older_;
    if (recalled) {
        void_upto_ = trials_;  // It would be tried with those against which there is evidence.
    }
}

// An answer can be late, and then tells of the receiver as it was before the refusals.
void Suspects::delivered(const Attempt& attempt) {
    void_upto_ = std::max(void_upto_, attempt.trial);
    rounds_ = 0;
    if (attempt.serial > older_.serial) {
        const std::uint64_t upto = attempt.serial > all_.serial ? all_.upto : older_.upto;
        contrasted_upto_ = std::max(contrasted_upto_, upto);
        evidence_upto_ = std::max(evidence_upto_, attempt.serial > all_.serial ? highest_ : upto);
        ++contrasts_;
        older_ = all_;
    }
}

void Suspects::plan(MonoMs now) {
    if (recall_ || !any()) {
        return;
    }
    if (contrasted_upto_ >= first_) {
        begin({.after = first_ - 1, .until = contrasted_upto_, .trial = ++trials_});
    } else if (probe_at_ && now >= *probe_at_) {
        // The oldest keep the order best, but they may all be bad.
        const bool moves_on = ++rounds_ % 4 == 0;
        begin({.after = moves_on ? probed_upto_ : 0,
               .until = all_.upto,
               .left = kProbes,
               .probe = contrasts_ + 1});
    }
}

void Suspects::recall_all() {
    if (any()) {
        begin({.until = all_.upto});
    }
}

void Suspects::begin(Recall recall) {
    if (recall.after < first_) {
        first_ = 0;
    }
    if (recall.until < all_.upto) {
        wait_from(recall.until + 1);
    }
    contrasted_upto_ = 0;
    probe_at_.reset();
    recall_ = recall;
}

void Suspects::end_recall() {
    if (recall_ && recall_->after < recall_->until) {
        wait_from(recall_->after + 1);
        probed_upto_ = std::max(probed_upto_, recall_->after);
    } else {
        probed_upto_ = 0;
    }
    recall_.reset();
    if (first_ == 0) {
        all_.upto = older_.upto = contrasted_upto_ = 0;
    }
}

void Suspects::forget() {
    all_.upto = older_.upto = first_ = contrasted_upto_ = evidence_upto_ = probed_upto_ = rounds_ =
        0;
    void_upto_ = trials_;
    recall_.reset();
    probe_at_.reset();
}

void Suspects::wait_from(std::uint64_t n) { first_ = first_ == 0 ? n : std::min(first_, n); }

}  // namespace causeway::rules
