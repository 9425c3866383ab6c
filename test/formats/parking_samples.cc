// What parking has added to the log and the store.
#include <vector>

#include "core/state/queue/fields.h"
#include "rules/engine/original_fields.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_parking_samples(std::vector<Sample>& all) {
    all.push_back(command_sample("parking/overtaken", OutboxDone{"sink", 300, false, "", "", 0,
                                                                 OutboxDone::Fate::kOvertaken}));
    mq::Message message;
    message.body = "body";
    message.original = "original";
    all.push_back(command_sample("parking/send", mq::Command{"q", mq::Send{{message}}}));
    all.push_back(flat_sample(
        "parking/original",
        rules::Original{"r", {{7, 300}, {{1, 2, 3}}, 4}, {"t", "c", "rest"}, true, "recall"}));
    all.push_back(flat_sample("parking/rejected",
                              rules::Original{"r", {}, {"t", "c", "rest"}, false, "", true}));
    state::QueuePartRow part;
    part.is_parking_queue = true;
    all.push_back(flat_sample("parking/part", part));
    state::QueueJobsRow work;
    mq::Job& job = work.jobs.emplace_back();
    job.order.discards_filtered = true;
    job.reruns = {1, 2, 3, 300};
    all.push_back(flat_sample("parking/reruns", work));
}

}  // namespace causeway::formats
