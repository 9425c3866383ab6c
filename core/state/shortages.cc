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
// Once this many of its members are listed, a tenant beyond its share or quota is listed whole.
constexpr std::ptrdiff_t kFullMembersMax = 16;

// Returns whether the session is offline and a connected member of the group takes its messages.
bool has_connected_substitute(const Group* group, const Session& session) {
    return group != nullptr && !session.connection.attached &&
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
    return !context_.kv.get(key_of(Table::kShortage), bytes) || flat::read_exactly(bytes, row_);
}

void Shortages::store() {
    if (!row_.any()) {
        row_ = {};
        context_.kv.erase(key_of(Table::kShortage));
        return;
    }
    std::string bytes;
    flat::write(row_, bytes);
    context_.kv.put(key_of(Table::kShortage), bytes);
}

void Shortages::receive_shortage(GroupId set, std::string_view bytes) {
    std::erase_if(row_.reported,
                  [set](const ShortageRow::Reported& one) { return one.set == set; });
    if (Shortage told; flat::read_exactly(bytes, told) && !told.empty()) {
        row_.reported.push_back({set, std::move(told)});
    }
    store();
}

void Shortages::copy_to_child(GroupId parent, GroupId child) {
    Shortage inherited;
    inherited.shares = row_.of(parent).shares;
    const SetLayout* layout = context_.layout.held();
    if (!inherited.empty() && layout != nullptr && layout->slots.count(child) == 0) {
        row_.reported.push_back({child, std::move(inherited)});
        store();
    }
}

void Shortages::reset_after_recovery() {
    row_.reported.clear();
    row_.sets_notified = 0;
    store();
}

const Shortage& Shortages::shortage_of_owner(std::string_view key) const {
    return context_.layout.owns(key) ? row_.own : row_.of(context_.layout.owner(key));
}

bool Shortages::has_capacity(RouteKind kind, std::string_view name) const {
    if (kind == RouteKind::kRepublish && name.size() > 2) {
        Outgoing message;
        message.topic = name.substr(2);
        message.qos = static_cast<std::uint8_t>(name[0] - '0');
        return !row_.any() || (find_full_target(message).empty() &&
                               !(name[1] == 'r' && shortage_of_owner(message.topic).retained));
    }
    if (kind == RouteKind::kStream) {
        return uses_.streams.has_capacity(name);
    }
    return (kind != RouteKind::kQueue && kind != RouteKind::kSink) ||
           uses_.queues.has_room(queue_kind(kind), name, 1, 1);
}

void Shortages::note_outputs(std::string_view recall, const SelfPublish& command) {
    std::vector<FullTarget>& targets = row_.own.targets;
    ByteReader in(command.outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        keyed::DeferredRun read;
        std::string name = target_name(output);
        if (has_capacity(output.kind, name) || !(is_original(recall) || decode(recall, read))) {
            continue;
        }
        FullTarget full{read.name.rule, command.rule_version, output.kind, std::move(name)};
        // One full target is enough to refuse for a rule, which may have a topic for each device.
        const auto same_rule = [&full](const FullTarget& one) {
            return one.rule == full.rule && one.rule_version == full.rule_version;
        };
        if (std::ranges::none_of(targets, same_rule)) {
            if (targets.size() == kFullTargetsMax) {
                targets.erase(targets.begin());
            }
            targets.push_back(std::move(full));
            changed_ = true;
        }
    }
}

FullInbox Shortages::describe_inbox(const Session& session) const {
    FullInbox full{session.id, {}, std::string(uses_.users.read_filter_of(session))};
    for (const Subscription& held : session.subscriptions) {
        if (full.filters.size() >= kFullInboxFilterBytesMax) {
            break;
        }
        if (const auto shared = parse_shared_filter(held.filter);
            held.qos != 0 &&
            !(shared && has_connected_substitute(uses_.groups.find(held.filter), session))) {
            ByteWriter(full.filters).string(shared ? shared->filter : held.filter);
        }
    }
    return full;
}

