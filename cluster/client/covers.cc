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

CommandKind kind_of_headerless(std::string_view command) {
    return static_cast<CommandKind>(command.front());
}

// Packet ids of QoS 2 are noted in the client's home, so no partner can take that.
bool may_be_covered(std::string_view command, const CommandTag& tag) {
    const CommandKind kind = kind_of_headerless(command);
    ByteReader in(command.substr(1));
    if (Publish publish; tag.standby && kind == CommandKind::kPublish && decode(in, publish)) {
        return publish.qos == 1 || CAUSEWAY_BUG(kPartnerTakesQos2);
    }
    return tag.standby && (kind == CommandKind::kRun || kind == CommandKind::kQueue);
}

// A queue send never goes to two sets: a slow one could put it behind the app's next sends.
bool is_sent_queue_send(const LoopStream& stream, const UnansweredCommands::Waiting& one,
                        std::uint64_t seq) {
    return kind_of_headerless(one.command) == CommandKind::kQueue && seq <= stream.commands.sent();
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

GroupId Covers::taker_of(GroupId set) const {
    const auto found = covers_.find(set);
    return found != covers_.end() && found->second.used ? found->second.partner : set;
}

bool Covers::awaits_return(GroupId set) const {
    const auto found = covers_.find(set);
    return found != covers_.end() && found->second.awaiting_return;
}

MonoMs Covers::confirmed_at(GroupId set) const {
    const auto found = covers_.find(set);
    return found == covers_.end() ? 0 : found->second.confirmed_at;
}

bool Covers::divert(GroupId set, const std::string& command, const CommandTag& tag, Slot slot) {
    enabled_ = true;
    const auto found = covers_.find(set);
    if (found == covers_.end() || !found->second.used || !may_be_covered(command, tag)) {
        return false;
    }
    LoopStream& partner = uses_.streams.at(found->second.partner);
    uses_.note_work(partner);
    partner.commands.add(with_cover_number(command, found->second.number), tag, slot, set);
    return true;
}

// A channel that was never open counts as silent.
bool Covers::is_silent(const LoopStream& stream, MonoMs now) {
    return stream.id == 0 || now - stream.contact.received_at >= kSilentMs;
}

void Covers::on_tick(MonoMs now) {
    for (auto& [set, stream] : uses_.streams) {
        if (!is_silent(stream, now) && !awaits_return(set)) {
            continue;
        }
        Cover& cover = covers_[set];
        if (cover.used && is_silent(uses_.streams.at(cover.partner), now)) {
            stop_using_cover(set);
        }
        if (now - cover.asked_at >= kAskEveryMs) {
            request_cover(stream, cover, now);
        }
    }
}

void Covers::request_cover(LoopStream& stream, Cover& cover, MonoMs now) {
    // A channel that is not open has no timeout, but apps must get an answer to their sends.
    const bool in_vain = now - cover.asked_at < 2 * kAskEveryMs && !cover.used;
    cover.asked_at = now;
    if (LoopStream* partner = partner_for(stream.set, cover, now)) {
        cover.asked.insert(partner->set);
        add(*partner, {CoverOrder::Action::kAsk, stream.set});
    }
    if (in_vain && stream.id == 0) {
        const auto is_send = [](const UnansweredCommands::Waiting& one, std::uint64_t) {
            return one.tag.standby && kind_of_headerless(one.command) == CommandKind::kQueue;
        };
        stream.commands.take_out(is_send, false).report_lost(uses_.events);
    }
}

// Every loop searches from the same set on, so all mostly choose the same partner.
LoopStream* Covers::partner_for(GroupId set, const Cover& cover, MonoMs now) {
    auto& all = uses_.streams;
    auto at = all.find(set);
    for (std::size_t left = all.size() - 1; left != 0; --left) {
        at = std::next(at) == all.end() ? all.begin() : std::next(at);
        LoopStream& other = at->second;
        if (other.open && now - other.contact.received_at < kPartnerSilenceMsMax &&
            !awaits_return(other.set) && (!cover.awaiting_return || other.set == cover.partner)) {
            return cover.asked.contains(other.set) ? nullptr : &other;
        }
    }
    return nullptr;
}

void Covers::add(LoopStream& stream, const CoverOrder& order) {
    uses_.note_work(stream);
    stream.commands.add(encode_headerless(order), {});
}

void Covers::on_order_result(LoopStream& stream, const std::string& command,
                             const CommandResult& result, MonoMs now) {
    ByteReader in(std::string_view{command}.substr(1));
    CoverOrder order;
    CW_CHECK(decode(in, order));
    if (order.action == CoverOrder::Action::kReturn) {
        if (Cover& cover = covers_.at(stream.set); cover.number == order.number) {
            stop_using_cover(stream.set);
            cover.awaiting_return = false;
        }
        return;
    }
    Cover& cover = covers_.at(order.set);
    cover.asked.erase(stream.set);
    LoopStream& covered = uses_.streams.at(order.set);
    if (cover.awaiting_return ? stream.set != cover.partner : !is_silent(covered, now)) {
        return;
    }
    const CoverNumber number = ByteReader(result.detail).varint();
    if (number != cover.number) {
        stop_using_cover(order.set);
    }
    if (number != 0) {
        cover.confirmed_at = now;
        use_cover(covered, stream.set, number);
    }
}

void Covers::use_cover(LoopStream& stream, GroupId partner, CoverNumber number) {
    Cover& cover = covers_.at(stream.set);
    if (std::exchange(cover.used, true)) {
        return;
    }
    uses_.attach_anew(stream);
    const bool was_away = std::exchange(cover.awaiting_return, true);
    cover.partner = partner;
    const UnansweredCommands moved = stream.commands.take_out(
        [&stream](const auto& one, std::uint64_t seq) {
            return may_be_covered(one.command, one.tag) && !is_sent_queue_send(stream, one, seq) &&
                   !stream.may_follow_refusal(one.tag);
        },
        false);
    sent_twice_ += moved.sent() + 1 - moved.first();
    if (std::exchange(cover.number, number) != number || !was_away) {
        add(stream, {CoverOrder::Action::kReturn, partner, number});
    }
    moved.for_each([&](std::uint64_t, const UnnumberedCommand& one) {
        divert(stream.set, one.command, one.tag, one.slot);
    });
    const UnansweredCommands lost = stream.commands.take_out(
        [](const auto& one, std::uint64_t) {
            return may_be_covered(one.command, one.tag) || !outlasts_outage(one.command, one.tag);
        },
        false);
    uses_.events.on_home_covered(stream.set);
    uses_.answer_retained(stream);  // The partner's answers would wait behind them.
    lost.report_lost(uses_.events);
    uses_.events.on_room();
}

// The partner may still apply what it was sent. Such a message comes twice, in order or as late.
void Covers::stop_using_cover(GroupId set) {
    const auto found = covers_.find(set);
    if (found == covers_.end() || !std::exchange(found->second.used, false)) {
        return;
    }
    LoopStream& partner = uses_.streams.at(found->second.partner);
    LoopStream& stream = uses_.streams.at(set);
    const bool keep_numbers = partner.unlogged.has_unsent();
    const UnansweredCommands lost = partner.commands.take_out(
        [&](const auto& one, std::uint64_t) {
            return one.covered == set && partner.may_follow_refusal(one.tag);
        },
        keep_numbers);
    const UnansweredCommands moved = partner.commands.take_out(
        [&](const auto& one, std::uint64_t seq) {
            return one.covered == set && !is_sent_queue_send(partner, one, seq);
        },
        keep_numbers);
    uses_.note_work(stream);
    moved.for_each([&](std::uint64_t, const UnnumberedCommand& one) {
        stream.commands.add(with_cover_number(one.command, 0), one.tag, one.slot);
    });
    stream.blocked = true;  // Clients that wait for the partner's capacity try again.
    lost.report_lost(uses_.events);
}

bool Covers::on_result(LoopStream& stream, ResultCode code) {
    const UnansweredCommands::Waiting& front = stream.commands.waiting().front();
    if (code == ResultCode::kQuotaExceeded) {
        stream.note_refusal(front.tag);
    }
    if (code != ResultCode::kMoved || !front.covered) {
        return false;
    }
    stop_using_cover(front.covered);  // The commands behind this one are refused too.
    if (!stream.commands.waiting().front().covered) {
        return false;
    }
    const UnansweredCommands::Waiting send = stream.commands.pop();
    LoopStream& home = uses_.streams.at(send.covered);
    uses_.note_work(home);
    home.commands.add(with_cover_number(send.command, 0), send.tag, send.slot);
    return true;
}

void Covers::stop_covers_involving(GroupId set) {
    for (const auto& [covered, cover] : covers_) {
        if (covered == set || cover.partner == set) {
            stop_using_cover(covered);
        }
    }
}

void Covers::on_lost(LoopStream& stream) {
    for (auto& [set, cover] : covers_) {
        cover.asked.erase(stream.set);
        cover.used = cover.used && cover.partner != stream.set;
        if (set == stream.set && cover.awaiting_return) {
            add(stream, {CoverOrder::Action::kReturn, cover.partner, cover.number});
        }
    }
}

}  // namespace causeway::node
