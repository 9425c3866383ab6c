// How one object of the configuration file is read and described. Only the files of this folder
// include it: JSON's header is heavy.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/base/quantity.h"
#include "core/io/http_message.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

using Json = nlohmann::json;

inline constexpr std::uint64_t kMiB = 1U << 20;
inline constexpr std::uint64_t kTiB = std::uint64_t{1} << 40;

// Reads the keys of one object. The first fault is kept; done() reports it, or a key nobody asked
// for. The call that reads a key is also its row in docs/reference/configuration.md: `out` holds
// the default, and `meaning` is full sentences in Markdown, with links that start at that page.
class Section {
public:
    Section(const Json& json, std::string path) : json_(json), path_(std::move(path)) {
        if (!json.is_object()) {
            fault_ = at("") + "must be an object";
        }
    }

    // No text parses to this value. In the place of an object it asks which keys that may have:
    // done() then gives them as its fault, each behind a line end, as the members of a
    // KeyDescription with tabs between them.
    static Json question() { return Json(Json::value_t::discarded); }

    // Names the manual's table for the keys that follow. At first it is named after the section.
    void under(std::string_view table) { table_ = table; }

    template <typename T>
    void number(const char* key, T& out, std::uint64_t min, std::uint64_t max,
                const char* meaning) {
        if (is_asked()) {
            describe_number(key, static_cast<std::uint64_t>(out), min, max, meaning);
        }
        const Json* value = lookup(key);
        if (value == nullptr) {
            return;
        }
        if (!value->is_number_unsigned() || value->get<std::uint64_t>() < min ||
            value->get<std::uint64_t>() > max) {
            fault(key, "must be a whole number from " + std::to_string(min) + " to " +
                           std::to_string(max) +
                           (value->is_string()
                                ? plain_number_hint(key, value->get_ref<const std::string&>())
                                : ""));
            return;
        }
        out = static_cast<T>(value->get<std::uint64_t>());
    }
    // A number of seconds, for an option in milliseconds.
    void seconds(const char* key, std::uint64_t& out_ms, std::uint64_t min, std::uint64_t max,
                 const char* meaning) {
        std::uint64_t given = out_ms / 1000;
        number(key, given, min, max, meaning);
        out_ms = given * 1000;
    }
    void text(const char* key, std::string& out, const char* meaning) {
        if (is_asked()) {
            describe_text(key, out, "text", meaning);
        }
        read_text(key, out);
    }
    void flag(const char* key, bool& out, const char* meaning) {
        describe(key, out ? "`true`" : "`false`", "`true`, `false`", meaning);
        const Json* value = lookup(key);
        if (value == nullptr) {
            return;
        }
        if (!value->is_boolean()) {
            fault(key, "must be true or false");
            return;
        }
        out = value->get<bool>();
    }
    void endpoint(const char* key, Endpoint& out, const char* meaning) {
        if (is_asked()) {
            describe_text(key, out.port == 0 ? "" : out.text(), "`ADDRESS:PORT`", meaning);
        }
        std::string spelled;
        read_text(key, spelled);
        if (spelled.empty()) {
            return;
        }
        auto parsed = parse_endpoint(spelled);
        if (!parsed) {
            fault(key, parsed.error().message);
            return;
        }
        out = *parsed;
    }
    // One of the words, in any case; `out` is its position.
    void word(const char* key, std::size_t& out, const std::vector<std::string>& words,
              const char* meaning) {
        if (is_asked()) {
            describe_word(key, out, words, meaning);
        }
        std::string spelled;
        read_text(key, spelled);
        if (spelled.empty()) {
            return;
        }
        for (std::size_t i = 0; i < words.size(); ++i) {
            if (io::equals_ignoring_case(words[i], spelled)) {
                out = i;
                return;
            }
        }
        std::string list;
        for (const std::string& other : words) {
            list += (list.empty() ? "" : ", ") + other;
        }
        fault(key, "must be one of: " + list);
    }
    // A value that the caller reads itself; null if the key is missing. `values` names its type.
    const Json* take(const char* key, const char* values, const char* meaning) {
        describe(key, "", values, meaning);
        return lookup(key);
    }
    // The same without a row in the manual: for a section, or a key that another call describes.
    const Json* find(const char* key) { return take(key, "", ""); }
    void fault(const std::string& key, const std::string& what) {
        if (fault_.empty()) {
            fault_ = at(key) + what;
        }
    }
    void adopt(const std::string& inner) {
        if (fault_.empty()) {
            fault_ = inner;
        }
    }
    // The fault, or an empty string.
    std::string done() {
        if (is_asked()) {
            return answer_;
        }
        if (fault_.empty()) {
            for (const auto& [key, value] : json_.items()) {
                if (!known_.contains(key)) {
                    return at(key) + "no such key; docs/reference/configuration.md lists them";
                }
            }
        }
        return fault_;
    }
    [[nodiscard]] std::string path(const std::string& key) const {
        return path_.empty() ? key : path_ + "." + key;
    }

private:
    [[nodiscard]] bool is_asked() const { return json_.is_discarded(); }
    // Effect: adds a key to the answer if is_asked(). An empty `usual` is no default.
    void describe(const char* key, std::string_view usual, std::string_view values,
                  const char* meaning);
    void describe_number(const char* key, std::uint64_t usual, std::uint64_t min, std::uint64_t max,
                         const char* meaning);
    void describe_text(const char* key, const std::string& usual, std::string_view values,
                       const char* meaning);
    void describe_word(const char* key, std::size_t usual, const std::vector<std::string>& words,
                       const char* meaning);

