// The routes by which operators see, revoke and allow devices' certificates, and hand out one-time
// secrets (docs/reference/device-api.md). The API's loop.
#pragma once

#include <string>

#include "gateway/admin/api/certificates/issuers.h"

namespace causeway::api {

class CertificatesApi {
public:
    CertificatesApi(CertificateParts parts, Routes& routes);

private:
    // Which of a device's certificates to revoke, and why.
    struct Revocation {
        std::string key;
        std::string serial;  // empty: all of them
        std::string reason;
        Json answer = Json::object();  // what it says beside what was done
        // A certificate of another CA may serve other customers' devices too, so a caller with a
        // scope revokes it only in its device's record.
        bool only_at_device = false;
        std::string other{};  // the fingerprint that is revoked there; empty: none
    };

    void show(const std::string& key, Call& call);
    void make_secret(const std::string& key, Call& call);
    void allow(const std::string& key, Call& call);
    void revoke_of_device(const std::string& key, Call& call);
    void revoke(Revocation revocation, io::HttpResponder responder);
    void revoke_in_records(Revocation revocation, auth::Device device, io::HttpResponder responder);

    void list_revocations(io::HttpResponder responder);
    void add_revocation(Call& call, JsonFields& body);
    void remove_revocation(Call& call);
    // Effect: every node refuses the certificate. `done` gets the refusal, if there is one.
    void revoke_single(const certs::CertificateFacts& certificate, const std::string& reason,
                       absl::AnyInvocable<void(std::optional<io::HttpResponse>)> done);

    CertificateParts parts_;
};

}  // namespace causeway::api
