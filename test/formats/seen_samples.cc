// What sets log, store and answer about devices: last seen, history, erasure and sub-devices.
#include <string>
#include <vector>

#include "core/message/device_history.h"
#include "core/message/erasure.h"
#include "core/message/seen.h"
#include "core/message/session_queues.h"
#include "core/message/sub_devices.h"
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

    static const std::string fingerprint(SeenCertificate::kFingerprintBytes, 'f');
    all.push_back(command_sample("seen/certificates",
                                 DevicesSeen{devices, {{}, {fingerprint, 1'900'000'000, 5}}}));
    all.push_back(flat_sample(
        "seen/certificate_row",
        state::DeviceLastSeenRow{1'800'000'000, fingerprint, 1'900'000'000, 1'800'000'000'000}));
    slice.devices.push_back({{"red/d2", 3, "v"}, true, {}, 1, 1'900'000'000, fingerprint});
    all.push_back(record_sample("seen/certificate_slice", slice));

    all.push_back(
        command_sample("sub_devices/command",
                       SubDeviceChanges{7, "gw/g1", {{"red/d1", ""}, {"red/d2", "normal"}}}));
    SessionQueues resumed;
    resumed.is_gateway = true;
    all.push_back(record_sample("sub_devices/resumed", resumed));

    const DeviceEvent event{DeviceEvent::Kind::kDisconnected,
                            true,
                            "closed",
                            "red/d1",
                            "::1",
                            "d",
                            9,
                            700,
                            20,
                            2,
                            3,
                            4};
    static const std::string events = encode_events({&event, 1});
    all.push_back(flat_sample("seen/event", event));
    all.push_back(command_sample("seen/events", DevicesSeen{devices, {}, {events, ""}, 1'000}));
    all.push_back(flat_sample("seen/events_row", state::DeviceLastSeenRow{5, "", 0, 0, events}));
    all.push_back(command_sample("seen/close", Close{7, CloseReason::kLost, {}, "keep_alive"}));
    const ErasureCursor cursor{ErasureCursor::Stage::kRetained, 0, "a/b"};
    all.push_back(command_sample("seen/erase", EraseDevices{{{"red/d1", "own", true}}, cursor}));
    all.push_back(record_sample("seen/erased", ErasedSlice{cursor, 1, 2, 3, 4, {"rule"}}));
}

}  // namespace causeway::formats
