#include "core/state/session/audiences.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

#include "core/base/seeded_bug.h"
#include "core/message/read_filter.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// A filter is common once so many sessions of the set have it.
constexpr std::size_t kCommonSubscribersMin = 8;
// These two bound the work of a disconnect, and the memory of all audiences.
constexpr std::size_t kMemberSubscriptionsMax = 64;
constexpr std::size_t kAudiencesMax = 65'536;

// Returns whether read_filter_passes() is true for every topic that `filter` matches.
bool read_filter_passes_all(std::string_view read_filter, std::string_view filter,
                            std::uint8_t qos) {
    unsigned open = kReadRuleAnyQos & (unsigned{kReadRuleAnyQos} << qos);
    for (ByteReader in(read_filter); open != 0 && !in.at_end() && !in.failed();) {
        const unsigned bits = in.u8();
        const std::string_view topics = in.string();
        if (!valid_topic_filter(topics)) {
            return false;
        }
        const std::string common = (bits & open) == 0 ? "" : intersect_filters(filter, topics);
        if ((bits & kReadRuleAllows) != 0 && common == filter) {
            return true;
        }
        if ((bits & kReadRuleAllows) == 0 && !common.empty()) {
            open &= ~bits;
        }
    }
    return read_filter.empty();
}

bool is_for_audience(const Recipient& to) { return to.session->rows.is_audience; }

}  // namespace

void Audiences::set_indexed(Session& session, const Audience& audience, bool is_indexed) {
    for (const Subscription& common : audience.stand_in.subscriptions) {
        const Subscription& own = *subscription_of(session, common.filter);
        if (is_indexed) {
            subscription_index_.add_plain_subscription(session, own);
        } else {
            subscription_index_.remove_plain_subscription(session, own);
        }
    }
}

void Audiences::index_loaded_audiences() {
    for (auto& [id, audience] : audience_logs_.all()) {
        for (const auto& [member_id, place] : audience.places_by_member_id) {
            set_indexed(*session_table_.find_including_moved_by_split(member_id), audience, false);
        }
        if (!audience.places_by_member_id.empty()) {
            set_indexed(audience.stand_in, audience, true);
        }
    }
}

bool Audiences::can_share(const Session& session, std::string_view filter, std::uint8_t qos) const {
    return read_filter_passes_all(session_users_.read_filter_of(session), filter, qos);
}

std::string Audiences::common_subscriptions_of(const Session& session) const {
    std::string common;
    for (const Subscription& held : session.subscriptions) {
        // Replicas may index a subscription differently unless it can be shared, so only those
        // count.
        std::size_t count = 0;
        const auto makes_common = [&](const MatchTarget& other) {
            return other.session->rows.is_audience ||
                   (can_share(*other.session, held.filter, other.qos) &&
                    ++count == kCommonSubscribersMin);
        };
        if (!held.filter.starts_with('$') && held.waiting == 0 && !held.folded &&
            can_share(session, held.filter, held.qos) &&
            subscription_index_.any_subscriber_of(held.filter, makes_common)) {
            std::string options;
            encode(Subscription{{}, held.identifier, held.qos, false, held.retain_as_published},
                   options);
            ByteWriter(common).string(held.filter);
            ByteWriter(common).string(options);
        }
    }
    return common;
}

void Audiences::join(Session& session) {
    if (context_.below_level_22() || session.rows.in_audience || session.connection.attached ||
        session.connection.refuses_when_full || !session.inbox ||
        session.subscriptions.size() > kMemberSubscriptionsMax) {
        return;
    }
    const std::string common = common_subscriptions_of(session);
    if (common.empty() ||
        (audience_logs_.all().size() >= kAudiencesMax && !audience_logs_.is_open(common))) {
        return;
    }
    Audience& audience = audience_logs_.open_audience(common);
    if (audience.places_by_member_id.empty()) {
        set_indexed(audience.stand_in, audience, true);
    }
    set_indexed(session, audience, false);
    audience_logs_.add_member(audience, session);
}

