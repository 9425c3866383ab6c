// The authenticator's decision on a client that can do nothing but enrol, and on a device that gets
// its record by connecting (docs/devices/certificates.md). Loop thread.
#include <algorithm>
#include <utility>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/usage.h"
#include "gateway/access/identity/authenticator.h"

namespace causeway::identity {

using auth::Denial;

namespace {

constexpr MonoMs kApplicantSessionMs = MonoMs{10} * 60 * 1000;
constexpr std::size_t kApplicantIdBytes = 12;

// A withdrawn claim is no failure, so its devices lock no neighbour out of their address.
Denial denial_of(const auth::EnrolmentRefusal& refusal) {
    if (refusal.status >= 500 || refusal.status == 429) {
        return Denial::kUnavailable;
    }
    if (refusal.code == "banned") {
        return Denial::kBanned;
    }
    if (refusal.code == "ended") {
        return Denial::kExpired;
    }
    if (refusal.status == 404) {
        return Denial::kUnknownDevice;
    }
    return refusal.status == 403 ? Denial::kDisabled : Denial::kBadCredentials;
}

// The id that it asks for may be that of a device, or be shared by all holders of a claim.
Verdict applicant_verdict(auth::Applicant applicant, const auth::Presented& presented, MonoMs now) {
    static const auto nothing_allowed = auth::Policy::compile({});
    Verdict verdict;
    verdict.kind = Verdict::Kind::kGrant;
    Grant& grant = verdict.grant;
    if (!presented.client_id.empty()) {
        grant.client_id = "enrol-" + to_hex(crypto::random_bytes(kApplicantIdBytes));
    }
    grant.access = auth::Access::bind(nothing_allowed, {});
    grant.name.identity = crypto::random_number() | (kAnonymous + 1);
    grant.expires_at = now + kApplicantSessionMs;
    grant.ends_with_connection = true;
    grant.applicant = std::make_unique<auth::Applicant>(std::move(applicant));
    return verdict;
}

}  // namespace

Verdict Authenticator::grant_applicant(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                       const auth::Presented& presented,
                                       const auth::ListenerPolicy& listener) {
    const auth::Applicant applicant = attempt->applicant.value_or(auth::Applicant());
    const std::string& key = attempt->claim.device_key =
        applicant.name.empty() ? "" : applicant.key();
    attempt->is_no_device = true;
    if (!listener.schemes.has(auth::Scheme::kX509) || presented.method) {
        return deny(Denial::kSchemeNotAllowed, presented, key, 0,
                    "its certificate counts only for the scheme x509 (listeners[].auth)");
    }
    const auto catalogue = memberships_.known_catalogue();
    if (catalogue == nullptr || catalogue->is_provisional) {
        return deny(Denial::kUnavailable, presented, {});
    }
    const MonoMs now = loop_.now_ms();
    if (const std::uint64_t out_ms = std::max(conduct_.address_out_ms(presented.host, now),
                                              conduct_.identity_out_ms(key, presented.host, now));
        out_ms != 0) {
        return deny(Denial::kStruckOut, presented, {}, out_ms);
    }
    auto refusal = auth::check_applicant(applicant, *catalogue, presented.host, now_s());
    if (!refusal && applicant.kind != auth::Applicant::Kind::kClaim) {
        if (auto verdict = ask_registry(nonce, attempt)) {
            return std::move(*verdict);
        }
        const auth::DeviceLookup lookup = attempt->lookup.value_or(auth::DeviceLookup());
        if (lookup.status == auth::DeviceLookup::Status::kUnavailable) {
            return deny(Denial::kUnavailable, presented, {});
        }
        refusal = auth::check_standing(applicant, *catalogue->product(applicant.product),
                                       {lookup.device.get()}, std::nullopt, now_s());
        if (refusal && attempt->cached) {
            return ask_past_cache(nonce, attempt);
        }
    }
    if (refusal) {
        return deny(denial_of(*refusal), presented, key, 0, refusal->text);
    }
    if (!memberships_.has_place_for_nobody()) {
        return deny(Denial::kNodeShare, presented, {}, std::uint64_t{kBusyRetryS} * 1000);
    }
    return applicant_verdict(applicant, presented, now);
}

std::optional<Verdict> Authenticator::ask_for_record(std::uint64_t nonce,
                                                     const std::shared_ptr<Attempt>& attempt,
                                                     const auth::Presented& presented) {
    const auth::Claim& claim = attempt->claim;
    if (!attempt->lookup || attempt->lookup->status != auth::DeviceLookup::Status::kNone ||
        !claim.certificate_names || claim.enrolled || !options_.enrol) {
        return std::nullopt;
    }
    const auto product = registry_->catalogue()->product(owner_in(claim.device_key));
    if (product == nullptr || !product->enabled || !product->register_on_connect) {
        return std::nullopt;
    }
    if (attempt->registration) {
        const auth::MaybeRefusal& refusal = *attempt->registration;
        return refusal ? deny(denial_of(*refusal), presented, claim.device_key, 0, refusal->text)
                       : deny(Denial::kUnavailable, presented, {});
    }
    options_.enrol(loop_,
                   {auth::EnrolmentRequest::Kind::kRegister,
                    auth::device_applicant(*presented.certificate, claim.device_key),
                    std::string(presented.host)},
                   [this, nonce, held = std::weak_ptr(attempt)](auth::EnrolmentOutcome outcome) {
                       if (const auto alive = held.lock()) {
                           alive->registration.emplace(outcome ? std::nullopt
                                                               : std::optional(outcome.error()));
                           alive->lookup.reset();
                           host_.on_attempt(nonce);
                       }
                   });
    Verdict verdict;
    verdict.kind = Verdict::Kind::kWait;
    return verdict;
}

}  // namespace causeway::identity
