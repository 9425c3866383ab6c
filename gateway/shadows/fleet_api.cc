#include "gateway/shadows/fleet_api.h"

#include <utility>

#include <absl/strings/str_join.h>

#include "gateway/access/auth/device.h"
#include "gateway/shadows/descriptions.h"
#include "gateway/shadows/fleet_request.h"

namespace causeway::api {
namespace {

// What a route asks of the caller for the device in its path.
struct DeviceRight {
    bool (*holds)(const access::Principal& who, std::string_view device) = nullptr;
    std::string_view to;
    shadow::Area area{};
};
constexpr DeviceRight kReadShadow{access::may_read_shadows, "read the shadows of"};
constexpr DeviceRight kWriteShadow{access::may_write_shadows, "change the shadows of"};
constexpr DeviceRight kCallDevice{access::may_call, "call", shadow::Area::kCommands};

void admit_to_device(const FleetRequestPtr& request, const DeviceRight& right,
                     FleetOperation operation) {
    request->subject =
        io::percent_decode(absl::StrJoin({request->names[0], request->names[1]}, "/"))
            .value_or(std::string());
    const std::string_view device = request->subject;
    const std::string_view product = device.substr(0, device.find('/'));
    if (!shadow::is_addressable(device)) {
        request->refuse(Error::invalid(
            "only a device whose name is one topic level, without + and # and not beginning "
            "with $, has shadows and commands"));
    } else if (!right.holds(request->who, device)) {
        request->refuse(
            request->forbidden(sentence({request->who.id, " lacks the right to ", right.to, " ",
                                         device, "; use a token that has it"})));
    } else if (request->refuse_product(product, right.area)) {
        return;
    } else if (request->route.method == "GET") {
        operation(request);
    } else {
        request->audit([request, operation] { operation(request); });
    }
}

void admit_to_job(const FleetRequestPtr& request, FleetOperation operation) {
    const std::vector<std::string>& names = request->names;
    const std::string name = names.empty() ? "" : io::percent_decode(names.front()).value_or("");
    request->subject = shadow::subject_of(name);
    if (request->api.sets.submitter.elsewhere() != nullptr && request->route.method != "GET") {
        request->refuse(
            {503, "unavailable", "nothing was done: this campus stands by, so ask the other one"});
    } else if (names.empty() || shadow::is_name(name)) {
        operation(request);
    } else {
        const std::string blank = auth::outer_blank(name);
        request->refuse(Error::invalid(
            sentence({"a job's name ", kNameForm, blank.empty() ? "" : ", and this one ", blank})));
    }
}

}  // namespace

void add_job_routes(FleetApi& api, DeviceFinder& finder, Routes& routes) {
    api.finder = &finder;
    namespace does = fleet_operations;
    const auto with = [&api](FleetOperation operation) -> Handler {
        return [&api, operation](Call& call) {
            admit_to_job(std::make_shared<FleetRequest>(api, std::move(call)), operation);
        };
    };
    constexpr Right kSteer = changes(Area::kDevices);
    constexpr const char* kPlan =
        "{product! tags:{...} search:{...} stay_open:bool command payload:any file firmware:{url "
        "sha256 md5 signature version size:int ...} expiry_s:1..2592000 rate:1..100000 "
        "stages:[1..100] stage_wait_s:0..2592000 failures_percent_max:0..100 "
        "answers_min:1..1000000}";
    // clang-format off
    routes.define("FleetJob",
        "{name! state! reason product! command! file stage!:int devices!:{} warning stay_open:bool "
        "offline:{count!:int first!:[text] complete!:bool} missing_nodes:[text]}");
    routes.describe(kFleetDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/jobs?limit", kReader, with(does::list_jobs), "List jobs for devices",
         "{jobs!:[FleetJob] missing_sets!:[int]}"},
        {"PUT /v1/jobs/{job}", kSteer, with(does::start_job), "Start a job for devices", "FleetJob",
         kPlan},
        {"POST /v1/jobs/{job}/preview?size:1..1073741824 sha256 md5",
         {access::Need::kOperate, Area::kDevices}, with(does::preview_job),
         "Preview a job for devices", "{devices!:int}", kPlan},
        {"GET /v1/jobs/{job}?presence:bool", kReader, with(does::show_job), "Show a job for devices",
         "FleetJob"},
        {"GET /v1/jobs/{job}/devices?state presence:bool offline:bool after max:1..1000", kReader,
         with(does::list_job_devices), "List the devices of a job",
         "{devices!:[{device! state! result:any online:bool}] next missing_nodes:[text]}"},
        {"POST /v1/jobs/{job}/close", kSteer, with(does::steer_job), "Close a job", "FleetJob", "{}"},
        {"POST /v1/jobs/{job}/pause", kSteer, with(does::steer_job), "Pause a job", "FleetJob", "{}"},
        {"POST /v1/jobs/{job}/resume", kSteer, with(does::steer_job), "Resume a job", "FleetJob",
         "{}"},
        {"POST /v1/jobs/{job}/cancel", kSteer, with(does::steer_job), "Cancel a job for devices",
         "FleetJob", "{}"},
        {"DELETE /v1/jobs/{job}", kSteer, with(does::steer_job), "Delete a job", "FleetJob"},
    });
    // clang-format on
}

void add_fleet_routes(FleetApi& api, Routes& routes) {
    namespace does = fleet_operations;
    const auto with = [&api](const DeviceRight& right, FleetOperation operation) -> Handler {
        return [&api, right, operation](Call& call) {
            admit_to_device(std::make_shared<FleetRequest>(api, std::move(call)), right, operation);
        };
    };
    constexpr Right kUser{access::Need::kDevice, Area::kDevices};
    // clang-format off
    routes.define("Shadow", "{state:{} metadata:{} version!:int timestamp!:int clientToken}");
    routes.define("Command",
        "{id! name! device! state! payload:any result:any job expires_ms!:int ended_ms:int}");
    routes.add("reference/device-api.md", {
        {"GET /v1/devices/{product}/{device}/shadows?limit", kUser, with(kReadShadow, does::list_shadows),
         "List a device's shadows", "{shadows!:[{name! version!:int}]}"},
        {"GET /v1/devices/{product}/{device}/shadow?name", kUser,
         with(kReadShadow, does::get_shadow), "Get a shadow", "Shadow"},
        {"PATCH /v1/devices/{product}/{device}/shadow?name", kUser,
         with(kWriteShadow, does::update_shadow), "Update a shadow", "Shadow",
         "{state!:{desired:any reported:any} version:int clientToken}"},
        {"DELETE /v1/devices/{product}/{device}/shadow?name version:int", kUser,
         with(kWriteShadow, does::delete_shadow), "Delete a shadow", "Shadow"},
    });
    routes.add("reference/device-api.md", {
        {"POST /v1/devices/{product}/{device}/commands", kUser, with(kCallDevice, does::call),
         "Call a device", "Command", "{name! payload:any id expiry_s:1..2592000 wait_s:0..30}"},
        {"GET /v1/devices/{product}/{device}/commands?state after max:1..1000", kUser,
         with(kCallDevice, does::list_commands), "List a device's commands",
         "{commands!:[Command] next}"},
        {"GET /v1/devices/{product}/{device}/commands/{id}?wait_s:0..30", kUser,
         with(kCallDevice, does::show_command), "Show a command", "Command"},
        {"DELETE /v1/devices/{product}/{device}/commands/{id}", kUser,
         with(kCallDevice, does::cancel_command), "Cancel a command", "Command"},
    });
    // clang-format on
}

}  // namespace causeway::api
