// Rules that give the devices' messages to a sink, which is called slowly, and to an ordered queue,
// which is read at the end. Under a spread prefix neither passes the owner any more, so these show
// whether a publish at home has overtaken a direct one. The history judges both as subscribers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/router.h"
#include "test/sim/cluster/spreads.h"

namespace causeway::sim {

class SpreadOutputs final : public Router {
public:
    static constexpr std::string_view kSink = "ledger";

    SpreadOutputs(World& world, Fleet& fleet, Router& others)
        : world_(world), fleet_(fleet), others_(others) {}

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override;

    // Effect: defines the queue. The rules begin when every set knows that it is ordered.
    void start(SimCluster& cluster);
    // Empty before start().
    [[nodiscard]] const std::string& queue() const { return queue_; }
    // When all has come to rest. Effect: the history has what the sink and the queue were given.
    void note_deliveries(SpreadTotals& totals);

private:
    static constexpr std::string_view kForSink = "d/#";
    static constexpr std::string_view kForQueue = "d/+/+";
    struct Caller {
        std::uint64_t last = 0;  // the number of the last delivery
        TimeUs rests_until = 0;
    };

    void act();
    void prepare();
    [[nodiscard]] bool knows_queue(GroupId set) const;
    void call_sink(SimNode& leader, GroupId set, Caller& caller);
    [[nodiscard]] std::vector<std::uint64_t> read_queue() const;
    void note(std::string_view who, const std::vector<std::uint64_t>& ids);

    World& world_;
    Fleet& fleet_;
    Router& others_;
    SimCluster* cluster_ = nullptr;
    std::string queue_;
    bool routes_ = false;
    std::map<GroupId, Caller> callers_;
    std::vector<std::uint64_t> called_;  // the ids of the messages, in the order of the calls
};

}  // namespace causeway::sim
