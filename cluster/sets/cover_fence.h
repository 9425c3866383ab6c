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
    // The fence waits this long for a silent partner, which may have to elect a leader.
    static constexpr MonoMs kPartnerTimeoutMs = 3'000;

    explicit CoverFence(CoverStatus status) : applied_cover_status_(std::move(status)) {}

    [[nodiscard]] bool is_blocking_commands() const { return !awaited_by_partner_.empty(); }
    [[nodiscard]] const CoverStatus& status() const { return applied_cover_status_; }
    // Returns the number of this set's cover of `set` until its end is acknowledged, or else 0.
    [[nodiscard]] CoverNumber cover_number_for(GroupId set) const;

    // Notes that `partner` covers this set. Returns true if the fence waits for that cover.
    bool await_handback_of_cover(GroupId partner, CoverNumber number, MonoMs now);
    // Notes that a partner hands back items from `first` on, or with 0 that this set delays them.
    void on_items_handed_back(GroupId partner, std::uint64_t first, MonoMs now);
    // Returns true if the new status has taken the fence down.
    bool on_applied(CoverStatus status);
    void restart_partner_timeouts(MonoMs now);
    // Returns the commands to propose that stop the wait for silent partners, once per timeout.
    [[nodiscard]] std::vector<CoverOrder> take_partner_timeout_orders(MonoMs now);

private:
    struct AwaitedCover {
        CoverNumber number = 0;
        std::uint64_t first_item_of_last_frame = 0;
        MonoMs last_progress_at = 0;
    };

    CoverStatus applied_cover_status_;
    std::map<GroupId, AwaitedCover> awaited_by_partner_;
};

}  // namespace causeway::node
