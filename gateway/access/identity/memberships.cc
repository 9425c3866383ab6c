#include "gateway/access/identity/memberships.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/io/clock.h"
#include "core/io/descriptors.h"
#include "core/message/device_facts.h"
#include "gateway/access/auth/explain.h"

namespace causeway::identity {

using auth::Denial;

namespace {

auth::Policy::List list_of(const std::shared_ptr<const std::vector<auth::Permission>>& listener) {
    return listener == nullptr ? auth::Policy::List() : auth::Policy::List(*listener);
}

// A product that turns them on allows each device its own topics, before all other permissions.
std::vector<auth::Permission> own_topics(const shadow::Features& features) {
    auth::Permission own;
    own.publish = own.subscribe = true;
    if (features.shadows) {
        own.topics.emplace_back("${product}/${device}/$shadow/#");
    }
    if (features.commands) {
        own.topics.emplace_back("${product}/${device}/$commands/#");
    }
    if (features.dialect == shadow::Dialect::kTencent) {
        auth::Permission broadcasts;
        broadcasts.subscribe = true;
        broadcasts.topics.emplace_back("${product}/$broadcast");
        return {own, broadcasts};
    }
    return {own};
}

// The record of a client that has none. Null: the key is no device's.
std::shared_ptr<const auth::Device> stand_in(std::string_view device_key,
                                             const auth::Brought* brought) {
    const auto key = auth::parse_device_key(device_key);
    if (!key) {
        return nullptr;
    }
    auto device = std::make_shared<auth::Device>();
    device->product = key->product;
    device->name = key->name;
    if (brought != nullptr) {
        device->tags = brought->tags;
    }
    return device;
}

std::uint32_t short_seconds(std::uint64_t since_1970) {
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(since_1970, ~std::uint32_t{0}));
}

std::uint64_t hash_of_client(std::string_view device_key, std::string_view client_id) {
    return hash64(client_id, hash64(device_key));
}

std::string_view user_name_of(const auth::Presented& presented, const auth::ProvenName& name) {
    return name.is_user_name ? presented.user_name.value_or("") : std::string_view{};
}

// A whole fleet may share one device's login, so only users have a limit by default.
std::uint32_t sessions_max_of(const auth::Product& product, bool user) {
    if (user) {
        return product.limits.sessions_max.value_or(auth::kUserSessionsDefault);
    }
    return product.any_client_id ? product.limits.sessions_max.value_or(0) : 0;
}

}  // namespace

std::pair<Denial, std::string_view> Memberships::note_login(
    Attempt& attempt, const auth::ListenerPolicy& listener) const {
    auth::Claim& claim = attempt.claim;
    const std::string_view key = claim.device_key;
    const std::string_view product_name = key.substr(0, key.find('/'));
    claim.user = !listener.product.empty() && product_name == listener.product;
    claim.of_users = claim.user || listener.is_of_users(product_name);
    attempt.unregistered = false;
    const bool outside = claim.scheme == auth::Scheme::kJwt || claim.scheme == auth::Scheme::kHttp;
    if (outside && !claim.user && !listener.product.empty()) {
        return {Denial::kUnknownDevice, auth::kWhyOtherProduct};
    }
    const auto product = registry_->catalogue()->product(product_name);
    if (product == nullptr) {
        return {};
    }
    if (attempt.lookup && attempt.lookup->device != nullptr &&
        auth::is_namesake(claim.scheme, claim.of_users, *attempt.lookup->device, *product)) {
        return {Denial::kBadCredentials, auth::kWhyOwnCredentials};
    }
    if (auth::reads_login(*product, claim.scheme)) {
        auto brought = auth::read_brought(
            *product, claim.scheme, attempt.answer ? attempt.answer->json : claim.token_claims);
        if (!brought) {
            return {Denial::kBadCredentials, brought.error()};
        }
        claim.expires_s = brought->expires_s.value_or(claim.expires_s);
        if (brought->expires_s && claim.expires_s <= now_s()) {
            return {Denial::kExpired, "`expire_at` from auth.http_url has passed"};
        }
        attempt.brought = std::make_unique<const auth::Brought>(std::move(*brought));
    }
    if (attempt.lookup && attempt.lookup->status == auth::DeviceLookup::Status::kNone) {
        attempt.unregistered =
            product->needs_no_record(claim.scheme,
                                     claim.user && claim.certificate_names && !claim.enrolled);
        attempt.lookup->device =
            attempt.unregistered ? stand_in(key, attempt.brought.get()) : nullptr;
    }
    return {};
}

