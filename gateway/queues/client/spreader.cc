#include "gateway/queues/client/spreader.h"

#include <algorithm>
#include <vector>

#include "core/base/hash.h"

namespace causeway::queues {

GroupId Spreader::set_for(std::string_view queue, const mq::Settings& settings, mq::Send& send) {
    send.standby = settings.standby;
    const auto deduplicates = [](const mq::Message& one) { return !one.deduplication_id.empty(); };
    GroupId chosen = submitter_.home(queue);
    if (!spreads(settings) || std::ranges::any_of(send.messages, deduplicates)) {
        return chosen;
    }
    // Not in turn: an app that goes round its queues could always meet the same set.
    const std::vector<GroupId>& sets = submitter_.sets();
    const std::size_t first = hash64(queue, ++sends_) % sets.size();
    for (std::size_t i = 0; i < sets.size(); ++i) {
        const GroupId set = sets[(first + i) % sets.size()];
        if (submitter_.leader_of(set) && submitter_.available(set)) {
            chosen = set;
            if (submitter_.takes_messages(set)) {
                break;
            }
        }
    }
    return chosen;
}

}  // namespace causeway::queues
