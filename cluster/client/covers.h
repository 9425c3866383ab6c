// A gateway loop's part in covers (INV-cover-fence, docs/decisions/0053-standby-sets.md). When a
// set has been silent for a while, the loop asks another set to cover it. Meanwhile the set's
// standby commands go to this partner, and the command channel to the set is kept.
//
// As soon as the loop uses a cover, it puts a *return* into the channel to the set. The set's
// leader takes no later command before it has all that the partner held. So commands can go back
// into that channel at any time, and the answer to the return says that the set serves again. Until
// then the loop uses no other partner, because two would hand back concurrently.
//
// Part of Streams. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <absl/functional/any_invocable.h>

#include "cluster/client/stream.h"
#include "core/message/cover.h"

namespace causeway::node {

class Covers {
public:
    // Five heartbeats of a leader. Electing a new leader takes less.
    static constexpr MonoMs kSilentMs = 2'500;
    static constexpr MonoMs kAskEveryMs = 250;

    // What Covers needs of Streams.
    struct Uses {
        std::map<GroupId, LoopStream>& streams;
        SubmitterEvents& events;
        absl::AnyInvocable<void(LoopStream&)> note_work;
        // Effect: reads are given up, and commands will be sent again as they then are.
        absl::AnyInvocable<void(LoopStream&)> attach_anew;
        // Effect: retained publishes that wait for their topic's set are answered.
        absl::AnyInvocable<void(LoopStream&)> answer_retained;
    };
    explicit Covers(Uses uses) : uses_(std::move(uses)) {}

    void want() { wanted_ = true; }
    [[nodiscard]] bool wanted() const { return wanted_; }
    [[nodiscard]] GroupId taker_of(GroupId set) const;
    // Whether the return that was sent to this set is still unanswered.
    [[nodiscard]] bool is_away(GroupId set) const;
    // When a partner last said that it covers the set; 0: none has.
    [[nodiscard]] MonoMs confirmed_at(GroupId set) const;
    [[nodiscard]] std::uint64_t sent_twice() const { return sent_twice_; }

    // Takes a standby command, as kept_bytes() gives it. True: it has gone to the set's partner.
    bool divert(GroupId set, const std::string& command, const CommandTag& tag, Slot slot);
    void on_tick(MonoMs now);
    // The channel's first command gets this result. True: it is a queue send that goes back to its
    // own set, and has been removed from this channel.
    bool on_result(LoopStream& stream, ResultCode code);
    // Takes the result of a CoverOrder that was sent on this channel.
    void on_answer(LoopStream& stream, const std::string& command, const CommandResult& result,
                   MonoMs now);
    // Effect: stops using every cover of `set` or by `set`, until a partner confirms it again.
    void leave(GroupId set);
    // Effect: stops using the cover of `set`, and moves its commands back from the partner.
    void take_back(GroupId set);
    // The command channel starts anew, and all that it had is lost.
    void on_lost(LoopStream& stream);

private:
    struct Cover {
        GroupId partner;
        CoverNumber number = 0;
        bool used = false;
        bool away = false;
        MonoMs asked_at = 0;
        MonoMs confirmed_at = 0;
        std::set<GroupId> asked{};  // partners that were asked and have not answered
    };

    [[nodiscard]] static bool is_silent(const LoopStream& stream, MonoMs now);
    void ask(LoopStream& stream, Cover& cover, MonoMs now);
    [[nodiscard]] LoopStream* partner_for(GroupId set, const Cover& cover, MonoMs now);
    void use(LoopStream& stream, GroupId partner, CoverNumber number);
    void add(LoopStream& stream, const CoverOrder& order);

    Uses uses_;
    std::map<GroupId, Cover> covers_;  // of the sets that have ever been silent
    bool wanted_ = false;
    std::uint64_t sent_twice_ = 0;
};

}  // namespace causeway::node
