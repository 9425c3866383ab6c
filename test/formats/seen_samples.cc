// What sets log, store and answer about when devices were last seen.
#include <vector>

#include "core/message/seen.h"
#include "core/shadow/search.h"
#include "core/state/table/row_fields.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_seen_samples(std::vector<Sample>& all) {
    const std::vector<SeenDevice> devices{{"red/d1", 300}, {"red/d2", 0}};
    all.push_back(command_sample("seen/command", DevicesSeen{devices}));
    all.push_back(flat_sample("seen/row", state::DeviceLastSeenRow{1'800'000'000}));
    shadow::SearchSlice slice;
    slice.devices.push_back({{"red/d1", 2, "v"}, true, {"1"}, 1'800'000'000});
    all.push_back(record_sample("seen/slice", slice));
}

}  // namespace causeway::formats
