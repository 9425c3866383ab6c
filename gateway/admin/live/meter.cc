#include "gateway/admin/live/meter.h"

#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cluster/node/node.h"
#include "gateway/admin/live/figures.h"
#include "gateway/devices/server/gateway.h"

namespace causeway::live {

Meter::Meter(io::Loop& loop, node::Node& node, net::Gateway& gateway)
    : loop_(loop),
      node_(node),
      gateway_(gateway),
      started_at_(loop.now_ms()),
      sample_timer_(loop,
                    [this] {
                        sample_due_ = true;
                        ask();
                    }),
      patience_(loop, [this] { tell({{"stalled", true}}); }) {
    plan_sample();
}

// At full tens of seconds, as on the other nodes, and never twice for the same.
void Meter::plan_sample() {
    const std::uint64_t now_ms = node_.clock().wall_ms();
    const std::uint64_t nearest = (now_ms + kSampleEveryMs / 2) / kSampleEveryMs;
    sample_timer_.start((nearest + 1) * kSampleEveryMs - now_ms);
}

void Meter::read(absl::AnyInvocable<void(Json)> take) {
    constexpr std::uint64_t kPatienceMs = 800;
    waiting_.push_back(std::move(take));
    if (!patience_.active()) {
        patience_.start(kPatienceMs);
    }
    ask();
}

void Meter::ask() {
    if (std::exchange(asking_, true)) {
        return;
    }
    node_.status(loop_, [this](node::NodeStatus status) {
        gateway_.status(loop_, [this, status = std::move(status)](const net::ShardStatus& shards) {
            asking_ = false;
            on_reading(reading_of(status, shards, loop_.now_ms() - started_at_));
        });
    });
}

void Meter::on_reading(const Json& reading) {
    constexpr std::uint64_t kRateSpanMinMs = 1'500;
    if (std::exchange(sample_due_, false)) {
        if (samples_.size() == kSamplesMax) {
            samples_.pop_front();
        }
        samples_.push_back(
            compact_json(sample_of(figures_of(reading, sampled_), node_.clock().wall_ms())));
        sampled_ = reading;
        plan_sample();
    }
    if (count_in(reading, "uptime_ms") >= count_in(newer_, "uptime_ms") + kRateSpanMinMs) {
        older_ = std::exchange(newer_, reading);
    }
    tell(figures_of(reading, older_));
}

void Meter::tell(const Json& figures) {
    patience_.stop();
    for (auto& take : std::exchange(waiting_, {})) {
        take(figures);
    }
}

std::string Meter::samples() const {
    return absl::StrCat(R"({"time_ms":)", node_.clock().wall_ms(), R"(,"samples":[)",
                        absl::StrJoin(samples_, ","), "]}");
}

}  // namespace causeway::live
