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

    // Takes a request for which Request::is_for_steward() is true.
    void take(const Request& request, Answered answered);
    void tick();

private:
    void answer(const Heartbeat& other, Answered answered);
    void pair_with(const Heartbeat& second, Answered answered);
    [[nodiscard]] Heartbeat reply_to(const Heartbeat& other, const Cut& cut) const;
    void call();
    void hear(const Heartbeat& other);
    void note_cut(const Result<Cut>& cut);

    void claim();
    void keep_logs();
    void seal_sets();
    void perform_cut();
    void promote_sets();

    [[nodiscard]] Heartbeat own_word() const;
    [[nodiscard]] Status describe() const;
    [[nodiscard]] std::uint64_t lag_bytes() const;

    // What is known of the other campus.
    struct Other {
        Heartbeat word{};
        MonoMs heard_at = 0;
        bool calling = false;
        MonoMs call_at = 0;
        std::string fault{};  // of the last call
    };
    // The last attempt to take a cut of this campus.
    struct Latest {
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
    Other other_;
    Latest latest_;
    Role role_ = Role::kAlone;
    MonoMs role_since_ = 0;
    MonoMs kept_at_ = 0;
    Guard guard_;
};

}  // namespace causeway::campus
