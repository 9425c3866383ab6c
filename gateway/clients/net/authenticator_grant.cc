// What a client that has shown who it is may do: its place, its permissions, its limits.
#include <utility>

#include "core/base/hash.h"
#include "gateway/clients/auth/scram.h"
#include "gateway/clients/net/authenticator.h"
#include "gateway/clients/net/device_scram.h"

namespace causeway::net {

using auth::Denial;
using auth::Scheme;

namespace {

auth::Policy::List list_of(const std::shared_ptr<const std::vector<auth::Permission>>& listener) {
    return listener == nullptr ? auth::Policy::List() : auth::Policy::List(*listener);
}

}  // namespace

// `after_proof`: what a client is told when SCRAM has proven it. Until then it is told nothing, has
// no place, and has not made up for its failures.
Verdict Authenticator::grant(Attempt& attempt, const auth::Presented& presented,
                             const auth::ListenerPolicy& listener, std::string credential,
                             Denial after_proof) {
    const bool scram = attempt.claim.scheme == Scheme::kScram;
    Verdict verdict;
    verdict.kind = Verdict::Kind::kGrant;
    verdict.admission.client_id = attempt.claim.client_id;
    if (after_proof == Denial::kNone) {
        after_proof = admit_as(attempt, presented, listener, std::move(credential), verdict);
        if (after_proof != Denial::kNone && !scram) {
            const bool full =
                after_proof == Denial::kProductFull || after_proof == Denial::kDeviceFull;
            return deny(after_proof, presented, attempt.claim.device_key,
                        full ? std::uint64_t{kBusyRetryS} * 1000 : 0);
        }
    }
    if (scram) {
        attempt.scram->host = presented.host;
        verdict.admission.methods = std::make_unique<DeviceScram>(
            *this, attempt.claim.scram->user, std::move(attempt.scram_keys), attempt.scram,
            auth::scram_salt(pepper_, attempt.claim.scram->user), after_proof);
        return verdict;
    }
    if (const std::uint64_t out = flapping_ms(verdict.membership->proof.client_id); out != 0) {
        return deny(Denial::kFlapping, presented, {}, out);
    }
    ++status_.granted[static_cast<std::size_t>(attempt.claim.scheme)];
    identities_.forgive(hash(attempt.claim.device_key, presented.host), loop_.now_ms());
    return verdict;
}

Denial Authenticator::admit_as(Attempt& attempt, const auth::Presented& presented,
                               const auth::ListenerPolicy& listener, std::string credential,
                               Verdict& verdict) {
    const auth::Device& device = *attempt.lookup->device;
    const auto product = registry_->catalogue()->product(device.product);
    auto membership = std::make_unique<Membership>();
    auth::Proof& proof = membership->proof;
    proof.scheme = attempt.claim.scheme;
    proof.credential = std::move(credential);
    proof.client_id = attempt.claim.client_id.empty() ? std::string(presented.client_id)
                                                      : attempt.claim.client_id;
    if (presented.certificate != nullptr) {
        proof.subject = presented.certificate->subject;
        proof.certificate_names = attempt.claim.certificate_names;
    }
    membership->host = presented.host;
    const bool own = !device.permissions.empty() || device.limits != auth::DeviceLimits{};
    membership->own = own ? attempt.lookup->device : nullptr;
    membership->product = product;
    membership->listener = listener.permissions;
    auth::Subject subject;
    subject.device_key = device.key();
    subject.client_id = proof.client_id;
    subject.user_name = presented.user_name.value_or(std::string_view{});
    subject.certificate_name =
        presented.certificate == nullptr ? "" : presented.certificate->common_name;
    verdict.admission.access = auth::Access::bind(
        policy_for(membership->own.get(), *product, listener.permissions), std::move(subject));
    if (verdict.admission.access == nullptr) {
        return Denial::kNotBound;
    }
    // Else a device could leave any number of sessions behind, each under a name of its own.
    const bool further =
        !product->any_client_id && !auth::is_own_client_id(proof.client_id, device);
    verdict.admission.ends_with_connection = further;
    Entrant entrant{device.key(), proof.client_id, product->limits.connections_max, further};
    if (attempt.scram != nullptr) {
        if (attempt.scram->secrets.size() == 1) {
            proof.credential = attempt.scram->secrets.front();
        }
        attempt.scram->entrant = std::move(entrant);
        membership->scram = attempt.scram;
    } else if (const Denial full = enter(entrant, membership->places); full != Denial::kNone) {
        return full;
    }
    const auth::DeviceLimits limits =
        own && device.limits != auth::DeviceLimits{} ? device.limits : product->limits.device;
    verdict.admission.publish_rate_max = limits.publish_rate_max;
    verdict.admission.publish_bytes_rate_max = limits.publish_bytes_rate_max;
    membership->expires_s = attempt.claim.expires_s;
    membership->until_s = auth::until_of(proof.scheme, proof.credential, device);
    verdict.admission.expires_at = end_of(*membership);
    verdict.membership = std::move(membership);
    return Denial::kNone;
}

Denial Authenticator::enter(const Entrant& entrant, Places& places) {
    const std::string product = entrant.device_key.substr(0, entrant.device_key.find('/'));
    places.of_product = counts_.enter(product, entrant.most);
    if (!places.of_product) {
        return Denial::kProductFull;
    }
    if (entrant.further) {
        places.further = counts_.enter_further(entrant.device_key, entrant.client_id);
        return places.further == nullptr ? Denial::kDeviceFull : Denial::kNone;
    }
    return Denial::kNone;
}

// Counted when it has proven itself: nobody is kept out in his name.
std::uint64_t Authenticator::flapping_ms(std::string_view client_id) {
    if (client_id.empty()) {
        return 0;
    }
    const MonoMs now = loop_.now_ms();
    const std::uint64_t client = hash64(client_id, seed_);
    clients_.strike(client, now);
    return clients_.out_ms(client, now);
}

// A client that is no device: of a listener without schemes, or one that shows nothing where it
// need not.
Verdict Authenticator::grant_nobody(const auth::Presented& presented,
                                    const auth::ListenerPolicy& listener) {
    const auto catalogue = registry_ == nullptr ? nullptr : registry_->catalogue();
    if (catalogue != nullptr && auth::is_device_client_id(*catalogue, presented.client_id) &&
        (presented.certificate == nullptr ||
         !auth::is_client_id_of(presented.client_id, auth::named_device(*presented.certificate)))) {
        return deny(Denial::kClientId, presented, {});
    }
    if (const std::uint64_t out = flapping_ms(presented.client_id); out != 0) {
        return deny(Denial::kFlapping, presented, {}, out);
    }
    Verdict verdict;
    verdict.kind = Verdict::Kind::kGrant;
    if (listener.permissions == nullptr && listener.anonymous) {
        return verdict;
    }
    if (presented.certificate != nullptr && !listener.anonymous) {
        verdict.admission.expires_at = time_of(presented.certificate->ends_s);
    }
    auth::Subject subject;
    subject.client_id = presented.client_id;
    subject.user_name = presented.user_name.value_or(std::string_view{});
    subject.certificate_name =
        presented.certificate == nullptr ? "" : presented.certificate->common_name;
    auto& kept = policies_[{std::string(), listener.permissions.get()}];
    if (kept.policy == nullptr) {
        const auth::Policy::List lists[] = {list_of(listener.permissions)};
        kept.policy = auth::Policy::compile(lists);
    }
    verdict.admission.access = auth::Access::bind(kept.policy, std::move(subject));
    return verdict.admission.access == nullptr ? deny(Denial::kNotBound, presented, {})
                                               : std::move(verdict);
}

std::shared_ptr<const auth::Policy> Authenticator::policy_for(
    const auth::Device* own, const auth::Product& product,
    const std::shared_ptr<const std::vector<auth::Permission>>& listener) {
    const auth::Policy::List of_listener = list_of(listener);
    if (own != nullptr && !own->permissions.empty()) {
        const auth::Policy::List lists[] = {own->permissions, product.permissions, of_listener};
        return auth::Policy::compile(lists);
    }
    const auto current = registry_->catalogue()->product(product.name);
    Compiled& kept = policies_[{product.name, listener.get()}];
    if (kept.policy == nullptr || kept.product != current) {
        const auth::Policy::List lists[] = {product.permissions, of_listener};
        kept = Compiled{current, auth::Policy::compile(lists)};
    }
    return kept.policy;
}

}  // namespace causeway::net