// recheck() then asks whether the product still needs no record.
std::shared_ptr<const auth::Device> Memberships::device_for(
    Membership& membership, std::string_view device_key,
    std::shared_ptr<const auth::Device> found) {
    auth::Proof& proof = membership.proof;
    proof.unregistered = found == nullptr;
    if (found == nullptr &&
        (membership.brought != nullptr || (proof.user && proof.certificate_names))) {
        return stand_in(device_key, membership.brought.get());
    }
    return found;
}

Denial Memberships::admit_as(Attempt& attempt, const auth::Presented& presented,
                             const auth::ListenerPolicy& listener, std::string credential,
                             Verdict& verdict) {
    const auth::Device& device = *attempt.lookup->device;
    const auto product = registry_->catalogue()->product(device.product);
    auto membership = std::make_unique<Membership>();
    auth::Proof& proof = membership->proof;
    proof.scheme = attempt.claim.scheme;
    proof.credential = std::move(credential);
    proof.user = attempt.claim.user;
    proof.of_users = attempt.claim.of_users;
    proof.unregistered = attempt.unregistered;
    proof.client_id = attempt.claim.client_id.empty() ? std::string(presented.client_id)
                                                      : attempt.claim.client_id;
    if (presented.certificate != nullptr) {
        proof.subject = presented.certificate->subject;
        proof.certificate_names = attempt.claim.certificate_names;
        proof.enrolled = attempt.claim.enrolled;
    }
    membership->host = presented.host;
    const bool own = !device.permissions.empty() || device.limits != auth::DeviceLimits{};
    membership->own = own ? attempt.lookup->device : nullptr;
    membership->brought = std::move(attempt.brought);
    membership->product = product;
    membership->listener = listener.permissions;
    auth::Subject subject;
    subject.device_key = device.key();
    subject.client_id = proof.client_id;
    verdict.grant.name =
        auth::proven_name(presented, proof.scheme, device, *product, proof.client_id);
    subject.user_name = proof.user || listener.is_of_users(device.product)
                            ? device.name
                            : user_name_of(presented, verdict.grant.name);
    subject.certificate_name =
        presented.certificate == nullptr ? "" : presented.certificate->common_name;
    verdict.grant.access = auth::Access::bind(policy_for(*membership), std::move(subject));
    if (verdict.grant.access == nullptr) {
        return Denial::kNotBound;
    }
    verdict.grant.user = proof.user;
    verdict.grant.refuse_when_full = product->limits.refuse_when_full;
    verdict.grant.own_id = proof.own_id = auth::is_own_client_id(proof.client_id, device);
    verdict.grant.sessions_max = sessions_max_of(*product, proof.user);
    verdict.grant.incarnation =
        proof.unregistered ? kUnregistered : std::max(device.incarnation, kUnnumbered);
    verdict.grant.checks_resumed_groups = registry_->catalogue()->level >= kLevelOfProvenNames;
    // Else a device could leave any number of sessions behind, each under a name of its own.
    const bool further = !proof.user && !product->any_client_id && !verdict.grant.own_id &&
                         !(product->binds_bare_names() && proof.client_id == device.name);
    verdict.grant.ends_with_connection = further;
    verdict.grant.device = encode_device_facts(device.product, device.name, device.tags);
    Entrant entrant{device.key(), proof.client_id, product->limits.connections_max,
                    further && !listener.replaces_idle, proof.user};
    if (attempt.scram != nullptr) {
        if (attempt.scram->secrets.size() == 1) {
            proof.credential = attempt.scram->secrets.front();
        }
        attempt.scram->entrant = std::move(entrant);
        membership->scram = attempt.scram;
    } else if (const Denial full = enter(entrant, membership->places); full != Denial::kNone) {
        return full;
    }
    verdict.grant.limits =
        own && device.limits != auth::DeviceLimits{} ? device.limits : product->limits.device;
    membership->expires_s = short_seconds(attempt.claim.expires_s);
    membership->until_s = short_seconds(auth::until_of(proof.scheme, proof.credential, device));
    verdict.grant.expires_at = end_of(*membership);
    verdict.membership = std::move(membership);
    return Denial::kNone;
}

