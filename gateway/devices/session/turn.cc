// Which packets wait for earlier ones when there are several sets (INV-in-turn) or for a set that
// is covered or brakes (INV-brake), and when the next page of retained messages is asked for
// (INV-paced-replay).
#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/session/effects.h"

namespace causeway::session {
namespace {

// The next page is asked for when no more than this is left of the last, unsent or held back.
constexpr std::size_t kPageRestBytes = 128U << 10;
// So many commands of a client may wait for its covered home beyond the window of the stream.
constexpr std::size_t kForCoveredHomeMax = 16;

// The other sets that have topics of the filter.
UnderWay::Sets sets_of(std::string_view filter, const Submitter& core, GroupId home) {
    if (is_queue_filter(filter)) {
        return 0;
    }
    const auto shared = parse_shared_filter(filter);
    const std::string_view key = device_key(shared ? shared->filter : filter);
    if (has_wildcard(key)) {
        return UnderWay::kAllSets;
    }
    const GroupId set = core.home(key);
    return set == home ? 0 : UnderWay::bit_of(set);
}

}  // namespace

bool Session::has_its_turn(const mqtt::Packet& packet, const Submitter& core, Effects& out) {
    if (phase_ != Phase::kOnline || CAUSEWAY_BUG(kPublishPassesSubscribe)) {
        return true;
    }
    const auto* publish = std::get_if<mqtt::Publish>(&packet);
    if (publish != nullptr && out.run.is_repeated_by(*publish, topic_of(*publish))) {
        return true;
    }
    if (publish != nullptr) {
        const GroupId set = core.home(publish->qos == 2 ? client_id_ : topic_of(*publish));
        braked_by_ = core.is_braked(standby_ ? core.taker_of(set) : set) ? set : GroupId();
        if (braked_by_) {
            return false;
        }
    }
    // What it would wait for may take as long as the outage, and a client whose pings go unread
    // leaves.
    if (standby_ && !core.all_available()) {
        note_under_way(packet, core);
        return true;
    }
    if (publish != nullptr && extras_ &&
        !(extras_->subscribes.empty() && extras_->unsubscribes.empty())) {
        // Its message, or the reply to it, must find the subscriptions as they are to be.
        out_of_turn_ = (under_way_ && under_way_->has_asked()) ||
                       core.home(topic_of(*publish)) != core.home(client_id_);
    }
    if (crossing_ && publish != nullptr) {  // at QoS 0 it would pass what is held back
        crossing_ = results_due_ != 0;
        out_of_turn_ = out_of_turn_ || crossing_;
    }
    while (takes_packets() && !note_under_way(packet, core) && !CAUSEWAY_BUG(kNoBarrier)) {
        submit_barriers(core, out);
    }
    return takes_packets();
}

void Session::on_split(GroupId parent, GroupId child, const Submitter& core) {
    if (under_way_) {
        under_way_->split(UnderWay::bit_of(parent), UnderWay::bit_of(child));
    }
    if (!online() || (results_due_ == 0 && !page_ended_)) {
        return;
    }
    const GroupId home = core.home(client_id_);
    const bool at_home = home == parent || home == child;
    const auto halves =
        static_cast<UnderWay::Sets>(UnderWay::bit_of(parent) | UnderWay::bit_of(child));
    if (barriers_due_ != 0) {  // they were for the sets as they were
        under_way().assume(at_home ? UnderWay::kAllSets : halves, {true, true, true});
    }
    if (!at_home) {
        return;
    }
    // Nothing was noted of what stayed inside the home.
    UnderWay::Kinds kinds{unanswered_ != 0, false, page_ended_};
    if (extras_) {
        const auto at_qos2 = static_cast<std::uint32_t>(
            std::ranges::count(extras_->receiving, Stage::kUnanswered, &Receiving::stage));
        kinds.direct = unanswered_ > at_qos2;
        kinds.forwarded = at_qos2 != 0;
        kinds.filters =
            page_ended_ || !extras_->subscribes.empty() || !extras_->unsubscribes.empty();
    }
    under_way().assume(halves, kinds);
    crossing_ = crossing_ || kinds.filters || (kinds.direct && kinds.forwarded);
}

UnderWay& Session::under_way() {
    if (!under_way_) {
        under_way_ = std::make_unique<UnderWay>();
    }
    return *under_way_;
}

bool Session::note_under_way(const mqtt::Packet& packet, const Submitter& core) {
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        const std::string_view topic = topic_of(*publish);
        const GroupId set = core.home(topic);
        return set == core.home(client_id_) ||
               under_way().publish(UnderWay::bit_of(set), topic, publish->qos);
    }
    const UnderWay before = under_way_ ? *under_way_ : UnderWay{};
    if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
        UnderWay next = before;
        for (const mqtt::Subscription& one : subscribe->subscriptions) {
            const UnderWay::Sets sets = sets_of(one.filter, core, core.home(client_id_));
            if (!before.may_subscribe(sets, one.filter)) {
                return false;
            }
            next.subscribe(sets, one.filter);
        }
        if (next.has_asked()) {
            under_way() = next;
        }
        return true;
    }
    const auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet);
    return unsubscribe == nullptr ||
           std::ranges::all_of(unsubscribe->filters, [&](std::string_view filter) {
               return before.may_subscribe(sets_of(filter, core, core.home(client_id_)), filter);
           });
}

