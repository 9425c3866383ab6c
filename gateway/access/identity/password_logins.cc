#include "gateway/access/identity/password_logins.h"

#include <utility>

#include "core/io/address.h"
#include "gateway/access/auth/password.h"

namespace causeway::identity {
namespace {

using HashKind = auth::PasswordHash::Kind;
using Reach = PasswordAttempt::Reach;

// Of nobody: a miss that has cost less pays this, so that all misses take about as long.
constexpr std::string_view kNobodysHash =
    "$scrypt$ln=14,r=8,p=1$bm9ib2R5bm9ib2R5bm9ib2Q$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
// A miss that no slow hash pays for is answered this late, so that its sender uses up tries slowly.
constexpr std::uint64_t kUnpaidMissDelayMs = 1'000;
constexpr std::size_t kChangedDeviceReadsMax = 256;
constexpr std::uint64_t kChangedDeviceReadMs = 4'000;

// It takes tens of milliseconds or more.
bool pays_for_a_miss(const auth::PasswordHash& hash) {
    switch (hash.kind) {
        case HashKind::kScrypt:
            return (hash.memory << hash.rounds) >= (std::uint64_t{8} << 14);
        case HashKind::kBcrypt:
            return hash.rounds >= 9;
        case HashKind::kPbkdf2:
            return hash.rounds >= 100'000;
        case HashKind::kArgon2i:
        case HashKind::kArgon2id:
            return hash.memory * hash.rounds >= (std::uint64_t{32} << 10);
        default:
            return false;
    }
}

// One password and the hashes of its device, on a slow worker.
struct SlowCheck {
    void run(KnownLogins& known) {
        // Devices that share a password may have waited behind the one that verified it.
        for (const std::string& text : hashes) {
            if (remembered && known.recognizes(device, text, password)) {
                fits = text;
                known.remember(device, text, password);
                return;
            }
        }
        bool paid = false;
        for (const std::string& text : hashes) {
            const auto hash = auth::parse_password_hash(text);
            if (hash && verify(*hash)) {
                fits = text;
                if (remembered) {
                    known.remember(device, text, password);
                }
                return;
            }
            paid = paid || (hash && pays_for_a_miss(*hash));
        }
        if (const auto nobodys = auth::parse_password_hash(kNobodysHash); nobodys && !paid) {
            verify(*nobodys);
        }
    }
    bool verify(const auth::PasswordHash& hash) {
        slow_hashes += hash.is_quick() ? 0U : 1U;
        return auth::verify_password(hash, password);
    }

    std::string device;
    std::vector<std::string> hashes;
    std::string password;
    bool remembered = false;  // the device may have a keyed value

