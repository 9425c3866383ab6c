#include "gateway/admin/scopes/scope_guard.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "gateway/admin/scopes/checks.h"

namespace causeway::scopes {
namespace {

// What the caller counts as while the route's handler runs.
enum class As : std::uint8_t {
    kApp,       // It has only what its lists name, and the handler asks for that.
    kRole,      // It has its own role. An operator has the area devices.
    kPayloads,  // The same with the area publish, which shows payloads.
};

struct Declaration {
    std::string_view route;
    As as;
    Check check;  // null: the handler applies Principal::scope or the lists itself
};

// A route that is not named here is refused. test/e2e/scopes_test.py walks all routes.
// clang-format off
constexpr auto kDeclarations = std::to_array<Declaration>({
    {"GET /v1/session", As::kApp, nullptr},
    {"GET /v1/openapi.json", As::kApp, nullptr},
    {"GET /v1/stream", As::kApp, nullptr},  // Each watch is a request of its own.
    {"GET /v1/alarms", As::kRole, own_alarms},
    {"GET /v1/audit/search", As::kRole, nullptr},

    {"GET /v1/products", As::kRole, given_products},
    {"GET /v1/products/{product}", As::kRole, given_product},

    // DeviceFilter has the scope.
    {"GET /v1/devices", As::kRole, nullptr},
    {"POST /v1/devices/enable", As::kRole, nullptr},
    {"POST /v1/devices/disable", As::kRole, nullptr},
    {"POST /v1/devices/delete", As::kRole, nullptr},
    {"POST /v1/devices/bind", As::kRole, own_gateway},
    {"POST /v1/devices/unbind", As::kRole, nullptr},
    {"POST /v1/devices/tag", As::kRole, free_tags},
    {"POST /v1/devices/import", As::kRole, own_records},

    {"GET /v1/devices/{product}/{device}", As::kRole, own_device},
    {"PUT /v1/devices/{product}/{device}", As::kRole, own_record},
    {"DELETE /v1/devices/{product}/{device}", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/enable", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/disable", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/rotate", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/kick", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/bind", As::kRole, own_device_and_gateway},
    {"POST /v1/devices/{product}/{device}/unbind", As::kRole, own_device},
    {"GET /v1/devices/{product}/{device}/certificates", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/enrolment-secret", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/revoke", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/allow", As::kRole, own_device},
    {"GET /v1/devices/{product}/{device}/shadows", As::kRole, own_device},
    {"GET /v1/devices/{product}/{device}/shadow", As::kRole, own_device},
    {"PATCH /v1/devices/{product}/{device}/shadow", As::kRole, own_device},
    {"DELETE /v1/devices/{product}/{device}/shadow", As::kRole, own_device},
    {"GET /v1/devices/{product}/{device}/commands", As::kRole, own_device},
    {"POST /v1/devices/{product}/{device}/commands", As::kRole, own_device},
    {"GET /v1/devices/{product}/{device}/commands/{id}", As::kRole, own_device},
    {"DELETE /v1/devices/{product}/{device}/commands/{id}", As::kRole, own_device},

    {"GET /v1/clients", As::kRole, own_clients},
    {"GET /v1/clients/{id}", As::kRole, own_client_shown},
    {"GET /v1/clients/{id}/history", As::kRole, own_client_history},
    {"GET /v1/clients/{id}/why", As::kRole, own_client_explained},
    {"POST /v1/clients/{id}/kick", As::kRole, own_client},
    {"DELETE /v1/clients/{id}/session", As::kRole, own_client},
    {"DELETE /v1/clients/{id}/inbox", As::kRole, own_client},
    {"DELETE /v1/clients/{id}/subscriptions", As::kRole, own_client},
    {"DELETE /v1/clients/{id}/subscriptions/{filter}", As::kRole, own_client},
    {"GET /v1/refusals", As::kRole, own_refusals},
    {"GET /v1/denials", As::kRole, own_denials},

    {"GET /v1/traces", As::kRole, own_traces},
    {"POST /v1/traces", As::kRole, own_traced_client},
    {"GET /v1/traces/{id}", As::kRole, own_trace},
    {"DELETE /v1/traces/{id}", As::kRole, own_trace},
    {"GET /v1/traces/messages", As::kRole, own_stories},
    {"GET /v1/traces/messages/{id}", As::kRole, own_stories},

    {"GET /v1/jobs", As::kRole, own_jobs},
    {"PUT /v1/jobs/{job}", As::kRole, own_plan},
    {"POST /v1/jobs/{job}/preview", As::kRole, own_plan},
    {"GET /v1/jobs/{job}", As::kRole, own_job_shown},
    {"GET /v1/jobs/{job}/devices", As::kRole, own_job_devices},
    {"POST /v1/jobs/{job}/pause", As::kRole, own_job},
    {"POST /v1/jobs/{job}/resume", As::kRole, own_job},
    {"POST /v1/jobs/{job}/cancel", As::kRole, own_job},
    {"POST /v1/jobs/{job}/close", As::kRole, own_job},
    {"DELETE /v1/jobs/{job}", As::kRole, own_job},

    {"GET /v1/files", As::kRole, own_files},
    {"GET /v1/files/{file}", As::kRole, own_file},
    {"PUT /v1/files/{file}", As::kRole, own_file},
    {"GET /v1/files/{file}/content", As::kRole, own_file},
    {"PUT /v1/files/{file}/content", As::kRole, own_file},
    {"DELETE /v1/files/{file}", As::kRole, own_file_deleted},

    {"POST /v1/publish", As::kApp, nullptr},
    {"GET /v1/retained", As::kPayloads, given_topics},
    {"GET /v1/retained/{topic}", As::kPayloads, given_topic},

    {"GET /v1/queues", As::kRole, given_queues},
    {"GET /v1/queues/{queue}", As::kRole, given_queue},
    {"GET /v1/queues/{queue}/messages", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/receive", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/ack", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/extend", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/release", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/retry", As::kApp, given_queue},
    {"POST /v1/queues/{queue}/reject", As::kApp, given_queue},

    {"GET /v1/streams", As::kApp, nullptr},
    {"GET /v1/streams/{stream}", As::kApp, given_stream},
    {"GET /v1/streams/{stream}/records", As::kApp, given_stream},
    {"POST /v1/streams/{stream}/read", As::kApp, given_stream},
    {"GET /v1/consumer-groups", As::kApp, nullptr},
    {"GET /v1/consumer-groups/{group}", As::kApp, given_group},
    {"DELETE /v1/consumer-groups/{group}", As::kApp, given_group},
    {"POST /v1/consumer-groups/{group}/reset", As::kApp, given_group},
});
// clang-format on

const Declaration* declaration_of(const api::Route& route) {
    const std::string_view request = route.row.request.substr(0, route.row.request.find('?'));
    const auto* found = std::ranges::find(kDeclarations, request, &Declaration::route);
    return found == kDeclarations.end() ? nullptr : found;
}

}  // namespace

bool confine(const Hub& hub, api::Call& call, api::Handler& go) {
    const Declaration* declared = call.route == nullptr ? nullptr : declaration_of(*call.route);
    if (declared == nullptr) {
        return false;
    }
    if (declared->as != As::kApp) {
        call.who.role = call.who.role_in_scope;
        call.who.areas = {declared->as == As::kRole ? access::Area::kDevices
                                                    : access::Area::kPublish};
    }
    if (declared->check != nullptr) {
        go = [&hub, check = declared->check, handler = std::move(go)](api::Call& admitted) {
            check(std::make_shared<Request>(hub, std::move(admitted), handler));
        };
    }
    return true;
}

}  // namespace causeway::scopes
