// A page of stories from the rings of all nodes. The nodes are asked which messages are meant, and
// then for their steps. It does no I/O of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "gateway/admin/tracing/story.h"

namespace causeway::tracing {

// Asks all nodes. The first Witness in the result is the node that asks.
using AskAll =
    std::function<void(const Question&, absl::AnyInvocable<void(std::vector<Witness>)> take)>;

struct Page {
    std::vector<Story> stories;  // the newest first
    bool more = false;
    Cursor next;     // where the same question goes on
    Cursor changed;  // where Ask::kChanged goes on
    std::vector<Gap> gaps;
};

// `question` is kNewest or kChanged. `since_us` is as for gaps_of_list().
void gather(AskAll ask_all, Question question, std::int64_t since_us,
            absl::AnyInvocable<void(Page)> take);

}  // namespace causeway::tracing
