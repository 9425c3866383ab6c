// Reads this node's figures when somebody asks, and every 10 s for the charts. Admin loop.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/io/timer.h"
#include "gateway/admin/live/answers.h"

namespace causeway::net {
class Gateway;
}

namespace causeway::live {

class Meter {
public:
    Meter(io::Loop& loop, node::Node& node, net::Gateway& gateway);

    // Effect: `take` gets figures_of() the last seconds, or {"stalled": true} if a thread does not
    // answer within the time of a question.
    void read(absl::AnyInvocable<void(Json)> take);
    // This node's samples, in the form that charts_of() takes.
    [[nodiscard]] std::string samples() const;

private:
    void ask();
    void on_reading(const Json& reading);
    void tell(const Json& figures);
    void plan_sample();

    io::Loop& loop_;
    node::Node& node_;
    net::Gateway& gateway_;
    MonoMs started_at_;
    io::Timer sample_timer_;
    io::Timer patience_;
    std::vector<absl::AnyInvocable<void(Json)>> waiting_;
    bool asking_ = false;
    bool sample_due_ = false;
    Json older_;  // readings: rates are taken since this one
    Json newer_;
    Json sampled_;
    std::deque<std::string> samples_;  // JSON
};

}  // namespace causeway::live