    std::string fits;  // empty: none of the hashes
    std::uint64_t slow_hashes = 0;
};

}  // namespace

PasswordLogins::PasswordLogins(io::Loop& loop, SlowWorkers& workers, const AuthOptions& options,
                               AuthStatus& status, Events events)
    : loop_(loop),
      workers_(workers),
      known_(*options.known_logins),
      status_(status),
      events_(std::move(events)),
      delayed_max_(options.delayed_refusals_max),
      timer_(loop, [this] { end_delays(); }) {}

bool PasswordLogins::may_be_one(const auth::Presented& presented, auth::SchemeSet schemes) {
    return schemes.has(auth::Scheme::kPassword) && presented.password && !presented.method &&
           !(schemes.has(auth::Scheme::kJwt) && auth::looks_like_jwt(*presented.password));
}

bool PasswordLogins::passes_lockout(Attempt& attempt, const auth::Presented& presented,
                                    bool of_identity) {
    if (attempt.claim.scheme != auth::Scheme::kPassword) {
        return false;
    }
    const Acquaintance known = known_.acquaintance(
        known_.origin(attempt.claim.device_key, presented.host, presented.client_id));
    if (known >= (of_identity ? Acquaintance::kClient : Acquaintance::kAddress)) {
        attempt.login.reach = of_identity ? Reach::kQuick : Reach::kSlow;
        return true;
    }
    attempt.login.reach = Reach::kGenerated;
    return auth::looks_generated(presented.password.value_or(""));
}

std::optional<auth::Denial> PasswordLogins::check(std::uint64_t nonce,
                                                  const std::shared_ptr<Attempt>& attempt,
                                                  const auth::Presented& presented) {
    PasswordAttempt& login = attempt->login;
    if (login.delayed != auth::Denial::kNone) {
        return login.delayed;
    }
    login.origin = known_.origin(attempt->claim.device_key, presented.host, presented.client_id);
    std::optional<std::uint64_t> taken;
    if (compare_at_once(*attempt, presented, taken)) {
        return auth::Denial::kNone;
    }
    const bool slow = login.reach == Reach::kSlow;
    if (slow && ask_workers(nonce, attempt, presented, taken)) {
        return std::nullopt;
    }
    const auth::Denial denial = slow ? auth::Denial::kBusy : auth::Denial::kStruckOut;
    if (!taken) {
        return denial;
    }
    events_.on_untold_guess(attempt->claim.device_key, presented.host, false);
    if (delayed_.size() >= delayed_max_) {
        return denial;
    }
    login.delayed = denial;
    delayed_.push_back({loop_.now_ms() + kUnpaidMissDelayMs, nonce, attempt});
    if (!timer_.active()) {
        timer_.start(kUnpaidMissDelayMs);
    }
    return std::nullopt;
}

// One try serves all passwords of a device.
bool PasswordLogins::take_try(const Attempt& attempt, std::optional<std::uint64_t>& taken) {
    taken = taken ? taken : known_.take_try(attempt.login.origin);
    return taken.has_value();
}

bool PasswordLogins::compare_at_once(Attempt& attempt, const auth::Presented& presented,
                                     std::optional<std::uint64_t>& taken) {
    const std::string& device = attempt.claim.device_key;
    const std::string_view password = presented.password.value_or("");
    for (const std::string& text : attempt.checked) {
        const auto hash = auth::parse_password_hash(text);
        if (!hash) {
            continue;
        }
        const bool quick = hash->is_quick();
        // Guessing a generated password is hopeless at any speed, so that needs no try.
        if (hash->kind != HashKind::kGenerated) {
            if (attempt.login.reach == Reach::kGenerated ||
                (!quick && !known_.remembers(device, text))) {
                continue;
            }
            if (!take_try(attempt, taken)) {
                continue;
            }
        }
        if (quick ? auth::verify_password(*hash, password)
                  : known_.recognizes(device, text, password)) {
            if (taken) {
                known_.give_back(*taken);
            }
            status_.passwords_recognized += quick ? 0U : 1U;
            attempt.login.generated = hash->kind == HashKind::kGenerated;
            attempt.password = text;
            return true;
        }
    }
    return false;
}

bool PasswordLogins::ask_workers(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                 const auth::Presented& presented,
                                 std::optional<std::uint64_t> taken) {
    const auth::Device* device = attempt->lookup ? attempt->lookup->device.get() : nullptr;
    auto check = std::make_shared<SlowCheck>();
    check->device = attempt->claim.device_key;
    check->hashes = attempt->checked;
    check->password = presented.password.value_or("");
    check->remembered = device != nullptr && device->enabled;
    if (taken == attempt->login.origin.client) {
        taken.reset();  // only a login that succeeds gives a client id its try again
    }
    auto done = [this, nonce, check, taken, held = std::weak_ptr<Attempt>(attempt),
                 host = std::string(presented.host)] {
        status_.password_hashes += check->slow_hashes;
        if (taken) {
            known_.give_back(*taken);
        }
        if (const auto alive = held.lock()) {
            alive->password = check->fits;
            events_.on_checked(nonce);
        } else if (check->fits.empty()) {
            events_.on_untold_guess(check->device, host, true);
        }
    };
    return workers_.submit(
        io::responsible_for(presented.host), [check, &known = known_] { check->run(known); }, loop_,
        std::move(done));
}

void PasswordLogins::end_delays() {
    const MonoMs now = loop_.now_ms();
    while (!delayed_.empty() && delayed_.front().until <= now) {
        const Delayed over = std::move(delayed_.front());
        delayed_.pop_front();
        if (!over.attempt.expired()) {
            events_.on_checked(over.nonce);
        }
    }
    if (!delayed_.empty()) {
        timer_.start(delayed_.front().until - now);
    }
}

void PasswordLogins::welcome(const Attempt& attempt) {
    if (attempt.claim.scheme == auth::Scheme::kPassword && !attempt.login.generated) {
        known_.welcome(attempt.login.origin);
    }
}

// A change of tags must not cost a slow hash, so the record is read. Where it cannot be, the value
// stays: each login is held against the record anyway.
void PasswordLogins::on_devices_changed(const std::vector<std::string>& keys,
                                        auth::Registry& registry) {
    for (const std::string& key : keys) {
        if (reads_ >= kChangedDeviceReadsMax || !known_.remembers(key)) {
            continue;
        }
        ++reads_;
        registry.find_fresh(key, loop_.now_ms() + kChangedDeviceReadMs,
                            [this, key](const auth::DeviceLookup& lookup) {
                                --reads_;
                                if (lookup.status == auth::DeviceLookup::Status::kUnavailable) {
                                    return;
                                }
                                const bool stays = lookup.device && lookup.device->enabled;
                                known_.forget(key,
                                              stays ? auth::live_values(lookup.device->passwords, 0)
                                                    : std::vector<std::string>());
                            });
    }
}

void PasswordLogins::on_catalogue_changed(const auth::Catalogue& catalogue, std::uint64_t now_s) {
    std::vector<std::string> shut;
    for (const auto& [name, product] : catalogue.products) {
        if (!product->enabled) {
            shut.push_back(name);
        }
    }
    for (const auth::Ban& ban : catalogue.bans) {
        if (ban.until_s != 0 && now_s >= ban.until_s) {
            continue;
        }
        if (ban.kind == auth::Ban::Kind::kDevice) {
            known_.forget(ban.value);
        } else if (ban.kind == auth::Ban::Kind::kProduct) {
            shut.push_back(ban.value);
        }
    }
    if (!shut.empty() && shut != shut_products_) {
        known_.forget_products({shut.begin(), shut.end()});
    }
    shut_products_ = std::move(shut);
}

}  // namespace causeway::identity
