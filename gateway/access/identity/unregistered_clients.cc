// The authenticator's decision on a client that does not log in as a device. Loop thread.
#include <utility>

#include "core/message/usage.h"
#include "gateway/access/identity/authenticator.h"

namespace causeway::identity {

using auth::Denial;

namespace {

bool takes_id_of_a_device(const auth::Presented& presented, const auth::Catalogue& catalogue) {
    return auth::is_device_client_id(catalogue, presented.client_id) &&
           (presented.certificate == nullptr ||
            !auth::is_client_id_of(presented.client_id,
                                   auth::named_device(*presented.certificate)));
}

}  // namespace

// A client that is no device: of a listener without schemes, or one that shows nothing where it
// need not.
Verdict Authenticator::grant_nobody(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                    const auth::Presented& presented,
                                    const auth::ListenerPolicy& listener) {
    const auto catalogue = registry_ == nullptr ? nullptr : registry_->catalogue();
    if (registry_ != nullptr && presented.certificate != nullptr &&
        auth::CertifiedDevice::is_possible(*presented.certificate, listener)) {
        if (catalogue == nullptr || catalogue->is_provisional) {
            return deny(Denial::kUnavailable, presented, {});
        }
        attempt->certified =
            auth::CertifiedDevice::of(*presented.certificate, listener, *catalogue);
    }
    // What shuts a device out holds for its certificate on every listener.
    if (auth::CertifiedDevice* certified = attempt->certified.get()) {
        const std::string& key = attempt->claim.device_key = certified->key();
        if (catalogue->product(owner_in(key)) != nullptr) {
            if (auto verdict = ask_registry(nonce, attempt)) {
                return std::move(*verdict);
            }
            const auth::DeviceLookup lookup = attempt->lookup.value_or(auth::DeviceLookup{});
            if (lookup.status == auth::DeviceLookup::Status::kUnavailable) {
                return deny(Denial::kUnavailable, presented, {});
            }
            certified->set_record(lookup.device.get(), now_s());
        }
        if (const Denial denial = certified->denial(*catalogue, now_s()); denial != Denial::kNone) {
            return attempt->cached ? ask_past_cache(nonce, attempt) : deny(denial, presented, key);
        }
    }
    if (catalogue != nullptr && takes_id_of_a_device(presented, *catalogue)) {
        return deny(Denial::kClientId, presented, {});
    }
    if (const std::uint64_t out = conduct_.flapping_ms(presented.client_id, loop_.now_ms());
        out != 0) {
        return deny(Denial::kFlapping, presented, {}, out);
    }
    Verdict verdict;
    verdict.kind = Verdict::Kind::kGrant;
    verdict.certified = std::move(attempt->certified);
    const Denial denial = memberships_.admit_nobody(presented, listener, verdict);
    const std::uint64_t retry_ms =
        denial == Denial::kNodeShare ? std::uint64_t{kBusyRetryS} * 1000 : 0;
    return denial != Denial::kNone ? deny(denial, presented, {}, retry_ms) : std::move(verdict);
}

}  // namespace causeway::identity
