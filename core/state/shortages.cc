#include "core/state/shortages.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/keyed/model.h"
#include "core/message/body.h"
#include "core/message/readers.h"
#include "core/queue/parking.h"
#include "core/state/needs.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// These limits bound a shortage notice. A target that is left out grows until it is listed.
constexpr std::size_t kFullTargetsMax = 256;
constexpr std::size_t kFullInboxesMax = 64;
constexpr std::size_t kFullInboxFilterBytesMax = 16U << 10;
// The list of slow readers that gateways receive ends when it has this many bytes.
constexpr std::size_t kSlowReadersBytesMax = 32U << 10;
// Once this many of its devices or streams are listed, an owner that is beyond its share or quota
// is listed in their place.
constexpr std::ptrdiff_t kExhaustedSharesPerOwnerMax = 16;

// Returns whether the session is offline and a connected member of the group takes its messages.
bool has_connected_substitute(const Group* group, const Session& session) {
    // New messages go behind a backlog, unless its inbox is full and says so.
    const bool gets_new_messages = group != nullptr && !session.connection.refuses_when_full &&
                                   !group->backlog.holders.empty() &&
                                   group->backlog.holders.back().session_id == session.id;
    return group != nullptr && !session.connection.attached && !gets_new_messages &&
           std::ranges::any_of(group->members, [](const Member& member) {
               return member.session != nullptr
                          ? member.session->connection.attached
                          : member.presence && member.presence->connected != 0;
           });
}

// A republish is named by its QoS as a digit, then `r` if it stores a retained message or else `-`,
// and then its topic.
std::string target_name(const RouteOutput& output) {
    std::string name;
    if (output.kind == RouteKind::kRepublish) {
        name += static_cast<char>('0' + output.qos);
        name += output.retain && !parse_body(output.body).payload.empty() ? 'r' : '-';
    }
    return name.append(output.target);
}

}  // namespace

bool Shortages::load() {
    std::string bytes;
    return !context_.kv.get(key_of(Table::kShortage), bytes) ||
           flat::read_exactly(bytes, shortage_row_);
}

void Shortages::store_row() {
    if (!shortage_row_.has_any_shortage()) {
        shortage_row_ = {};
        context_.kv.erase(key_of(Table::kShortage));
        return;
    }
    std::string bytes;
    flat::write(shortage_row_, bytes);
    context_.kv.put(key_of(Table::kShortage), bytes);
}

void Shortages::receive_shortage(GroupId set, std::string_view bytes) {
    std::erase_if(shortage_row_.peer_shortages,
                  [set](const ShortageRow::PeerShortage& one) { return one.set == set; });
    if (Shortage told; flat::read_exactly(bytes, told) && !told.empty()) {
        shortage_row_.peer_shortages.push_back({set, std::move(told)});
    }
    store_row();
}

void Shortages::copy_shortage_to_child(GroupId parent, GroupId child) {
    Shortage inherited;
    inherited.exhausted_owner_shares =
        shortage_row_.shortage_reported_by(parent).exhausted_owner_shares;
    const SetLayout* layout = context_.layout.held();
    if (!inherited.empty() && layout != nullptr && layout->slots.count(child) == 0) {
        shortage_row_.peer_shortages.push_back({child, std::move(inherited)});
        store_row();
    }
}

void Shortages::reset_after_recovery() {
    shortage_row_.peer_shortages.clear();
    shortage_row_.notified_set_count = 0;
    store_row();
}

const Shortage& Shortages::shortage_of_set_owning(std::string_view key) const {
    return context_.layout.owns(key)
               ? shortage_row_.own_shortage
               : shortage_row_.shortage_reported_by(context_.layout.owner(key));
}

bool Shortages::target_has_capacity(RouteKind kind, std::string_view name) const {
    if (kind == RouteKind::kRepublish && name.size() > 2) {
        Outgoing message;
        message.topic = name.substr(2);
        message.qos = static_cast<std::uint8_t>(name[0] - '0');
        return !shortage_row_.has_any_shortage() ||
               (find_full_target(message).empty() &&
                !(name[1] == 'r' && shortage_of_set_owning(message.topic).is_retained_table_full));
    }
    if (kind == RouteKind::kStream) {
        return uses_.streams.has_capacity(name);
    }
    return (kind != RouteKind::kQueue && kind != RouteKind::kSink) ||
           uses_.queues.has_room(queue_kind(kind), name, 1, 1);
}

void Shortages::note_full_rule_targets(std::string_view deferred_run, const SelfPublish& command) {
    std::vector<FullRuleTarget>& targets = shortage_row_.own_shortage.full_rule_targets;
    ByteReader in(command.outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        keyed::DeferredRun read;
        std::string name = target_name(output);
        if (target_has_capacity(output.kind, name) ||
            !(is_original(deferred_run) || decode(deferred_run, read))) {
            continue;
        }
        FullRuleTarget full{read.name.rule, command.rule_version, output.kind, std::move(name)};
        // One full target is enough to refuse for a rule, which may have a topic for each device.
        const auto same_rule = [&full](const FullRuleTarget& one) {
            return one.rule == full.rule && one.rule_version == full.rule_version;
        };
        if (std::ranges::none_of(targets, same_rule)) {
            if (targets.size() == kFullTargetsMax) {
                targets.erase(targets.begin());
            }
            targets.push_back(std::move(full));
            own_shortage_changed_ = true;
        }
    }
}

