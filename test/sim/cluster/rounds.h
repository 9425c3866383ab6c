// Plays rounds one after the other. A round is a few steps of clients (probe.h), each with a
// condition that must come true. A step that does not get there fails the run if it is judged.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "test/sim/cluster/probe.h"

namespace causeway::sim {

class Rounds {
public:
    Rounds(World& world, Fleet& fleet) : world_(world), fleet_(fleet) {}
    virtual ~Rounds() = default;

    void start() { poll(); }
    // Effect: the round under way is given up, and so many more are judged.
    void judge(std::uint32_t rounds);
    [[nodiscard]] bool done() const { return judged_ && rounds_left_ == 0 && steps_.empty(); }
    [[nodiscard]] std::uint64_t rounds_passed() const { return passed_; }

protected:
    // After `act` all probes must be answered, and `holds` must come true.
    struct Step {
        std::string what;
        std::function<void()> act;
        std::function<bool()> holds = [] { return true; };
    };
    // Effect: sets `steps_` and `invariant_`.
    virtual void begin_round() = 0;
    void fail(const std::string& what);
    // It lives until the round ends.
    Probe& add_probe(std::string client_id);
    std::uint8_t any_qos() { return static_cast<std::uint8_t>(world_.random.below(3)); }

    World& world_;
    Fleet& fleet_;
    std::deque<Step> steps_;
    const char* invariant_ = "";
    std::uint64_t names_ = 0;
    std::uint32_t rounds_left_ = 0;
    bool judged_ = false;

private:
    void poll();
    void end_round();

    std::vector<std::unique_ptr<Probe>> probes_;
    TimeUs acted_at_ = 0;  // 0: the first step has not acted yet
    std::uint64_t passed_ = 0;
};

std::string payloads_of(const Probe& probe);
// Whether it has got the payloads 0, 1, 2 and so on, which were published at these QoS. QoS 0 may
// be dropped where a bound is narrow, but may not leave its place.
bool in_order(const Probe& probe, const std::vector<std::uint8_t>& qos);

}  // namespace causeway::sim
