#include "gateway/access/identity/authenticator.h"

#include <algorithm>
#include <utility>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/io/address.h"
#include "gateway/access/auth/explain.h"

namespace causeway::identity {

using auth::Denial;
using auth::Scheme;

namespace {

Verdict wait() {
    Verdict verdict;
    verdict.kind = Verdict::Kind::kWait;
    return verdict;
}

// Of a client that has just proven itself. A user must not keep others out by taking their ids.
std::string flapping_name(bool user, const std::string& device_key, const std::string& client_id) {
    return user && !client_id.empty() ? device_key + '\0' + client_id : client_id;
}

std::string text(const std::optional<std::string_view>& value) {
    return std::string(value.value_or(std::string_view{}));
}

// The workers' answer is of the record as it was when they were asked.
void forget_what_changed(Attempt& attempt, std::uint64_t now_s) {
    const auth::Device* device = attempt.lookup->device.get();
    const auto live = [&](const std::vector<auth::Credential>& credentials) {
        return auth::live_values(credentials, now_s);
    };
    const auto none = std::vector<std::string>();
    if (attempt.password &&
        attempt.checked != (device == nullptr ? none : live(device->passwords))) {
        attempt.password.reset();
    }
    if (attempt.derived &&
        attempt.scram->secrets != (device == nullptr ? none : live(device->secrets))) {
        attempt.derived = false;
    }
}

// Empty: enrolment has nothing to do with the refusal. `device` is null if it has no record.
std::string_view explain_enrolled(Denial denial, const auth::Certificate& shown,
                                  const auth::Device* device) {
    const bool is_issued = auth::is_enrolled(shown);
    if (denial == Denial::kUnknownDevice && is_issued) {
        return "the hub has issued its certificate, but its device is deleted; it must enrol "
               "again, after causeway device allow and add";
    }
    if (denial != Denial::kBadCredentials || device == nullptr) {
        return {};
    }
    if (device->enrolled.barred) {
        return "its device is revoked; it must enrol again with a new key, after causeway device "
               "allow or causeway device enrolment-secret";
    }
    if (!is_issued) {
        return device->enrolled.supersedes_other_cas()
                   ? "its device has enrolled, and must show the certificate of the hub"
                   : "";
    }
    const auth::IssuedCertificate* issued = device->enrolled.find(shown.fingerprint);
    return issued != nullptr && issued->state == auth::IssuedCertificate::State::kReplaced
               ? "its certificate was replaced by a later one; it must show that, or enrol again"
               : "its certificate was revoked, or is not in its device's record; it must show "
                 "another, or enrol again (causeway device certificates)";
}

}  // namespace

Authenticator::Authenticator(io::Loop& loop, const AuthOptions& options, SlowWorkers& workers,
                             ProductCounts& counts, PskChoices& choices, std::uint64_t random,
                             Host& host)
    : loop_(loop),
      options_(options),
      workers_(workers),
      choices_(choices),
      host_(host),
      conduct_(options, random),
      memberships_(loop, options_, counts, status_),
      passwords_(loop, workers, options_, status_,
                 {[this](std::uint64_t nonce) { host_.on_attempt(nonce); },
                  [this](std::string_view device, std::string_view from, bool left) {
                      if (left) {
                          proof_failed(device, from);
                      } else {
                          conduct_.strike(device, from, loop_.now_ms());
                      }
                  }}),
      pepper_(crypto::random_bytes(32)) {}

void Authenticator::attach(Submitter& submitter) {
    if (options_.make_registry) {
        registry_ = options_.make_registry(loop_, submitter);
        registry_->set_events(this);
        memberships_.set_registry(registry_.get());
    }
    if (options_.make_callout) {
        callout_ = options_.make_callout(loop_);
    }
}

void Authenticator::set_settings(std::shared_ptr<const auth::Settings> settings) {
    options_.settings = std::move(settings);
}

void Authenticator::tell(std::string_view host, std::string_view identity, std::string_view why,
                         std::string_view found) {
    if (options_.refusals != nullptr) {
        options_.refusals->refused(host, identity, why, found, loop_.now_ms());
    }
}

Verdict Authenticator::deny(Denial denial, const auth::Presented& presented,
                            std::string_view identity, std::uint64_t out_ms, std::string_view why,
                            std::string_view found) {
    ++status_.denied[static_cast<std::size_t>(denial)];
    // A user name that is no device's may be a token.
    tell(presented.host,
         memberships_.is_device_client_id(identity) ? identity : presented.client_id,
         why.empty() ? auth::explain(denial) : why, found);
    const std::string_view password = presented.password.value_or(std::string_view{});
    if (auth::is_failure(denial) && auth::looks_like_jwt(password)) {
        conduct_.strike_once(password, presented.host, loop_.now_ms());
    } else if (auth::is_failure(denial)) {
        conduct_.strike(identity, presented.host, loop_.now_ms());
    }
    if (denial == Denial::kDisabled || denial == Denial::kBanned) {
        passwords_.forget(identity);
    }
    Verdict verdict;
    verdict.denial = denial;
    verdict.why = std::string(why).append(found.empty() ? "" : "; ").append(found);
    verdict.retry_after_s = static_cast<std::uint32_t>((out_ms + 999) / 1000);
    return verdict;
}

Verdict Authenticator::step(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                            const auth::Presented& presented,
                            const auth::ListenerPolicy& listener) {
    if (!attempt->claimed) {
        if (auto verdict = begin(*attempt, presented, listener)) {
            if (verdict->kind == Verdict::Kind::kWait) {
                options_.await_keys(loop_, [this, nonce, held = std::weak_ptr<Attempt>(attempt)](bool answered) {
                    if (const auto alive = held.lock()) {
                        alive->issuer_answered = answered;
                        host_.on_attempt(nonce);
                    }
                });
            }
            return std::move(*verdict);
        }
    }
    if (attempt->applicant) {
        return grant_applicant(nonce, attempt, presented, listener);
    }
    if (attempt->is_no_device) {
        return grant_nobody(nonce, attempt, presented, listener);
    }
    if (registry_ == nullptr || registry_->catalogue() == nullptr ||
        registry_->catalogue()->is_provisional) {
        return deny(Denial::kUnavailable, presented, {});
    }
    if (auto verdict = ask_callback(nonce, attempt, presented, listener)) {
        return std::move(*verdict);
    }
    if (auto verdict = ask_registry(nonce, attempt)) {
        return std::move(*verdict);
    }
    if (auto verdict = ask_for_record(nonce, attempt, presented)) {
        return std::move(*verdict);
    }
    if (auto verdict = ask_workers(nonce, attempt, presented)) {
        return std::move(*verdict);
    }
    if (const auto [denial, why] = memberships_.note_login(*attempt, listener); !why.empty()) {
        return deny(denial, presented, attempt->claim.device_key, 0, why);
    }
    const std::string_view key = attempt->claim.device_key;
    if (!attempt->claim.user && !listener.product.empty() &&
        listener.is_of_users(key.substr(0, key.find('/')))) {
        return deny(Denial::kUnknownDevice, presented, key, 0, auth::kWhyUserOfAnother);
    }
    return decide(nonce, attempt, presented, listener);
}

std::string Authenticator::identity_on(const auth::ListenerPolicy& listener,
                                       std::string_view name) const {
    const auto catalogue = memberships_.known_catalogue();
    std::string key = auth::Naming{listener.product, catalogue.get()}.key_of(name);
    return listener.product.empty() || key.empty() ? std::string(name) : std::move(key);
}

// Who is kept out, and who it says it is. It waits only for the keys of tokens.
std::optional<Verdict> Authenticator::begin(Attempt& attempt, const auth::Presented& presented,
                                            const auth::ListenerPolicy& listener) {
    const MonoMs now = loop_.now_ms();
    const std::uint64_t address_out = conduct_.address_out_ms(presented.host, now);
    if (address_out != 0 && !PasswordLogins::may_be_one(presented, listener.schemes)) {
        return deny(Denial::kStruckOut, presented, {}, address_out);
    }
    const auto catalogue = registry_ == nullptr ? nullptr : registry_->catalogue();
    const auto banned = [&](std::string_view device) {
        return catalogue != nullptr &&
               auth::find_ban(*catalogue, presented.host, presented.client_id, device, now_s()) !=
                   nullptr;
    };
    if (banned({})) {
        return deny(Denial::kBanned, presented, {});
    }
    attempt.applicant = auth::applicant_at_login(presented, listener, catalogue.get(), now_s());
    if (listener.schemes.empty() || attempt.applicant) {
        attempt.claimed = attempt.is_no_device = true;
        return std::nullopt;
    }
    std::optional<auth::JwtFault> token;
    const auth::Naming naming{listener.product, catalogue.get()};
    auto claim =
        auth::claim_of(presented, listener.schemes, *options_.settings, now_s(), &token, naming);
    if (!claim && address_out != 0) {
        return deny(Denial::kStruckOut, presented, {}, address_out);
    }
    const bool lacks_key =
        !claim && (token == auth::JwtFault::kKey || claim.error() == Denial::kUnavailable);
    if (lacks_key && options_.await_keys && !attempt.issuer_answered) {
        return wait();
    }
    if (lacks_key && attempt.issuer_answered == false) {
        return deny(Denial::kUnavailable, presented, {}, 0,
                    "its token's key is not known, and auth.jwks_url gives no keys just now");
    }
    if (!claim && claim.error() == Denial::kNoCredentials) {
        return deny(claim.error(), presented, text(presented.user_name), 0,
                    auth::explain_missing(presented, listener.schemes, naming));
    }
    if (!claim) {
        if (claim.error() == Denial::kNone && (listener.anonymous || !presented.known.empty())) {
            attempt.claimed = attempt.is_no_device = true;
            return std::nullopt;
        }
        std::string& named = attempt.claim.device_key;
        std::string found;
        if (token) {
            named = auth::device_of_refused(text(presented.password), *token,
                                            options_.settings->jwt, naming);
            found = auth::found_in_refused(text(presented.password), *token,
                                           options_.settings->jwt, now_s());
        }
        const bool nothing = claim.error() == Denial::kNone;
        return deny(nothing ? Denial::kNoCredentials : claim.error(), presented,
                    named.empty() ? text(presented.user_name) : named, 0,
                    token ? auth::explain(*token) : std::string_view{}, found);
    }
    attempt.claim = std::move(*claim);
    attempt.claimed = true;
    const std::string& key = attempt.claim.device_key;
    const std::uint64_t identity_out = conduct_.identity_out_ms(
        key.empty() ? text(presented.user_name) : key, presented.host, now);
    attempt.login.out_ms = std::max(address_out, identity_out);
    if (attempt.login.out_ms != 0 &&
        !passwords_.passes_lockout(attempt, presented, identity_out != 0)) {
        return deny(Denial::kStruckOut, presented, {}, attempt.login.out_ms);
    }
    if (!key.empty() && banned(key)) {
        return deny(Denial::kBanned, presented, {});
    }
    return std::nullopt;
}

std::optional<Verdict> Authenticator::ask_callback(std::uint64_t nonce,
                                                   const std::shared_ptr<Attempt>& attempt,
                                                   const auth::Presented& presented,
                                                   const auth::ListenerPolicy& listener) {
    if (attempt->claim.scheme != Scheme::kHttp || !attempt->claim.device_key.empty()) {
        return std::nullopt;
    }
    if (callout_ == nullptr) {
        return deny(Denial::kUnavailable, presented, {});
    }
    auth::CalloutQuestion question;
    question.client_id = presented.client_id;
    question.user_name = text(presented.user_name);
    question.password = text(presented.password);
    question.host = presented.host;
    question.certificate_name =
        presented.certificate == nullptr ? "" : presented.certificate->common_name;
    if (!attempt->answer) {
        attempt->answer = callout_->cached(question);
    }
    if (!attempt->answer) {
        callout_->ask(std::move(question), [this, nonce, held = std::weak_ptr<Attempt>(attempt)](
                                               const auth::CalloutAnswer& answer) {
            if (const auto alive = held.lock()) {
                alive->answer = answer;
                host_.on_attempt(nonce);
            }
        });
        return wait();
    }
    if (attempt->answer->result == auth::CalloutAnswer::Result::kUnavailable) {
        return deny(Denial::kUnavailable, presented, {});
    }
    if (attempt->answer->result == auth::CalloutAnswer::Result::kDeny) {
        return deny(Denial::kBadCredentials, presented, text(presented.user_name), 0,
                    "auth.http_url denies it",
                    "it answers with HTTP " + std::to_string(attempt->answer->status));
    }
    std::string& key = attempt->claim.device_key = attempt->answer->device_key;
    if (key.empty()) {
        key = auth::Naming{listener.product, registry_->catalogue().get()}.key_of(
            text(presented.user_name));
    }
    if (key.empty()) {
        return deny(Denial::kUnknownDevice, presented, text(presented.user_name), 0,
                    "auth.http_url allows it, but neither the answer nor the user name has a "
                    "PRODUCT/NAME; or set listeners[].product");
    }
    return std::nullopt;
}

std::optional<Verdict> Authenticator::ask_registry(std::uint64_t nonce,
                                                   const std::shared_ptr<Attempt>& attempt) {
    if (attempt->lookup && attempt->generation == generation_) {
        return std::nullopt;
    }
    attempt->generation = generation_;
    // Of SCRAM it is known only after the proof that it fails, too late to ask again.
    if (attempt->claim.scheme != Scheme::kScram) {
        attempt->lookup = registry_->cached(attempt->claim.device_key);
        attempt->cached = attempt->lookup.has_value();
    }
    return attempt->cached ? std::nullopt : std::optional(ask_past_cache(nonce, attempt));
}

Verdict Authenticator::ask_past_cache(std::uint64_t nonce,
                                      const std::shared_ptr<Attempt>& attempt) {
    attempt->cached = false;
    attempt->generation = generation_;
    registry_->find_fresh(
        attempt->claim.device_key, loop_.now_ms() + options_.lookup_timeout_ms,
        [this, nonce, held = std::weak_ptr<Attempt>(attempt)](const auth::DeviceLookup& lookup) {
            if (const auto alive = held.lock()) {
                alive->lookup = lookup;
                host_.on_attempt(nonce);
            }
        });
    return wait();
}

std::optional<Verdict> Authenticator::ask_workers(std::uint64_t nonce,
                                                  const std::shared_ptr<Attempt>& attempt,
                                                  const auth::Presented& presented) {
    if (attempt->lookup->status == auth::DeviceLookup::Status::kUnavailable) {
        return deny(Denial::kUnavailable, presented, {});
    }
    forget_what_changed(*attempt, now_s());
    if (attempt->claim.scheme == Scheme::kPassword && !attempt->password) {
        return check_password(nonce, attempt, presented);
    }
    std::optional<Verdict> verdict;
    if (attempt->claim.scheme == Scheme::kScram && !attempt->derived) {
        verdict = derive_scram(nonce, attempt, presented.host);
    }
    if (verdict && verdict->kind == Verdict::Kind::kDeny) {
        return deny(Denial::kBusy, presented, {}, std::uint64_t{kBusyRetryS} * 1000);
    }
    return verdict;
}

std::optional<Verdict> Authenticator::check_password(std::uint64_t nonce,
                                                     const std::shared_ptr<Attempt>& attempt,
                                                     const auth::Presented& presented) {
    const auth::Device* device = attempt->lookup->device.get();
    attempt->checked = device == nullptr ? std::vector<std::string>()
                                         : auth::live_values(device->passwords, now_s());
    const std::optional<Denial> denial = passwords_.check(nonce, attempt, presented);
    if (!denial) {
        return wait();
    }
    if (*denial == Denial::kNone) {
        return std::nullopt;
    }
    return deny(
        *denial, presented, {},
        *denial == Denial::kBusy ? std::uint64_t{kBusyRetryS} * 1000 : attempt->login.out_ms);
}

std::optional<Verdict> Authenticator::derive_scram(std::uint64_t nonce,
                                                   const std::shared_ptr<Attempt>& attempt,
                                                   std::string_view host) {
    std::vector<std::string> secrets;
    if (attempt->lookup->device != nullptr) {
        secrets = auth::live_values(attempt->lookup->device->secrets, now_s());
    }
    attempt->scram = std::make_shared<ScramProof>();
    attempt->scram->secrets = secrets;
    if (secrets.empty()) {
        secrets.push_back(random_text());  // nobody's
    }
    auto keys = std::make_shared<std::vector<auth::ScramKeys>>();
    auto work = [secrets = std::move(secrets), keys,
                 salt = auth::scram_salt(pepper_, attempt->claim.scram->user)] {
        for (const std::string& secret : secrets) {
            keys->push_back(auth::derive_scram_keys(secret, salt));
        }
    };
    auto done = [this, nonce, keys, held = std::weak_ptr<Attempt>(attempt)] {
        if (const auto alive = held.lock()) {
            alive->scram_keys = *keys;
            alive->derived = true;
            host_.on_attempt(nonce);
        }
    };
    return workers_.submit(io::responsible_for(host), std::move(work), loop_, std::move(done))
               ? wait()
               : Verdict{};
}

Verdict Authenticator::decide(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                              const auth::Presented& presented,
                              const auth::ListenerPolicy& listener) {
    const auth::Claim& claim = attempt->claim;
    const auth::Device* device = attempt->lookup->device.get();
    const std::string& key = claim.device_key;
    const auto catalogue = registry_->catalogue();
    const auto admit = [&] {
        if (device == nullptr) {
            return Denial::kUnknownDevice;
        }
        const std::string_view client_id =
            claim.client_id.empty() ? presented.client_id : std::string_view{claim.client_id};
        // A ban, too, may have come since the first look.
        return auth::find_ban(*catalogue, presented.host, client_id, key, now_s()) != nullptr
                   ? Denial::kBanned
                   : auth::admit(claim, *device, *catalogue, client_id);
    };
    if (claim.scheme == Scheme::kScram) {
        // Whatever there is to say is said behind the proof.
        return grant(*attempt, presented, listener, {}, admit());
    }
    std::string credential = attempt->password.value_or(std::string());
    Denial denial = device == nullptr ? Denial::kUnknownDevice
                                      : auth::prove(claim, presented, *device, *options_.settings,
                                                    now_s(), credential);
    if (claim.scheme == Scheme::kPassword && credential.empty() && device != nullptr) {
        denial = Denial::kBadCredentials;
    }
    if (denial == Denial::kNone) {
        denial = admit();
    }
    if (denial == Denial::kNone) {
        return grant(*attempt, presented, listener, std::move(credential), Denial::kNone);
    }
    if (attempt->cached) {
        // By a record of seconds ago; a secret may be new since.
        return ask_past_cache(nonce, attempt);
    }
    if (claim.scheme == Scheme::kX509 &&
        (denial == Denial::kUnknownDevice || denial == Denial::kBadCredentials)) {
        attempt->applicant =
            auth::factory_applicant(*presented.certificate, *catalogue, listener.product);
    }
    if (attempt->applicant) {
        attempt->lookup.reset();
        return grant_applicant(nonce, attempt, presented, listener);
    }
    const auto product = catalogue->product(key.substr(0, key.find('/')));
    if (product == nullptr && (claim.scheme == Scheme::kJwt || claim.scheme == Scheme::kHttp)) {
        return deny(denial, presented, key, 0, auth::kWhyNoSuchProduct,
                    "it is \"" + first_words(key, auth::kDeviceNameBytesMax) + '"');
    }
    if (claim.scheme == Scheme::kX509 && presented.certificate != nullptr) {
        const std::string_view why = explain_enrolled(denial, *presented.certificate, device);
        if (why.empty() && !claim.certificate_names && denial == Denial::kBadCredentials) {
            return deny(denial, presented, key, 0, auth::kWhyNotPinned,
                        "it is " + presented.certificate->fingerprint);
        }
        const bool is_misnamed =
            why.empty() && !claim.certificate_names && denial == Denial::kUnknownDevice;
        return deny(denial, presented, key, 0, is_misnamed ? auth::kWhyNamedByClientId : why);
    }
    return deny(denial, presented, key, 0,
                claim.scheme == Scheme::kPassword
                    ? auth::explain_password(denial, listener.schemes, product.get(), device)
                    : std::string_view{});
}

// `after_proof`: what a client is told when SCRAM has proven it. Until then it is told nothing, has
// no place, and has not made up for its failures.
Verdict Authenticator::grant(Attempt& attempt, const auth::Presented& presented,
                             const auth::ListenerPolicy& listener, std::string credential,
                             Denial after_proof) {
    const bool scram = attempt.claim.scheme == Scheme::kScram;
    Verdict verdict;
    verdict.kind = Verdict::Kind::kGrant;
    verdict.grant.client_id = attempt.claim.client_id;
    if (after_proof == Denial::kNone) {
        after_proof =
            memberships_.admit_as(attempt, presented, listener, std::move(credential), verdict);
        if (after_proof != Denial::kNone && !scram) {
            const bool full =
                after_proof == Denial::kProductFull || after_proof == Denial::kDeviceFull || after_proof == Denial::kNodeShare;
            return deny(after_proof, presented, attempt.claim.device_key,
                        full ? std::uint64_t{kBusyRetryS} * 1000 : 0);
        }
    }
    if (scram) {
        attempt.scram->host = presented.host;
        attempt.scram->device_key = attempt.claim.device_key;
        verdict.grant.scram = std::make_unique<ScramStart>(
            ScramStart{attempt.claim.scram->user, std::move(attempt.scram_keys), attempt.scram,
                       auth::scram_salt(pepper_, attempt.claim.scram->user), after_proof});
        return verdict;
    }
    const std::string flapper = flapping_name(attempt.claim.user, attempt.claim.device_key,
                                              verdict.membership->proof.client_id);
    if (const std::uint64_t out = conduct_.flapping_ms(flapper, loop_.now_ms()); out != 0) {
        return deny(Denial::kFlapping, presented, {}, out);
    }
    ++status_.granted[static_cast<std::size_t>(attempt.claim.scheme)];
    conduct_.forgive(attempt.claim.device_key, presented.host, loop_.now_ms());
    passwords_.welcome(attempt);
    return verdict;
}

void Authenticator::proof_failed(std::string_view identity, std::string_view host, Denial why) {
    ++status_.denied[static_cast<std::size_t>(Denial::kBadCredentials)];
    tell(host, identity, auth::explain(why));
    conduct_.strike(auth::Naming{}.key_of(identity), host, loop_.now_ms());
}

Denial Authenticator::scram_succeeded(std::string_view user, ScramProof& proof) {
    if (!proof.places.of_product) {  // else it is in, and proves itself again
        Denial denial = memberships_.enter(proof.entrant, proof.places);
        const std::string flapper =
            flapping_name(proof.entrant.user, proof.device_key, proof.entrant.client_id);
        if (denial == Denial::kNone && conduct_.flapping_ms(flapper, loop_.now_ms()) != 0) {
            denial = Denial::kFlapping;
        }
        if (denial != Denial::kNone) {
            proof.places = {};
            ++status_.denied[static_cast<std::size_t>(denial)];
            tell(proof.host, user, auth::explain(denial));
            return denial;
        }
    }
    const std::string& key = proof.device_key;
    ++status_.granted[static_cast<std::size_t>(Scheme::kScram)];
    conduct_.forgive(key, proof.host, loop_.now_ms());
    if (proof.secrets.size() > 1) {
        host_.on_recheck({key}, false, false);
    }
    return Denial::kNone;
}

// --- changes ------------------------------------------------------------------------------------

void Authenticator::on_devices_changed(const std::vector<std::string>& keys) {
    ++generation_;
    passwords_.on_devices_changed(keys, *registry_);
    host_.on_recheck(keys, false, false);
}

void Authenticator::on_all_devices_changed() {
    ++generation_;
    host_.on_recheck({}, true, false);
}

void Authenticator::on_catalogue_changed() {
    const auto before = std::exchange(last_catalogue_, registry_->catalogue());
    if (last_catalogue_ == nullptr) {
        return;
    }
    passwords_.on_catalogue_changed(*last_catalogue_, now_s());
    memberships_.on_catalogue_changed();
    if (before == nullptr || auth::affects_connections(*before, *last_catalogue_)) {
        host_.on_recheck({}, false, true);
    }
}

std::string random_text() { return to_base64(crypto::random_bytes(24)); }

}  // namespace causeway::identity
