// API tokens: what lets a program or a person in at the HTTP API. The cluster keeps a token as a
// document (kind «token», its id as the name) with the SHA-256 of its text, never the text, which
// is told once, when it is made. Pure; any thread. JSON form: docs/reference/api.md, "Who may".
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/base/result.h"
#include "gateway/access/tokens/scope.h"

namespace causeway::access {

inline constexpr std::string_view kTokenDocuments = "token";
inline constexpr std::size_t kTokensMax = 2'048;
inline constexpr std::size_t kTokenIdBytes = 12;  // hexadecimal digits
inline constexpr std::size_t kTokenSecretBytes = 32;
inline constexpr std::size_t kTokenNamesMax = 64;  // in each list
inline constexpr std::size_t kTokenDescriptionBytesMax = 256;
inline constexpr std::size_t kUserNameBytesMax = 200;

// What each may is in permit.h.
enum class Role : std::uint8_t { kReadOnly, kApp, kOperator, kAdmin };
// "read-only", "app", "operator", "admin".
[[nodiscard]] std::string_view name(Role role);
[[nodiscard]] std::optional<Role> parse_role(std::string_view name);

// What an operator's or admin's token may change, if it names any. Tokens are in no area: who makes
// them can have every right.
enum class Area : std::uint8_t {
    kRules,
    kProducts,
    kDevices,
    kBans,
    kQueues,
    kPublish,
    kCluster,
    kStreams
};
// "rules", "products", "devices", "bans", "queues", "publish", "cluster", "streams".
[[nodiscard]] std::string_view name(Area area);
[[nodiscard]] std::optional<Area> parse_area(std::string_view name);

// Of an app. Each entry is a name, the beginning of one and "*", or "*".
struct StreamRights {
    std::vector<std::string> read{};
    std::vector<std::string> write{};
    std::vector<std::string> groups{};  // consumer groups

    [[nodiscard]] bool empty() const { return read.empty() && write.empty() && groups.empty(); }
    friend bool operator==(const StreamRights&, const StreamRights&) = default;
};

// The same, by the keys of devices: "thermo/d1", "thermo/*".
struct DeviceRights {
    std::vector<std::string> read_shadows{};
    std::vector<std::string> write_shadows{};
    std::vector<std::string> call{};

    [[nodiscard]] bool empty() const { return *this == DeviceRights(); }
    friend bool operator==(const DeviceRights&, const DeviceRights&) = default;
};

struct Token {
    std::string id;
    std::string description;
    Role role = Role::kReadOnly;
    std::string sha256;           // of the text; 64 hexadecimal digits
    std::uint64_t created_s = 0;  // seconds since 1970
    std::uint64_t expires_s = 0;  // 0: never
    // Of an app: which queues ("*": any; a name may end in "*") and which topics it may publish to
    // (filters).
    std::vector<std::string> queues;
    std::vector<std::string> topics;
    // Of an operator or admin; none: whatever its role may.
    std::vector<Area> areas;
    // The secret access key for SQS's signatures, which no hash can check; empty: it has none. It
    // is random, so neither the text nor the hash follows from it, nor it from them.
    std::string sqs_secret{};
    std::vector<std::string> subscribe{};  // of an app: filters of the topics it may read
    StreamRights streams{};
    DeviceRights devices{};
    // The operator for whom a sign-in by OpenID Connect has made it.
    std::string user{};
    // With a scope, any role but admin has the lists of an app for what it reads.
    Scope scope{};

    friend bool operator==(const Token&, const Token&) = default;
};

// Effect: reads and checks a token's document. The error is one line and holds no secret.
Result<Token> parse_token(std::string_view json);
// `hash`: with the SHA-256 and the secret for SQS, as the document has it; without, for people. The
// document of a token with a scope has a role that earlier releases refuse, since they would
// overlook the scope.
[[nodiscard]] std::string to_json(const Token& token, bool hash);
// One line that says what is wrong with the lists, or nothing.
[[nodiscard]] std::string check_rights(const Token& token);

// "cw_ID_SECRET", the secret in base64url. Preconditions: the sizes above.
[[nodiscard]] std::string token_text(std::string_view id, std::string_view secret);
[[nodiscard]] std::string hash_of(std::string_view text);
[[nodiscard]] bool is_token_id(std::string_view text);

// All tokens at one time. Copies share them.
class Tokens {
public:
    using ById = absl::flat_hash_map<std::string, std::shared_ptr<const Token>>;

    // Effect: adds one; a later one with its id replaces it.
    void add(Token token);
    void erase(const std::string& id) { tokens_.erase(id); }
    // The token whose text this is, unless it has expired. Compares in constant time. Null: none.
    [[nodiscard]] const Token* find(std::string_view text, std::uint64_t now_s) const;
    // The same by its id, for who has shown the text before.
    [[nodiscard]] const Token* live(const std::string& id, std::uint64_t now_s) const;
    // The same by the id of one that has a secret for SQS. The caller checks the signature.
    [[nodiscard]] const Token* signer(const std::string& id, std::uint64_t now_s) const;
    [[nodiscard]] const ById& all() const { return tokens_; }

private:
    ById tokens_;
};

}  // namespace causeway::access