tl::expected<std::unique_ptr<auth::Access>, Denial> Memberships::admit_sub_device(
    const Membership& gateway, const auth::Device& device) {
    const auto catalogue = registry_->catalogue();
    Membership own;
    own.product = catalogue->product(device.product);
    if (own.product == nullptr || !own.product->enabled || !device.enabled) {
        return tl::unexpected(Denial::kDisabled);
    }
    auth::Subject subject;
    subject.device_key = device.key();
    subject.client_id = !device.client_id.empty()         ? device.client_id
                        : own.product->binds_bare_names() ? device.name
                                                          : subject.device_key;
    if (auth::find_ban(*catalogue, gateway.host, subject.client_id, subject.device_key, now_s()) !=
        nullptr) {
        return tl::unexpected(Denial::kBanned);
    }
    own.own = device.permissions.empty() ? nullptr : std::make_shared<const auth::Device>(device);
    own.listener = gateway.listener;
    auto access = auth::Access::bind(given_policy(own), std::move(subject));
    if (access == nullptr) {
        return tl::unexpected(Denial::kNotBound);
    }
    return access;
}

Denial Memberships::enter(const Entrant& entrant, Places& places) {
    const std::string product = entrant.device_key.substr(0, entrant.device_key.find('/'));
    const bool named = quota_of(product) != 0 && !entrant.client_id.empty();
    const std::uint64_t hash = named ? hash_of_client(entrant.device_key, entrant.client_id) : 0;
    const bool takes_over = named && counts_.takes_over(hash);
    if (const Denial full = enter_owner(product, entrant.most, places.of_product, takes_over);
        full != Denial::kNone) {
        return full;
    }
    if (entrant.further) {
        places.further = counts_.enter_further(entrant.device_key, entrant.client_id);
        if (places.further == nullptr) {
            return Denial::kDeviceFull;
        }
    }
    if (named) {
        places.named = std::make_unique<ProductCounts::Named>(counts_, hash);
    }
    return Denial::kNone;
}

std::uint32_t Memberships::quota_of(std::string_view owner) const {
    const auto catalogue = known_catalogue();
    const auth::Quota* quota = catalogue == nullptr ? nullptr : catalogue->quota(owner);
    return quota == nullptr ? 0 : quota->connections_max;
}

bool Memberships::lacks_name(const Membership& membership, std::string_view device_key) const {
    const Places& places = membership.scram != nullptr ? membership.scram->places : membership.places;
    return places.of_product && places.named == nullptr && membership.places.named == nullptr &&
           !membership.proof.client_id.empty() && quota_of(owner_in(device_key)) != 0;
}

Denial Memberships::enter_owner(const std::string& owner, std::uint32_t most,
                                ProductCounts::Place& place, bool takes_over) {
    const std::uint32_t quota = takes_over ? 0 : quota_of(owner);
    const bool by_quota = quota != 0 && (most == 0 || quota <= most);
    most = by_quota ? quota : most;
    place = owner.starts_with('@') ? counts_.enter_token(owner, most, ProductCounts::Kind::kClient)
                                   : counts_.enter(owner, most);
    if (!place) {
        if (by_quota) {
            counts_.hits().add(owner);
        }
        return Denial::kProductFull;
    }
    if (!takes_over && !has_place(place.beside())) {
        place = {};
        return Denial::kNodeShare;
    }
    return Denial::kNone;
}

bool Memberships::has_place_for_nobody() const {
    const std::uint64_t open = counts_.open();
    return has_place(open - std::min(open, counts_.total(ProductCounts::Kind::kClient) + 1));
}

// Nothing is kept where no second owner can come. The connection that asks is open already, and has
// its descriptor.
bool Memberships::has_place(std::uint64_t own) const {
    const auto catalogue = known_catalogue();
    if (options_.connections_max == 0 || own == 0 ||
        (!options_.admits_tokens && (catalogue == nullptr || catalogue->products.size() < 2))) {
        return true;
    }
    const auto others_of = [](std::uint64_t used) { return used - std::min<std::uint64_t>(used, 1); };
    const io::ClientDescriptors files = io::client_descriptors();
    return has_fair_place(options_.connections_max, others_of(counts_.open()), own) &&
           has_fair_place(files.capacity, others_of(files.used), own);
}

