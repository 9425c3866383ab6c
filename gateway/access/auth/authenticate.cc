#include "gateway/access/auth/authenticate.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/concat.h"
#include "core/crypto/crypto.h"

namespace causeway::auth {
namespace {

// All certificates whose keys AWS IoT has made have this name, so it names nobody.
constexpr std::string_view kAmazonCommonName = "AWS IoT Certificate";

// Without a device of its own, a certificate belongs to whom the client says, if the record agrees.
std::string claimed_device(const Presented& presented, const Naming& naming) {
    const std::string by_user = device_key_of(presented.user_name.value_or(std::string_view{}));
    return !by_user.empty()          ? by_user
           : naming.product.empty() ? device_key_of(presented.client_id)
                                    : naming.key_of(presented.client_id);
}

tl::expected<Claim, Denial> scram_claim(const Presented& presented, const Naming& naming) {
    Claim claim;
    claim.scheme = Scheme::kScram;
    claim.scram = parse_scram_first(presented.method_data);
    claim.device_key = claim.scram ? naming.key_of(claim.scram->user) : std::string();
    if (claim.device_key.empty()) {
        return tl::unexpected(Denial::kBadCredentials);
    }
    return claim;
}

tl::expected<Claim, Denial> hmac_claim(HmacLogin login) {
    Claim claim;
    claim.scheme = Scheme::kHmac;
    claim.device_key = login.device_key;
    claim.client_id = login.client_id;
    claim.other_client_id = login.other_client_id;
    claim.hmac = std::move(login);
    return claim;
}

tl::expected<Claim, Denial> jwt_claim(std::string_view token, const Settings& settings,
                                      std::uint64_t now_s, std::optional<JwtFault>* fault,
                                      const Naming& naming) {
    if (settings.jwks == nullptr) {
        return tl::unexpected(Denial::kUnavailable);
    }
    auto claims = verify_jwt(token, *settings.jwks, settings.jwt, now_s, naming);
    if (!claims) {
        if (fault != nullptr) {
            *fault = claims.error();
        }
        const bool time =
            claims.error() == JwtFault::kExpired || claims.error() == JwtFault::kLifetime;
        return tl::unexpected(time ? Denial::kExpired : Denial::kBadCredentials);
    }
    Claim claim;
    claim.scheme = Scheme::kJwt;
    claim.device_key = std::move(claims->device_key);
    claim.expires_s = claims->expires_s + settings.jwt.leeway_s;
    claim.token_key = std::move(claims->key);
    claim.token_claims = std::move(claims->json);
    return claim;
}

// Both are computed, whichever is right: the time does not say which.
Denial prove_hmac(const HmacLogin& login, const Device& device, const Settings& settings,
                  std::uint64_t now_s, std::string& credential) {
    bool right = false;
    for (const Credential& secret : device.secrets) {
        if (verify_hmac_login(login, secret.value) && secret.live(now_s)) {
            right = true;
            credential = secret.value;
        }
    }
    if (!right) {
        return Denial::kBadCredentials;
    }
    return hmac_login_in_time(login, now_s, settings.hmac_age_max_s) ? Denial::kNone
                                                                     : Denial::kExpired;
}

bool has_live(const std::vector<Credential>& credentials, const std::string& value,
              std::uint64_t now_s) {
    return std::any_of(credentials.begin(), credentials.end(), [&](const Credential& one) {
        return one.live(now_s) && crypto::equal_secrets(one.value, value);
    });
}

// Without the secret that was shown (none was, or it is not known which): while there is one.
bool still_proven(const std::string& secret, const std::vector<Credential>& secrets,
                  std::uint64_t now_s) {
    return secret.empty() ? !live_values(secrets, now_s).empty() : has_live(secrets, secret, now_s);
}

}  // namespace

std::string_view name(Denial denial) {
    constexpr std::array<std::string_view, kDenials> kNames = {
        "none",       "no_credentials", "method",      "bad_credentials",
        "expired",    "unknown_device", "disabled",    "scheme_not_allowed",
        "client_id",  "not_bound",      "banned",      "struck_out",
        "flapping",   "product_full",   "device_full", "node_share", "busy",
        "unavailable"};
    return kNames[static_cast<std::size_t>(denial)];
}

bool is_failure(Denial denial) {
    return denial == Denial::kBadCredentials || denial == Denial::kUnknownDevice ||
           denial == Denial::kNoCredentials || denial == Denial::kExpired ||
           denial == Denial::kClientId || denial == Denial::kNotBound;
}

tl::expected<Claim, Denial> claim_by_certificate(const Presented& presented, const Naming& naming) {
    Claim claim;
    claim.scheme = Scheme::kX509;
    claim.expires_s = presented.certificate->ends_s;
    claim.device_key = named_device(*presented.certificate);
    const auto enrolled_in = name_under(*presented.certificate, kEnrolledUrn);
    if (enrolled_in) {
        claim.enrolled = true;
        claim.certificate_names = !claim.device_key.empty();
        if (!claim.certificate_names) {  // AWS's provisioning has bound it by its fingerprint.
            const auto key = parse_device_key(presented.client_id);
            const std::string_view name = key ? key->name : presented.client_id;
            claim.device_key = concat(*enrolled_in, "/", name.substr(0, name.find('/')));
        }
        return is_plain_key(claim.device_key) || claim.certificate_names
                   ? tl::expected<Claim, Denial>(claim)
                   : tl::unexpected(Denial::kUnknownDevice);
    }
    const std::string& common_name = presented.certificate->common_name;
    if (!naming.product.empty() && common_name != kAmazonCommonName &&
        (claim.device_key.empty() || claim.device_key == common_name)) {
        claim.device_key = naming.key_of(common_name);
    }
    claim.certificate_names = !claim.device_key.empty();
    if (claim.device_key.empty()) {
        claim.device_key = claimed_device(presented, naming);
    }
    if (claim.device_key.empty()) {
        return tl::unexpected(Denial::kUnknownDevice);
    }
    return claim;
}

tl::expected<Claim, Denial> claim_of(const Presented& presented, SchemeSet schemes,
                                     const Settings& settings, std::uint64_t now_s,
                                     std::optional<JwtFault>* token_fault, const Naming& naming) {
    if (presented.method) {
        if (!schemes.has(Scheme::kScram) || *presented.method != kScramMethod) {
            return tl::unexpected(Denial::kMethod);
        }
        return scram_claim(presented, naming);
    }
    if (schemes.has(Scheme::kX509) && presented.certificate != nullptr) {
        return claim_by_certificate(presented, naming);
    }
    if (schemes.has(Scheme::kPsk) && !presented.psk_identity.empty()) {
        Claim claim;
        claim.scheme = Scheme::kPsk;
        claim.device_key = naming.key_of(presented.psk_identity);
        return claim.device_key.empty()
                   ? tl::expected<Claim, Denial>(tl::unexpected(Denial::kUnknownDevice))
                   : claim;
    }
    const std::string_view user = presented.user_name.value_or(std::string_view{});
    const std::string_view password = presented.password.value_or(std::string_view{});
    if (user.empty() && password.empty()) {
        return tl::unexpected(Denial::kNone);
    }
    if (schemes.has(Scheme::kHmac)) {
        if (auto login = parse_hmac_login(presented.client_id, user, password)) {
            return hmac_claim(std::move(*login));
        }
    }
    if (schemes.has(Scheme::kJwt) && looks_like_jwt(password)) {
        return jwt_claim(password, settings, now_s, token_fault, naming);
    }
    Claim claim;
    claim.scheme = Scheme::kPassword;
    // What is no plain key is the callback's, if there is one.
    const bool keyed =
        schemes.has(Scheme::kHttp) ? is_plain_key(user) : parse_device_key(user).has_value();
    claim.device_key = keyed || !naming.product.empty() ? naming.key_of(user) : std::string();
    if (schemes.has(Scheme::kPassword) && !claim.device_key.empty() && !password.empty()) {
        return claim;
    }
    claim.scheme = Scheme::kHttp;
    claim.device_key.clear();
    if (schemes.has(Scheme::kHttp)) {
        return claim;
    }
    const bool impossible_user = schemes.has(Scheme::kPassword) && !naming.product.empty() &&
                                 !user.empty() && !password.empty();
    return tl::unexpected(impossible_user ? Denial::kUnknownDevice : Denial::kNoCredentials);
}

std::vector<std::string> live_values(const std::vector<Credential>& credentials,
                                     std::uint64_t now_s) {
    std::vector<std::string> values;
    for (const Credential& one : credentials) {
        if (one.live(now_s)) {
            values.push_back(one.value);
        }
    }
    return values;
}

Denial check_certificate(const ShownCertificate& shown, const Device& device, std::uint64_t now_s) {
    if (shown.enrolled) {
        const IssuedCertificate* issued = device.enrolled.find(shown.fingerprint);
        return issued != nullptr && issued->is_live() ? Denial::kNone : Denial::kBadCredentials;
    }
    if (!device.subject.empty() && device.subject != shown.subject) {
        return Denial::kBadCredentials;
    }
    if (device.certificates.empty()) {
        return shown.names_device && !device.enrolled.supersedes_other_cas()
                   ? Denial::kNone
                   : Denial::kBadCredentials;
    }
    for (const Credential& pinned : device.certificates) {
        if (pinned.value == shown.fingerprint) {
            return pinned.live(now_s) ? Denial::kNone : Denial::kExpired;
        }
    }
    return Denial::kBadCredentials;
}

Denial prove(const Claim& claim, const Presented& presented, const Device& device,
             const Settings& settings, std::uint64_t now_s, std::string& credential) {
    switch (claim.scheme) {
        case Scheme::kX509:
            credential = presented.certificate->fingerprint;
            return check_certificate({credential, presented.certificate->subject,
                                      claim.certificate_names, is_enrolled(*presented.certificate)},
                                     device, now_s);
        case Scheme::kHmac:
            return prove_hmac(*claim.hmac, device, settings, now_s, credential);
        case Scheme::kPsk:  // the handshake did; its key must not have ended since
            credential = presented.psk_secret;
            return still_proven(credential, device.secrets, now_s) ? Denial::kNone
                                                                   : Denial::kExpired;
        case Scheme::kJwt:  // verified already, but its key may have gone while others were asked
            credential = claim.token_key;
            return settings.jwks != nullptr && settings.jwks->holds(credential)
                       ? Denial::kNone
                       : Denial::kBadCredentials;
        case Scheme::kPassword:
        case Scheme::kScram:
        case Scheme::kHttp:
            return Denial::kNone;
    }
    return Denial::kBadCredentials;
}

Denial admit(const Claim& claim, const Device& device, const Catalogue& catalogue,
             std::string_view client_id) {
    const auto product = catalogue.product(device.product);
    if (product == nullptr) {
        return Denial::kUnknownDevice;
    }
    if (!device.enabled || !product->enabled) {
        return Denial::kDisabled;
    }
    if (!product->auth.has(claim.scheme)) {
        return Denial::kSchemeNotAllowed;
    }
    if (claim.other_client_id && !product->any_client_id) {
        return Denial::kClientId;
    }
    return may_have_client_id(client_id, device, *product, claim.user, catalogue)
               ? Denial::kNone
               : Denial::kClientId;
}

bool is_namesake(Scheme scheme, bool of_users, const Device& device, const Product& product) {
    if ((scheme != Scheme::kJwt && scheme != Scheme::kHttp) ||
        (!of_users && !product.outside_logins)) {
        return false;
    }
    // A credential that has ended still says whose record it is.
    const SchemeSet& used = product.auth;
    return (!device.passwords.empty() && used.has(Scheme::kPassword)) ||
           (!device.secrets.empty() &&
            (used.has(Scheme::kHmac) || used.has(Scheme::kPsk) || used.has(Scheme::kScram))) ||
           ((!device.certificates.empty() || !device.subject.empty() ||
             device.enrolled != Enrolled()) &&
            used.has(Scheme::kX509));
}

bool still_good(const Proof& proof, const Device& device, const Catalogue& catalogue,
                std::uint64_t now_s) {
    const auto product = catalogue.product(device.product);
    if (product == nullptr || !product->enabled || !device.enabled ||
        !product->auth.has(proof.scheme) ||
        !may_have_client_id(proof.client_id, device, *product, proof.user, catalogue)) {
        return false;
    }
    switch (proof.scheme) {
        case Scheme::kX509:
            return check_certificate(
                       {proof.credential, proof.subject, proof.certificate_names, proof.enrolled},
                       device, now_s) == Denial::kNone;
        case Scheme::kHmac:
        case Scheme::kPsk:
        case Scheme::kScram:
            return still_proven(proof.credential, device.secrets, now_s);
        case Scheme::kPassword:
            return has_live(device.passwords, proof.credential, now_s);
        case Scheme::kJwt:
        case Scheme::kHttp:
            return !is_namesake(proof.scheme, proof.of_users, device, *product);
    }
    return false;
}

bool still_signed(const Proof& proof, const Settings& settings) {
    return proof.scheme != Scheme::kJwt ||
           (settings.jwks != nullptr && settings.jwks->holds(proof.credential));
}

std::uint64_t until_of(Scheme scheme, const std::string& credential, const Device& device) {
    const std::vector<Credential>& all = scheme == Scheme::kX509       ? device.certificates
                                         : scheme == Scheme::kPassword ? device.passwords
                                                                       : device.secrets;
    for (const Credential& one : all) {
        if (one.value == credential) {
            return one.until_s;
        }
    }
    return 0;
}

bool ban_applies(const Ban& ban, std::string_view host, std::string_view client_id,
                 std::string_view device_key, std::uint64_t now_s) {
    const std::string_view subject =
        ban.kind == Ban::Kind::kAddress   ? host
        : ban.kind == Ban::Kind::kDevice  ? device_key
        : ban.kind == Ban::Kind::kProduct ? device_key.substr(0, device_key.find('/'))
                                          : client_id;
    return (ban.until_s == 0 || now_s < ban.until_s) && !subject.empty() && subject == ban.value;
}

const Ban* find_ban(const Catalogue& catalogue, std::string_view host, std::string_view client_id,
                    std::string_view device_key, std::uint64_t now_s) {
    struct Named {
        Ban::Kind kind;
        std::string_view value;
    };
    const std::string_view product = device_key.substr(0, device_key.find('/'));
    for (const Named& named : {Named{Ban::Kind::kAddress, host}, Named{Ban::Kind::kClientId, client_id},
                               Named{Ban::Kind::kDevice, device_key}, Named{Ban::Kind::kProduct, product}}) {
        if (named.value.empty()) {
            continue;
        }
        for (auto [ban, end] = catalogue.bans.equal_range(named); ban != end; ++ban) {
            if (ban->until_s == 0 || now_s < ban->until_s) {
                return &*ban;
            }
        }
    }
    return nullptr;
}

bool affects_connections(const Catalogue& before, const Catalogue& after) {
    const auto is_new = [&before](const Ban& ban) {
        const auto [first, end] = before.bans.equal_range(ban);
        return std::find(first, end, ban) == end;
    };
    return before.products != after.products || before.quotas != after.quotas ||
           before.level != after.level || before.is_provisional != after.is_provisional ||
           std::ranges::any_of(after.bans, is_new);
}

bool is_client_id_of(std::string_view client_id, std::string_view device_key) {
    if (client_id == device_key || device_key_of(client_id) == device_key) {
        return !device_key.empty();
    }
    return client_id.size() > device_key.size() && client_id.starts_with(device_key) &&
           client_id[device_key.size()] == '/';
}

bool may_have_client_id(std::string_view client_id, const Device& device, const Product& product,
                        bool user, const Catalogue& catalogue) {
    const bool any =
        (product.binds_bare_names() && client_id == device.name) ||
        (!product.bind_client_ids && (user || product.any_client_id));
    return client_id.empty() ||  // the server assigns one
           (!device.client_id.empty() && client_id == device.client_id) ||
           is_client_id_of(client_id, device.key()) ||
           (any && !is_device_client_id(catalogue, client_id));
}

bool is_own_client_id(std::string_view client_id, const Device& device) {
    return !client_id.empty() &&
           (client_id == device.client_id || Naming{}.key_of(client_id) == device.key());
}

bool is_device_client_id(const Catalogue& catalogue, std::string_view client_id) {
    const std::size_t slash = client_id.find('/');
    if (slash != std::string_view::npos) {
        return catalogue.products.contains(client_id.substr(0, slash));
    }
    return client_id.size() > kTencentProductBytes &&
           catalogue.products.contains(client_id.substr(0, kTencentProductBytes));
}

}  // namespace causeway::auth
