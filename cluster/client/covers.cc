#include "cluster/client/covers.h"

#include <iterator>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/run.h"
#include "core/queue/command.h"

namespace causeway::node {
namespace {

// A set can become a partner only if it has sent something within two heartbeats.
constexpr MonoMs kPartnerSilenceMsMax = 1'100;

// No partner can take a QoS 2 publish, because its packet id is stored in the client's home.
bool may_be_covered(std::string_view command, const CommandTag& tag) {
    const CommandKind kind = kind_of_headerless(command);
    ByteReader in(command.substr(1));
    if (Publish publish; tag.standby && kind == CommandKind::kPublish && decode(in, publish)) {
        return publish.qos == 1 || CAUSEWAY_BUG(kPartnerTakesQos2);
    }
    return tag.standby && (kind == CommandKind::kRun || kind == CommandKind::kQueue);
}

// A queue send never goes to two sets: a slow one could put it behind the app's next sends.
bool is_sent_queue_send(const CommandChannel& channel,
                        const UnansweredCommands::PendingCommand& one, std::uint64_t seq) {
    return kind_of_headerless(one.command) == CommandKind::kQueue &&
           seq <= channel.commands.highest_sent_number();
}

// Returns whether the command stays with its set however long that is silent.
bool outlasts_outage(std::string_view command, const CommandTag& tag) {
    switch (kind_of_headerless(command)) {
        case CommandKind::kOpen:
        case CommandKind::kClose:
        case CommandKind::kSubscribe:
        case CommandKind::kUnsubscribe:
        case CommandKind::kRelease:
        case CommandKind::kReceived:
        case CommandKind::kNextPage:
        case CommandKind::kReadable:
        case CommandKind::kSubDevices:
        case CommandKind::kRefused:
            return true;
        case CommandKind::kBarrier:
        case CommandKind::kReread:
            return false;
        default:
            return tag.standby || tag.generation == 0;
    }
}

// Returns the command with this cover number. Precondition: may_be_covered().
std::string with_cover_number(std::string_view command, CoverNumber number) {
    ByteReader in(command.substr(1));
    const auto changed = [&](auto publishes) {
        CW_CHECK(decode(in, publishes));
        publishes.cover = number;
        return encode_headerless(publishes);
    };
    if (kind_of_headerless(command) != CommandKind::kQueue) {
        return kind_of_headerless(command) == CommandKind::kRun ? changed(PublishRun{})
                                                                : changed(Publish{});
    }
    mq::Command send;
    if (!decode(in, send)) {
        return std::string(command);  // The send exceeds a limit, so any set refuses it.
    }
    std::get<mq::Send>(send.action).cover = number;
    return encode_headerless(send);
}

}  // namespace

GroupId Covers::set_or_covering_partner(GroupId set) const {
    const auto found = cover_by_set_.find(set);
    return found != cover_by_set_.end() && found->second.in_use ? found->second.partner : set;
}

bool Covers::awaits_handback(GroupId set) const {
    const auto found = cover_by_set_.find(set);
    return found != cover_by_set_.end() && found->second.awaiting_handback;
}

MonoMs Covers::cover_confirmed_at(GroupId set) const {
    const auto found = cover_by_set_.find(set);
    return found == cover_by_set_.end() ? 0 : found->second.cover_confirmed_at;
}

bool Covers::divert_to_partner(GroupId set, const std::string& command, const CommandTag& tag,
                               Slot slot) {
    enabled_ = true;
    const auto found = cover_by_set_.find(set);
    if (found == cover_by_set_.end() || !found->second.in_use || !may_be_covered(command, tag)) {
        return false;
    }
    CommandChannel& partner = dependencies_.channels.at(found->second.partner);
    dependencies_.schedule_flush(partner);
    partner.commands.add(with_cover_number(command, found->second.number), tag, slot, set);
    return true;
}

// A channel that was never open counts as silent.
bool Covers::is_silent(const CommandChannel& channel, MonoMs now) {
    return channel.id == 0 || now - channel.leader_contact.received_at >= kSetSilenceTimeoutMs;
}

void Covers::on_tick(MonoMs now) {
    for (auto& [set, channel] : dependencies_.channels) {
        if (!is_silent(channel, now) && !awaits_handback(set)) {
            continue;
        }
        Cover& cover = cover_by_set_[set];
        if (cover.in_use && is_silent(dependencies_.channels.at(cover.partner), now)) {
            stop_using_cover(set);
        }
        if (now - cover.requested_at >= kCoverRequestIntervalMs) {
            request_cover(channel, cover, now);
        }
    }
}

void Covers::request_cover(CommandChannel& channel, Cover& cover, MonoMs now) {
    // A channel that is not open has no timeout, but apps must get an answer to their sends.
    const bool in_vain = now - cover.requested_at < 2 * kCoverRequestIntervalMs && !cover.in_use;
    cover.requested_at = now;
    if (CommandChannel* partner = choose_partner(channel.set, cover, now)) {
        cover.asked_partners.insert(partner->set);
        queue_cover_order(*partner, {CoverOrder::Action::kAsk, channel.set});
    }
    if (in_vain && channel.id == 0) {
        const auto is_send = [](const UnansweredCommands::PendingCommand& one, std::uint64_t) {
            return one.tag.standby && kind_of_headerless(one.command) == CommandKind::kQueue;
        };
        channel.commands.withdraw_if(is_send, false).report_lost(dependencies_.events);
    }
}

// All gateway loops try the sets in the same order, so they mostly choose the same partner.
CommandChannel* Covers::choose_partner(GroupId set, const Cover& cover, MonoMs now) {
    auto& all = dependencies_.channels;
    auto at = all.find(set);
    for (std::size_t left = all.size() - 1; left != 0; --left) {
        at = std::next(at) == all.end() ? all.begin() : std::next(at);
        CommandChannel& other = at->second;
        if (other.is_attached && now - other.leader_contact.received_at < kPartnerSilenceMsMax &&
            !awaits_handback(other.set) &&
            (!cover.awaiting_handback || other.set == cover.partner)) {
            return cover.asked_partners.contains(other.set) ? nullptr : &other;
        }
    }
    return nullptr;
}

void Covers::queue_cover_order(CommandChannel& channel, const CoverOrder& order) {
    dependencies_.schedule_flush(channel);
    channel.commands.add(encode_headerless(order), {});
}

void Covers::on_cover_order_result(CommandChannel& channel, const std::string& command,
                                   const CommandResult& result, MonoMs now) {
    ByteReader in(std::string_view{command}.substr(1));
    CoverOrder order;
    CW_CHECK(decode(in, order));
    if (order.action == CoverOrder::Action::kReturn) {
        if (Cover& cover = cover_by_set_.at(channel.set); cover.number == order.number) {
            stop_using_cover(channel.set);
            cover.awaiting_handback = false;
        }
        return;
    }
    Cover& cover = cover_by_set_.at(order.set);
    cover.asked_partners.erase(channel.set);
    CommandChannel& covered = dependencies_.channels.at(order.set);
    if (cover.awaiting_handback ? channel.set != cover.partner : !is_silent(covered, now)) {
        return;
    }
    const CoverNumber number = ByteReader(result.detail).varint();
    if (number != cover.number) {
        stop_using_cover(order.set);
    }
    if (number != 0) {
        cover.cover_confirmed_at = now;
        use_cover(covered, channel.set, number);
    }
}

void Covers::use_cover(CommandChannel& channel, GroupId partner, CoverNumber number) {
    Cover& cover = cover_by_set_.at(channel.set);
    if (std::exchange(cover.in_use, true)) {
        return;
    }
    dependencies_.attach_anew(channel);
    const bool was_away = std::exchange(cover.awaiting_handback, true);
    cover.partner = partner;
    const UnansweredCommands moved = channel.commands.withdraw_if(
        [&channel](const auto& one, std::uint64_t seq) {
            return may_be_covered(one.command, one.tag) && !is_sent_queue_send(channel, one, seq) &&
                   !channel.may_follow_refused_publish(one.tag);
        },
        false);
    sent_to_set_and_partner_count_ += moved.highest_sent_number() + 1 - moved.first_number();
    if (std::exchange(cover.number, number) != number || !was_away) {
        queue_cover_order(channel, {CoverOrder::Action::kReturn, partner, number});
    }
    moved.for_each([&](std::uint64_t, const UnnumberedCommand& one) {
        divert_to_partner(channel.set, one.command, one.tag, one.slot);
    });
    const UnansweredCommands lost = channel.commands.withdraw_if(
        [](const auto& one, std::uint64_t) {
            return may_be_covered(one.command, one.tag) || !outlasts_outage(one.command, one.tag);
        },
        false);
    dependencies_.events.on_home_covered(channel.set);
    // The partner's answers would wait behind them.
    dependencies_.answer_deferred_retained_publishes(channel);
    lost.report_lost(dependencies_.events);
    dependencies_.events.on_room();
}

// The partner may still apply what it was sent. Such a message comes twice, in order or as late.
void Covers::stop_using_cover(GroupId set) {
    const auto found = cover_by_set_.find(set);
    if (found == cover_by_set_.end() || !std::exchange(found->second.in_use, false)) {
        return;
    }
    CommandChannel& partner = dependencies_.channels.at(found->second.partner);
    CommandChannel& channel = dependencies_.channels.at(set);
    const bool keep_numbers = partner.in_flight_qos0.has_unsent();
    const UnansweredCommands lost = partner.commands.withdraw_if(
        [&](const auto& one, std::uint64_t) {
            return one.covered_set == set && partner.may_follow_refused_publish(one.tag);
        },
        keep_numbers);
    const UnansweredCommands moved = partner.commands.withdraw_if(
        [&](const auto& one, std::uint64_t seq) {
            return one.covered_set == set && !is_sent_queue_send(partner, one, seq);
        },
        keep_numbers);
    dependencies_.schedule_flush(channel);
    moved.for_each([&](std::uint64_t, const UnnumberedCommand& one) {
        channel.commands.add(with_cover_number(one.command, 0), one.tag, one.slot);
    });
    channel.caller_awaits_capacity = true;  // Clients that wait for the partner try again.
    lost.report_lost(dependencies_.events);
}

bool Covers::move_back_if_partner_refused(CommandChannel& channel, ResultCode code) {
    const UnansweredCommands::PendingCommand& front = channel.commands.pending().front();
    if (code != ResultCode::kMoved || !front.covered_set) {
        return false;
    }
    stop_using_cover(front.covered_set);  // The commands behind this one are refused too.
    if (!channel.commands.pending().front().covered_set) {
        return false;
    }
    const UnansweredCommands::PendingCommand send = channel.commands.pop();
    CommandChannel& home = dependencies_.channels.at(send.covered_set);
    dependencies_.schedule_flush(home);
    home.commands.add(with_cover_number(send.command, 0), send.tag, send.slot);
    return true;
}

void Covers::stop_covers_involving(GroupId set) {
    for (const auto& [covered, cover] : cover_by_set_) {
        if (covered == set || cover.partner == set) {
            stop_using_cover(covered);
        }
    }
}

void Covers::on_channel_reset(CommandChannel& channel) {
    for (auto& [set, cover] : cover_by_set_) {
        cover.asked_partners.erase(channel.set);
        cover.in_use = cover.in_use && cover.partner != channel.set;
        if (set == channel.set && cover.awaiting_handback) {
            queue_cover_order(channel, {CoverOrder::Action::kReturn, cover.partner, cover.number});
        }
    }
}

}  // namespace causeway::node
