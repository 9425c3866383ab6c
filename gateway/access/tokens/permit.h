// Who may have what a route of the HTTP API needs:
//
//                                      read-only  app        operator  admin
//   read: status, lists, metrics       yes        –          yes       yes
//   queue messages                     –          its queues yes       yes
//   publish                            –          its topics yes       yes
//   subscribe                          –          its list   yes       yes
//   records, streams, consumer groups  –          its lists  yes       yes
//   shadows, commands                  –          its lists  yes       yes
//   rules, products, devices, bans     –          –          yes       yes
//   clients, traces, retained, sinks   –          –          yes       yes
//   cluster, tokens                    –          –          –         yes
//   audit log                          yes        –          yes       yes
//
// A token of an operator or admin that names areas changes nothing outside them.
//
// A caller with a scope counts as an app, whatever its role. So code that knows nothing of scopes
// gives it only what its lists name. gateway/admin/scopes lends it its role for one request, on the
// routes where it applies the scope. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/tokens/token.h"

namespace causeway::access {

// Who asks.
struct Principal {
    // As the audit log has it: "token:ID", "cert:NAME", "oidc:NAME", "local" (the start's own
    // token) or "loopback".
    std::string id;
    Role role = Role::kReadOnly;
    std::vector<std::string> queues;
    std::vector<std::string> topics;
    std::vector<Area> areas{};  // none: whatever the role may
    std::vector<std::string> subscribe{};
    StreamRights streams{};
    DeviceRights devices{};
    std::string token{};       // the id of the token that these rights last with; empty: none
    std::uint64_t ends_s = 0;  // of an issuer's token
    Scope scope{};
    Role role_in_scope = Role::kApp;

    // The role that the caller was given.
    [[nodiscard]] Role own_role() const { return scope.empty() ? role : role_in_scope; }
};
[[nodiscard]] Principal principal_of(const Token& token);
// A token that has the caller's role, scope and lists, and nothing else yet.
[[nodiscard]] Token token_like(const Principal& who);

enum class Need : std::uint8_t {
    kNothing,  // health, and the console's page
    kKnown,
    kQueue,    // messages of Request::queue
    kStream,   // some stream or consumer group; the handler asks which, as may_read_stream()
    kPublish,  // which topic is seen in the body: may_publish()
    kDevice,   // the shadows or commands of some device, as kStream
    kRead,
    kOperate,
    kAdmin,
};
[[nodiscard]] std::string_view name(Need need);

struct RequestNeed {
    Need need = Need::kAdmin;
    std::string_view queue;      // of the path
    std::optional<Area> area{};  // none: only for who is not held to any
};

// Whether a list of names, each of which may end in "*", has this one.
[[nodiscard]] bool names(const std::vector<std::string>& patterns, std::string_view name);

[[nodiscard]] bool may(const Principal& who, const RequestNeed& need);
// Rule files may hold secrets that stand in them as text: only who may write them reads them.
[[nodiscard]] bool may_see_rule_files(const Principal& who);
// Those of any topic: retained, in an inbox, or in a rule's failure.
[[nodiscard]] bool may_see_payloads(const Principal& who);
[[nodiscard]] bool may_publish(const Principal& who, std::string_view topic);

// Its settings and offsets, but no record. An app needs one of the next two rights.
[[nodiscard]] bool may_see_stream(const Principal& who, std::string_view stream);
[[nodiscard]] bool may_read_stream(const Principal& who, std::string_view stream);
// To append to it, and to create it.
[[nodiscard]] bool may_write_stream(const Principal& who, std::string_view stream);
// To change, truncate or delete it. An app needs both rights above.
[[nodiscard]] bool may_manage_stream(const Principal& who, std::string_view stream);
// To say what a stream captures or where it publishes, which reaches any topic.
[[nodiscard]] bool may_link_streams(const Principal& who);
[[nodiscard]] bool may_see_group(const Principal& who, std::string_view group);
// To join it, commit its offsets or delete it.
[[nodiscard]] bool may_use_group(const Principal& who, std::string_view group);

// `device` is its key. Who may change a shadow may read it, since a refusal tells its state.
[[nodiscard]] bool may_read_shadows(const Principal& who, std::string_view device);
[[nodiscard]] bool may_write_shadows(const Principal& who, std::string_view device);
[[nodiscard]] bool may_call(const Principal& who, std::string_view device);

}  // namespace causeway::access
