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
#include "gateway/access/auth/applicant.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/brought.h"
#include "gateway/access/auth/callout.h"
#include "gateway/access/auth/certified.h"
#include "gateway/access/auth/proven_name.h"
#include "gateway/access/auth/registry.h"
#include "gateway/access/auth/scram.h"
#include "gateway/access/identity/known_logins.h"
#include "gateway/access/identity/product_counts.h"

namespace causeway::identity {

struct AuthStatus {
    std::array<std::uint64_t, auth::kDenials> denied{};   // CONNECTs, by auth::Denial
    std::array<std::uint64_t, auth::kSchemes> granted{};  // by auth::Scheme
    std::uint64_t rechecked = 0;             // connections looked at again after a change
    std::uint64_t closed = 0;                // rechecked connections that were closed
    std::uint64_t password_hashes = 0;       // slow hashes computed for logins
    std::uint64_t passwords_recognized = 0;  // recognized without a slow hash
};

// What a device's connection holds of the connection quotas of its product and device.
struct Places {
    ProductCounts::Place of_product;
    std::unique_ptr<ProductCounts::Further> further;  // null: it has the device's own client id
    std::unique_ptr<ProductCounts::Named> named;      // null: its product has had no quota of them
};

// A connection that asks for Places.
struct Entrant {
    std::string device_key;
    std::string client_id;   // as it was shown
    std::uint32_t most = 0;  // the product's limit of connections
    bool further = false;
    bool user = false;
};

// A client's SCRAM exchange. The client is first let in to prove itself, and takes its Places only
// after the proof.
struct ScramProof {
    std::vector<std::string> secrets;
    std::string proven;  // the secret that the client has proven; empty: none yet
    std::string host;
    std::string device_key;  // the device that the client claims to be
    Entrant entrant;
    Places places;
};

// What admitted a connection, kept for rechecks. A connection of no device has none.
struct Membership {
    auth::Proof proof;
    std::shared_ptr<const ScramProof> scram;  // kScram: the credential is there
    std::string host;
    // These two stop at the year 2106.
    std::uint32_t expires_s = 0;              // of a token or certificate
    std::uint32_t until_s = 0;                // of the credential
    std::shared_ptr<const auth::Device> own;  // its record, if it has permissions or limits itself
    std::unique_ptr<const auth::Brought> brought;  // null: its product read nothing of its login
    std::shared_ptr<const auth::Product> product;
    std::shared_ptr<const std::vector<auth::Permission>> listener;
    Places places;
};
// A million connected devices have one each: with malloc's own, 256 bytes.
static_assert(sizeof(Membership) <= 248);

// What PasswordLogins keeps of a CONNECT.
struct PasswordAttempt {
    // Which hashes the password may be checked against. A lockout allows fewer.
    enum class Reach : std::uint8_t { kGenerated, kQuick, kSlow };
    Reach reach = Reach::kSlow;
    bool generated = false;                      // it matches the hash of a generated password
    auth::Denial delayed = auth::Denial::kNone;  // the refusal that is being delayed
    std::uint64_t out_ms = 0;                    // what is left of a lockout
    LoginOrigin origin;
};

// One CONNECT, from its first look to its verdict.
struct Attempt {
    auth::Claim claim;
    bool claimed = false;
    std::optional<bool> issuer_answered;  // when it was asked for the unknown key of a token
    bool derived = false;                 // SCRAM keys were derived
    bool cached = false;                  // what `lookup` says may be some seconds old
    std::vector<std::string> checked;     // kPassword: the hashes the password was held against
    bool unregistered = false;            // the device of `lookup` stands in for a record
    std::uint64_t generation = 0;         // of the registry, at the lookup
    std::optional<auth::CalloutAnswer> answer;
    std::unique_ptr<const auth::Brought> brought;  // as in Membership
    std::optional<auth::DeviceLookup> lookup;
    std::optional<std::string> password;  // the hash that the password matches; empty: none
    PasswordAttempt login;
    std::vector<auth::ScramKeys> scram_keys;
    std::shared_ptr<ScramProof> scram;
    bool is_no_device = false;
    std::unique_ptr<auth::CertifiedDevice> certified;  // as in Verdict
    std::optional<auth::Applicant> applicant;          // The client can do nothing but enrol.
    // The record that register_on_connect gives was asked for; the refusal, if there was one.
    std::optional<auth::MaybeRefusal> registration;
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

// What a client may do. The protocol enforces it.
struct Grant {
    std::unique_ptr<auth::Access> access;  // null: everything
    std::string client_id;                 // replaces the client's own id, unless empty
    std::unique_ptr<ScramStart> scram;     // not null: it has still to prove itself
    auth::DeviceLimits limits;
    MonoMs expires_at = 0;               // the connection ends then; 0: it need not
    bool ends_with_connection = false;   // it may leave no session behind
    bool checks_resumed_groups = false;  // a session that it resumes lists its shared subscriptions
    // The fields from `user` to `incarnation` are those of Opener (core/message/command.h).
    bool user = false;
    bool own_id = false;
    bool refuse_when_full = false;
    std::uint32_t sessions_max = 0;
    std::uint64_t incarnation = 0;
    auth::ProvenName name;
    std::string device{};  // core/message/device_facts.h; empty: the client is no device
    std::unique_ptr<auth::Applicant> applicant{};  // not null: it can do nothing but enrol
};

struct Verdict {
    enum class Kind : std::uint8_t { kWait, kGrant, kDeny };
    Kind kind = Kind::kDeny;
    auth::Denial denial = auth::Denial::kNone;
    std::uint32_t retry_after_s = 0;  // kDeny: worth trying again; 0: it is not
    std::string why;                  // kDeny: more than `denial` says, or empty
    Grant grant;
    std::unique_ptr<Membership> membership;
    // Null unless the client is no device, but its certificate names one.
    std::unique_ptr<auth::CertifiedDevice> certified;
};

}  // namespace causeway::identity
