// What a door asks of the one function that issues certificates, and what it is answered. Values
// that pass between loops.
#pragma once

#include <cstdint>
#include <string>

#include <absl/functional/any_invocable.h>
#include <tl/expected.hpp>

#include "gateway/access/auth/applicant.h"

namespace causeway::auth {

struct EnrolmentRequest {
    enum class Kind : std::uint8_t {
        kSign,  // a certificate that names the device, for `signing_request`
        // AWS's provisioning makes a certificate that names no device, and then binds it to one.
        kSignUnbound,
        kMakeUnbound,  // The hub makes the key too.
        kBind,
        kConnected,  // The applicant has connected with its pending certificate.
        kRegister,   // The applicant has no record, and its product has register_on_connect.
    };

    Kind kind{};
    Applicant applicant;
    std::string host;  // the client's address
    std::string signing_request{};
    std::string ownership_token{};  // kBind
    std::string name{};             // kBind: the device that a claim asks for
};

// kConnected and kRegister leave all of it empty.
struct EnrolmentAnswer {
    std::string device_key;  // empty: the certificate is not bound yet
    IssuedCertificate certificate;
    std::string certificate_pem;
    std::string chain_pem;  // of its issuer
    std::uint64_t renewal_due_s = 0;
    std::string ownership_token{};  // of a certificate that is not bound yet
    std::string private_key_pem{};  // kMakeUnbound
};

using EnrolmentOutcome = tl::expected<EnrolmentAnswer, EnrolmentRefusal>;
using TakeEnrolment = absl::AnyInvocable<void(EnrolmentOutcome outcome)>;

}  // namespace causeway::auth
