#include "cluster/client/covers.h"

#include <iterator>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/run.h"
#include "core/queue/command.h"

namespace causeway::node {
namespace {

// A partner must have spoken within two beats.
constexpr MonoMs kPartnerHeardMs = 1'100;

CommandKind kind_of_kept(std::string_view command) {
    return static_cast<CommandKind>(command.front());
}

// Packet ids of QoS 2 are noted in the client's home, so no partner can take that.
bool may_be_covered(std::string_view command, const CommandTag& tag) {
    const CommandKind kind = kind_of_kept(command);
    ByteReader in(command.substr(1));
    if (Publish publish; tag.standby && kind == CommandKind::kPublish && decode(in, publish)) {
        return publish.qos == 1 || CAUSEWAY_BUG(kPartnerTakesQos2);
    }
    return tag.standby && (kind == CommandKind::kRun || kind == CommandKind::kQueue);
}

// A send is never sent to two sets: one that was only slow could put it behind the app's next ones.
bool is_sent_send(const LoopStream& stream, const Unanswered::Waiting& one, std::uint64_t seq) {
    return kind_of_kept(one.command) == CommandKind::kQueue && seq <= stream.commands.sent();
}

// What a session waits for stays with its set, however long that is away.
bool outlasts_outage(std::string_view command, const CommandTag& tag) {
    switch (kind_of_kept(command)) {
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

// Precondition: may_be_covered().
std::string under_cover(std::string_view command, CoverNumber number) {
    ByteReader in(command.substr(1));
    const auto changed = [&](auto publishes) {
        CW_CHECK(decode(in, publishes));
        publishes.cover = number;
        return kept_form(publishes);
    };
    if (kind_of_kept(command) != CommandKind::kQueue) {
        return kind_of_kept(command) == CommandKind::kRun ? changed(PublishRun{})
                                                          : changed(Publish{});
    }
    mq::Command send;
    if (!decode(in, send)) {
        return std::string(command);  // It is beyond a bound, and any set says so.
    }
    std::get<mq::Send>(send.action).cover = number;
    return kept_form(send);
}

}  // namespace

GroupId Covers::taker_of(GroupId set) const {
    const auto found = covers_.find(set);
    return found != covers_.end() && found->second.used ? found->second.partner : set;
}

bool Covers::is_away(GroupId set) const {
    const auto found = covers_.find(set);
    return found != covers_.end() && found->second.away;
}

MonoMs Covers::confirmed_at(GroupId set) const {
    const auto found = covers_.find(set);
    return found == covers_.end() ? 0 : found->second.confirmed_at;
}

bool Covers::divert(GroupId set, const std::string& command, const CommandTag& tag, Slot slot) {
    wanted_ = true;
    const auto found = covers_.find(set);
    if (found == covers_.end() || !found->second.used || !may_be_covered(command, tag)) {
        return false;
    }
    LoopStream& partner = uses_.streams.at(found->second.partner);
    uses_.note_work(partner);
    partner.commands.add(under_cover(command, found->second.number), tag, slot, set);
    return true;
}

// One that was never open has no last word.
bool Covers::is_silent(const LoopStream& stream, MonoMs now) {
    return stream.id == 0 || now - stream.contact.heard_at >= kSilentMs;
}

void Covers::on_tick(MonoMs now) {
    for (auto& [set, stream] : uses_.streams) {
        if (!is_silent(stream, now) && !is_away(set)) {
            continue;
        }
        Cover& cover = covers_[set];
        if (cover.used && is_silent(uses_.streams.at(cover.partner), now)) {
            take_back(set);
        }
        if (now - cover.asked_at >= kAskEveryMs) {
            ask(stream, cover, now);
        }
    }
}

void Covers::ask(LoopStream& stream, Cover& cover, MonoMs now) {
    // No time limit runs on a stream that is not open, and apps must have an answer.
    const bool in_vain = now - cover.asked_at < 2 * kAskEveryMs && !cover.used;
    cover.asked_at = now;
    if (LoopStream* partner = partner_for(stream.set, cover, now)) {
        cover.asked.insert(partner->set);
        add(*partner, {CoverOrder::Action::kAsk, stream.set});
    }
    if (in_vain && stream.id == 0) {
        const auto is_send = [](const Unanswered::Waiting& one, std::uint64_t) {
            return one.tag.standby && kind_of_kept(one.command) == CommandKind::kQueue;
        };
        stream.commands.take_out(is_send, false).tell_lost(uses_.events);
    }
}

// Every loop begins behind the same set, so they mostly choose the same partner.
LoopStream* Covers::partner_for(GroupId set, const Cover& cover, MonoMs now) {
    auto& all = uses_.streams;
    auto at = all.find(set);
    for (std::size_t left = all.size() - 1; left != 0; --left) {
        at = std::next(at) == all.end() ? all.begin() : std::next(at);
        LoopStream& other = at->second;
        if (other.open && now - other.contact.heard_at < kPartnerHeardMs && !is_away(other.set) &&
            (!cover.away || other.set == cover.partner)) {
            return cover.asked.contains(other.set) ? nullptr : &other;
        }
    }
    return nullptr;
}

void Covers::add(LoopStream& stream, const CoverOrder& order) {
    uses_.note_work(stream);
    stream.commands.add(kept_form(order), {});
}

void Covers::on_answer(LoopStream& stream, const std::string& command, const CommandResult& result,
                       MonoMs now) {
    ByteReader in(std::string_view{command}.substr(1));
    CoverOrder order;
    CW_CHECK(decode(in, order));
    if (order.action == CoverOrder::Action::kReturn) {
        if (Cover& cover = covers_.at(stream.set); cover.number == order.number) {
            take_back(stream.set);
            cover.away = false;
        }
        return;
    }
    Cover& cover = covers_.at(order.set);
    cover.asked.erase(stream.set);
    LoopStream& covered = uses_.streams.at(order.set);
    if (cover.away ? stream.set != cover.partner : !is_silent(covered, now)) {
        return;
    }
    const CoverNumber number = ByteReader(result.detail).varint();
    if (number != cover.number) {
        take_back(order.set);
    }
    if (number != 0) {
        cover.confirmed_at = now;
        use(covered, stream.set, number);
    }
}

void Covers::use(LoopStream& stream, GroupId partner, CoverNumber number) {
    Cover& cover = covers_.at(stream.set);
    if (std::exchange(cover.used, true)) {
        return;
    }
    uses_.attach_anew(stream);
    const bool was_away = std::exchange(cover.away, true);
    cover.partner = partner;
    const Unanswered moved = stream.commands.take_out(
        [&stream](const auto& one, std::uint64_t seq) {
            return may_be_covered(one.command, one.tag) && !is_sent_send(stream, one, seq) &&
                   !stream.may_follow_refusal(one.tag);
        },
        false);
    sent_twice_ += moved.sent() + 1 - moved.first();
    if (std::exchange(cover.number, number) != number || !was_away) {
        add(stream, {CoverOrder::Action::kReturn, partner, number});
    }
    moved.for_each([&](std::uint64_t, const Unnumbered& one) {
        divert(stream.set, one.command, one.tag, one.slot);
    });
    const Unanswered lost = stream.commands.take_out(
        [](const auto& one, std::uint64_t) {
            return may_be_covered(one.command, one.tag) || !outlasts_outage(one.command, one.tag);
        },
        false);
    uses_.events.on_home_covered(stream.set);
    uses_.answer_retained(stream);  // The partner's answers would wait behind them.
    lost.tell_lost(uses_.events);
    uses_.events.on_room();
}

// The partner may still take what it was sent. Then that comes twice, in order or marked.
void Covers::take_back(GroupId set) {
    const auto found = covers_.find(set);
    if (found == covers_.end() || !std::exchange(found->second.used, false)) {
        return;
    }
    LoopStream& partner = uses_.streams.at(found->second.partner);
    LoopStream& stream = uses_.streams.at(set);
    const bool keep_numbers = partner.unlogged.has_unsent();
    const Unanswered lost = partner.commands.take_out(
        [&](const auto& one, std::uint64_t) {
            return one.covered == set && partner.may_follow_refusal(one.tag);
        },
        keep_numbers);
    const Unanswered moved = partner.commands.take_out(
        [&](const auto& one, std::uint64_t seq) {
            return one.covered == set && !is_sent_send(partner, one, seq);
        },
        keep_numbers);
    uses_.note_work(stream);
    moved.for_each([&](std::uint64_t, const Unnumbered& one) {
        stream.commands.add(under_cover(one.command, 0), one.tag, one.slot);
    });
    stream.blocked = true;  // Whoever waits for the partner's room looks again.
    lost.tell_lost(uses_.events);
}

bool Covers::on_result(LoopStream& stream, ResultCode code) {
    const Unanswered::Waiting& front = stream.commands.waiting().front();
    if (code == ResultCode::kQuotaExceeded) {
        stream.note_refusal(front.tag);
    }
    if (code != ResultCode::kMoved || !front.covered) {
        return false;
    }
    take_back(front.covered);  // All behind it are refused too.
    if (!stream.commands.waiting().front().covered) {
        return false;
    }
    const Unanswered::Waiting send = stream.commands.pop();
    LoopStream& home = uses_.streams.at(send.covered);
    uses_.note_work(home);
    home.commands.add(under_cover(send.command, 0), send.tag, send.slot);
    return true;
}

void Covers::leave(GroupId set) {
    for (const auto& [covered, cover] : covers_) {
        if (covered == set || cover.partner == set) {
            take_back(covered);
        }
    }
}

void Covers::on_lost(LoopStream& stream) {
    for (auto& [set, cover] : covers_) {
        cover.asked.erase(stream.set);
        cover.used = cover.used && cover.partner != stream.set;
        if (set == stream.set && cover.away) {
            add(stream, {CoverOrder::Action::kReturn, cover.partner, cover.number});
        }
    }
}

}  // namespace causeway::node
