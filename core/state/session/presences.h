// Sends the other sets how many members each shared subscription has here, and how ready they are,
// from level 12 on. A group that is touched is counted when the entry ends, and its numbers are
// sent only if they have changed. Apply thread only.
//
// Invariants:
// - Between two entries no group is touched.
// - Group::told is what every other set was sent last, unless a kRetell waits for that set.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/session/groups.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

class Presences {
public:
    Presences(Context& context, Groups& groups, Peers& peers, WorkList& work,
              const Streams& streams)
        : context_(context), groups_(groups), peers_(peers), work_(work), streams_(streams) {}

    // Returns whether presences are sent, which needs other sets and level 12.
    [[nodiscard]] bool is_enabled() const {
        return !context_.below_level_12() && context_.layout.shared();
    }
    void touch(Group& group);
    // Touches every group that the session is a member of.
    void touch(const Session& session);
    // Has the group's counts sent even if they are unchanged, as its interest may be new.
    void force_resend(Group& group);
    // Sends the group's counts now, before what is sent next. Returns the items sent.
    PeerItemRefs send_presence(Group& group);
    void end_entry();

    // Has the work list send the counts of all groups again.
    void resend_all();
    std::uint32_t resend_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    Context& context_;
    Groups& groups_;
    Peers& peers_;
    WorkList& work_;
    const Streams& streams_;
    std::vector<std::string> touched_;
};

}  // namespace causeway::state
