#include "gateway/admin/api/certificates/enroller.h"

#include <memory>

#include "core/base/hash.h"
#include "gateway/admin/api/certificates/enrolment.h"
#include "gateway/admin/api/certificates/record_jobs.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

using AskedKind = auth::EnrolmentRequest::Kind;

constexpr std::size_t kEnrolmentsRunningMax = 256;
constexpr std::size_t kEnrolmentsWaitingMax = 4'096;
constexpr std::uint32_t kDeviceRequestRateMax = 10;
constexpr std::uint32_t kDeviceUnboundRateMax = 1;
constexpr std::size_t kRatedDevicesMax = 16'384;
constexpr std::uint64_t kSideRecordSweepMs = 3'600'000;
constexpr std::size_t kSweptAtOnceMax = 4'096;

bool asks_for_certificate(const auth::EnrolmentRequest& request) {
    return request.kind != AskedKind::kConnected && request.kind != AskedKind::kRegister;
}

std::string applicant_id(const auth::Applicant& applicant) {
    return applicant.kind == auth::Applicant::Kind::kClaim ? "claim:" + applicant.credential
                                                           : "device:" + applicant.key();
}

}  // namespace

Enroller::Enroller(CertificateParts parts, Issuers& issuers, audit::Log* log,
                   identity::RefusalLog::Write warn)
    : parts_(std::move(parts)),
      issuers_(issuers),
      log_(log),
      refusals_(std::move(warn)),
      device_rates_(kDeviceRequestRateMax, kRatedDevicesMax),
      unbound_rates_(kDeviceUnboundRateMax, kRatedDevicesMax),
      sweep_timer_(parts_.loop, [this] { sweep(); }) {
    sweep_timer_.start(kSideRecordSweepMs, kSideRecordSweepMs);
}

// A claim pays for the certificate, so its provisioning is held only to the rate of its token.
bool Enroller::is_within_rate(const auth::EnrolmentRequest& request, const auth::Product& product) {
    const auth::Applicant& applicant = request.applicant;
    const MonoMs now = parts_.loop.now_ms();
    if (applicant.kind != auth::Applicant::Kind::kClaim) {
        // Whoever guesses a secret does not use up the rate of the device.
        const bool is_unbound =
            request.kind == AskedKind::kSignUnbound || request.kind == AskedKind::kMakeUnbound;
        return (is_unbound ? unbound_rates_ : device_rates_)
            .admit(hash64(applicant.credential, hash64(applicant.key())), now);
    }
    if (request.kind == AskedKind::kBind) {
        return device_rates_.admit(hash64(request.ownership_token), now);
    }
    const std::uint32_t rate = product.enrolment.claim_rate_max;
    return claim_rates_.try_emplace({applicant.credential, rate}, rate, 1)
        .first->second.admit(1, now);
}

auth::MaybeRefusal Enroller::admit(const auth::EnrolmentRequest& request) {
    const auto catalogue = parts_.directory.catalogue();
    if (catalogue == nullptr || parts_.directory.is_provisional() ||
        waiting_.size() >= kEnrolmentsWaitingMax) {
        return auth::EnrolmentRefusal{503, "unavailable",
                                      "the node is starting or busy; send the same request again"};
    }
    if (!asks_for_certificate(request)) {
        return std::nullopt;
    }
    if (auto refusal =
            auth::check_applicant(request.applicant, *catalogue, request.host, now_s())) {
        return refusal;
    }
    if (!is_within_rate(request, *catalogue->product(request.applicant.product))) {
        return auth::EnrolmentRefusal{
            429, "too_many",
            "too many requests of this device, or above enrolment.claim_rate_max of the product"};
    }
    return std::nullopt;
}

void Enroller::submit(auth::EnrolmentRequest request, auth::TakeEnrolment take) {
    if (auto refusal = admit(request)) {
        note_refusal(request, *refusal);
        take(tl::unexpected(std::move(*refusal)));
        return;
    }
    waiting_.emplace_back(std::move(request), std::move(take));
    begin_waiting();
}

void Enroller::begin_waiting() {
    if (std::exchange(is_beginning_, true)) {
        return;
    }
    while (running_ < kEnrolmentsRunningMax && !waiting_.empty()) {
        auto next = std::move(waiting_.front());
        waiting_.pop_front();
        ++running_;
        auto done = [this, take = std::move(next.second)](const auth::EnrolmentRequest& request,
                                                          auth::EnrolmentOutcome outcome,
                                                          bool is_new) mutable {
            outcome ? note(request, *outcome, is_new) : note_refusal(request, outcome.error());
            take(std::move(outcome));
            --running_;
            begin_waiting();
        };
        std::make_shared<Enrolment>(parts_, issuers_, std::move(next.first), std::move(done))
            ->begin();
    }
    is_beginning_ = false;
}

void Enroller::note_refusal(const auth::EnrolmentRequest& request,
                            const auth::EnrolmentRefusal& refusal) {
    if (!asks_for_certificate(request)) {
        return;
    }
    ++(refusal.status == 429   ? counters_.limited
       : refusal.status >= 500 ? counters_.unavailable
                               : counters_.refused);
    // What a stranger gives as a product's name may be a misplaced secret.
    const auto catalogue = parts_.directory.catalogue();
    const bool is_known = catalogue != nullptr && catalogue->product(request.applicant.product);
    refusals_.refused(request.host, is_known ? request.applicant.key() : "",
                      concat("it gets no certificate (", refusal.code, ")"), refusal.text,
                      parts_.loop.now_ms());
}

// Renewals stay out of the audit log, where a fleet's would soon push out what operators did.
void Enroller::note(const auth::EnrolmentRequest& request, const auth::EnrolmentAnswer& answer,
                    bool is_new) {
    if (asks_for_certificate(request) && request.kind != AskedKind::kBind) {
        ++(is_new ? counters_.issued : counters_.repeated);
    }
    const bool registers = request.kind == AskedKind::kRegister;
    if (log_ == nullptr || !is_new || request.applicant.enrolled ||
        (!registers && answer.device_key.empty())) {
        return;
    }
    log_->append({applicant_id(request.applicant),
                  request.host,
                  concat(registers ? "REGISTER " : "ENROL ", request.applicant.key()),
                  200,
                  0,
                  {{"fingerprint",
                    registers ? request.applicant.credential : answer.certificate.fingerprint}}},
                 [](std::uint64_t) {});
}

// Every node that signs does this. A record that has changed since it was read stays.
void Enroller::sweep() {
    claim_rates_.clear();
    if (issuers_.own(issuers_.book().current.id) == nullptr) {
        return;
    }
    auto erasing = std::make_shared<std::size_t>(0);
    const auto erase_if_ended = [this, erasing, now = now_s()](const Record& record) {
        const auto unbound = decode_unbound(record.value);
        const bool has_ended = unbound && unbound->made_s + kOwnershipTokenS < now;
        if (has_ended && *erasing < kSweptAtOnceMax) {
            ++*erasing;
            parts_.records.erase({record.key, record.revision},
                                 [erasing](const RecordClient::Outcome&) { --*erasing; });
        }
    };
    scan_all_sets(parts_.records, std::string(kUnboundRecordPrefix), erase_if_ended, [](bool) {});
}

}  // namespace causeway::api
