#include "gateway/devices/session/packet_order.h"

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/message/readers.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {
namespace {

// The next page of retained messages is requested when at most this much is unsent or held.
constexpr std::size_t kPageRestBytes = 128U << 10;
// While a client's home set has no leader, this many of its commands may wait beyond the window of
// the command channel.
constexpr std::size_t kForCoveredHomeMax = 16;

// Returns the sets, other than the client's home, that have topics of the filter.
CrossSetTraffic::SetMask sets_of(std::string_view filter, const Submitter& core, GroupId home) {
    if (is_queue_filter(filter)) {
        return 0;
    }
    const auto shared = parse_shared_filter(filter);
    const std::string_view key = device_key(shared ? shared->filter : filter);
    if (has_wildcard(key)) {
        return CrossSetTraffic::kAllSets;
    }
    const GroupId set = core.home(key);
    return set == home ? 0 : CrossSetTraffic::bit_of(set);
}

GroupId logging_set_of(const Context& c, const mqtt::Publish& publish, const Submitter& core) {
    const std::string_view topic = c.inbound.topic_of(c, publish);
    return core.home(publish.qos == 2 || core.spread().covers(topic) ? c.client_id : topic);
}

// A client that owes acknowledgements may be the slow reader itself, so it must go on being read.
std::uint8_t blocking_readers_version(const Context& c, const mqtt::Publish& publish,
                                      const Submitter::SlowReaders& slow) {
    const bool waits = !slow.list.empty() && publish.qos != 0 &&
                       c.outbound.in_flight().size() == 0 &&
                       any_would_receive(slow.list, c.inbound.topic_of(c, publish));
    return waits ? slow.version : 0;
}

}  // namespace

bool PacketOrder::may_process_packet(Context& c, const mqtt::Packet& packet, const Submitter& core,
                                     Effects& out) {
    if (c.phase != Phase::kOnline || CAUSEWAY_BUG(kPublishPassesSubscribe)) {
        return true;
    }
    const auto* publish = std::get_if<mqtt::Publish>(&packet);
    if (publish != nullptr && !last_publish_is_wide_ &&
        out.run.is_repeated_by(*publish, c.inbound.topic_of(c, *publish))) {
        return true;
    }
    if (publish != nullptr && is_braked(c, *publish, core)) {
        return false;
    }
    // A barrier could take as long as the outage, and a client whose pings go unread disconnects.
    if (standby_in_effect_ && !core.all_available()) {
        record_packet_unless_overtaking(c, packet, core);
        return true;
    }
    if (publish != nullptr && c.lazy_state &&
        !(c.lazy_state->pending_subscribes.empty() && c.lazy_state->pending_unsubscribes.empty())) {
        // A publish, and any reply to it, must see the pending subscription changes. A hint goes to
        // all sets, whichever owns the filter.
        awaits_core_result_ = (cross_set_traffic_ && cross_set_traffic_->has_subscribed()) ||
                              !core.spread().empty() ||
                              core.home(c.inbound.topic_of(c, *publish)) != core.home(c.client_id);
    }
    if (drains_after_split_ && publish != nullptr) {  // QoS 0 would overtake held commands
        drains_after_split_ = c.commands.unanswered_count != 0;
        awaits_core_result_ = awaits_core_result_ || drains_after_split_;
    }
    while (c.takes_packets() && !record_packet_unless_overtaking(c, packet, core) &&
           !CAUSEWAY_BUG(kNoBarrier)) {
        submit_barriers(c, core, out);
    }
    return c.takes_packets();
}

bool PacketOrder::is_braked(const Context& c, const mqtt::Publish& publish, const Submitter& core) {
    const GroupId set = logging_set_of(c, publish, core);
    braking_set_ = core.is_braked(standby_in_effect_ ? core.taker_of(set) : set) ? set : GroupId();
    const Submitter::SlowReaders slow = core.slow_readers();
    awaited_slow_readers_version_ = blocking_readers_version(c, publish, slow);
    last_publish_is_wide_ = !slow.wide_filters.empty() && publish.qos != 0 &&
                            any_filter_matches(slow.wide_filters, c.inbound.topic_of(c, publish));
    // While a set is away, an earlier publish may wait for as long, and pings would go unread.
    if (last_publish_is_wide_ && c.inbound.unanswered_publishes() != 0 && core.all_available()) {
        awaits_core_result_ = true;
        return true;
    }
    return braking_set_ || awaited_slow_readers_version_ != 0;
}

void PacketOrder::on_split(Context& c, GroupId parent, GroupId child, const Submitter& core) {
    if (cross_set_traffic_) {
        cross_set_traffic_->on_split(CrossSetTraffic::bit_of(parent),
                                     CrossSetTraffic::bit_of(child));
    }
    if (!c.online() || (c.commands.unanswered_count == 0 && !retained_page_ended_)) {
        return;
    }
    const GroupId home = core.home(c.client_id);
    const bool at_home = home == parent || home == child;
    const auto halves = static_cast<CrossSetTraffic::SetMask>(CrossSetTraffic::bit_of(parent) |
                                                              CrossSetTraffic::bit_of(child));
    if (unanswered_barriers_ != 0) {  // the barriers were for the old layout
        ensure_cross_set_traffic().assume_in_flight(at_home ? CrossSetTraffic::kAllSets : halves,
                                                    {true, true, true});
    }
    if (!at_home) {
        return;
    }
    // Traffic inside the home set was not recorded, so it is derived from the pending packets.
    CrossSetTraffic::PacketKinds kinds{c.inbound.unanswered_publishes() != 0, false,
                                       retained_page_ended_};
    if (c.lazy_state) {
        const auto at_qos2 = static_cast<std::uint32_t>(
            c.lazy_state->incoming_qos2.size() -
            static_cast<std::size_t>(std::ranges::count(
                c.lazy_state->incoming_qos2, Qos2Stage::kReceived, &IncomingQos2Publish::stage)));
        kinds.direct_publishes = c.inbound.unanswered_publishes() > at_qos2;
        kinds.publishes_via_home = at_qos2 != 0;
        kinds.subscription_changes = retained_page_ended_ ||
                                     !c.lazy_state->pending_subscribes.empty() ||
                                     !c.lazy_state->pending_unsubscribes.empty();
    }
    kinds.publishes_via_home =
        kinds.publishes_via_home || (kinds.direct_publishes && !core.spread().empty());
    ensure_cross_set_traffic().assume_in_flight(halves, kinds);
    drains_after_split_ = drains_after_split_ || kinds.subscription_changes ||
                          (kinds.direct_publishes && kinds.publishes_via_home);
}

CrossSetTraffic& PacketOrder::ensure_cross_set_traffic() {
    if (!cross_set_traffic_) {
        cross_set_traffic_ = std::make_unique<CrossSetTraffic>();
    }
    return *cross_set_traffic_;
}

bool PacketOrder::record_packet_unless_overtaking(Context& c, const mqtt::Packet& packet,
                                                  const Submitter& core) {
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        const std::string_view topic = c.inbound.topic_of(c, *publish);
        const GroupId set = core.home(topic);
        if (set == core.home(c.client_id)) {
            return true;
        }
        if (publish->qos == 0 && ensure_cross_set_traffic().may_overtake_retained_message(
                                     CrossSetTraffic::bit_of(set), topic)) {
            return false;
        }
        if (core.spread().covers(topic)) {
            ensure_cross_set_traffic().record_publish_via_home(CrossSetTraffic::bit_of(set));
            return true;
        }
        return ensure_cross_set_traffic().try_record_publish(CrossSetTraffic::bit_of(set), topic,
                                                             publish->qos);
    }
    const CrossSetTraffic before = cross_set_traffic_ ? *cross_set_traffic_ : CrossSetTraffic{};
    if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
        CrossSetTraffic next = before;
        for (const mqtt::Subscription& one : subscribe->subscriptions) {
            const CrossSetTraffic::SetMask sets = sets_of(one.filter, core, core.home(c.client_id));
            if (!before.can_subscribe_in_order(sets, one.filter)) {
                return false;
            }
            next.record_subscribe(sets, one.filter);
        }
        if (next.has_subscribed()) {
            ensure_cross_set_traffic() = next;
        }
        return true;
    }
    const auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet);
    return unsubscribe == nullptr ||
           std::ranges::all_of(unsubscribe->filters, [&](std::string_view filter) {
               return before.can_subscribe_in_order(sets_of(filter, core, core.home(c.client_id)),
                                                    filter);
           });
}

