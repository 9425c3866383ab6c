// Has the sets of a second campus stage the first one's entries up to a cut. A set that cannot go
// on by entries is sent the whole table first. All progress is in the sets, so another leader of
// the control group goes on where this one was. Core loop of that leader.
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

    // Effect: gives the next orders. `origin` is that of the era of `cut`, or empty. `may_copy`:
    // that era is not over. Anything but kUnderWay ends the work for this cut.
    Progress go_on(const Cut& cut, const Cut& origin, bool may_copy);
    // Of the last kFailed.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // Which tables are on their way; empty: none is.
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
    std::set<GroupId> stranded_;  // what they need next is gone
    bool failed_ = false;
    std::string fault_;
    MonoMs piece_at_ = 0;
    Guard guard_;
};

}  // namespace causeway::campus
