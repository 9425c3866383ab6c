// What the authenticator keeps of a CONNECT, what it answers, and what is kept of a client that was
// let in.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "gateway/access/auth/acl.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/callout.h"
#include "gateway/access/auth/registry.h"
#include "gateway/access/auth/scram.h"
#include "gateway/access/identity/known_logins.h"
#include "gateway/access/identity/product_counts.h"

namespace causeway::identity {

struct AuthStatus {
    std::array<std::uint64_t, auth::kDenials> denied{};   // CONNECTs, by auth::Denial
    std::array<std::uint64_t, auth::kSchemes> granted{};  // by auth::Scheme
    std::uint64_t rechecked = 0;             // connections looked at again after a change
    std::uint64_t closed = 0;                // of them: not let in any more
    std::uint64_t password_hashes = 0;       // slow ones, for logins
    std::uint64_t passwords_recognized = 0;  // at once, in place of one
};

// What a connection of a device takes up.
struct Places {
    ProductCounts::Place of_product;
    std::unique_ptr<ProductCounts::Further> further;  // null: it has the device's own client id
};

// Who wants to take them.
struct Entrant {
    std::string device_key;
    std::string client_id;   // as it was shown
    std::uint32_t most = 0;  // connections of the product
    bool further = false;
    bool user = false;
};

// A client's run of SCRAM: it proves itself only after it was let in to do so, and takes its places
// only then.
struct ScramProof {
    std::vector<std::string> secrets;
    std::string proven;  // which of them; empty: none yet
    std::string host;
    std::string device_key;  // that it claims
    Entrant entrant;
    Places places;
};

// What let a connection in, for when that changes. Null for a connection of no device.
struct Membership {
    auth::Proof proof;
    std::shared_ptr<const ScramProof> scram;  // kScram: the credential is there
    std::string host;
    std::uint64_t expires_s = 0;              // of a token or certificate
    std::uint64_t until_s = 0;                // of the credential
    std::shared_ptr<const auth::Device> own;  // its record, if it has permissions or limits itself
    std::shared_ptr<const auth::Product> product;
    std::shared_ptr<const std::vector<auth::Permission>> listener;
    Places places;
};

// What PasswordLogins keeps of a CONNECT.
struct PasswordAttempt {
    // What the password may be held against. A lockout leaves less.
    enum class Reach : std::uint8_t { kGenerated, kQuick, kSlow };
    Reach reach = Reach::kSlow;
    bool generated = false;                      // it fits the hash of a generated one
    auth::Denial delayed = auth::Denial::kNone;  // the answer that it waits for
    std::uint64_t out_ms = 0;                    // what is left of a lockout
    LoginOrigin origin;
};

// One CONNECT, from its first look to its verdict.
struct Attempt {
    auth::Claim claim;
    bool claimed = false;
    bool derived = false;              // kScram: keys
    bool cached = false;               // what `lookup` says may be some seconds old
    std::vector<std::string> checked;  // kPassword: the hashes the password was held against
    bool unregistered = false;         // the device of `lookup` stands in for a record
    std::uint64_t generation = 0;      // of the registry, at the lookup
    std::optional<auth::CalloutAnswer> answer;
    std::optional<auth::DeviceLookup> lookup;
    std::optional<std::string> password;  // the hash it fits; empty: none
    PasswordAttempt login;
    std::vector<auth::ScramKeys> scram_keys;
    std::shared_ptr<ScramProof> scram;
};

// What the protocol needs to run SCRAM with a client.
struct ScramStart {
    std::string user;
    std::vector<auth::ScramKeys> keys;
    std::shared_ptr<ScramProof> proof;
    std::string salt;
    // Why a client that has proven itself is refused all the same.
    auth::Denial after_proof = auth::Denial::kNone;
};

// What a client may do. Its protocol holds it to that.
struct Grant {
    std::unique_ptr<auth::Access> access;  // null: everything
    std::string client_id;                 // instead of the one it named; empty: that
    std::unique_ptr<ScramStart> scram;     // not null: it has still to prove itself
    auth::DeviceLimits limits;
    MonoMs expires_at = 0;              // the connection ends then; 0: it need not
    bool ends_with_connection = false;  // it may leave no session behind
    // As Opener has them (core/message/command.h).
    bool user = false;
    bool own_id = false;
    bool refuse_when_full = false;
    std::uint32_t sessions_max = 0;
    std::uint64_t incarnation = 0;
    std::string device{};  // core/message/device_facts.h; empty: it is none
};

struct Verdict {
    enum class Kind : std::uint8_t { kWait, kGrant, kDeny };
    Kind kind = Kind::kDeny;
    auth::Denial denial = auth::Denial::kNone;
    std::uint32_t retry_after_s = 0;  // kDeny: worth trying again; 0: it is not
    std::string_view why;             // kDeny: more than `denial` says, or empty; static
    Grant grant;
    std::unique_ptr<Membership> membership;
};

}  // namespace causeway::identity
