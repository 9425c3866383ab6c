// Takes a cut of the campus that serves. Every leader holds its committed entries back from apply
// until all do, which takes one round trip. At that instant no set has had an effect that is not in
// the cut, and all that is in it was committed (INV-one-cut). Core loop of the control group's
// leader.
#pragma once

#include <map>
#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

// A hold ends by itself after so long, and that try is dropped.
inline constexpr MonoMs kHoldMs = 50;

class CutTaker {
public:
    using Taken = absl::AnyInvocable<void(Result<Cut>)>;

    explicit CutTaker(const Site& site) : site_(site) {}
    [[nodiscard]] bool busy() const { return !taking_.expired(); }
    // `taken` may be called from within. It is called even if this object has gone meanwhile.
    void take(Taken taken);

private:
    struct Taking;

    const Site& site_;
    std::weak_ptr<Taking> taking_;
};

// The cut of a campus whose sets are at `sets`, as of now.
[[nodiscard]] Cut cut_of(const Site& site, std::vector<control::SetInCut> sets);

}  // namespace causeway::campus
