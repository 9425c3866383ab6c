// Evens out the clients of the gateways (docs/operate/balancers.md). The node that is asked tells
// every gateway the mean number of clients. A gateway at the mean turns unready, so that balancers
// choose others, and one above it disconnects its surplus. Each gateway watches the others by
// itself, and stops when none could take its clients. Admin loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/http/routes.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/api/probes.h"
#include "gateway/program/serve/cluster/leaving.h"

namespace causeway::root {

class Rebalance {
public:
    // All parts must live as long as the loop runs.
    struct Parts {
        io::Loop& loop;
        const Config& config;
        net::Gateway& gateway;
        api::Questions& questions;
        const Leaving& leaving;
    };
    Rebalance(const Parts& parts, api::Routes& routes);

    // Effect: a node that is not ready for other reasons has no part in a rebalance.
    void go_by(CheckReadiness check) { check_ = std::move(check); }

    // Why balancers should pass this node by; empty: they need not.
    [[nodiscard]] std::string hindrance() const;

private:
    // What all gateways are told. A plan whose `per_s` is 0 ends a rebalance.
    struct Plan {
        std::uint64_t mean = 0;
        std::uint64_t per_s = 0;  // clients that each shedding gateway disconnects a second
    };
    struct Share {
        std::string node;
        std::uint64_t clients = 0;
        bool rebalancing = false;
    };
    using TakeShares = absl::AnyInvocable<void(const std::vector<Share>&)>;

    // Effect: tells all nodes the plan, if there is one. `take` gets the gateways that stay.
    void ask(const Plan* plan, TakeShares take);
    void respond(const Plan* plan, io::HttpResponder responder);
    void start(api::Call& call);
    void answer(std::string_view details, api::Questions::Reply reply);
    void follow(const Plan& plan, std::uint64_t clients);
    void tick();
    void shed(std::uint64_t clients);
    void judge(const std::vector<Share>& shares);
    void end();

    Parts parts_;
    Plan plan_;
    CheckReadiness check_ = [](TakeHindrances take) { take({}); };
    std::uint64_t lacking_ = 0;  // The lowest total so far of the shortfalls from the mean.
    MonoMs ends_at_ = 0;         // postponed whenever lacking_ falls
    MonoMs full_since_ = 0;      // 0: this gateway has fewer clients than the mean
    MonoMs judge_at_ = 0;
    std::uint64_t may_shed_ = 0;  // Clients that always come back here are not chased for ever.
    bool counting_ = false;
    ShedPace pace_;
    io::Timer timer_;
};

}  // namespace causeway::root