FullInbox Shortages::describe_full_inbox(const Session& session) const {
    FullInbox full{session.id, {}, std::string(uses_.session_users.read_filter_of(session))};
    for (const Subscription& held : session.subscriptions) {
        if (full.encoded_filters.size() >= kFullInboxFilterBytesMax) {
            break;
        }
        if (const auto shared = parse_shared_filter(held.filter);
            held.qos != 0 &&
            !(shared &&
              has_connected_substitute(uses_.subscription_groups.find(held.filter), session))) {
            ByteWriter(full.encoded_filters).string(shared ? shared->filter : held.filter);
        }
    }
    return full;
}

// An inbox counts as full until a tenth of it is free, or every message would make two notices.
void Shortages::update_full_inboxes() {
    for (const FullInbox& inbox : shortage_row_.own_shortage.full_inboxes) {
        context_.pushes.filled_inboxes.insert(inbox.session_id);
    }
    std::vector<FullInbox> inboxes;
    for (const std::uint64_t id : std::exchange(context_.pushes.filled_inboxes, {})) {
        const Session* session = uses_.session_table.find(id);
        if (session == nullptr || !session->connection.refuses_when_full ||
            context_.is_ghost(session->client_id) || inboxes.size() == kFullInboxesMax) {
            continue;
        }
        const MessagesAndBytes capacity = uses_.inbox_store.free_capacity(*session);
        if (capacity.messages <= session->inbox->messages / 10 ||
            capacity.bytes <= session->inbox->bytes / 10) {
            inboxes.push_back(describe_full_inbox(*session));
        }
    }
    if (uses_.inbox_overflow.exceeds_total_limit(
            shortage_row_.own_shortage.full_inboxes.empty() ? 16 : 32)) {
        for (const Session* session : uses_.inbox_overflow.sessions_over_fair_inbox_share()) {
            if (inboxes.size() < kFullInboxesMax && !session->connection.refuses_when_full &&
                !context_.is_ghost(session->client_id)) {
                inboxes.push_back(describe_full_inbox(*session));
            }
        }
        std::ranges::sort(inboxes, {}, &FullInbox::session_id);
    }
    own_shortage_changed_ =
        own_shortage_changed_ || inboxes != shortage_row_.own_shortage.full_inboxes;
    shortage_row_.own_shortage.full_inboxes = std::move(inboxes);
}

void Shortages::output_slow_readers() {
    std::string& list = context_.out->slow_readers;
    list.clear();
    for (const Session* session : uses_.inbox_overflow.slow_readers()) {
        if (list.size() < kSlowReadersBytesMax && !context_.is_ghost(session->client_id)) {
            const FullInbox inbox = describe_full_inbox(*session);
            append_reader(inbox.encoded_filters, inbox.read_filter, list);
        }
    }
}

// Full shares are listed only for other sets, since this set can ask its own ledger.
void Shortages::update_exhausted_owner_shares() {
    Shortage& own = shortage_row_.own_shortage;
    const auto has_ended = [this](const ExhaustedOwnerShare& full) {
        return full.budget == Budget::kStreamBytes
                   ? uses_.streams.has_capacity_again(full.owner_and_member)
                   : !uses_.retained_messages.is_beyond(full.owner_and_member);
    };
    own_shortage_changed_ =
        std::erase_if(own.exhausted_owner_shares, has_ended) != 0 || own_shortage_changed_;
    for (ExhaustedOwnerShare& full : std::exchange(context_.pushes.filled_shares, {})) {
        if (context_.layout.others().empty() || own.refuses(full.budget, full.owner_and_member) ||
            has_ended(full)) {
            continue;
        }
        ExhaustedOwnerShare whole{full.budget, std::string(owner_in(full.owner_and_member))};
        const auto members = std::ranges::count_if(
            own.exhausted_owner_shares, [&whole](const ExhaustedOwnerShare& one) {
                return one.budget == whole.budget &&
                       owner_in(one.owner_and_member) == whole.owner_and_member;
            });
        if (own.exhausted_owner_shares.size() == Shortage::kExhaustedSharesMax) {
            own.exhausted_owner_shares.erase(own.exhausted_owner_shares.begin());
        }
        own.exhausted_owner_shares.push_back(
            std::move(members >= kExhaustedSharesPerOwnerMax && !has_ended(whole) ? whole : full));
        own_shortage_changed_ = true;
    }
}

