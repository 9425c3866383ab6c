// GET /v1/devices: a page of the devices of all sets, searched or counted, and with who is
// online (docs/reference/device-api.md). Inside this module; the API's loop.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "gateway/admin/api/devices/devices_filter.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"
#include "gateway/shadows/device_finder.h"

namespace causeway::api {

class Questions;

// A search answers when it has looked at so many devices, even if its page is not full.
inline constexpr std::size_t kDevicesExaminedMax = 20'000;
// It also answers after so many reads of each set, since large records make those short.
inline constexpr std::size_t kDeviceRoundsMax = 100;

// The records of a page of devices. `next` is as in the answer of a list, or empty.
using TakeDevices = absl::AnyInvocable<void(std::vector<Record> found, std::string next,
                                            io::HttpResponder responder)>;
// Effect: answers later with a page, or gives that to `take`, which answers. If a set does not
// answer, or a node whose connections decide on what `take` gets, this answers with 503 itself.
// With null `questions` no device is online. `records` and `questions` must outlive the loop's run.
void list_devices(RecordClient& records, Questions* questions, DeviceFilter filter, Call& call,
                  TakeDevices take = nullptr);

// Why a change may not be made to what this call's query selects; empty: it may. Defined in
// devices_bulk.cc.
[[nodiscard]] std::string fault_of_selection(const Call& call, const DeviceFilter& filter);

// Effect: `take` gets those of at most kDevicePageMax devices that are connected to any node.
void ask_who_is_online(Questions* questions, const std::vector<std::string>& devices,
                       absl::AnyInvocable<void(DeviceFinder::Presence)> take);

// Effect: closes all connections of a device on all nodes, and answers later whether it had any.
void kick_device(Questions* questions, const std::string& key, io::HttpResponder responder);

// Effect: answers later with one device and when it was last seen. With `presence` it also asks the
// gateways whether the device is online.
void show_seen_device(RecordClient& records, Questions* questions, const std::string& key,
                      bool presence, io::HttpResponder responder);

// A device as the API shows it, without its secrets. Defined in devices_api.cc.
[[nodiscard]] Json device_json(const Record& record);

}  // namespace causeway::api