const auth::Catalogue* Memberships::rate_quotas() {
    if (auto catalogue = known_catalogue(); catalogue != nullptr && catalogue != quotas_) {
        has_rate_quotas_ = std::ranges::any_of(catalogue->quotas, [](const auto& one) {
            return !one.first.starts_with('@') &&
                   (one.second->publish_rate_max != 0 || one.second->publish_bytes_rate_max != 0);
        });
        quotas_ = std::move(catalogue);
    }
    return has_rate_quotas_ ? quotas_.get() : nullptr;
}

Denial Memberships::admit_nobody(const auth::Presented& presented,
                                 const auth::ListenerPolicy& listener, Verdict& verdict) {
    Grant& grant = verdict.grant;
    if (!has_place_for_nobody()) {
        return Denial::kNodeShare;
    }
    grant.name = auth::proven_name(presented);
    if (verdict.certified != nullptr) {
        grant.expires_at = time_of(verdict.certified->ends_s());
    } else if (presented.certificate != nullptr && !listener.anonymous) {
        grant.expires_at = time_of(presented.certificate->ends_s);
    }
    const auto& permissions = listener.of_others();
    if (permissions == nullptr && listener.anonymous) {
        return Denial::kNone;
    }
    auth::Subject subject;
    subject.client_id = presented.client_id;
    subject.user_name = user_name_of(presented, grant.name);
    subject.certificate_name =
        presented.certificate == nullptr ? "" : presented.certificate->common_name;
    const auto mode =
        listener.filter_deliveries ? auth::Policy::Mode::kFiltering : auth::Policy::Mode::kStrict;
    auto& kept = policies_[{std::string(), permissions.get(), mode}];
    if (kept.policy == nullptr) {
        const auth::Policy::List lists[] = {list_of(permissions)};
        kept.policy = auth::Policy::compile(lists, mode);
    }
    grant.access = auth::Access::bind(kept.policy, std::move(subject));
    return grant.access == nullptr ? Denial::kNotBound : Denial::kNone;
}

std::shared_ptr<const auth::Policy> Memberships::policy_for(const Membership& membership) {
    const auth::Brought* brought = membership.brought.get();
    return brought != nullptr && brought->permissions
               ? auth::Policy::within(given_policy(membership), *brought->permissions)
               : given_policy(membership);
}

std::shared_ptr<const auth::Policy> Memberships::given_policy(const Membership& membership) {
    using Mode = auth::Policy::Mode;
    const auth::Device* own = membership.own.get();
    const auth::Product& product = *membership.product;
    const Mode unfiltered = membership.proof.user ? Mode::kLenient : Mode::kStrict;
    const Mode mode = product.filter_deliveries ? Mode::kFiltering : unfiltered;
    const auth::Policy::List of_listener = list_of(membership.listener);
    if (own != nullptr && !own->permissions.empty()) {
        const auto given = own_topics(product.features);
        const auth::Policy::List lists[] = {given, own->permissions, product.permissions,
                                            of_listener};
        return auth::Policy::compile(lists, mode);
    }
    const auto current = registry_->catalogue()->product(product.name);
    Compiled& kept = policies_[{product.name, membership.listener.get(), mode}];
    if (kept.policy == nullptr || kept.product != current) {
        const auto given = own_topics(product.features);
        const auth::Policy::List lists[] = {given, {}, product.permissions, of_listener};
        kept = Compiled{current, auth::Policy::compile(lists, mode)};
    }
    return kept.policy;
}

std::uint64_t Memberships::now_s() const {
    return options_.wall_s ? options_.wall_s() : io::SystemClock().wall_ms() / 1000;
}

MonoMs Memberships::time_of(std::uint64_t until_s) const {
    const std::uint64_t now = now_s();
    return until_s == 0 ? 0 : loop_.now_ms() + (until_s > now ? until_s - now : 0) * 1000;
}

MonoMs Memberships::end_of(const Membership& membership) const {
    const auto [first, last] = std::minmax(membership.expires_s, membership.until_s);
    return time_of(first == 0 ? last : first);
}