// An inbox counts as full until a tenth of it is free, or every message would make two notices.
void Shortages::update_full_inboxes() {
    for (const FullInbox& inbox : row_.own.inboxes) {
        context_.pushes.filled_inboxes.insert(inbox.session);
    }
    std::vector<FullInbox> inboxes;
    for (const std::uint64_t id : std::exchange(context_.pushes.filled_inboxes, {})) {
        const Session* session = uses_.table.find(id);
        if (session == nullptr || !session->connection.refuses_when_full ||
            context_.is_ghost(session->client_id) || inboxes.size() == kFullInboxesMax) {
            continue;
        }
        const InboxStore::Size capacity = uses_.inboxes.free_capacity(*session);
        if (capacity.messages <= session->inbox->messages / 10 ||
            capacity.bytes <= session->inbox->bytes / 10) {
            inboxes.push_back(describe_inbox(*session));
        }
    }
    if (uses_.overflow.exceeds_limit(row_.own.inboxes.empty() ? 16 : 32)) {
        for (const Session* session : uses_.overflow.beyond_share()) {
            if (inboxes.size() < kFullInboxesMax && !session->connection.refuses_when_full &&
                !context_.is_ghost(session->client_id)) {
                inboxes.push_back(describe_inbox(*session));
            }
        }
        std::ranges::sort(inboxes, {}, &FullInbox::session);
    }
    changed_ = changed_ || inboxes != row_.own.inboxes;
    row_.own.inboxes = std::move(inboxes);
}

void Shortages::list_slow_readers() {
    std::string& list = context_.out->slow_readers;
    list.clear();
    for (const Session* session : uses_.overflow.slow_readers()) {
        if (list.size() < kSlowReadersBytesMax && !context_.is_ghost(session->client_id)) {
            const FullInbox inbox = describe_inbox(*session);
            append_reader(inbox.filters, inbox.readable, list);
        }
    }
}

// Full shares are listed only for other sets, since this set can ask its own ledger.
void Shortages::update_full_shares() {
    Shortage& own = row_.own;
    const auto has_ended = [this](const FullShare& full) {
        return full.budget == Budget::kStreamBytes ? uses_.streams.has_headroom(full.tenant_member)
                                                   : !uses_.retained.is_beyond(full.tenant_member);
    };
    changed_ = std::erase_if(own.shares, has_ended) != 0 || changed_;
    for (FullShare& full : std::exchange(context_.pushes.filled_shares, {})) {
        if (context_.layout.others().empty() || own.refuses(full.budget, full.tenant_member) ||
            has_ended(full)) {
            continue;
        }
        FullShare whole{full.budget, std::string(owner_in(full.tenant_member))};
        const auto members = std::ranges::count_if(own.shares, [&whole](const FullShare& one) {
            return one.budget == whole.budget && owner_in(one.tenant_member) == whole.tenant_member;
        });
        if (own.shares.size() == Shortage::kSharesMax) {
            own.shares.erase(own.shares.begin());
        }
        own.shares.push_back(
            std::move(members >= kFullMembersMax && !has_ended(whole) ? whole : full));
        changed_ = true;
    }
}

// A reserve is refilled once a 16th of the limit that it extends is free.
void Shortages::refill_reserves() {
    PeerChannelReserves& reserves = uses_.peers.reserves();
    const auto has_full_channels = [](const ShortageRow::Reported& one) {
        return one.shortage.peer_channels;
    };
    if (reserves.has_lent(PeerChannelReserves::kPeerChannels) && !uses_.peers.any_is_full(true) &&
        std::ranges::none_of(row_.reported, has_full_channels)) {
        reserves.refill(PeerChannelReserves::kPeerChannels);
    }
    const std::uint64_t limit = context_.meta.limits.cover_bytes_max;
    const auto has_full_cover = [limit](const auto& known) {
        return known.second.cover.bytes > limit - limit / 16;
    };
    if (reserves.has_lent(PeerChannelReserves::kCovers) &&
        std::ranges::none_of(uses_.peers.all(), has_full_cover)) {
        reserves.refill(PeerChannelReserves::kCovers);
    }
}

