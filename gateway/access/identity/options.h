// What can be set about how clients prove who they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/callout.h"
#include "gateway/access/auth/enrolment_request.h"
#include "gateway/access/auth/registry.h"
#include "gateway/access/auth/strikes.h"

namespace causeway {
class Submitter;
}
namespace causeway::io {
class Loop;
}

namespace causeway::identity {

class KnownLogins;
class RefusalLog;

// A gateway binds a device that has no gateway, or unbinds one of its own.
struct Rebinding {
    std::string device;
    std::string gateway;
    std::string host;  // the gateway's address, for the audit log
    bool binds = false;
};

struct AuthOptions {
    std::shared_ptr<const auth::Settings> settings = std::make_shared<auth::Settings>();
    auth::StrikeLimits address_failures{300, 60'000, 60'000};
    auth::StrikeLimits identity_failures{10, 60'000, 60'000};  // of an identity from one address
    auth::StrikeLimits flapping{};                             // connections of a client id
    std::uint32_t lookup_timeout_ms = 4'000;
    unsigned slow_threads = 1;
    std::size_t slow_queue_max = 256;
    // The gateway sets known_logins and delayed_refusals_max.
    std::shared_ptr<KnownLogins> known_logins;
    std::size_t delayed_refusals_max = 0;  // of wrong passwords, on each loop
    // It also sets these two, by which owners share the node.
    std::uint64_t connections_max = 0;  // 0: they do not
    bool admits_tokens = false;         // A listener is for Kafka's clients.
    // Null: there are no devices here, and schemes refuse everybody.
    std::function<std::unique_ptr<auth::Registry>(io::Loop&, Submitter&)> make_registry;
    std::function<std::unique_ptr<auth::Callout>(io::Loop&)> make_callout;  // null: no callback
    // Effect: `done` is called on the loop when the issuer of tokens has been asked for new keys,
    // and after any new settings. Null: the keys come from a file.
    std::function<void(io::Loop&, absl::AnyInvocable<void(bool answered)> done)> await_keys;
    // Effect: `take` is called once, later, on the loop. Null: this node serves no enrolment.
    std::function<void(io::Loop&, auth::EnrolmentRequest, auth::TakeEnrolment take)> enrol;
    // Effect: tries to change the device's record, and then calls `done` on the loop. Null: this
    // node has no API.
    std::function<void(io::Loop&, Rebinding, std::function<void()> done)> rebind;
    std::function<std::uint64_t()> wall_s;  // null: the system's clock; seconds since 1970
    std::shared_ptr<RefusalLog> refusals;   // null: nothing is logged
};

}  // namespace causeway::identity
