// One request for a certificate, from the signing request to the record that holds the result
// (docs/decisions/0095-enrolment.md). The answer leaves only when that record is durable, and a
// repeated request finds it there. It is the one function behind all doors. The API's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "certs/issuer.h"
#include "gateway/access/auth/enrolment_request.h"
#include "gateway/admin/api/certificates/issuers.h"
#include "gateway/admin/api/certificates/unbound_records.h"

namespace causeway::api {

// Precondition of begin(): check_applicant() has let the request pass, unless it is kConnected or
// kRegister. The object keeps itself alive until it has called `done`, once.
class Enrolment : public std::enable_shared_from_this<Enrolment> {
public:
    // `is_new`: the request has stored something.
    using Done = absl::AnyInvocable<void(const auth::EnrolmentRequest& request,
                                         auth::EnrolmentOutcome outcome, bool is_new)>;

    // `parts` and `issuers` must outlive it.
    Enrolment(const CertificateParts& parts, Issuers& issuers, auth::EnrolmentRequest request,
              Done done);
    void begin();

private:
    void read_key();
    void read_unbound();
    // Effect: a claim gets the name of its device, and the device is read.
    void name_device(std::string_view asked);
    void ask_gateways();
    void read_device();
    void read_side_record(const auth::DeviceStanding& standing);
    void decide(const auth::DeviceStanding& standing, bool has_revoked_key);
    // Effect: certificate_ is a new one, and `then` is called.
    void sign(void (Enrolment::*then)());
    void store_unbound();
    void reserve_unbound();
    void store_device();
    // The refusal for an outcome that is not kOk.
    void refuse(const RecordClient::Outcome& outcome);
    void refuse(auth::EnrolmentRefusal refusal);
    void answer(const auth::IssuedCertificate& certificate, bool is_new);

    const CertificateParts& parts_;
    Issuers& issuers_;
    auth::EnrolmentRequest request_;
    Done done_;
    std::shared_ptr<const auth::Product> product_;
    certs::DeviceKey key_;                                // Only the hub's own has a private part.
    std::optional<auth::IssuedCertificate> certificate_;  // that is to be recorded
    UnboundCertificate unbound_;                          // kBind
    std::uint64_t unbound_revision_ = 0;
    auth::Device device_;  // as it was read, or a new one
    std::uint64_t device_revision_ = 0;
    int readings_ = 0;
    bool is_just_seen_ = false;  // by a gateway that has not told the device's set yet
};

}  // namespace causeway::api
