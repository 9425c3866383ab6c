// GET /v1/devices: a page of the devices of all sets, searched or counted, and with who is
// online (docs/reference/device-api.md). Inside this module; the API's loop.
#pragma once

#include <cstddef>
#include <string>

#include "gateway/admin/api/devices/devices_filter.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {

class Questions;

// A search answers when it has looked at so many devices, even if its page is not full.
inline constexpr std::size_t kDevicesExaminedMax = 20'000;
// It also answers after so many reads of each set, since large records make those short.
inline constexpr std::size_t kDeviceRoundsMax = 100;

// Effect: answers later. With null `questions` no device is online. `records` and `questions` must
// outlive the loop's run.
void list_devices(RecordClient& records, Questions* questions, DeviceFilter filter, Call& call);

// Effect: answers later with one device and when it was last seen. With `presence` it also asks the
// gateways whether the device is online.
void show_seen_device(RecordClient& records, Questions* questions, const std::string& key,
                      bool presence, io::HttpResponder responder);

// A device as the API shows it, without its secrets. Defined in devices_api.cc.
[[nodiscard]] Json device_json(const Record& record);

}  // namespace causeway::api
