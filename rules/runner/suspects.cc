#include "rules/runner/suspects.h"

#include <algorithm>

namespace causeway::rules {

void Suspects::add(std::uint64_t n, const Attempt& attempt) {
    wait_from(n);
    upto_ = std::max(upto_, n);
    refused_serial_ = std::max(refused_serial_, attempt.serial);
    if (delivered_serial_ > refused_serial_) {
        contrasted_upto_ = upto_;
    } else if (delivered_serial_ < attempt.serial) {
        contrasted_upto_ = std::min(contrasted_upto_, n - 1);
        if (recall_ && recall_->after < n && n <= recall_->until) {
            void_upto_ = trials_;  // It would be tried with those against which there is evidence.
        }
    }
}

// An answer can be late, and then tells of the receiver as it was before the refusals.
void Suspects::delivered(const Attempt& attempt) {
    delivered_serial_ = std::max(delivered_serial_, attempt.serial);
    void_upto_ = std::max(void_upto_, attempt.trial);
    rounds_ = 0;
    if (delivered_serial_ > refused_serial_) {
        contrasted_upto_ = upto_;
    }
}

void Suspects::plan(MonoMs now) {
    if (recall_ || !any()) {
        return;
    }
    if (contrasted_upto_ >= first_) {
        begin({.after = first_ - 1, .until = contrasted_upto_, .trial = ++trials_});
    } else if (probe_at_ && now >= *probe_at_) {
        ++rounds_;
        begin({.until = upto_, .left = kProbes});
    }
}

void Suspects::recall_all() {
    if (any()) {
        begin({.until = upto_});
    }
}

void Suspects::begin(Recall recall) {
    first_ = recall.until < upto_ ? recall.until + 1 : 0;
    contrasted_upto_ = 0;
    probe_at_.reset();
    recall_ = recall;
}

void Suspects::end_recall() {
    if (recall_ && recall_->after < recall_->until) {
        wait_from(recall_->after + 1);
    }
    recall_.reset();
    if (first_ == 0) {
        upto_ = contrasted_upto_ = 0;
    }
}

void Suspects::forget() {
    upto_ = first_ = contrasted_upto_ = rounds_ = 0;
    void_upto_ = trials_;
    recall_.reset();
    probe_at_.reset();
}

void Suspects::wait_from(std::uint64_t n) { first_ = first_ == 0 ? n : std::min(first_, n); }

}  // namespace causeway::rules
