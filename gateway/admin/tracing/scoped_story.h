// The part of a story that a caller with a scope may see (docs/decisions/0104-scopes.md). Pure.
#pragma once

#include <optional>
#include <span>

#include "gateway/access/tokens/permit.h"
#include "gateway/admin/tracing/schedule.h"
#include "gateway/admin/tracing/story.h"

namespace causeway::tracing {

// Returns the steps of the publisher, and those of the topics, queues and streams that `who` is
// given. Returns nothing unless one of the caller's traces, which are `own`, has selected the
// message, and that trace's device has published it.
[[nodiscard]] std::optional<Story> scoped_story(const Story& whole, const access::Principal& who,
                                                std::span<const Trace> own);

}  // namespace causeway::tracing
