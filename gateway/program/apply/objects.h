// The objects that a folder can describe, and what a hub has of them (docs/operate/apply.md). Pure.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "rules/engine/rule_set.h"

namespace causeway::apply {

using Json = nlohmann::json;
using Files = std::vector<rules::SourceFile>;  // Their paths begin below the folder.
using Lines = std::vector<std::string>;

// Objects are created in this order, and removed in the opposite one. The kinds from kSink on stand
// in rule files, and their order is that in which the reader of those files tells them apart.
enum class Kind : std::uint8_t {
    kProduct,
    kQuota,
    kQueue,
    kStream,
    kTopic,
    kSubscription,
    kSink,
    kQueueDeclaration,
    kRule,
    kTable,
    kSchema,
    kDecoder,
    kStreamDeclaration,
};

struct KindNames {
    std::string_view word;    // The hub's record of a folder has it, so it never changes.
    std::string_view folder;  // It is also the object's path in the API, behind /v1/.
    const char* name_key;
};
inline constexpr std::array<KindNames, 13> kKinds{{
    {"product", "products", "name"},
    {"quota", "quotas", "owner"},
    {"queue", "queues", "name"},
    {"stream", "streams", "name"},
    {"topic", "topics", "name"},
    {"subscription", "topics", "name"},
    {"sink", "rules", "sink"},
    {"queue-declaration", "rules", "queue"},
    {"rule", "rules", "id"},
    {"table", "rules", "table"},
    {"schema", "rules", "schema"},
    {"decoder", "rules", "product"},
    {"stream-declaration", "rules", "stream"},
}};
inline constexpr std::array kKindsWithFiles = {Kind::kProduct, Kind::kQuota, Kind::kQueue,
                                               Kind::kStream, Kind::kTopic};
inline constexpr std::string_view kRulesFolder = "rules/";
inline constexpr std::string_view kFolderFile = "folder.json";
// What the API shows in the place of a secret, and takes as the wish to keep it.
inline constexpr const char* kHidden = "(hidden)";

[[nodiscard]] constexpr const KindNames& names_of(Kind kind) {
    return kKinds.at(static_cast<std::size_t>(kind));
}
[[nodiscard]] constexpr bool is_in_rule_files(Kind kind) { return kind >= Kind::kSink; }

struct Key {
    Kind kind{};
    std::string name;  // That of a subscription is TOPIC/NAME.

    // Such as "queue jobs".
    [[nodiscard]] std::string text() const;
    // Returns the key with this text(), or nothing if this program does not know its kind.
    [[nodiscard]] static std::optional<Key> parse(std::string_view text);
    // Returns the object's path in the API. Precondition: it does not stand in rule files.
    [[nodiscard]] std::string path() const;
    // Precondition of these two: it is a subscription.
    [[nodiscard]] Key topic() const;
    [[nodiscard]] Key endpoint_queue() const;

    friend auto operator<=>(const Key&, const Key&) = default;
};

// Short digests of the secrets that a folder last gave to an object, by their keys. The API shows
// no secret, so only these tell whether a secret in the folder is new.
using Digests = std::map<std::string, std::string>;

// What the hub keeps of a folder.
struct Record {
    std::uint64_t revision = 0;
    std::map<std::string, Digests> objects{};  // by Key::text()
};

struct HubRules {
    std::uint64_t active = 0;  // 0: the nodes run their rules_dir
    std::uint64_t canary = 0;
    Files files{};
    std::string withheld{};  // why the hub does not show the files; empty: it does
};

struct Hub {
    // Each is as a GET shows it. A subscription of a URL has the keys of its endpoint in the place
    // of its queue.
    std::map<Key, Json> objects;
    HubRules rules;
    std::map<std::string, Record> folders;

    // Returns null if the hub has no such object.
    [[nodiscard]] const Json& find(const Key& key) const;
};

// Returns null if `object` is none, or lacks the key.
[[nodiscard]] const Json& member(const Json& object, const std::string& key);
// Returns 0 for what is no whole number, and an empty text for what is no text.
[[nodiscard]] std::uint64_t number_in(const Json& value);
[[nodiscard]] std::string text_in(const Json& value);

}  // namespace causeway::apply
