// Takes a cut of the serving campus. Each set's leader holds its committed entries back from apply
// until all do, which takes one round trip. At that instant no set has had an effect outside the
// cut, and all of the cut is committed (INV-one-cut). Core loop of the control group's leader.
#pragma once

#include <map>
#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

// Bounds for how long sets are held for a cut. A hold times out after twice the time that the
// leaders last took to answer, and that attempt is then dropped.
inline constexpr MonoMs kHoldMs = 50;
inline constexpr MonoMs kHoldMsMax = 1'000;

class CutTaker {
public:
    using OnCut = absl::AnyInvocable<void(Result<Cut>)>;

    explicit CutTaker(const Site& site) : site_(site) {}
    // Returns whether a cut is being taken, or the pause after a long hold is not over.
    [[nodiscard]] bool busy() const { return pace_->taking || site_.now() < pace_->paused_until; }
    // `taken` may be called before this returns. It is called even if this object is gone.
    void take_cut(OnCut taken);

private:
    struct Attempt;
    struct HoldPacing {
        bool taking = false;
        MonoMs round_trip_ms = 0;  // the round trip to the slowest leader that has answered
        MonoMs paused_until = 0;
    };

    const Site& site_;
    std::shared_ptr<HoldPacing> pace_ = std::make_shared<HoldPacing>();  // Attempts share it.
};

// Returns a cut of this campus with the positions in `sets` and the current time.
[[nodiscard]] Cut make_cut(const Site& site, std::vector<control::SetInCut> sets);

}  // namespace causeway::campus
