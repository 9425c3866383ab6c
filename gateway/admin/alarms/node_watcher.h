// Gathers the facts of this node from its threads. A thread that stands still holds up only its own
// facts, and is not asked again until it has answered. Admin loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "gateway/admin/alarms/alarms.h"
#include "gateway/admin/alarms/conditions.h"
#include "gateway/admin/alarms/ways.h"

namespace causeway::alarms {

class NodeWatcher {
public:
    using Seen = std::function<void(const node::Vitals&, Sight)>;

    NodeWatcher(const Parts& parts, const Options& options, Sources sources, Seen seen);

    // Effect: `seen` is called when the core loop has answered, with the newest facts of the other
    // threads. `watched` are the queues that have alarms.
    void look(const std::vector<std::string>& watched);
    [[nodiscard]] std::string metrics() const {
        return facts_.growth.metrics() + way_metrics(facts_.sets);
    }
    [[nodiscard]] const UsageState& usage() const { return facts_.usage; }

private:
    void ask_growth();
    void ask_gateway();
    void ask_queues(const std::vector<std::string>& watched);
    void take(const node::Vitals& vitals);

    Parts parts_;
    Options options_;
    Sources sources_;
    Seen seen_;
    Facts facts_;
    WayAges way_ages_;
    std::vector<std::uint64_t> surveyed_;  // sets
    MonoMs next_survey_at_ = 0;
    std::uint64_t refusals_ = 0;
    MonoMs refusals_at_;
    struct {
        bool core = false;
        bool gateway = false;
        bool sinks = false;
        bool queues = false;
        bool growth = false;
    } asked_;
};

}  // namespace causeway::alarms