bool Memberships::stale(const Membership& membership, std::string_view device_key) const {
    const auto catalogue = registry_->catalogue();
    return catalogue->product(device_key.substr(0, device_key.find('/'))) != membership.product ||
           lacks_name(membership, device_key) ||
           !auth::still_signed(membership.proof, *options_.settings) ||
           auth::find_ban(*catalogue, membership.host, membership.proof.client_id, device_key,
                          now_s()) != nullptr;
}

bool Memberships::is_banned(std::string_view host, std::string_view client_id) const {
    const auto catalogue = known_catalogue();
    return catalogue != nullptr &&
           auth::find_ban(*catalogue, host, client_id, {}, now_s()) != nullptr;
}

bool Memberships::is_device_client_id(std::string_view client_id) const {
    const auto catalogue = known_catalogue();
    return catalogue != nullptr && auth::is_device_client_id(*catalogue, client_id);
}

void Memberships::look_up(std::string_view device_key, auth::Registry::Found found) {
    registry_->find(device_key, loop_.now_ms() + options_.lookup_timeout_ms, std::move(found));
}

void Memberships::look_up_fresh(std::string_view device_key, auth::Registry::Found found) {
    registry_->find_fresh(device_key, loop_.now_ms() + options_.lookup_timeout_ms,
                          std::move(found));
}

Memberships::Rights Memberships::recheck(const auth::CertifiedDevice& certified) {
    Rights rights;
    rights.denial = certified.denial(*registry_->catalogue(), now_s());
    rights.expires_at = time_of(certified.ends_s());
    ++status_.rechecked;
    status_.closed += rights.denial == Denial::kNone ? 0 : 1;
    return rights;
}

Memberships::Rights Memberships::recheck(Membership& membership, std::string_view device_key,
                                         std::shared_ptr<const auth::Device> device) {
    ++status_.rechecked;
    const auto catalogue = registry_->catalogue();
    const auto product = catalogue->product(device_key.substr(0, device_key.find('/')));
    auth::Proof& proof = membership.proof;
    if (membership.scram != nullptr && !membership.scram->proven.empty()) {
        proof.credential = membership.scram->proven;
    }
    Rights rights;
    if (auth::find_ban(*catalogue, membership.host, proof.client_id, device_key, now_s()) !=
        nullptr) {
        rights.denial = Denial::kBanned;
    } else if (product == nullptr ||
               (proof.unregistered &&
                !product->needs_no_record(proof.scheme, proof.user && proof.certificate_names))) {
        rights.denial = Denial::kUnknownDevice;
    } else if (!product->enabled || (device != nullptr && !device->enabled)) {
        rights.denial = Denial::kDisabled;
    } else if (!product->auth.has(proof.scheme)) {
        rights.denial = Denial::kSchemeNotAllowed;
    } else if (device == nullptr && !proof.own_id &&
               !auth::may_have_client_id(proof.client_id, *stand_in(device_key, nullptr), *product,
                                         proof.user, *catalogue)) {
        rights.denial = Denial::kClientId;
    } else if (!auth::still_signed(proof, *options_.settings) ||
               (device != nullptr && !auth::still_good(proof, *device, *catalogue, now_s()))) {
        rights.denial = Denial::kBadCredentials;
    }
    if (rights.denial != Denial::kNone) {
        ++status_.closed;
        return rights;
    }
    membership.product = product;
    if (lacks_name(membership, device_key)) {
        membership.places.named = std::make_unique<ProductCounts::Named>(counts_, hash_of_client(device_key, proof.client_id));
    }
    if (device != nullptr) {
        proof.own_id = auth::is_own_client_id(proof.client_id, *device);
        membership.until_s = short_seconds(auth::until_of(proof.scheme, proof.credential, *device));
        const bool own = !device->permissions.empty() || device->limits != auth::DeviceLimits{};
        membership.own = own ? std::move(device) : nullptr;
    }
    rights.policy = policy_for(membership);
    rights.limits = membership.own != nullptr && membership.own->limits != auth::DeviceLimits{}
                        ? membership.own->limits
                        : product->limits.device;
    rights.expires_at = end_of(membership);
    return rights;
}

}  // namespace causeway::identity
