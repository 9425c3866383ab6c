// Rounds under a spread prefix, in which a way between two sets is slow at the worst moment: a
// publish right behind a SUBACK, a SUBSCRIBE right behind the PUBACK of a retained publish, and
// more filters of one form than get hints of their own. They run once the other faults have ended.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "test/sim/cluster/cluster.h"
#include "test/sim/cluster/rounds.h"

namespace causeway::sim {

class SpreadRounds final : public Rounds {
public:
    // No device subscribes to it, so only the hints of these rounds make a home forward.
    static constexpr const char* kPrefix = "b/all";

    SpreadRounds(SimCluster& cluster, Fleet& fleet)
        : Rounds(cluster.around.world, fleet), cluster_(cluster) {}

private:
    void begin_round() override;
    std::string name();
    [[nodiscard]] GroupId set_of(std::string_view key) const {
        return cluster_.truth().slots.set_of(key);
    }
    // These add steps. The first connects the watcher and some writers, and returns those.
    std::vector<Probe*> connect(Probe& watcher);
    void expect_all(const char* what, Probe& watcher, const std::vector<Probe*>& writers,
                    const std::string& topic);

    void hint_round();
    void crowd_round();
    void retained_round();

    SimCluster& cluster_;
    TimeUs wait_until_ = 0;
};

}  // namespace causeway::sim
