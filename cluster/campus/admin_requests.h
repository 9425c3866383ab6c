// Handles an operator's requests to a campus. Core loop of the control group's leader.
#pragma once

#include <functional>
#include <memory>

#include "cluster/campus/orders.h"
#include "cluster/campus/state_changes.h"

namespace causeway::campus {

class AdminRequests {
public:
    // `describe` returns the known status of both campuses, without the lists of obstacles.
    AdminRequests(const Site& site, const Orders& orders, StateChanges& changes,
                  std::function<Status()> describe)
        : site_(site), orders_(orders), changes_(changes), describe_(std::move(describe)) {}

    // Handles an operator's request. `answered` is called even if this object is gone by then.
    void handle_request(const Request& request, Answered answered);
    // Records whether the first campus has answered the last request for a cut.
    void record_cut_given(bool given) { last_cut_at_ = given ? site_.now() : 0; }

private:
    [[nodiscard]] Status status() const;
    void start_following(bool confirmed, Answered answered);
    void switch_over(const Request& request, Answered answered);
    void promote_by_force(Answered answered);
    void end_pairing(Answered answered);
    void export_page(const Request& request, Answered answered);

    const Site& site_;
    const Orders& orders_;
    StateChanges& changes_;
    std::function<Status()> describe_;
    MonoMs last_cut_at_ =
        site_.now();  // A new leader assumes at first that the first campus is alive.
    CallbackGuard guard_;
};

}  // namespace causeway::campus
