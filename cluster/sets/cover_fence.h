// The fence behind which a set takes back what its partners have held (INV-cover-fence,
// docs/decisions/0053-standby-sets.md). While it is up, the leader takes no command of a gateway.
// Followers hear of covers too, so that a new leader has it up from the start.
//
// It only keeps messages from being late: core/state marks those that are, whatever is done here.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/message/cover.h"

namespace causeway::node {

class CoverFence {
public:
    // A partner that hands back nothing for so long is not awaited. It may elect a leader in it.
    static constexpr MonoMs kPatienceMs = 3'000;

    explicit CoverFence(CoverStatus status) : status_(std::move(status)) {}

    [[nodiscard]] bool is_up() const { return !awaited_.empty(); }
    [[nodiscard]] const CoverStatus& status() const { return status_; }
    // This set's cover of that one, until its mark is acknowledged; 0: there is none.
    [[nodiscard]] CoverNumber held_for(GroupId set) const;

    // Somebody says that there is such a cover. True: it is awaited.
    bool hear(GroupId partner, CoverNumber number, MonoMs now);
    // An awaited partner sends items from `first` on. With 0 it has to wait, and is not to blame.
    void on_items(GroupId partner, std::uint64_t first, MonoMs now);
    // True: that has taken the fence down.
    bool on_applied(CoverStatus status);
    // Effect: the partners have all their time again.
    void on_lead(MonoMs now);
    // The orders by which the leader gives up waiting. Each is given once in a kPatienceMs.
    [[nodiscard]] std::vector<CoverOrder> overdue(MonoMs now);

private:
    struct Awaited {
        CoverNumber number = 0;
        std::uint64_t first = 0;  // of the last items
        MonoMs moved_at = 0;
    };

    CoverStatus status_;
    std::map<GroupId, Awaited> awaited_;  // by partner
};

}  // namespace causeway::node
