// Long work of a set, done in slices of bounded size that the leader proposes (kStep): no command
// does unbounded work. The list is part of the replicated state, so that every replica does the
// same slices in the same order. Apply thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>

#include "core/state/table/context.h"

namespace causeway::state {

struct WorkItem {
    enum class Kind : std::uint8_t {
        kDetach =
            1,    // id: a dead stream, or from level 12 on 0 for all; after: the last session id
                  // looked at; text: varints, those that were dead when the walk for all began
        kPump,    // id: a session with more to push
        kReplay,  // id: a session; text: a filter; options; after_text: the last topic looked at;
                  // set: the other set that has the topics, if it is not this one
        kPurge,   // id: the inbox of a session that ended; text: varint, the last number pushed,
                  // and from level 5 on the client id
        kPeerReplay,  // set; id: a session of it; text: a filter; after_text: as for kReplay;
                      // options: a PeerReplay
        kTrim,        // set: items of the stream to it that were acknowledged
        kFit,         // after: the last session whose interests were fitted to a new layout
        kRegroup,  // id: a session whose messages others of its groups may take; after: the last n;
                   // set: while it is parked, the one that has no room for them; after_text:
                   // from level 12 on a varint, the n to end at
        kRetell,   // set: it missed who is present in groups; after_text: the last group told
        kLeave,    // text: varints, the epochs of connections that have sent DISCONNECT
        kSettleAudience,  // id: an audience; after: the last member whose inbox has caught up
        kTrimAudience,    // id: an audience whose log has messages that nobody needs
        kHandOut,         // text: a shared subscription with a backlog and a member that has room
    };
    enum PeerReplay : std::uint8_t { kAll, kPage, kResumedPage };
    // The options of a purge that only erases, since the rows are the other half's.
    static constexpr std::uint8_t kDisowned = 1;
    std::uint64_t seq = 0;
    Kind kind{};
    std::uint64_t id = 0;
    std::uint64_t after = 0;
    std::string text;
    std::string after_text;
    std::uint32_t identifier = 0;
    std::uint8_t options = 0;  // replay: granted QoS
    GroupId set;
};

// WorkItem::after of a replay, from level 21 on. It lets the replay pass over what was retained
// after its start, which the subscriber has had as an ordinary message.
struct ReplayStart {
    static constexpr std::uint64_t kNotYet = 0;
    static constexpr std::uint64_t kPassesNothing = 1;

    static constexpr std::uint64_t at(std::uint64_t next_work) { return next_work + 1; }
    static constexpr bool passes(std::uint64_t start, std::uint64_t sent_at) {
        return start > kPassesNothing && sent_at >= start;
    }
};

class WorkList {
public:
    explicit WorkList(Context& context) : context_(context) {}
    bool load();
    void add(WorkItem item);
    [[nodiscard]] bool empty() const { return quiet_.empty() && sending_.empty(); }
    // Some of it is quiet: it sends gateways nothing.
    [[nodiscard]] bool has_quiet() const { return !quiet_.empty(); }
    // From level 21 on: work for clients that stay is there, behind the end of a fleet that leaves.
    [[nodiscard]] bool waits_for_leave() const {
        return !context_.below_level_21() && !sending_.empty() && !quiet_.empty() &&
               quiet_.front().kind == WorkItem::Kind::kLeave;
    }
    // It has the walk that serves all dead streams.
    [[nodiscard]] bool detaches_all() const;
    // The oldest, quiet or not.
    [[nodiscard]] const WorkItem& front() const;
    [[nodiscard]] const WorkItem& front_quiet() const { return quiet_.front(); }
    [[nodiscard]] const std::deque<WorkItem>& quiet() const { return quiet_; }
    [[nodiscard]] const std::deque<WorkItem>& sending() const { return sending_; }
    // Effect: a front is taken out.
    void pop(const WorkItem& item);
    // Effect: an item that is not in the list waits until its set or session is woken: it is no
    // work before that. Of those that differ in nothing but how far they are one is left, the one
    // with more to do.
    void park(WorkItem item);
    // Effect: what waits for this set goes to the back.
    void wake(GroupId set);
    // The same for retained messages that wait for this session.
    void wake_replay(std::uint64_t session);
    // The same for only one of their replays.
    void wake_next_replay(std::uint64_t session);
    // Effect: what waits to replay the filter to the session is gone.
    void forget_replay(std::uint64_t session, std::string_view filter);

    // Effect: each replay from or for `set` is also done with `again`. Set 0 is this one.
    void repeat_replays(GroupId set, GroupId again);
    // Effect: the other half of a split hands over what the purges so far find.
    void disown_purges();
    [[nodiscard]] bool has_disowned_purge() const;

    // Side by side are those that wait for the same; replays to a session by filter.
    struct ByOwner {
        bool operator()(const WorkItem& a, const WorkItem& b) const;
    };
    using Parked = std::set<WorkItem, ByOwner>;
    [[nodiscard]] const Parked& parked() const { return parked_; }

private:
    void write(const WorkItem& item, bool parked);
    void wake(WorkItem::Kind kind, std::uint64_t owner, std::size_t count_max = ~std::size_t{0});
    std::deque<WorkItem>& list_of(WorkItem::Kind kind);
    Context& context_;
    std::deque<WorkItem> quiet_;  // both by seq
    std::deque<WorkItem> sending_;
    Parked parked_;
};

}  // namespace causeway::state