// A reserve is refilled once a 16th of the limit that it extends is free.
void Shortages::refill_peer_channel_reserves() {
    PeerChannelReserves& reserves = uses_.peer_channels.reserves();
    const auto has_full_channels = [](const ShortageRow::PeerShortage& one) {
        return one.shortage.has_full_peer_channel;
    };
    if (reserves.has_loans(PeerChannelReserves::kPeerChannels) &&
        !uses_.peer_channels.any_is_full(true) &&
        std::ranges::none_of(shortage_row_.peer_shortages, has_full_channels)) {
        reserves.cancel_loans(PeerChannelReserves::kPeerChannels);
    }
    const std::uint64_t limit = context_.meta.limits.cover_bytes_max;
    const auto has_full_cover = [limit](const auto& known) {
        return known.second.cover.bytes > limit - limit / 16;
    };
    if (reserves.has_loans(PeerChannelReserves::kCovers) &&
        std::ranges::none_of(uses_.peer_channels.all(), has_full_cover)) {
        reserves.cancel_loans(PeerChannelReserves::kCovers);
    }
}

void Shortages::end_entry() {
    if (context_.below_level_21()) {
        return;
    }
    Shortage& own = shortage_row_.own_shortage;
    const Meta& meta = context_.meta;
    const auto set_flag = [this](bool& flag, bool value) {
        own_shortage_changed_ = std::exchange(flag, value) != value || own_shortage_changed_;
    };
    set_flag(own.is_disk_low, meta.limits.disk_low);
    set_flag(own.has_full_peer_channel, uses_.peer_channels.any_is_full(own.has_full_peer_channel));
    refill_peer_channel_reserves();
    const bool above = meta.retained_messages > meta.limits.retained.messages_max ||
                       meta.retained_bytes > meta.limits.retained.bytes_max;
    set_flag(own.is_retained_table_full, above && uses_.retained_messages.is_beyond({}));
    if (!own.exhausted_owner_shares.empty() || !context_.pushes.filled_shares.empty()) {
        update_exhausted_owner_shares();
    }
    if (!own.full_inboxes.empty() || !context_.pushes.filled_inboxes.empty() ||
        uses_.inbox_overflow.exceeds_total_limit(16)) {
        update_full_inboxes();
    }
    set_flag(own.are_all_inboxes_full,
             uses_.inbox_overflow.exceeds_total_limit(own.are_all_inboxes_full ? 10 : 8));
    output_slow_readers();
    const auto has_ended = [this](const FullRuleTarget& one) {
        return target_has_capacity(one.kind, one.name);
    };
    own_shortage_changed_ =
        std::erase_if(own.full_rule_targets, has_ended) != 0 || own_shortage_changed_;
    const std::vector<GroupId>& others = context_.layout.others();
    if (!std::exchange(own_shortage_changed_, false) &&
        (own.empty() || shortage_row_.notified_set_count == others.size())) {
        return;
    }
    std::string bytes;
    flat::write(own, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kShortage;
    item.body = bytes;
    for (const GroupId set : others) {
        uses_.peer_channels.append(set, item);
    }
    shortage_row_.notified_set_count = others.size();
    store_row();
}

std::string Shortages::find_full_target(const Outgoing& message, bool at_home) const {
    const bool ours = context_.layout.owns(message.topic);
    if (!ours &&
        (!at_home || message.retain || uses_.fanout.is_wanted_by_prefix_owner(message.topic))) {
        const GroupId owner = context_.layout.owner(message.topic);
        const Shortage& there = shortage_row_.shortage_reported_by(owner);
        if (there.has_full_peer_channel && message.qos != 0 &&
            !uses_.peer_channels.reserves().is_lending()) {
            return "a way from set " + std::to_string(owner.value());
        }
        const std::string_view owner_and_member = context_.holder_of(message.holder);
        if (message.retain && !parse_body(message.body).payload.empty() &&
            (owner_and_member.empty()
                 ? there.is_retained_table_full
                 : there.refuses(Budget::kRetainedMessages, owner_and_member))) {
            return "the table of retained messages";
        }
    }
    if (const GroupId set =
            ours || at_home ? uses_.fanout.find_set_with_full_channel(message.topic) : GroupId();
        set && message.qos != 0) {
        return "the way to set " + std::to_string(set.value());
    }
    const auto refuses = [&](const Shortage& shortage) {
        return std::ranges::any_of(shortage.full_inboxes, [&](const FullInbox& inbox) {
            return message.qos != 0 &&
                   would_receive(inbox.encoded_filters, inbox.read_filter, message.topic);
        });
    };
    const bool full =
        refuses(shortage_row_.own_shortage) ||
        (message.qos != 0 && uses_.fanout.may_reach_set_with_full_inboxes(message.topic)) ||
        std::ranges::any_of(shortage_row_.peer_shortages, refuses,
                            &ShortageRow::PeerShortage::shortage);
    return full ? "the inbox of a subscriber" : "";
}

// Another version of the rules may have mended the rule, so only the same version is refused.
std::string Shortages::find_full_target(const RouteOutput& observation,
                                        std::uint64_t rule_version) const {
    const Shortage& there = shortage_of_set_owning(observation.target);
    keyed::Observation read;
    if (there.full_rule_targets.empty() || !decode(observation.body, read)) {
        return {};
    }
    for (const FullRuleTarget& full : there.full_rule_targets) {
        if (full.rule == read.name.rule && full.rule_version == rule_version) {
            return "a target of the rule " + full.rule;
        }
    }
    return {};
}

}  // namespace causeway::state
