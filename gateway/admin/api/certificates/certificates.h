// The parts of this module, wired together for the API. The API's loop.
#pragma once

#include <utility>

#include "gateway/admin/api/certificates/certificates_api.h"
#include "gateway/admin/api/certificates/enroller.h"
#include "gateway/admin/api/certificates/issuers.h"

namespace causeway::api {

struct Certificates {
    Certificates(const CertificateParts& parts, Routes& routes, audit::Log* log,
                 identity::RefusalLog::Write warn)
        : issuers(parts, routes),
          enroller(parts, issuers, log, std::move(warn)),
          operators(parts, routes) {}

    Issuers issuers;
    Enroller enroller;
    CertificatesApi operators;
};

}  // namespace causeway::api
