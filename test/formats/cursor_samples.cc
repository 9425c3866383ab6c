// What the jobs on streams log and store.
#include <string>
#include <vector>

#include "core/streaming/cursor.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_cursor_samples(std::vector<Sample>& all) {
    namespace cursor = streaming::cursor;
    const cursor::JobId id{300, cursor::Kind::kBackfill, 7};
    const cursor::Cursor at{1, 2, 3, 300};
    const cursor::Job job{
        id,  "s", 8, cursor::State::kDone, true, 9, 10, {1, 2, 3, 4, 5, 6}, {"r", 11, 12, 13, 14},
        {at}};
    const cursor::Effect effect{5, cursor::Outcome::kFailed, "t", "c", "body", "outputs"};
    const auto add = [&all](const std::string& name, const cursor::Command& one) {
        all.push_back(command_sample("cursors/" + name, one));
    };
    add("advance", cursor::Advance{id, 8, "s", 3, 4, 300, true, 2, {effect}});
    add("start", cursor::Start{job});
    add("steer", cursor::Steer{id, cursor::State::kCancelled, 8});
    add("mark", cursor::Mark{{300, 1}, 2});
    add("ask_time", cursor::AskTime{});
    all.push_back(record_sample("cursors/answer", cursor::Answer{streaming::Fault::kFull, 300}));
    all.push_back(record_sample("cursors/job", job));
    all.push_back(record_sample("cursors/cursor", at));
    all.push_back(record_sample("cursors/view", cursor::View{{job, {}}}));
}

}  // namespace causeway::formats
