// The tail of a superseded campus: what it acknowledged after the cut to which the other campus was
// promoted. It is read from the logs, without the commands that apply refused. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <absl/functional/function_ref.h>

#include "cluster/campus/messages.h"
#include "cluster/sets/set_replica.h"

namespace causeway::campus {

// These three make a page, the first two on the set's lane. begin_tail_page() moves `after` to
// where the log can be read.
[[nodiscard]] TailPage begin_tail_page(const node::SetReplica& held, bool is_first_page,
                                       Index& after);
void fill_tail_page(const CampusStatus& status, const std::vector<raft::Entry>& entries, Index end,
                    TailPage& page);
void add_set_state_to_tail_page(const state::Machine& machine, TailPage& page);

// A client's command that was applied. Its views live as long as the page.
struct AppliedTailCommand {
    SetMs applied_at_ms = 0;
    CommandKind kind{};
    std::string_view bytes_after_header{};
    Publish publish{};  // the message of a kPublish, or one of a run
    std::span<const std::uint64_t> failed_outcome_indexes{};
};
void for_each_applied_command(const TailPage& page,
                              absl::FunctionRef<void(const AppliedTailCommand&)> visit);

}  // namespace causeway::campus
