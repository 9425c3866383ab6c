// What the members of one shared subscription were given. They keep their sessions to the end. So
// some member gets every acknowledged message, and what comes at QoS 2 comes once to all of them.
// No order is promised, because a message may be handed over.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "test/sim/history/delivery_check.h"

namespace causeway::sim {

class Crew {
public:
    static constexpr std::string_view kShare = "$share/crew/";
    static constexpr std::string_view kFilter = "d/+/t0";

    void note(const Event& event) {
        if (event.kind == EventKind::kSubscribed) {
            since_us_ = std::min(since_us_, event.at_us);
        } else if (event.kind == EventKind::kDelivered && !given_.insert(event.id).second &&
                   event.qos == 2) {
            twice_ = event.id;
        }
    }

    // By what the publishers saw. Empty: all is as it should be.
    [[nodiscard]] std::string judge(const History& history) const {
        if (twice_ != 0) {
            return "shared twice: message " + std::to_string(twice_);
        }
        std::set<std::uint64_t> early;
        for (const Event& event : history.events) {
            if (event.kind == EventKind::kSent && event.at_us <= since_us_) {
                early.insert(event.id);
            } else if (event.kind == EventKind::kAcknowledged && !early.contains(event.id) &&
                       !given_.contains(event.id) &&
                       filter_selects(kFilter, history.names.text(event.topic))) {
                return "acknowledged: no member got message " + std::to_string(event.id);
            }
        }
        return "";
    }

private:
    std::uint64_t since_us_ = ~std::uint64_t{0};
    std::set<std::uint64_t> given_;
    std::uint64_t twice_ = 0;
};

}  // namespace causeway::sim
