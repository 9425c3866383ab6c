// The operations that show a job's devices, and which of them are offline.
#include <algorithm>
#include <utility>

#include "gateway/shadows/fleet_request.h"

namespace causeway::api::fleet_operations {
namespace {

using TakeJobDevices = absl::AnyInvocable<void(Json page)>;

// The address of a firmware may hold a secret, and so may what a device answers.
bool sees_payloads(const FleetRequest& request) {
    return access::may(request.who, {access::Need::kOperate, {}, Area::kDevices});
}

bool is_waiting_job_device(const Json& device) {
    const std::string state = device.value("state", "");
    return state == "queued" || state == "pending" || state == shadow::kSilentName;
}

void add_presence_to_page(const FleetRequestPtr& request, Json page, TakeJobDevices take) {
    std::vector<std::string> keys;
    for (const Json& device : page["devices"]) {
        keys.push_back(device.value("device", ""));
    }
    request->api.finder->ask_presence(keys, [whole = std::move(page), told = std::move(take)](
                                                const DeviceFinder::Presence& presence) mutable {
        for (Json& device : whole["devices"]) {
            device["online"] = presence.online.contains(device.value("device", ""));
        }
        if (!presence.missing_nodes.empty()) {
            whole["missing_nodes"] = presence.missing_nodes;
        }
        told(std::move(whole));
    });
}

void read_job_devices(const FleetRequestPtr& request, shadow::Query query, bool with_presence,
                      TakeJobDevices take) {
    const bool only_waiting = query.state == shadow::kWaitingName;
    if (only_waiting && request->api.catalogue()->level < kLevelOfOpenJobs) {
        query.state.clear();
    }
    request->read(std::move(query), [request, only_waiting, with_presence,
                                     told = std::move(take)](const shadow::Answer& seen) mutable {
        Json page = Json::parse(seen.json);
        auto& devices = page["devices"].get_ref<Json::array_t&>();
        std::erase_if(devices,
                      [=](const Json& one) { return only_waiting && !is_waiting_job_device(one); });
        if (!sees_payloads(*request)) {
            std::ranges::for_each(devices, [](Json& one) { one.erase("result"); });
        }
        if (with_presence) {
            add_presence_to_page(request, std::move(page), std::move(told));
        } else {
            told(std::move(page));
        }
    });
}

// Effect: adds the offline devices of the following pages to the job's "offline", and answers.
void count_offline_devices(const FleetRequestPtr& request, Json job, std::string after,
                           int pages_left) {
    constexpr std::size_t kNamedMax = 10;
    const shadow::Query query{.kind = shadow::Query::Kind::kJobDevices,
                              .name = std::move(after),
                              .state = std::string(shadow::kWaitingName)};
    read_job_devices(request, query, true,
                     [request, pages_left, whole = std::move(job)](Json page) mutable {
                         Json& offline = whole["offline"];
                         for (const Json& device : page["devices"]) {
                             if (device["online"] == true) {
                                 continue;
                             }
                             offline["count"] = offline.value("count", 0) + 1;
                             if (offline["first"].size() < kNamedMax) {
                                 offline["first"].push_back(device["device"]);
                             }
                         }
                         offline["complete"] = !page.contains("next");
                         if (page.contains("missing_nodes")) {
                             whole["missing_nodes"] = page["missing_nodes"];
                         } else if (page.contains("next") && pages_left > 1) {
                             count_offline_devices(request, std::move(whole),
                                                   page.value("next", ""), pages_left - 1);
                             return;
                         }
                         request->respond(ok(whole));
                     });
}

}  // namespace

void show_job(const FleetRequestPtr& request) {
    const bool with_presence = request->query().switched_on("presence");
    request->read(
        {shadow::Query::Kind::kJob}, [request, with_presence](const shadow::Answer& seen) {
            constexpr int kPagesMax = 20;
            Json job = Json::parse(seen.json);
            if (!sees_payloads(*request)) {
                job.erase("payload");
            }
            if (with_presence) {
                job["offline"] = {{"count", 0}, {"first", Json::array()}, {"complete", true}};
            }
            const Json& counts = job["devices"];
            const bool waits = counts.value("queued", 0U) + counts.value("pending", 0U) +
                                   counts.value("silent", 0U) !=
                               0;
            if (with_presence && waits) {
                count_offline_devices(request, std::move(job), {}, kPagesMax);
            } else {
                request->respond(ok(job));
            }
        });
}

void list_job_devices(const FleetRequestPtr& request) {
    const shadow::Query query = request->page_query(shadow::Query::Kind::kJobDevices);
    JsonFields fields = request->query();
    const bool only_offline = fields.switched_on("offline");
    read_job_devices(request, query, only_offline || fields.switched_on("presence"),
                     [request, only_offline](Json page) {
                         std::erase_if(page["devices"].get_ref<Json::array_t&>(),
                                       [=](const Json& one) {
                                           return only_offline && one.value("online", false);
                                       });
                         request->respond(ok(page));
                     });
}

}  // namespace causeway::api::fleet_operations
