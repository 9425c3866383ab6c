// What the members of one shared subscription were given. They keep their sessions to the end. So
// some member gets every acknowledged message, and what comes at QoS 2 comes once to all of them.
// A message that was in flight may be handed over, and then loses its place in the order.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "test/sim/history/delivery_check.h"

namespace causeway::sim {

class Crew {
public:
    static constexpr std::string_view kFilter = "d/+/t0";
    static std::string shared_filter() { return std::string("$share/crew/").append(kFilter); }

    void note(const Event& event) {
        if (event.kind == EventKind::kSubscribed) {
            since_us_ = std::min(since_us_, event.at_us);
        } else if (event.kind == EventKind::kDelivered && given_.insert(event.id).second) {
            first_deliveries_.push_back(event);
        } else if (event.kind == EventKind::kDelivered && event.qos == 2) {
            twice_ = event.id;
        }
    }

    // By what the publishers saw. Empty: all is as it should be. Members that are away may keep
    // `qos2_kept_max` messages, which they were sent at QoS 2.
    [[nodiscard]] std::string judge(const History& history, std::size_t qos2_kept_max = 0) const {
        if (twice_ != 0) {
            return "shared twice: message " + std::to_string(twice_);
        }
        std::set<std::uint64_t> early;
        std::size_t qos2_kept = 0;
        for (const Event& event : history.events) {
            if (event.kind == EventKind::kSent && event.at_us <= since_us_) {
                early.insert(event.id);
            } else if (event.kind == EventKind::kAcknowledged && !early.contains(event.id) &&
                       !given_.contains(event.id) &&
                       filter_selects(kFilter, history.names.text(event.topic)) &&
                       (event.qos != 2 || ++qos2_kept > qos2_kept_max)) {
                return "acknowledged: no member got message " + std::to_string(event.id);
            }
        }
        return "";
    }

    // Returns the most messages in a row that first arrived after `since_us`, and behind a later
    // one of their publisher, topic and QoS. Each lost connection may leave its window behind so.
    [[nodiscard]] std::size_t longest_overtaken_run(const History& history,
                                                    std::uint64_t since_us) const {
        using Flow = std::tuple<Name, Name, std::uint8_t>;
        std::map<std::uint64_t, Flow> flow_by_id;
        for (const Event& event : history.events) {
            if (event.kind == EventKind::kSent) {
                flow_by_id.try_emplace(event.id, event.who, event.topic, event.qos);
            }
        }
        std::map<Flow, std::uint64_t> newest_ids;
        std::size_t run = 0;
        std::size_t longest = 0;
        for (const Event& event : first_deliveries_) {
            if (event.at_us > since_us) {
                std::uint64_t& newest = newest_ids[flow_by_id[event.id]];
                run = event.id < newest ? run + 1 : 0;
                longest = std::max(longest, run);
                newest = std::max(newest, event.id);
            }
        }
        return longest;
    }

private:
    std::uint64_t since_us_ = ~std::uint64_t{0};
    std::set<std::uint64_t> given_;
    std::vector<Event> first_deliveries_;
    std::uint64_t twice_ = 0;
};

}  // namespace causeway::sim
