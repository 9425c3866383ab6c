#include "gateway/devices/server/device_scram.h"

#include <optional>
#include <utility>

namespace causeway::net {

using auth::Denial;
using mqtt::ReasonCode;

mqtt::ReasonCode reason_of(Denial denial) {
    switch (denial) {
        case Denial::kNone:
            return ReasonCode::kSuccess;
        case Denial::kBadCredentials:
        case Denial::kExpired:
        case Denial::kUnknownDevice:
            return ReasonCode::kBadUserNameOrPassword;
        case Denial::kNoCredentials:
        case Denial::kDisabled:
        case Denial::kSchemeNotAllowed:
        case Denial::kNotBound:
            return ReasonCode::kNotAuthorized;
        case Denial::kMethod:
            return ReasonCode::kBadAuthenticationMethod;
        case Denial::kClientId:
            return ReasonCode::kClientIdentifierNotValid;
        case Denial::kBanned:
            return ReasonCode::kBanned;
        case Denial::kStruckOut:
        case Denial::kFlapping:
            return ReasonCode::kConnectionRateExceeded;
        case Denial::kProductFull:
        case Denial::kDeviceFull:
        case Denial::kNodeShare:
        case Denial::kBusy:
            return ReasonCode::kQuotaExceeded;
        case Denial::kUnavailable:
            return ReasonCode::kServerUnavailable;
    }
    return ReasonCode::kNotAuthorized;
}

class DeviceScram::Exchange final : public session::AuthExchange {
public:
    explicit Exchange(const DeviceScram& of) : of_(of) {}
    // Who has heard the server's part and does not go on guesses as well as who fails.
    ~Exchange() override {
        if (under_way_) {
            of_.failed();
        }
    }

    Step next(std::string_view data) override { return server_ ? finish(data) : first(data); }

private:
    Step fail(ReasonCode reason, Denial why = Denial::kBadCredentials) {
        under_way_ = false;
        of_.failed(why);
        const bool nobody = of_.start_.after_proof == Denial::kUnknownDevice;
        return Step{Outcome::kFailure,
                    {},
                    reason,
                    history::cause_of(nobody ? Denial::kUnknownDevice : why)};
    }

    Step first(std::string_view data) {
        auto first = auth::parse_scram_first(data);
        if (!first || first->user != of_.start_.user) {
            return fail(ReasonCode::kBadUserNameOrPassword);
        }
        server_.emplace(std::move(*first), of_.start_.keys, of_.start_.salt,
                        identity::random_text());
        under_way_ = true;
        return Step{Outcome::kContinue, server_->server_first(), ReasonCode::kSuccess};
    }

    Step finish(std::string_view data) {
        auto final = server_->finish(data);
        if (!final) {
            return fail(ReasonCode::kBadUserNameOrPassword);
        }
        if (of_.start_.after_proof != Denial::kNone) {
            return fail(reason_of(of_.start_.after_proof), of_.start_.after_proof);
        }
        under_way_ = false;
        of_.start_.proof->proven = of_.start_.proof->secrets.at(server_->proven());
        const Denial denial =
            of_.authenticator_.scram_succeeded(of_.start_.user, *of_.start_.proof);
        if (denial != Denial::kNone) {
            return Step{Outcome::kFailure, {}, reason_of(denial), history::cause_of(denial)};
        }
        return Step{Outcome::kSuccess, std::move(*final), ReasonCode::kSuccess};
    }

    const DeviceScram& of_;
    std::optional<auth::ScramServer> server_;
    bool under_way_ = false;
};

DeviceScram::DeviceScram(identity::Authenticator& authenticator, identity::ScramStart start)
    : authenticator_(authenticator), start_(std::move(start)) {}

std::unique_ptr<session::AuthExchange> DeviceScram::begin(std::string_view method) const {
    return method == auth::kScramMethod ? std::make_unique<Exchange>(*this) : nullptr;
}

void DeviceScram::failed(Denial why) const {
    authenticator_.proof_failed(start_.proof->device_key, start_.proof->host, why);
}

}  // namespace causeway::net
