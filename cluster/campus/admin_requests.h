// Handles an operator's requests to a campus. Core loop of the control group's leader.
#pragma once

#include <functional>

#include "cluster/campus/orders.h"
#include "cluster/campus/state_changes.h"

namespace causeway::campus {

class AdminRequests {
public:
    // `describe` returns the known status of both campuses, without the lists of obstacles.
    AdminRequests(const CampusContext& context, const SetOrderSender& orders,
                  CampusStateProposer& changes, std::function<Status()> describe)
        : context_(context),
          set_order_sender_(orders),
          state_proposer_(changes),
          status_of_both_campuses_(std::move(describe)) {}

    // Handles an operator's request. `answered` is called even if this object is gone by then.
    void handle_request(const Request& request, AnswerCallback answered);
    void record_cut_request_outcome(bool cut_received) {
        last_cut_received_at_ = cut_received ? context_.now() : 0;
    }

private:
    [[nodiscard]] Status status() const;
    void start_following(bool may_discard, AnswerCallback answered);
    void switch_over(const Request& request, AnswerCallback answered);
    void promote_by_force(AnswerCallback answered);
    void end_pairing(AnswerCallback answered);
    void export_tail_page(const Request& request, AnswerCallback answered);

    const CampusContext& context_;
    const SetOrderSender& set_order_sender_;
    CampusStateProposer& state_proposer_;
    std::function<Status()> status_of_both_campuses_;
    // A new leader assumes at first that the first campus is alive.
    MonoMs last_cut_received_at_ = context_.now();
    CallbackGuard callback_guard_;
};

}  // namespace causeway::campus
