#include "gateway/admin/streamwatch/watch.h"

#include <functional>
#include <utility>

namespace causeway::streamwatch {
namespace {

// With very many partitions and offsets, a census becomes rarer instead of dearer.
constexpr std::size_t kRowsPerMs = 10;

}  // namespace

const alarms::StreamsState& Watch::look(bool in_charge) {
    if (!in_charge) {
        figures_ = {};
        next_at_ = 0;
    } else if (client_.sets.now() >= next_at_ && !std::exchange(under_way_, true)) {
        client_.catalog.list(std::bind_front(&Watch::take_streams, this));
    }
    return figures_.state;
}

void Watch::take_streams(streaming::Fault fault,
                         const std::vector<partitions::StreamPtr>& streams) {
    // An empty list does not end the census, because it leaves out the streams of files.
    if (fault != streaming::Fault::kNone) {
        under_way_ = false;
        return;
    }
    census_.streams = streams;
    client_.groups.list(true, [this](partitions::GroupList groups) {
        census_.groups = std::move(groups);
        client_.catalog.survey(0, std::bind_front(&Watch::take_survey, this));
    });
}

void Watch::take_survey(const partitions::Survey& survey) {
    census_.survey = survey;
    // Without a set, counters would fall and a lag would seem to be over.
    if (survey.missing.empty() && census_.groups.missing.empty()) {
        figures_ = figures_of(
            census_, [this](Slot slot) { return submitter_.owner(slot); }, set_bytes_max_());
    }
    std::size_t rows = survey.partitions.size();
    for (const auto& group : census_.groups.groups) {
        rows += 1 + group.positions.size();
    }
    next_at_ = client_.sets.now() + rows / kRowsPerMs;
    census_ = {};
    under_way_ = false;
}

}  // namespace causeway::streamwatch
