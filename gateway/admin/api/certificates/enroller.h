// Takes the requests of all doors of a node: holds them to their rates, runs a bounded number at
// once, and counts and logs what became of them. It also deletes side records that have ended.
// The API's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "gateway/access/auth/enrolment_request.h"
#include "gateway/access/identity/refusal_log.h"
#include "gateway/access/transport/rate_table.h"
#include "gateway/admin/api/certificates/issuers.h"
#include "gateway/admin/audit/log.h"

namespace causeway::api {

struct EnrolmentCounters {
    std::uint64_t issued = 0;
    std::uint64_t repeated = 0;
    std::uint64_t refused = 0;
    std::uint64_t limited = 0;
    std::uint64_t unavailable = 0;
};

class Enroller {
public:
    // `issuers` and `log` must outlive it. `log` may be null. `warn` takes lines for the program's.
    Enroller(CertificateParts parts, Issuers& issuers, audit::Log* log,
             identity::RefusalLog::Write warn);

    // Effect: `take` is called once, now or later.
    void submit(auth::EnrolmentRequest request, auth::TakeEnrolment take);
    // Effect: counts and logs a refusal that a door has made itself.
    void note_refusal(const auth::EnrolmentRequest& request, const auth::EnrolmentRefusal& refusal);
    [[nodiscard]] const EnrolmentCounters& counters() const { return counters_; }

private:
    [[nodiscard]] auth::MaybeRefusal admit(const auth::EnrolmentRequest& request);
    [[nodiscard]] bool is_within_rate(const auth::EnrolmentRequest& request,
                                      const auth::Product& product);
    void begin_waiting();
    void note(const auth::EnrolmentRequest& request, const auth::EnrolmentAnswer& answer,
              bool is_new);
    void sweep();

    CertificateParts parts_;
    Issuers& issuers_;
    audit::Log* log_;
    identity::RefusalLog refusals_;
    transport::RateTable device_rates_;
    transport::RateTable unbound_rates_;  // Each such certificate takes a side record for a while.
    // By the claim's fingerprint and its rate. Only a listed claim gets here.
    std::map<std::pair<std::string, std::uint32_t>, transport::RateTable> claim_rates_;
    std::deque<std::pair<auth::EnrolmentRequest, auth::TakeEnrolment>> waiting_;
    std::size_t running_ = 0;
    bool is_beginning_ = false;
    EnrolmentCounters counters_;
    io::Timer sweep_timer_;
};

}  // namespace causeway::api
