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
    // A set counts as silent after five heartbeats. Electing a new leader takes less.
    static constexpr MonoMs kSetSilenceTimeoutMs = 2'500;
    static constexpr MonoMs kCoverRequestIntervalMs = 250;

    struct Dependencies {
        std::map<GroupId, CommandChannel>& channels;
        SubmitterEvents& events;
        absl::AnyInvocable<void(CommandChannel&)> schedule_flush;
        // Gives up the channel's reads, and attaches again, which resends its commands.
        absl::AnyInvocable<void(CommandChannel&)> attach_anew;
        absl::AnyInvocable<void(CommandChannel&)> answer_deferred_retained_publishes;
    };
    explicit Covers(Dependencies uses) : dependencies_(std::move(uses)) {}

    void enable() { enabled_ = true; }
    [[nodiscard]] bool is_enabled() const { return enabled_; }
    [[nodiscard]] GroupId set_or_covering_partner(GroupId set) const;
    // Returns whether the set has yet to confirm that it took back what its partner held.
    [[nodiscard]] bool awaits_handback(GroupId set) const;
    // Returns when a partner last confirmed that it covers the set, or 0.
    [[nodiscard]] MonoMs cover_confirmed_at(GroupId set) const;
    [[nodiscard]] std::uint64_t sent_to_set_and_partner_count() const {
        return sent_to_set_and_partner_count_;
    }

    // `command` has no header. It goes to the partner only if it has a standby.
    bool divert_to_partner(GroupId set, const std::string& command, const CommandTag& tag,
                           Slot slot);
    void on_tick(MonoMs now);
    // Returns true if the channel's first command is a queue send that went back to its own set.
    bool move_back_if_partner_refused(CommandChannel& channel, ResultCode code);
    void on_cover_order_result(CommandChannel& channel, const std::string& command,
                               const CommandResult& result, MonoMs now);
    // Stops using every cover of `set` or by `set`, until a partner confirms it again.
    void stop_covers_involving(GroupId set);
    // Stops using the cover of `set`, and moves its commands back from the partner.
    void stop_using_cover(GroupId set);
    // Call when the command channel starts anew and has lost all its commands.
    void on_channel_reset(CommandChannel& channel);

private:
    struct Cover {
        GroupId partner;
        CoverNumber number = 0;
        bool in_use = false;
        bool awaiting_handback = false;
        MonoMs requested_at = 0;
        MonoMs cover_confirmed_at = 0;
        std::set<GroupId> asked_partners{};  // These have not answered yet.
    };

    [[nodiscard]] static bool is_silent(const CommandChannel& channel, MonoMs now);
    void request_cover(CommandChannel& channel, Cover& cover, MonoMs now);
    [[nodiscard]] CommandChannel* choose_partner(GroupId set, const Cover& cover, MonoMs now);
    void use_cover(CommandChannel& channel, GroupId partner, CoverNumber number);
    void queue_cover_order(CommandChannel& channel, const CoverOrder& order);

    Dependencies dependencies_;
    std::map<GroupId, Cover> cover_by_set_;  // Each set that was ever silent has an entry.
    bool enabled_ = false;
    std::uint64_t sent_to_set_and_partner_count_ = 0;
};

}  // namespace causeway::node