void Shortages::end_entry() {
    if (context_.below_level_21()) {
        return;
    }
    Shortage& own = row_.own;
    const Meta& meta = context_.meta;
    const auto set_flag = [this](bool& flag, bool value) {
        changed_ = std::exchange(flag, value) != value || changed_;
    };
    set_flag(own.disk, meta.limits.disk_low);
    set_flag(own.peer_channels, uses_.peers.any_is_full(own.peer_channels));
    refill_reserves();
    const bool above = meta.retained_messages > meta.limits.retained.messages_max ||
                       meta.retained_bytes > meta.limits.retained.bytes_max;
    set_flag(own.retained, above && uses_.retained.is_beyond({}));
    if (!own.shares.empty() || !context_.pushes.filled_shares.empty()) {
        update_full_shares();
    }
    if (!own.inboxes.empty() || !context_.pushes.filled_inboxes.empty() ||
        uses_.overflow.exceeds_limit(16)) {
        update_full_inboxes();
    }
    set_flag(own.backlogs, uses_.overflow.exceeds_limit(own.backlogs ? 10 : 8));
    list_slow_readers();
    const auto has_ended = [this](const FullTarget& one) {
        return has_capacity(one.kind, one.name);
    };
    changed_ = std::erase_if(own.targets, has_ended) != 0 || changed_;
    const std::vector<GroupId>& others = context_.layout.others();
    if (!std::exchange(changed_, false) && (own.empty() || row_.sets_notified == others.size())) {
        return;
    }
    std::string bytes;
    flat::write(own, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kShortage;
    item.body = bytes;
    for (const GroupId set : others) {
        uses_.peers.append(set, item);
    }
    row_.sets_notified = others.size();
    store();
}

std::string Shortages::find_full_target(const Outgoing& message, bool at_home) const {
    const bool ours = context_.layout.owns(message.topic);
    if (!ours && (!at_home || message.retain || uses_.fanout.is_wanted_by_owner(message.topic))) {
        const GroupId owner = context_.layout.owner(message.topic);
        if (row_.of(owner).peer_channels && message.qos != 0 && !uses_.peers.reserves().is_open()) {
            return "a way from set " + std::to_string(owner.value());
        }
        const std::string_view tenant_member = context_.holder_of(message.holder);
        if (message.retain && !parse_body(message.body).payload.empty() &&
            (tenant_member.empty()
                 ? row_.of(owner).retained
                 : row_.of(owner).refuses(Budget::kRetainedMessages, tenant_member))) {
            return "the table of retained messages";
        }
    }
    if (const GroupId set =
            ours || at_home ? uses_.fanout.full_peer_channel(message.topic) : GroupId();
        set && message.qos != 0) {
        return "the way to set " + std::to_string(set.value());
    }
    const auto refuses = [&](const Shortage& shortage) {
        return std::ranges::any_of(shortage.inboxes, [&](const FullInbox& inbox) {
            return message.qos != 0 && would_receive(inbox.filters, inbox.readable, message.topic);
        });
    };
    const bool full = refuses(row_.own) ||
                      (message.qos != 0 && uses_.fanout.may_wait_in_full_inboxes(message.topic)) ||
                      std::ranges::any_of(row_.reported, refuses, &ShortageRow::Reported::shortage);
    return full ? "the inbox of a subscriber" : "";
}

// Another version of the rules may have mended the rule, so only the same version is refused.
std::string Shortages::find_full_target(const RouteOutput& observation,
                                        std::uint64_t rule_version) const {
    const Shortage& there = shortage_of_owner(observation.target);
    keyed::Observation read;
    if (there.targets.empty() || !decode(observation.body, read)) {
        return {};
    }
    for (const FullTarget& full : there.targets) {
        if (full.rule == read.name.rule && full.rule_version == rule_version) {
            return "a target of the rule " + full.rule;
        }
    }
    return {};
}

}  // namespace causeway::state
