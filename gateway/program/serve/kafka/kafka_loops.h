// Serves Kafka's clients on all gateway loops, if a listener is for them. Main thread; made and
// destroyed while no loop runs, and within the life of the API.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/admin/registry/directory.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/kafka/broker_watch.h"
#include "gateway/routing/router/rules_router.h"
#include "gateway/streams/listener/driver.h"

namespace causeway::root {

class KafkaLoops {
public:
    struct Parts {
        io::Loop& loop;
        node::Node& node;
        net::Gateway& gateway;
        const registry::Directory& directory;
        api::Questions& questions;
        audit::Log& log;
        const router::RulesRouter& rules;
    };
    KafkaLoops(const Config& config, const Parts& parts);

    // In the text format of Prometheus.
    [[nodiscard]] std::string metrics() const;

private:
    std::vector<std::unique_ptr<kafka::Driver>> drivers_;  // one for each shard, or none
    std::optional<BrokerWatch> watch_;
};

}  // namespace causeway::root
