#include "gateway/access/auth/issuing.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"

namespace causeway::auth {
namespace {

using IssuedState = IssuedCertificate::State;

// The `until_s` of a secret that has ended. Its hash stays, so that an import cannot arm it again.
constexpr std::uint64_t kLongAgoS = 1;

// The hash of its key stays, so that the key can be refused after a revocation.
void leave_pending(IssuedCertificate& certificate, IssuedState state) {
    certificate.state = state;
    certificate.der.clear();
}

}  // namespace

const IssuedCertificate* find_pending(const Enrolled& enrolled, std::string_view key_hash) {
    const IssuedCertificate* newest = nullptr;
    for (const IssuedCertificate& one : enrolled.certificates) {
        newest = one.state == IssuedState::kPending && one.key_hash == key_hash ? &one : newest;
    }
    return newest;
}

void add_issued(Enrolled& enrolled, IssuedCertificate certificate, bool by_secret,
                std::uint64_t now_s) {
    std::vector<IssuedCertificate>& all = enrolled.certificates;
    if (std::cmp_greater_equal(
            std::ranges::count(all, IssuedState::kPending, &IssuedCertificate::state),
            kPendingCertificatesMax)) {
        leave_pending(*std::ranges::find(all, IssuedState::kPending, &IssuedCertificate::state),
                      IssuedState::kReplaced);
    }
    std::erase_if(all, [now_s](const IssuedCertificate& one) {
        return !one.is_live() && one.ends_s <= now_s;
    });
    if (all.size() >= Enrolled::kCertificatesMax) {
        all.erase(std::ranges::find_if_not(all, &IssuedCertificate::is_live));
    }
    all.push_back(std::move(certificate));
    if (by_secret) {
        enrolled.secret_used = true;
        enrolled.secret.until_s = 0;  // A repeated request may come at any time.
        enrolled.barred = false;
    }
}

void note_connected(Enrolled& enrolled, std::string_view fingerprint) {
    const IssuedCertificate* connected = enrolled.find(fingerprint);
    if (connected == nullptr || connected->state != IssuedState::kPending) {
        return;
    }
    for (IssuedCertificate& one : enrolled.certificates) {
        if (&one == connected) {
            leave_pending(one, IssuedState::kCurrent);
            break;
        }
        if (one.is_live()) {
            leave_pending(one, IssuedState::kReplaced);
        }
    }
    if (enrolled.secret_used) {
        enrolled.secret.until_s = kLongAgoS;
    }
}

std::vector<IssuedCertificate> revoke_issued(Enrolled& enrolled, std::string_view serial) {
    std::vector<IssuedCertificate> revoked;
    for (IssuedCertificate& one : enrolled.certificates) {
        if (serial.empty() || one.serial == serial) {
            leave_pending(one, IssuedState::kRevoked);
            revoked.push_back(one);
        }
    }
    if ((serial.empty() || !revoked.empty()) && enrolled.in_use() == nullptr) {
        enrolled.barred = true;
        enrolled.secret.until_s = enrolled.secret.value.empty() ? 0 : kLongAgoS;
    }
    return revoked;
}

void keep_enrolled(const Enrolled& held, Enrolled& enrolled) {
    Credential secret = std::move(enrolled.secret);
    enrolled = held;
    if (!secret.value.empty() && secret.value != held.secret.value) {
        enrolled.secret = std::move(secret);
        enrolled.secret_used = false;
    }
}

std::uint64_t renewal_due_s(const IssuedCertificate& certificate, const CurrentIssuer& issuer) {
    constexpr std::uint64_t kSteps = 1U << 20U;
    const std::uint64_t step = hash64(certificate.fingerprint) % kSteps;
    const std::uint64_t fifth_s = (certificate.ends_s - certificate.begins_s) / 5;
    const std::uint64_t due_s = certificate.begins_s + 3 * fifth_s + fifth_s * step / kSteps;
    if (issuer.id.empty() || certificate.issuer == issuer.id) {
        return due_s;
    }
    return std::min(due_s, issuer.since_s + issuer.move_days * kSecondsOfDay * step / kSteps);
}

}  // namespace causeway::auth