    const Json* lookup(const char* key) {
        known_.insert(key);
        const auto found = json_.is_object() ? json_.find(key) : json_.end();
        return json_.is_object() && found != json_.end() ? &*found : nullptr;
    }
    void read_text(const char* key, std::string& out) {
        const Json* value = lookup(key);
        if (value == nullptr) {
            return;
        }
        if (!value->is_string()) {
            fault(key, "must be a string");
            return;
        }
        out = value->get<std::string>();
    }
    [[nodiscard]] std::string at(const std::string& key) const {
        const std::string whole = key.empty() ? path_ : path(key);
        return whole.empty() ? "" : whole + ": ";
    }

    const Json& json_;
    std::string path_;
    std::string fault_;
    std::set<std::string> known_;
    std::string_view table_;  // a literal
    std::string answer_;      // to question()
};

// Effect: reads the whole configuration. Returns the fault, or an empty string.
std::string read_config_keys(const Json& json, Config& out);

// The fault of a configuration whose keys were all read, or an empty string.
std::string fault_of_config(const Config& config);

// Effect: reads the array of listeners. Returns the fault, or an empty string.
std::string read_listeners(const Json& json, std::vector<ListenerConfig>& out);
// The same for the section "sealing".
std::string read_sealing(const Json& json, SealingConfig& out);
// And for "auth", for "api.oidc", and for an object at `path` that gives names their roles.
std::string read_auth(const Json& json, AuthConfig& out, net::ShardOptions& shard);
std::string read_oidc(const Json& json, ApiAccessConfig& out);
std::string read_roles(const Json& json, const std::string& path,
                       std::map<std::string, access::Role>& out);
// And for the sections that these are named after.
std::string read_limits(const Json& json, Config& out);
std::string read_api(const Json& json, Config& out);
std::string read_registration(const Json& json, RegistrationConfig& out);
std::string read_audit(const Json& json, audit::LogOptions& out);
std::string read_alarms(const Json& json, alarms::Options& out);
std::string read_trace(const Json& json, tracing::Options& out);
std::string read_downloads(const Json& json, net::DownloadOptions& out);
std::string read_sys(const Json& json, Config& out);
std::string read_cluster(const Json& json, node::NodeOptions& out, certs::PeerTlsConfig& tls);
std::string read_campus(const Json& json, node::CampusOptions& out, certs::PeerTlsConfig& tls);

// Effect: settles whether this node is a founder, and which, or joins. Returns the fault, or an
// empty string.
std::string find_self(node::NodeOptions& own);

}  // namespace causeway::root
