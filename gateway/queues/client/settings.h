// The settings of a queue as users name them in the API and on the command line. Pure; any thread.
#pragma once

#include <vector>

#include "core/base/setting.h"
#include "gateway/queues/client/catalog.h"

namespace causeway {

inline constexpr std::uint32_t kQueueWaitMaxS = 30;
inline constexpr std::uint32_t kQueueVisibilityMaxS = 43'200;
inline constexpr std::uint32_t kQueueDelayMaxS = 7 * 86'400;

namespace queues {

// The rows point into `definition`.
[[nodiscard]] std::vector<Setting> table_of(Definition& definition);

}  // namespace queues
}  // namespace causeway
