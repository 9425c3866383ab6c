// Takes a cut of the serving campus. Each set's leader holds its committed entries back from apply
// until all do, which takes one round trip. At that instant no set has had an effect outside the
// cut, and all of the cut is committed (INV-one-cut). Core loop of the control group's leader.
#pragma once

#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

// Bounds for how long sets are held for a cut. A hold times out after twice the time that the
// leaders last took to answer, and that attempt is then dropped.
inline constexpr MonoMs kApplyHoldMsMin = 50;
inline constexpr MonoMs kApplyHoldMsMax = 1'000;

class CutTaker {
public:
    using OnCut = absl::AnyInvocable<void(Result<Cut>)>;

    explicit CutTaker(const CampusContext& context) : context_(context) {}
    [[nodiscard]] bool is_busy_or_cooling_down() const {
        return apply_hold_pacing_->cut_in_progress ||
               context_.now() < apply_hold_pacing_->next_cut_allowed_at;
    }
    // `taken` may be called before this returns. It is called even if this object is gone.
    void take_cut(OnCut taken);

private:
    struct Attempt;
    struct ApplyHoldPacing {
        bool cut_in_progress = false;
        MonoMs round_trip_ms = 0;  // the round trip to the slowest leader that has answered
        MonoMs next_cut_allowed_at = 0;
    };

    const CampusContext& context_;
    std::shared_ptr<ApplyHoldPacing> apply_hold_pacing_ = std::make_shared<ApplyHoldPacing>();
};

// Returns a cut of this campus with the positions in `sets` and the current time.
[[nodiscard]] Cut make_cut(const CampusContext& context, std::vector<control::SetInCut> sets);

}  // namespace causeway::campus