std::string_view Inbound::topic_of(const Context& c, const mqtt::Publish& packet) const {
    const std::size_t alias = packet.properties.topic_alias.value_or(0);
    const bool known =
        c.lazy_state && alias != 0 && alias <= c.lazy_state->received_topic_aliases.size();
    return packet.topic.empty() && known ? c.lazy_state->received_topic_aliases[alias - 1]
                                         : packet.topic;
}

void PacketOrder::submit_barriers(Context& c, const Submitter& core, Effects& out) {
    const GroupId home = core.home(c.client_id);
    ensure_cross_set_traffic().on_spread_prefix_count(core.spread().all().size());
    const CrossSetTraffic::BarrierRound next = ensure_cross_set_traffic().take_next_barriers();
    Barrier from_home{c.client_id, {}};
    const auto submit_at = [&](GroupId set, const Barrier& barrier) {
        c.submit(make_token(Ticket::kBarrier, 0), barrier, {}, out);
        out.submissions.back().set = set;
        ++unanswered_barriers_;
    };
    for (const GroupId set : core.sets()) {
        // A set without a leader would keep the client waiting for as long as that lasts.
        if (set == home || (next.sets & CrossSetTraffic::bit_of(set)) == 0 ||
            !core.available(set)) {
            continue;
        }
        if (next.from_home) {
            from_home.sets.push_back(set);
        } else {
            submit_at(set, Barrier{c.client_id, {home}});
        }
    }
    if (!from_home.sets.empty()) {
        submit_at(home, from_home);
    }
}

