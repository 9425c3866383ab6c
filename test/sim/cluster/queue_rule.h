// One rule: what is published to kQueueFilter goes to the queue as it is.
#pragma once

#include "core/message/router.h"
#include "test/sim/cluster/app.h"
#include "test/sim/cluster/population.h"
#include "test/sim/history/delivery_check.h"

namespace causeway::sim {

class QueueRule final : public Router {
public:
    std::uint64_t route(const Publish& publish, SetMs, std::string& outputs) override {
        RouteOutput output;
        output.kind = RouteKind::kQueue;
        output.target = kQueue;
        output.key = publish.client_id;
        output.body = publish.body;
        append_route_output(output, outputs);
        return 1;
    }
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return filter_selects(kQueueFilter, topic);
    }
};

}  // namespace causeway::sim
