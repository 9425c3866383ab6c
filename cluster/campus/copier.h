// Has the sets of a second campus stage the first campus's entries up to a cut. A set that cannot
// catch up by entries is sent the whole table first. All progress is stored in the sets, so a new
// leader of the control group continues the work. Core loop of that leader.
#pragma once

#include <set>
#include <string>

#include "cluster/campus/orders.h"

namespace causeway::campus {

class SetLogCopier {
public:
    enum class Progress : std::uint8_t {
        kUnderWay,
        kAllSetsAtCut,    // every set holds exactly the entries up to the cut
        kSetIsBeyondCut,  // some set holds a later table, so a later cut is needed
        kFailed,
    };

    SetLogCopier(const CampusContext& context, SetOrderSender& orders)
        : context_(context), set_order_sender_(orders) {}

    // Sends the sets their next orders. `origin` is the cut at which the era of `cut` began, or
    // empty. `may_copy` says that the era is not over. Any result but kUnderWay ends this cut.
    Progress copy_entries_up_to_cut(const Cut& cut, const Cut& origin, bool may_copy);
    // Returns why copying has last ended with Progress::kFailed.
    [[nodiscard]] const std::string& last_error() const { return last_error_; }
    // Returns a text on the tables that are being copied, or an empty one if none is.
    [[nodiscard]] std::string progress_text() const;
    // Returns when the first campus last sent a piece, or 0 if it never has.
    [[nodiscard]] MonoMs last_piece_received_at() const { return last_piece_received_at_; }

private:
    Progress copy_entries_up_to_cut(const Cut& cut, const control::SetInCut& set, const Cut& origin,
                                    bool may_copy);
    void fetch_piece(const Request& request);
    void send_piece_to_set(const Request& asked, const LogOrTablePiece& piece);

    const CampusContext& context_;
    SetOrderSender& set_order_sender_;
    std::set<GroupId> sets_being_fetched_;
    std::set<GroupId> sets_needing_full_copy_;  // Their next entries were compacted away.
    bool copy_failed_ = false;
    std::string last_error_;
    MonoMs last_piece_received_at_ = 0;
    CallbackGuard callback_guard_;
};

}  // namespace causeway::campus
