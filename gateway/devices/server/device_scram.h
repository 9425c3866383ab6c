// SCRAM-SHA-256 as the session machine's extended authentication, for the one device whose keys
// were derived before its CONNECT was let through. Loop thread.
#pragma once

#include <memory>
#include <string_view>

#include "gateway/access/auth/authenticate.h"
#include "gateway/access/identity/authenticator.h"
#include "gateway/devices/session/authentication.h"

namespace causeway::net {

class DeviceScram final : public session::AuthMethods {
public:
    // `authenticator` outlives it.
    DeviceScram(identity::Authenticator& authenticator, identity::ScramStart start);
    [[nodiscard]] std::unique_ptr<session::AuthExchange> begin(
        std::string_view method) const override;

private:
    class Exchange;
    void failed(auth::Denial why = auth::Denial::kBadCredentials) const;

    identity::Authenticator& authenticator_;
    identity::ScramStart start_;
};

// What a CONNACK says of a denial.
[[nodiscard]] mqtt::ReasonCode reason_of(auth::Denial denial);

}  // namespace causeway::net
