// A gateway loop's part in covers (INV-cover-fence, docs/decisions/0053-standby-sets.md). When a
// set has been silent for a while, the loop asks another one to cover it. While that lasts, the
// set's standby commands go to this partner, and the stream to the set is kept.
//
// The loop puts a *return* into the stream to the set as soon as it uses a cover. The set's leader
// takes nothing from there on before it has all that the partner held. So commands can go back into
// that stream at any time, and the answer to the return says that the set serves again. Until then
// the loop uses no other partner, because two would hand back side by side.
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
    // Five beats of a leader. A new one is elected sooner.
    static constexpr MonoMs kSilentMs = 2'500;
    static constexpr MonoMs kAskEveryMs = 250;

    // What it needs of Streams.
    struct Uses {
        std::map<GroupId, LoopStream>& streams;
        SubmitterEvents& events;
        absl::AnyInvocable<void(LoopStream&)> note_work;
        // Effect: reads are given up, and commands will be sent again as they then are.
        absl::AnyInvocable<void(LoopStream&)> attach_anew;
    };
    explicit Covers(Uses uses) : uses_(std::move(uses)) {}

    void want() { wanted_ = true; }
    [[nodiscard]] bool wanted() const { return wanted_; }
    [[nodiscard]] GroupId taker_of(GroupId set) const;
    // The return to this set has no answer.
    [[nodiscard]] bool is_away(GroupId set) const;
    // When a partner last said that it covers the set; 0: none has.
    [[nodiscard]] MonoMs confirmed_at(GroupId set) const;
    [[nodiscard]] std::uint64_t sent_twice() const { return sent_twice_; }

    // Of a standby command, as kept_bytes() gives it. True: it has gone to the partner.
    bool divert(GroupId set, const std::string& command, const CommandTag& tag, Slot slot);
    void on_tick(MonoMs now);
    // The first of the stream's commands gets this result. True: it is a send that goes back to its
    // set, and is gone from this stream.
    bool on_result(LoopStream& stream, ResultCode code);
    // The stream has the result of a CoverOrder.
    void on_answer(LoopStream& stream, const std::string& command, const CommandResult& result,
                   MonoMs now);
    // Effect: no cover of that set or by it is used any more, until a partner confirms it again.
    void leave(GroupId set);
    // Effect: as leave() for the covers of this set alone.
    void take_back(GroupId set);
    // The stream is new, and all that it had is lost.
    void on_lost(LoopStream& stream);

private:
    struct Cover {
        GroupId partner;
        CoverNumber number = 0;
        bool used = false;
        bool away = false;
        MonoMs asked_at = 0;
        MonoMs confirmed_at = 0;
        std::set<GroupId> asked{};  // and have not answered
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
