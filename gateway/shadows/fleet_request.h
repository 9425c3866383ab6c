// A request for a shadow, a command or a job on its way to the answer, and the operations that
// serve it. Inside this module; its loop.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/shadow/model.h"
#include "core/shadow/topics.h"
#include "gateway/http/request.h"
#include "gateway/shadows/fleet_api.h"

namespace causeway::api {

inline constexpr std::string_view kNameForm = "must be 1 to 64 of A-Z a-z 0-9 _ . : -";

class FleetRequest : public Request, public std::enable_shared_from_this<FleetRequest> {
public:
    using Then = absl::AnyInvocable<void(shadow::Answer answer)>;

    FleetRequest(FleetApi& of, Call from) : Request(of.authorizer, std::move(from)), api(of) {}

    // The name that `fields` has under `key`; empty: there is none.
    static std::string name_in(JsonFields& fields, std::string_view key);
    // Reads an order from the fields "payload" and "expiry_s", and the command's name from `key`.
    shadow::Order order_in(JsonFields& fields, std::string_view key, std::uint32_t expiry_s) const;
    // Makes the query for a page from "state", "after" and "max".
    shadow::Query page_query(shadow::Query::Kind kind);

    // perform() and read() ask the set of `subject`. An answer with a status below 400 goes to
    // `then`, if there is one. Every other answer becomes the response to the request.
    void perform(std::string_view name, shadow::Request::Action action, Then then = nullptr,
                 std::string_view token = {});
    void read(shadow::Query asked, Then then = nullptr);

    void answer(shadow::Answer given);
    // Effect: refuses the request if the product is unknown or lacks the area. True: it did.
    bool refuse_product(std::string_view product, shadow::Area area);

    // Whether new commands to the product's devices get Traits::notifies.
    [[nodiscard]] bool notifies_devices_of(std::string_view product) const;

    FleetApi& api;
    std::string subject;                                     // as in shadow::Request
    std::vector<std::pair<std::string, std::string>> notes;  // of a success, for the audit log
    std::string warning;                                     // for the JSON of a success
    bool takes_conflict = false;  // An answer with 409 goes to `then`, too.

private:
    void submit(std::string command, bool takes_space, Then then);
    // False: the subject has moved, and is to be asked again.
    bool take(Called<shadow::Answer> given, Then& then);

    int moves_ = 0;
};

using FleetRequestPtr = std::shared_ptr<FleetRequest>;
using FleetOperation = void (*)(const FleetRequestPtr& request);

// An id of 16 characters, the most that Tencent's devices take. Later ids sort after earlier ones.
[[nodiscard]] std::string new_command_id();

// Each operation below is called only for a caller with the right of its route in fleet_api.cc.
namespace fleet_operations {

// fleet_devices.cc
void list_shadows(const FleetRequestPtr& request);
void get_shadow(const FleetRequestPtr& request);
void update_shadow(const FleetRequestPtr& request);
void delete_shadow(const FleetRequestPtr& request);
void call(const FleetRequestPtr& request);
void list_commands(const FleetRequestPtr& request);
void show_command(const FleetRequestPtr& request);
void cancel_command(const FleetRequestPtr& request);
// fleet_jobs.cc
void list_jobs(const FleetRequestPtr& request);
void start_job(const FleetRequestPtr& request);
void preview_job(const FleetRequestPtr& request);
void steer_job(const FleetRequestPtr& request);
// job_devices.cc
void show_job(const FleetRequestPtr& request);
void list_job_devices(const FleetRequestPtr& request);

}  // namespace fleet_operations
}  // namespace causeway::api
