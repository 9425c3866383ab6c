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

    // Sends the sets their next orders. `origin` is the cut at which the era of `cut` began, or
    // empty. `may_copy` says that the era is not over. Any result but kUnderWay ends this cut.
    Progress stage_up_to(const Cut& cut, const Cut& origin, bool may_copy);
    // Returns the reason for the last kFailed.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // Returns a text on the tables that are being copied, or an empty one if none is.
    [[nodiscard]] std::string progress_text() const;
    // Returns when the first campus last sent a piece, or 0 if it never has.
    [[nodiscard]] MonoMs last_piece_at() const { return last_piece_at_; }

private:
    Progress stage_up_to(const Cut& cut, const control::SetInCut& set, const Cut& origin,
                         bool may_copy);
    void fetch_piece(const Request& request);
    void stage_piece(const Request& asked, const Piece& piece);

    const Site& site_;
    Orders& orders_;
    std::set<GroupId> fetching_;
    std::set<GroupId> need_full_copy_;  // sets whose next entries were compacted away
    bool failed_ = false;
    std::string fault_;
    MonoMs last_piece_at_ = 0;
    CallbackGuard guard_;
};

}  // namespace causeway::campus
