// Has the sets of a second campus stage the first campus's entries up to a cut. A set that cannot
// catch up by entries is sent the whole table first. All progress is stored in the sets, so a new
// leader of the control group continues the work. Core loop of that leader.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/campus/orders.h"

namespace causeway::campus {

class Copier {
public:
    enum class Progress : std::uint8_t {
        kUnderWay,
        kReached,  // every set holds exactly the entries up to the cut
        kPassed,   // some set holds a later table, so a later cut is needed
        kFailed,
    };

    Copier(const Site& site, Orders& orders) : site_(site), orders_(orders) {}

    // Effect: gives the sets their next orders. `origin`: the cut at which the era of `cut` began,
    // or empty. `may_copy`: that era is not over. Any result but kUnderWay ends work on this cut.
    Progress go_on(const Cut& cut, const Cut& origin, bool may_copy);
    // The reason for the last kFailed.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // Says in words which tables are being copied; empty: none is.
    [[nodiscard]] std::string doing() const;
    // When the first campus last sent a piece; 0: never.
    [[nodiscard]] MonoMs piece_at() const { return piece_at_; }

private:
    Progress go_on(const Cut& cut, const control::SetInCut& set, const Cut& origin, bool may_copy);
    void fetch(const Request& request);
    void stage(const Request& asked, const Piece& piece);

    const Site& site_;
    Orders& orders_;
    std::set<GroupId> fetching_;
    std::set<GroupId> stranded_;  // sets whose next entries are gone
    bool failed_ = false;
    std::string fault_;
    MonoMs piece_at_ = 0;
    Guard guard_;
};

}  // namespace causeway::campus
