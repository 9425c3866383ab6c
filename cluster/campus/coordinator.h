// What the control group's leader does about the other campus: it exchanges heartbeats with it,
// changes this campus's role when they call for that, and has the sets do what the role requires
// (docs/decisions/0052-second-campus.md). It keeps no state that another leader would miss.
//
// Deterministic; core loop. It lives for as long as this node leads.
#pragma once

#include <optional>
#include <string>

#include "cluster/campus/admin_requests.h"
#include "cluster/campus/cut_taker.h"
#include "cluster/campus/follower.h"

namespace causeway::campus {

class Coordinator {
public:
    explicit Coordinator(const Site& site);

    // Handles a request for which Request::is_for_coordinator() is true.
    void handle_request(const Request& request, Answered answered);
    void tick();

private:
    void answer_heartbeat(const Heartbeat& other, Answered answered);
    void pair_with(const Heartbeat& second, Answered answered);
    [[nodiscard]] Heartbeat make_reply(const Heartbeat& other, const Cut& cut) const;
    void send_heartbeat();
    void receive_heartbeat(const Heartbeat& other);
    void record_cut_attempt(const Result<Cut>& cut);

    void claim_coordinator_number();
    void retain_set_logs();
    void seal_sets();
    void apply_cut();
    void promote_sets();

    [[nodiscard]] Heartbeat own_heartbeat() const;
    [[nodiscard]] Status describe() const;
    [[nodiscard]] std::uint64_t lag_bytes() const;

    // What is known of the other campus.
    struct OtherCampus {
        Heartbeat heartbeat{};
        MonoMs received_at = 0;
        bool call_in_flight = false;
        MonoMs call_at = 0;
        std::string fault{};  // the error of the last call
    };
    // The last attempt to take a cut of this campus.
    struct LatestCut {
        Cut cut{};
        MonoMs tried_at = 0;
        MonoMs taken_at = 0;
        std::string fault{};
    };

    const Site& site_;
    StateChanges changes_{site_};
    Orders orders_{site_};
    CutTaker cuts_{site_};
    AdminRequests admin_requests_;
    std::optional<Follower> follower_;
    OtherCampus other_;
    LatestCut latest_;
    Role role_ = Role::kAlone;
    MonoMs role_since_ = 0;
    MonoMs logs_retained_at_ = 0;
    CallbackGuard guard_;
};

}  // namespace causeway::campus