// Turns the standby on or off once that keeps the order. A publish without a standby may wait for
// an unavailable set, and later publishes must not pass it.
bool PacketOrder::apply_wanted_standby_if_safe(Context& c, Submitter& core) {
    if (standby_in_effect_ != wants_standby_ &&
        (c.inbound.unanswered_publishes() == 0 || core.all_available())) {
        standby_in_effect_ = wants_standby_;
    }
    core.want_covers();
    return standby_in_effect_;
}

bool PacketOrder::next_set_has_capacity(const Context& c, const Submitter& core) const {
    if (braking_set_ &&
        core.is_braked(standby_in_effect_ ? core.taker_of(braking_set_) : braking_set_)) {
        return false;
    }
    if (awaited_slow_readers_version_ != 0 &&
        awaited_slow_readers_version_ == core.slow_readers().version) {
        return false;
    }
    const GroupId home = core.home(c.client_id);
    if (!standby_in_effect_) {
        return core.has_room(home);
    }
    const std::size_t at_qos2 = c.lazy_state ? c.lazy_state->incoming_qos2.size() : 0;
    const bool few_wait = c.commands.unanswered_count + at_qos2 <
                          c.inbound.unanswered_publishes() + kForCoveredHomeMax;
    return core.has_room(few_wait ? core.taker_of(home) : home);
}

bool PacketOrder::request_next_retained_page(Context& c, std::size_t unsent_bytes, Effects& out) {
    const std::size_t held =
        c.lazy_state && c.lazy_state->held_deliveries ? c.lazy_state->held_deliveries->bytes : 0;
    if (!retained_page_ended_ || !c.online() || unsent_bytes > kPageRestBytes ||
        held > kPageRestBytes) {
        return false;
    }
    retained_page_ended_ = false;
    c.outbound.on_output_drained(c, out);
    c.submit(make_token(Ticket::kNextPage, 0), NextPage{c.epoch}, {}, out);
    return true;
}

}  // namespace causeway::session
