// Handles an operator's requests to a campus. Core loop of the control group's leader.
#pragma once

#include <functional>
#include <memory>

#include "cluster/campus/orders.h"
#include "cluster/campus/state_changes.h"

namespace causeway::campus {

class AdminRequests {
public:
    // `describe` gives the known status of both campuses, with the `against_…` lists left empty.
    AdminRequests(const Site& site, const Orders& orders, StateChanges& changes,
                  std::function<Status()> describe)
        : site_(site), orders_(orders), changes_(changes), describe_(std::move(describe)) {}

    // Takes any request of an operator. `answered` is called even if this object is gone by then.
    void take(const Request& request, Answered answered);
    // The first campus has given a cut, or has failed to.
    void note_cut(bool given) { cut_at_ = given ? site_.now() : 0; }

private:
    [[nodiscard]] Status status() const;
    void follow(bool sure, Answered answered);
    void switch_over(const Request& request, Answered answered);
    void promote_by_force(Answered answered);
    void leave(Answered answered);
    void export_page(const Request& request, Answered answered);

    const Site& site_;
    const Orders& orders_;
    StateChanges& changes_;
    std::function<Status()> describe_;
    MonoMs cut_at_ = site_.now();  // A new leader assumes at first that the first campus is alive.
    Guard guard_;
};

}  // namespace causeway::campus
