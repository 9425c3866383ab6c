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
    explicit Coordinator(const CampusContext& context);

    // Handles a request for which Request::is_for_coordinator() is true.
    void handle_request(const Request& request, AnswerCallback answered);
    void tick();

private:
    void answer_heartbeat(const Heartbeat& other, AnswerCallback answered);
    void pair_with(const Heartbeat& second, AnswerCallback answered);
    [[nodiscard]] Heartbeat make_heartbeat_reply(const Heartbeat& other, const Cut& cut) const;
    void send_heartbeat();
    void receive_heartbeat(const Heartbeat& other);
    void record_cut_attempt(const Result<Cut>& cut);

    void claim_coordinator_number();
    void order_sets_to_retain_logs();
    void order_sets_to_seal();
    void order_sets_to_apply_cut();
    void promote_sets();

    [[nodiscard]] Heartbeat own_heartbeat() const;
    [[nodiscard]] Status status_of_campuses() const;
    [[nodiscard]] std::uint64_t replication_lag_bytes() const;

    struct OtherCampusContact {
        Heartbeat heartbeat{};
        MonoMs received_at = 0;
        bool call_in_flight = false;
        MonoMs next_call_at = 0;
        std::string last_call_error{};
    };
    struct CutAttemptResult {
        Cut cut{};
        MonoMs tried_at = 0;
        MonoMs taken_at = 0;
        std::string error_message{};
    };

    const CampusContext& context_;
    CampusStateProposer state_proposer_{context_};
    SetOrderSender set_order_sender_{context_};
    CutTaker cut_taker_{context_};
    AdminRequests admin_requests_;
    std::optional<Follower> follower_;
    OtherCampusContact other_campus_;
    CutAttemptResult last_cut_attempt_;
    Role role_ = Role::kAlone;
    MonoMs role_since_ = 0;
    MonoMs log_retention_ordered_at_ = 0;
    CallbackGuard callback_guard_;
};

}  // namespace causeway::campus
