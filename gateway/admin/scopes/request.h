// A request of a caller with a scope, on its way to the handler of its route and back. Inside this
// module. Its methods are used, and call back, on the loop that the request came on.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/device.h"
#include "gateway/admin/scopes/scope_guard.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"

namespace causeway::scopes {

using api::Json;

struct StoredDevice {
    std::uint64_t revision = 0;
    std::optional<auth::Device> device;  // nullopt: its record cannot be decoded
};
using StoredDevices = std::map<std::string, StoredDevice, std::less<>>;  // by key

// Whatever a method is given to call back must keep the request alive.
class Request : public std::enable_shared_from_this<Request> {
public:
    using TakeAnswer = absl::AnyInvocable<void(io::HttpResponse answer)>;
    using TakeDevices = absl::AnyInvocable<void(const StoredDevices& stored)>;

    Request(const Hub& of, api::Call asked, api::Handler handler)
        : hub(of), call(std::move(asked)), scope(call.who.scope), handler_(std::move(handler)) {}

    // Effect: the route's handler gets the call, and answers it.
    void pass() { handler_(call); }
    // Effect: the route's handler gets a copy of the call, and `take` its answer.
    void ask_handler(TakeAnswer take);
    // Effect: `take` gets what a reader without a scope is answered to a GET of `path`.
    void look_up(std::string path, TakeAnswer take);

    // Effect: `take` gets the records of those keys that have one and are of the scope's products.
    // If a set does not answer, the request is refused instead.
    void read_devices(std::vector<std::string> keys, TakeDevices take);
    // The same, with only as much as holds() needs.
    void read_owners(std::vector<std::string> keys, TakeDevices take);
    // Whether the device is in the scope. Without a tag it need not have a record.
    [[nodiscard]] bool holds(std::string_view key, const StoredDevices& stored) const;

    void respond(io::HttpResponse answer) { call.responder.respond(std::move(answer)); }
    void refuse(int status, std::string_view why) { respond(api::error(status, why)); }
    // Effect: answers 404, in the same words whether the thing is missing or is somebody else's.
    void deny(std::string_view kind_of_thing);

    // The decoded value of a {name} of the path; empty: it is wrongly encoded.
    [[nodiscard]] std::string name(std::size_t index) const;
    // The body, in which a check may change something. nullopt: the request is refused.
    std::optional<Json> body();

    const Hub& hub;
    api::Call call;
    const access::Scope scope;

private:
    api::Handler handler_;
};
using RequestPtr = std::shared_ptr<Request>;

}  // namespace causeway::scopes
