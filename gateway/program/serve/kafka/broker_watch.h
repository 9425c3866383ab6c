// Finds out which nodes are brokers for Kafka's clients, and which lead the sets. It asks the nodes
// and stores nothing, so an older program among them is simply no broker. Main thread; the loop
// must not run after its end.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/streams/listener/topology.h"

namespace causeway::root {

class BrokerWatch {
public:
    using Changed = std::function<void(const kafka::Topology&)>;
    // `alone` is a topology with only this node.
    BrokerWatch(io::Loop& loop, node::Node& node, api::Questions& questions,
                const kafka::Topology& alone, Changed changed);

private:
    void look();
    void take_vitals(const node::Vitals& vitals);
    void take_answers(const std::vector<node::NodeAnswer>& answers);
    void tell();

    io::Loop& loop_;
    node::Node& node_;
    Changed changed_;
    kafka::Topology known_;
    kafka::Topology told_;
    std::set<NodeId> heard_;  // the nodes that are heard over a link
    MonoMs ask_at_ = 0;
    bool asking_ = false;
    io::Timer timer_;
};

}  // namespace causeway::root
