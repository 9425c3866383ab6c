#include "cluster/node/lane_outbox.h"

#include <algorithm>
#include <utility>

#include "cluster/node/on_loop.h"

namespace causeway::node {
namespace {

using Fate = OutboxDone::Fate;

void propose_on_lane(LaneHost& host, GroupId set, const OutboxDone& outcome) {
    std::string command;
    encode(CommandHeader{}, outcome, command);
    host.post([set, command = std::move(command)](Lane& lane) {
        if (SetReplica* held = lane.find_set(set)) {
            held->propose(command);
        }
    });
}

// Reports the sinks whose outboxes already held messages before the watcher was registered.
void notify_pending_sinks(LaneHost& host, GroupId set) {
    host.apply_thread().ask(set, [&host, set](replica::SetState& state) {
        std::vector<std::string> names;
        for (const QueueStatus& outbox : state.machine().statistics().outboxes) {
            if (outbox.messages != 0) {
                names.push_back(outbox.name);
            }
        }
        host.post([&host, set, names = std::move(names)](Lane& lane) mutable {
            const SetReplica* held = lane.find_set(set);
            if (!names.empty() && held != nullptr && held->serving()) {
                host.sinks_ready(set, std::move(names));
            }
        });
    });
}

// All requests share one allocation, since allocating each costs more than reading it.
std::vector<OwedDelivery> read_pending_deliveries(state::Machine& machine, std::string_view sink,
                                                  std::uint64_t after, std::uint64_t bytes_max) {
    const Calendar& calendar = machine.calendar();
    const SetMs now = machine.time();
    std::vector<OwedDelivery> owed;
    std::vector<std::size_t> sizes;
    std::string requests;
    owed.reserve(1024);
    machine.read_outbox(sink, after, bytes_max, [&](std::uint64_t number, const state::Item& item) {
        // A sink drops a delivery by its age. A jump of the clock counts only once it is confirmed.
        const bool doubted = now < calendar.doubted_until;
        const SetMs sent_at = item.sent_at + (doubted ? calendar.downtime_since(item.sent_at)
                                                      : calendar.void_since(item.sent_at));
        owed.push_back({number, sent_at, std::string(item.key), {}});
        sizes.push_back(item.message.body.size());
        requests.append(item.message.body);
    });
    const SharedBytes block = SharedBytes::copy(requests);
    for (std::size_t i = 0, at = 0; i < owed.size(); at += sizes[i++]) {
        owed[i].request = block.slice(at, sizes[i]);
    }
    return owed;
}

// A leader serves before the gap that it has found at its start is in the calendar. Until then the
// gap, which may be a wrong clock, must age no delivery. It has led for `led_ms`.
SetMs time_for_ages(SetMs last_entry_at, SetMs now, MonoMs led_ms) {
    const bool is_gap_unapplied = now >= last_entry_at + Calendar::kGapMinMs + led_ms;
    return is_gap_unapplied ? last_entry_at : std::max(now, last_entry_at);
}

}  // namespace

// The read goes through the leader's replica for the current time, because the time of the last
// entry does not advance while the set is idle or the hub is stopped.
void LaneOutbox::read(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
                      Take take) {
    lane_host_.post([&host = lane_host_, set = set_, name = std::string(sink), after, bytes_max,
                     answer = once_on_loop(sink_loop_, std::move(take))](Lane& lane) mutable {
        SetReplica* held = lane.find_set(set);
        if (held == nullptr || !held->serving()) {
            answer(std::vector<OwedDelivery>(), SetMs{0}, std::uint64_t{0});  // not the leader
            return;
        }
        const MonoMs led_ms = lane.view().clock.mono_ms() - held->leadership()->leading_since;
        host.apply_thread().ask(
            set, [name = std::move(name), after, bytes_max, now = held->now(), led_ms,
                  answer = std::move(answer)](replica::SetState& state) mutable {
                auto owed = read_pending_deliveries(state.machine(), name, after, bytes_max);
                answer(std::move(owed), time_for_ages(state.machine().time(), now, led_ms),
                       state.machine().outbox_marks(name).front);
            });
    });
}

void LaneOutbox::done(std::string_view sink, std::uint64_t number, bool delivered,
                      std::string_view reason, std::string_view dead_letter) {
    propose_on_lane(lane_host_, set_, {sink, number, delivered, reason, dead_letter});
}

void LaneOutbox::park(std::string_view sink, std::uint64_t number, std::string_view reason,
                      std::string_view dead_letter) {
    propose_on_lane(lane_host_, set_, {sink, number, false, reason, dead_letter, 0, Fate::kParked});
}

// Lets later deliveries pass this one. That is logged only if the child of a split waits for it.
void LaneOutbox::let_overtake(std::string_view sink, std::uint64_t number) {
    lane_host_.post([&host = lane_host_, set = set_, name = std::string(sink), number](Lane& lane) {
        if (lane.find_set(set) == nullptr) {
            return;
        }
        host.apply_thread().ask(set, [&host, set, name, number](replica::SetState& state) {
            if (state.machine().outbox_marks(name).awaited_upto <= number) {
                propose_on_lane(host, set, {name, number, false, {}, {}, 0, Fate::kOvertaken});
            }
        });
    });
}

void LaneOutbox::delivered(std::string_view sink, std::uint64_t first, std::uint64_t last) {
    lane_host_.post([set = set_, name = std::string(sink), first, last](Lane& lane) {
        SetReplica* held = lane.find_set(set);
        if (held == nullptr) {
            return;
        }
        std::string command;
        for (std::uint64_t number = first; number <= last; number += kOutboxFollowingMax + 1) {
            const auto following = std::min<std::uint64_t>(last - number, kOutboxFollowingMax);
            command.clear();
            encode(CommandHeader{}, OutboxDone{name, number, true, {}, {}, following}, command);
            held->propose(command);
        }
    });
}

void LaneOutbox::on_ready(absl::AnyInvocable<void(std::string_view)> ready) {
    auto each = [ready = std::move(ready)](const std::vector<std::string>& names) mutable {
        for (const std::string& name : names) {
            ready(name);
        }
    };
    lane_host_.post([&host = lane_host_, set = set_,
                     notify = each_call_on_loop(sink_loop_, std::move(each))](Lane& lane) {
        host.sink_watcher(set).on_sinks_ready = notify;
        if (lane.find_set(set) != nullptr) {
            notify_pending_sinks(host, set);
        }
    });
}

void LaneOutbox::on_role(absl::AnyInvocable<void(bool)> changed) {
    lane_host_.post([&host = lane_host_, set = set_,
                     notify = each_call_on_loop(sink_loop_, std::move(changed))](Lane&) {
        host.sink_watcher(set).on_serving_changed = notify;
    });
}

}  // namespace causeway::node
