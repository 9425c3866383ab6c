// The link between two simulated campuses, as cluster/node/campus_link.h makes it: a call goes to
// one node of the other side for as long as that answers, and fails after some seconds without an
// answer. It may still arrive then.
#pragma once

#include <array>
#include <cstddef>
#include <functional>

#include "test/sim/cluster/cluster.h"

namespace causeway::sim {

class CampusLink {
public:
    explicit CampusLink(World& world);

    void join(SimCluster& one, SimCluster& other) { sides_ = {&one, &other}; }
    // `to` is 0 or 1. `answered` is called once.
    void call(std::size_t to, const campus::Request& request, campus::AnswerCallback answered);
    // Effect: all that would arrive in this time is lost.
    void cut(TimeUs span) { cut_until_ = std::max(cut_until_, world_.now() + span); }
    // Effect: it is fast, too, since the drawn pieces are small.
    void heal() {
        cut_until_ = 0;
        delay_max_ = 200;
    }

    std::function<void(std::size_t from, const campus::Request&, const std::string&)> on_answer;

private:
    struct Call;
    void arrive(const std::shared_ptr<Call>& call);
    void end(Call& call, Result<std::string> answer);
    [[nodiscard]] TimeUs delay() { return world_.delay(delay_max_ / 2, delay_max_); }
    [[nodiscard]] bool is_cut() const { return world_.now() < cut_until_; }

    World& world_;
    std::array<SimCluster*, 2> sides_{};
    std::array<std::size_t, 2> peers_{};
    TimeUs delay_max_;
    TimeUs cut_until_ = 0;
};

}  // namespace causeway::sim
