// Tells the other sets how many members each shared subscription has here, and how ready they are,
// from level 6 on. A group that is touched is counted when the entry ends, and is told only if the
// numbers have changed. Apply thread only.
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

    // Whether presences are sent: there are other sets, and the format level is 6 or higher.
    [[nodiscard]] bool wanted() const {
        return context_.since(kLevelOfOneBroker) && context_.layout.shared();
    }
    void touch(Group& group);
    // Touches every group that the session is a member of.
    void touch(const Session& session);
    // Effect: the group's counts are sent even if unchanged, as its interest may be new.
    void forget(Group& group);
    // Effect: sends the group's counts now, before what is sent next. Returns the items sent.
    AskedSets tell(Group& group);
    void end_entry();

    // Effect: the work list sends the counts of all groups again.
    void retell();
    std::uint32_t retell_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    Context& context_;
    Groups& groups_;
    Peers& peers_;
    WorkList& work_;
    const Streams& streams_;
    std::vector<std::string> touched_;
};

}  // namespace causeway::state
