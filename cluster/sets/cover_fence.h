// The fence behind which a set takes back what its partners have held (INV-cover-fence,
// docs/decisions/0053-standby-sets.md). While it is up, the leader takes no command of a gateway.
// Followers hear of covers too, so that a new leader has the fence up from the start.
//
// The fence only keeps messages from being late: core/state marks late ones regardless. Pure.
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
    // How long a partner that hands back nothing is awaited. It has time to elect a leader.
    static constexpr MonoMs kPatienceMs = 3'000;

    explicit CoverFence(CoverStatus status) : status_(std::move(status)) {}

    [[nodiscard]] bool is_up() const { return !awaited_.empty(); }
    [[nodiscard]] const CoverStatus& status() const { return status_; }
    // The number of this set's cover of `set`, until its mark is acknowledged; 0: there is none.
    [[nodiscard]] CoverNumber held_for(GroupId set) const;

    // Notes a report that `partner` covers this set. True: the fence waits for that cover.
    bool hear(GroupId partner, CoverNumber number, MonoMs now);
    // An awaited partner sends items from `first` on. 0: this set makes it wait, so no timeout.
    void on_items(GroupId partner, std::uint64_t first, MonoMs now);
    // True: the new status has taken the fence down.
    bool on_applied(CoverStatus status);
    // Effect: restarts the timeout of every awaited partner.
    void on_lead(MonoMs now);
    // The orders by which the leader gives up waiting for partners, each once per kPatienceMs.
    [[nodiscard]] std::vector<CoverOrder> overdue(MonoMs now);

private:
    struct Awaited {
        CoverNumber number = 0;
        std::uint64_t first = 0;  // the first item of the partner's last frame
        MonoMs moved_at = 0;
    };

    CoverStatus status_;
    std::map<GroupId, Awaited> awaited_;  // by partner
};

}  // namespace causeway::node
