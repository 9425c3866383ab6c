// The tail of a campus that was superseded: what it has acknowledged behind the cut to which the
// other one was promoted. It is read from the logs, without the commands that apply has not
// performed. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <absl/functional/function_ref.h>

#include "cluster/campus/words.h"
#include "cluster/sets/set_replica.h"

namespace causeway::campus {

// A page is made in these three steps. The first two are on the set's lane. Effect of the first:
// `after` is where the log can be read from. `first`: the page is the set's first.
[[nodiscard]] Tail begin_tail(const node::SetReplica& held, bool first, Index& after);
void fill_tail(const CampusStatus& status, const std::vector<raft::Entry>& entries, Index end,
               Tail& page);
void annotate_tail(const state::Machine& machine, Tail& page);

// A command of a client that was performed. Its views live as long as the page.
struct Performed {
    SetMs at = 0;
    CommandKind kind{};
    std::string_view fields{};                // behind its header
    Publish publish{};                        // of kPublish, also for each message of a run
    std::span<const std::uint64_t> failed{};  // the places of outcomes that were no success
};
void for_each_performed(const Tail& page, absl::FunctionRef<void(const Performed&)> visit);

}  // namespace causeway::campus
