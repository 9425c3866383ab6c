// How issuing, connecting and revoking change the certificates in a device's record, and when one
// is due (docs/decisions/0095-enrolment.md). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "gateway/access/auth/enrolled.h"

namespace causeway::auth {

inline constexpr std::uint64_t kSecondsOfDay = 86'400;
inline constexpr std::size_t kPendingCertificatesMax = 4;

// The newest pending certificate for the key with this hash; null: there is none.
[[nodiscard]] const IssuedCertificate* find_pending(const Enrolled& enrolled,
                                                    std::string_view key_hash);

// Effect: the record has the pending certificate, and stays within its bounds by forgetting only
// those that are not accepted any more. `by_secret` uses up the one-time secret, and lifts a bar.
void add_issued(Enrolled& enrolled, IssuedCertificate certificate, bool by_secret,
                std::uint64_t now_s);

// Effect: if this certificate is pending, it becomes current, replaces all earlier ones, and ends a
// one-time secret that was used.
void note_connected(Enrolled& enrolled, std::string_view fingerprint);

// Effect: revokes the certificate with this serial number, or with an empty one all. If none stays
// live, the device is barred and its one-time secret ends. Returns those that match, also if they
// were revoked before.
std::vector<IssuedCertificate> revoke_issued(Enrolled& enrolled, std::string_view serial);

// Effect: `enrolled`, which an edit has given, gets all that `held` has but a secret that is new.
void keep_enrolled(const Enrolled& held, Enrolled& enrolled);

// When the device should renew the certificate, in seconds since 1970. The fingerprint spreads a
// fleet over 60 to 80 % of the certificates' life, or over the move to another issuer.
[[nodiscard]] std::uint64_t renewal_due_s(const IssuedCertificate& certificate,
                                          const CurrentIssuer& issuer);

}  // namespace causeway::auth
