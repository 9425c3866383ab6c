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
    using Taken = absl::AnyInvocable<void(Result<Cut>)>;

    explicit CutTaker(const Site& site) : site_(site) {}
    // A cut is being taken, or the sets rest after a long hold.
    [[nodiscard]] bool busy() const { return pace_->taking || site_.now() < pace_->rests_until; }
    // `taken` may be called before take() returns. It is called even if this object is gone.
    void take(Taken taken);

private:
    struct Taking;
    struct Pace {
        bool taking = false;
        MonoMs round_trip_ms = 0;  // to the slowest leader that has answered
        MonoMs rests_until = 0;
    };

    const Site& site_;
    std::shared_ptr<Pace> pace_ = std::make_shared<Pace>();  // a Taking may outlive this
};

// The cut of a campus whose sets are at `sets`, as of now.
[[nodiscard]] Cut cut_of(const Site& site, std::vector<control::SetInCut> sets);

}  // namespace causeway::campus