void Audiences::leave(Session& session) {
    if (!session.rows.in_audience) {
        return;
    }
    inboxes_.catch_up_with_audience(session);
    Audience& audience = audience_logs_.audience_of(session);
    set_indexed(session, audience, true);
    if (audience.places_by_member_id.size() == 1) {
        set_indexed(audience.stand_in, audience, false);
    }
    audience_logs_.remove_member(session);
}

void Audiences::deliver_all(const Outgoing& message, std::vector<Recipient>& recipients) {
    // Audiences come last, so that a member's own copy follows only older messages of its log.
    const auto first_audience =
        std::stable_partition(recipients.begin(), recipients.end(), std::not_fn(is_for_audience));
    const std::span<const Recipient> audiences(first_audience, recipients.end());
    const auto id_of = [](const Recipient& to) { return to.session->id; };
    std::vector<Session*> served_alone;
    for (auto to = recipients.begin(); to != first_audience; ++to) {
        if (!to->session->rows.in_audience || !to->shared_filter.empty()) {
            continue;
        }
        const std::uint64_t id = audience_of(*to->session).id();
        const auto also = std::ranges::lower_bound(audiences, id, {}, id_of);
        if (also == audiences.end() || id_of(*also) != id) {
            continue;
        }
        to->qos = std::max(to->qos, also->qos);  // [MQTT-3.3.4-2]
        to->retain = to->retain || also->retain;
        auto& ids = to->subscription_ids;
        ids.insert(ids.end(), also->subscription_ids.begin(), also->subscription_ids.end());
        std::ranges::sort(ids);
        if (also->qos != 0 && !CAUSEWAY_BUG(kMemberGetsBothCopies)) {
            served_alone.push_back(to->session);
        }
    }
    if (is_marked(message.body)) {
        for (const Recipient& audience : audiences) {
            trace_members(message, audience, served_alone);
        }
    }
    std::erase_if(recipients,
                  [](const Recipient& to) { return is_for_audience(to) && to.qos == 0; });
    inboxes_.deliver_all(message, recipients);
    for (const Session* member : served_alone) {
        audience_logs_.advance_member(*member);
        --context_.counters().inbox.made;
    }
}

void Audiences::trace_members(const Outgoing& message, const Recipient& audience,
                              const std::vector<Session*>& served_alone) {
    for (const auto& [id, place] : audience_of(*audience.session).places_by_member_id) {
        const Session* member = session_table_.find(id);
        if (member == nullptr || std::ranges::binary_search(served_alone, id, {}, &Session::id)) {
            continue;
        }
        const trace::Copy copy = steps::subscriber_copy(member->client_id);
        if (audience.qos == 0) {
            steps::trace_dropped(context_, message.body, copy, kNotKeptWhileOffline);
        } else {
            steps::trace_step(context_, message.body, steps::Kind::kStored, copy);
        }
    }
}

std::uint32_t Audiences::settle_slice(WorkItem& item, std::uint32_t budget, bool& more) {
    const auto found = audience_logs_.all().find(item.id);
    more = false;
    if (found == audience_logs_.all().end()) {
        return 1;
    }
    Audience& audience = found->second;
    std::uint32_t done = 0;
    while (done < budget) {
        const auto next = audience.places_by_member_id.upper_bound(item.after);
        if (next == audience.places_by_member_id.end()) {
            audience_logs_.end_settling(audience);
            return done + 1;
        }
        const std::uint64_t id = next->first;
        Session* member = session_table_.find(id);
        const std::uint32_t dropping =
            member == nullptr ? 0 : inboxes_.catch_up_with_audience(*member);
        if (dropping < kEvictionsPerMessageMax) {  // Otherwise it may have more to drop.
            item.after = id;
        }
        done += 1 + dropping;
    }
    more = true;
    return done;
}

}  // namespace causeway::state
