// Orders the inboxes of each owner by size, so that the largest is found without a scan.
// SessionTable owns the object. Apply thread only.
//
// Invariant: the order follows from the table alone, so a restarted replica decides the same.
#pragma once

#include <cstdint>
#include <string_view>

#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include "core/state/table/session.h"

namespace causeway::state {

class InboxSizeRanks {
public:
    // A smaller inbox has no rank, so a message to a whole fleet costs nothing here.
    static constexpr std::uint64_t kRankedInboxBytesMin = 16U << 10;

    // Call when the bytes of the session's inbox have changed, and after remove_inbox().
    void on_size_changed(Session& session) {
        if (session.inbox->rank != 0 || session.inbox->bytes >= kRankedInboxBytesMin) {
            update_rank(session);
        }
    }
    // Call before the session moves to another owner, device or user.
    void remove_inbox(Session& session);

    // Visits the owner's ranked inboxes, the largest first, until the visitor returns false.
    void visit_largest_first(std::string_view owner,
                             absl::FunctionRef<bool(Session&)> visitor) const;

    // Returns the smallest size with the rank of `bytes`. It is at most 16 KiB or a 64th less.
    [[nodiscard]] static std::uint64_t smallest_size_of_same_rank(std::uint64_t bytes);

private:
    struct RankedInbox {
        std::string_view owner;
        std::uint16_t rank = 0;
        Session* session = nullptr;  // Null sorts before all sessions of the rank.

        bool operator<(const RankedInbox& other) const;
    };

    void update_rank(Session& session);

    absl::btree_set<RankedInbox> ranked_inboxes_;
};

}  // namespace causeway::state