std::string_view Session::topic_of(const mqtt::Publish& packet) const {
    const std::size_t alias = packet.properties.topic_alias.value_or(0);
    const bool known = extras_ && alias != 0 && alias <= extras_->aliases.size();
    return packet.topic.empty() && known ? extras_->aliases[alias - 1] : packet.topic;
}

void Session::submit_barriers(const Submitter& core, Effects& out) {
    const GroupId home = core.home(client_id_);
    const UnderWay::Barriers next = under_way().take_barriers();
    Barrier from_home{client_id_, {}};
    const auto submit_at = [&](GroupId set, const Barrier& barrier) {
        submit(make_token(Ticket::kBarrier, 0), barrier, {}, out);
        out.submissions.back().set = set;
        ++barriers_due_;
    };
    for (const GroupId set : core.sets()) {
        // A set without a leader would keep the client waiting for as long as that lasts.
        if (set == home || (next.sets & UnderWay::bit_of(set)) == 0 || !core.available(set)) {
            continue;
        }
        if (next.from_home) {
            from_home.sets.push_back(set);
        } else {
            submit_at(set, Barrier{client_id_, {home}});
        }
    }
    if (!from_home.sets.empty()) {
        submit_at(home, from_home);
    }
}

// A publish without a standby may wait for a set that is away, and later ones must not pass it.
bool Session::settle_standby(Submitter& core) {
    if (standby_ != wants_standby_ && (unanswered_ == 0 || core.all_available())) {
        standby_ = wants_standby_;
    }
    core.want_covers();
    return standby_;
}

bool Session::finds_room(const Submitter& core) const {
    if (braked_by_ && core.is_braked(standby_ ? core.taker_of(braked_by_) : braked_by_)) {
        return false;
    }
    const GroupId home = core.home(client_id_);
    if (!standby_) {
        return core.has_room(home);
    }
    const std::size_t at_qos2 = extras_ ? extras_->receiving.size() : 0;
    const bool few_wait = results_due_ + at_qos2 < unanswered_ + kForCoveredHomeMax;
    return core.has_room(few_wait ? core.taker_of(home) : home);
}

bool Session::ask_next_page(std::size_t unsent_bytes, Effects& out) {
    const std::size_t held = extras_ && extras_->held ? extras_->held->bytes : 0;
    if (!awaits_room() || unsent_bytes > kPageRestBytes || held > kPageRestBytes) {
        return false;
    }
    page_ended_ = false;
    submit(make_token(Ticket::kNextPage, 0), NextPage{epoch_}, {}, out);
    return true;
}

}  // namespace causeway::session
