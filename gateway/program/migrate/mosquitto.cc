// mosquitto's listeners and who may use them. Listeners that share their files share a product.
// Where something cannot be carried over, the result lets in fewer clients rather than more.
#include <algorithm>
#include <deque>
#include <utility>

#include "core/base/digits.h"
#include "gateway/program/migrate/mosquitto_conf.h"
#include "gateway/program/migrate/mosquitto_dynsec.h"
#include "gateway/program/migrate/mosquitto_files.h"

namespace causeway::migrate {
namespace {

constexpr std::uint16_t kMqttPort = 1883;

// The settings that say who gets in, of all listeners or under per_listener_settings of one.
struct Realm {
    std::optional<Setting> password_file, acl_file, psk_file, dynsec_file;
    bool has_plugin = false;                           // whose users and rules are not known
    bool minds_passwords = false, minds_keys = false;  // some listener of it would read the file
    std::map<std::string, User> passwords, keys;
    Acl acl;
    std::optional<DynamicSecurity> dynsec;

    // What its listeners make of them.
    ProductDraft* product = nullptr;
    bool takes_keys = false;
    bool takes_unproven_names = false;
    bool takes_anonymous_clients = false;

    // A plugin may have had the rules, so with one nothing is allowed by default.
    [[nodiscard]] bool allows_everything() const {
        return !acl_file && !has_plugin && !dynsec_file;
    }
};

std::string value_of(const std::optional<Setting>& setting) {
    return setting ? setting->value : "";
}

class MosquittoMigration {
public:
    MosquittoMigration(const Machine& machine, const std::string& path)
        : draft_(machine), conf_(read_mosquitto_conf(draft_, path)) {}

    Migration run() && {
        carry_limits(draft_, conf_);
        if (const auto window = conf_.global.take(draft_, "max_inflight_bytes")) {
            inflight_bytes_max_ = std::min<std::uint64_t>(window->number(draft_), 1U << 30U);
        }
        // mosquitto acknowledges a forbidden publish of a 3.1.1 client, and drops it.
        draft_.config["auth"] = {{"on_denied", "ignore"}};
        Scope& first = conf_.listeners.front();
        local_only_ = conf_.listeners.size() == 1 && !first.has("port bind_address");
        has_global_plugin_ = conf_.global.has("plugin auth_plugin global_plugin plugin_load");
        Realm* shared = conf_.per_listener ? nullptr : &take_realm(conf_.global, true, true);
        const bool anonymous = conf_.global.take_flag(draft_, "allow_anonymous", local_only_);
        for (Scope& scope : conf_.listeners) {
            if (&scope == &first && !local_only_ && !opens_default_listener(scope)) {
                note_unused_default(scope);
                continue;
            }
            Realm& realm = shared != nullptr ? *shared
                                             : take_realm(scope, !names_by_identity(scope),
                                                          scope.has("psk_hint"));
            carry_listener(scope, realm, scope.take_flag(draft_, "allow_anonymous", anonymous));
            note_the_rest(draft_, scope);
        }
        note_the_rest(draft_, conf_.global);
        carry_bridges(draft_, conf_);
        for (Realm& realm : realms_) {
            carry_users(realm);
        }
        for (const Realm& realm : realms_) {
            note_what_is_unused(realm);
        }
        if (!has_listener_) {
            draft_.error({conf_.path}, "No listener can be carried over. Add one that can.");
        }
        return std::move(draft_).finish();
    }

private:
    struct Address {
        Place place;
        std::string host;
        std::uint16_t port = kMqttPort;
    };

    static bool opens_default_listener(const Scope& scope) {
        return scope.has(
            "port bind_address bind_interface socket_domain mount_point cafile capath certfile "
            "keyfile crlfile ciphers psk_hint password_file psk_file plugin auth_plugin "
            "dynamic_security");
    }

    void note_unused_default(const Scope& scope) {
        for (const Setting& setting : scope.settings) {
            draft_.not_carried(
                setting.place,
                setting.name +
                    " stands before the first listener of its file, so it holds for "
                    "none of them. Move it below the listener that it is meant for.");
        }
    }

    std::vector<Line> lines_named_by(const std::optional<Setting>& setting) {
        return setting ? draft_.lines_of(conf_.locate(draft_, *setting), setting->place)
                       : std::vector<Line>();
    }

    static bool names_by_identity(const Scope& scope) {
        return scope.has("psk_hint certfile keyfile") &&
               std::ranges::any_of(scope.settings, [](const Setting& setting) {
                   return is_among(setting.name,
                                   "use_identity_as_username use_subject_as_username") &&
                          is_among(setting.first_word(), "true 1");
               });
    }

    void read_dynsec_file(Realm& realm) {
        if (!realm.dynsec_file) {
            return;
        }
        const std::string path = conf_.locate(draft_, *realm.dynsec_file);
        auto bytes = draft_.machine.read(path);
        if (!bytes) {
            draft_.not_carried(realm.dynsec_file->place,
                               bytes.error().message + " Its users and rules are missing.");
            return;
        }
        realm.dynsec = read_dynamic_security(draft_, path, std::move(*bytes));
        if (realm.acl_file) {
            draft_.not_carried(realm.acl_file->place,
                               "The plugin leaves to this file what it does not decide. Here the "
                               "file holds only for the other users that are listed. Give the "
                               "plugin's clients and anonymous ones what they need as roles.");
        }
    }

    // Listeners share a realm unless they differ in a file that both of them read.
    Realm& take_realm(Scope& scope, bool minds_passwords, bool minds_keys) {
        const auto password_file = scope.take(draft_, "password_file");
        const auto acl_file = scope.take(draft_, "acl_file");
        const auto psk_file = scope.take(draft_, "psk_file");
        const auto dynsec_file = scope.take(draft_, "dynamic_security");
        const bool has_plugin = has_global_plugin_ || scope.has("plugin auth_plugin");
        const auto known = std::ranges::find_if(realms_, [&](const Realm& one) {
            return value_of(one.acl_file) == value_of(acl_file) && one.has_plugin == has_plugin &&
                   value_of(one.dynsec_file) == value_of(dynsec_file) &&
                   (!minds_passwords || !one.minds_passwords ||
                    value_of(one.password_file) == value_of(password_file)) &&
                   (!minds_keys || !one.minds_keys || value_of(one.psk_file) == value_of(psk_file));
        });
        const bool is_new = known == realms_.end();
        Realm& realm = is_new ? realms_.emplace_back() : *known;
        if (is_new) {
            realm.acl_file = acl_file;
            realm.has_plugin = has_plugin;
            realm.acl = read_acl(draft_, lines_named_by(acl_file));
            realm.dynsec_file = dynsec_file;
            read_dynsec_file(realm);
        }
        if (minds_passwords && !std::exchange(realm.minds_passwords, true)) {
            realm.password_file = password_file;
            realm.passwords = read_passwords(draft_, lines_named_by(password_file));
        } else if (!minds_passwords && password_file) {
            draft_.not_needed(password_file->place, "Its listener asks for no password.");
        }
        if (minds_keys && !std::exchange(realm.minds_keys, true)) {
            realm.psk_file = psk_file;
            realm.keys = read_pre_shared_keys(draft_, lines_named_by(psk_file));
        } else if (!minds_keys && psk_file) {
            draft_.not_needed(psk_file->place, "Its listener has no psk_hint.");
        }
        return realm;
    }

    Address take_address(Scope& scope) {
        Address address{{conf_.path}, local_only_ ? "127.0.0.1" : ""};
        if (const auto setting = scope.take(draft_, "listener port")) {
            const std::string host = split_word(split_word(setting->value).second).first;
            const std::uint64_t port = setting->number(draft_);
            if (port > UINT16_MAX) {
                draft_.error(setting->place, "There is no such port. Write one up to 65535.");
            }
            address = {setting->place, host.starts_with('#') ? "" : host,
                       static_cast<std::uint16_t>(port)};
        }
        if (const auto setting = scope.take(draft_, "bind_address")) {
            address.host = setting->first_word();
        }
        const auto domain = scope.take(draft_, "socket_domain");
        if (const auto interface = scope.take(draft_, "bind_interface")) {
            address.host = address.host.empty() ? "127.0.0.1" : address.host;
            if (interface->value != "lo") {
                draft_.not_carried(
                    interface->place,
                    "The hub binds to addresses, not interfaces. The listener is on " +
                        address.host + " until you write another into its \"bind\".");
            }
        } else if (domain && address.host.empty()) {
            address.host = domain->first_word() == "ipv4" ? "0.0.0.0" : "::";
            if (address.host == "::") {
                draft_.warn(domain->place,
                            "On [::] the hub takes IPv4 too. Bind to one address to prevent that.");
            }
        }
        return address;
    }

    // Empty: there is none.
    static std::string obstacle_of(const Scope& scope, const Realm& realm, const Address& address) {
        if (address.port == 0) {
            return "The hub has no Unix sockets. Let these clients use a listener on 127.0.0.1.";
        }
        for (const Setting& setting : scope.settings) {
            if (setting.name == "mount_point") {
                return "The hub has no mount_point, and without it these clients would share the "
                       "topics of all. Give them a hub of their own, or the whole topics.";
            }
            if (setting.name == "protocol" && !is_among(setting.first_word(), "mqtt websockets")) {
                return "A listener of the hub speaks MQTT, directly or over WebSocket. For HTTP, "
                       "see docs/reference/api.md.";
            }
            if (setting.name == "use_subject_as_username" && (realm.acl_file || realm.dynsec) &&
                is_among(setting.first_word(), "true 1")) {
                return "The hub names a client by its certificate's CN, not its whole subject. "
                       "Write the ACL file for use_identity_as_username, and migrate again.";
            }
        }
        return "";
    }

    void carry_listener(Scope& scope, Realm& realm, bool anonymous) {
        const Address address = take_address(scope);
        if (const std::string obstacle = obstacle_of(scope, realm, address); !obstacle.empty()) {
            draft_.not_carried(address.place, "The listener is left out. " + obstacle);
            for (const Setting& setting : std::exchange(scope.settings, {})) {
                draft_.not_carried(setting.place,
                                   setting.name + ": Its listener is left out. " + obstacle);
            }
            return;
        }
        const auto protocol = scope.take(draft_, "protocol");
        const bool websocket = protocol && protocol->first_word() == "websockets";
        const bool psk = scope.take(draft_, "psk_hint").has_value();
        const bool tls = psk || scope.has("certfile keyfile");
        const char* const types[2][2] = {{"tcp", "ws"}, {"tls", "wss"}};
        Json listener{{"type", types[tls ? 1 : 0][websocket ? 1 : 0]}};
        const bool by_identity = scope.take_flag(draft_, "use_identity_as_username", false);
        const bool by_subject = scope.take_flag(draft_, "use_subject_as_username", false);
        carry_tls(scope, tls, listener);
        realm.takes_keys |= psk;
        anonymous = scope.take_flag(draft_, "listener_allow_anonymous", anonymous);
        if (tls && (by_identity || by_subject)) {
            if (!psk && !listener.contains("verify")) {
                draft_.not_carried(
                    address.place,
                    "The listener is left out. It takes user names from certificates "
                    "that it does not ask for. Add \"require_certificate true\".");
                return;
            }
            name_product(realm, psk ? "psk" : "x509", address.place, listener);
        } else {
            if (psk) {
                listener["psk_file"] = draft_.add_file("psk.txt", psk_file_of(realm));
            }
            carry_logins(realm, anonymous, address.place, listener);
        }
        if (scope.take(draft_, "enable_proxy_protocol")) {
            listener["proxy_protocol"] = true;
        }
        if (inflight_bytes_max_ != 0) {
            listener["inflight_bytes_max"] = inflight_bytes_max_;
        }
        draft_.add_listener(address.place, std::move(listener), address.host, address.port);
        has_listener_ = true;
    }

    void carry_client_certificates(Scope& scope, const Setting& required, Json& listener) {
        const auto file = scope.take(draft_, "cafile");
        if (const auto folder = scope.take(draft_, "capath")) {
            listener["client_ca"] =
                conf_.joined_authorities(draft_, file, *folder, "client-cas.pem");
        } else if (file) {
            listener["client_ca"] = conf_.copy_of(draft_, *file);
        } else {
            draft_.error(required.place, "No CA is named for the clients. Add a cafile.");
        }
        listener["verify"] = "required";
        if (const auto list = scope.take(draft_, "crlfile")) {
            listener["crl"] = conf_.copy_of(draft_, *list);
        }
    }

    void carry_tls(Scope& scope, bool tls, Json& listener) {
        const auto certificate = scope.take(draft_, "certfile");
        const auto key = scope.take(draft_, "keyfile");
        const auto required = scope.take(draft_, "require_certificate");
        const bool verifies = required && required->flag(draft_);
        if (certificate && key) {
            listener["certificate"] = conf_.copy_of(draft_, *certificate);
            listener["private_key"] = conf_.copy_of(draft_, *key);
        } else if (const auto& half = certificate ? certificate : key) {
            draft_.error(half->place, "TLS needs both certfile and keyfile. Add the other.");
        }
        if (verifies && certificate) {
            carry_client_certificates(scope, *required, listener);
        } else if (verifies) {
            draft_.not_needed(required->place, "Without a certfile, mosquitto ignores it too.");
        }
        for (const char* name : {"cafile", "capath", "crlfile"}) {
            if (const auto unused = scope.take(draft_, name)) {
                draft_.not_needed(unused->place,
                                  "The listener asks for no client certificates. If clients need "
                                  "an intermediate CA from here, append it to the certificate.");
            }
        }
        carry_ciphers(scope, tls, listener);
    }

    void carry_ciphers(Scope& scope, bool tls, Json& listener) {
        for (const char* name : {"ciphers", "ciphers_tls1.3", "tls_version"}) {
            const auto setting = scope.take(draft_, name);
            if (!setting) {
                continue;
            }
            if (!tls) {
                draft_.not_needed(setting->place, "The listener has no TLS.");
            } else if (setting->name != "tls_version") {
                listener[setting->name == "ciphers" ? "ciphers" : "ciphersuites"] = setting->value;
            } else if (is_among(setting->value, "tlsv1.2 tlsv1.3")) {
                listener["tls_min"] = setting->value.substr(std::string_view("tlsv").size());
            } else {
                draft_.not_carried(setting->place,
                                   "The hub has only TLS 1.2 and 1.3. Put a proxy in front of it "
                                   "for older clients.");
            }
        }
    }

    // For a listener on which the key only opens TLS, and does not name the user.
    std::string psk_file_of(const Realm& realm) {
        std::string text;
        for (const auto& [identity, user] : realm.keys) {
            const bool plain = std::all_of(identity.begin(), identity.end(),
                                           [](char c) { return c > ' ' && c <= '~'; });
            if (plain && user.pre_shared_key.size() >= 16 && user.pre_shared_key.size() <= 256) {
                text += identity + ":" + to_hex(user.pre_shared_key) + "\n";
            } else {
                draft_.not_carried(user.place,
                                   "The hub takes keys of 16 to 256 bytes, for identities in ASCII "
                                   "without blanks. Give this client such a one.");
            }
        }
        return text;
    }

    void name_product(Realm& realm, const char* scheme, const Place& place, Json& listener) {
        if (realm.product == nullptr) {
            realm.product = &draft_.add_product();
            realm.product->place = realm.acl_file ? realm.acl_file->place : place;
        }
        realm.product->schemes.insert(scheme);
        listener["auth"] = Json::array({scheme});
        listener["product"] = realm.product->name;
    }

    void carry_logins(Realm& realm, bool anonymous, const Place& place, Json& listener) {
        const bool checks_names =
            realm.password_file || realm.has_plugin || realm.dynsec_file || !anonymous;
        if (checks_names) {
            name_product(realm, "password", place, listener);
        }
        if (!anonymous && realm.passwords.empty() &&
            (!realm.dynsec || realm.dynsec->users.empty())) {
            draft_.warn(place,
                        "This listener has no users and takes no anonymous clients, so nobody gets "
                        "in. Add users with `causeway device add`.");
        }
        if (!anonymous && listener.contains("psk_file")) {
            draft_.warn(place,
                        "A client with a key and no user name can connect, but may use no topic. "
                        "Give each client its user name.");
        }
        if (!anonymous) {
            return;
        }
        realm.takes_anonymous_clients = true;
        realm.takes_unproven_names |= !checks_names;
        listener["anonymous"] = true;
        if (!realm.allows_everything()) {
            listener["anonymous_permissions"] =
                to_json(realm.dynsec ? realm.dynsec->of_anonymous_clients
                                     : realm.acl.of_anonymous_clients(draft_, !checks_names));
            listener["filter_deliveries"] = true;
        }
    }

    void add_key_users(Realm& realm, ProductDraft& product) {
        for (auto& [name, user] : realm.keys) {
            if (user.pre_shared_key.size() < 10 || user.pre_shared_key.size() > 192) {
                draft_.not_carried(user.place, "The hub takes keys of 10 to 192 bytes. Give " +
                                                   in_quotes(name) + " such a one.");
                continue;
            }
            product.users.try_emplace(name, user).first->second.pre_shared_key =
                user.pre_shared_key;
        }
    }

    void note_what_is_unused(const Realm& realm) {
        const ProductDraft* product = realm.product;
        if (realm.password_file && (product == nullptr || !product->schemes.contains("password"))) {
            draft_.not_needed(realm.password_file->place, "No listener asks for a password.");
        }
        if (realm.psk_file && !realm.takes_keys) {
            draft_.not_needed(realm.psk_file->place, "No listener has a psk_hint.");
        }
        const auto anywhere = [&](const auto& holds) {  // that the ACL file is read
            return std::ranges::any_of(realms_, [&](const Realm& one) {
                return value_of(one.acl_file) == value_of(realm.acl_file) && holds(one);
            });
        };
        if (!realm.acl.anonymous.empty() &&
            !anywhere([](const Realm& one) { return one.takes_anonymous_clients; })) {
            draft_.not_needed(realm.acl.anonymous.front().place,
                              "The topics before the first user are for anonymous clients, and "
                              "none get in. Write \"pattern\" if they are meant for all users.");
        }
        for (const auto& [name, section] : realm.acl.users) {
            if (realm.takes_unproven_names) {
                draft_.not_carried(section.place,
                                   "Without a password_file anybody can call himself " +
                                       in_quotes(name) +
                                       ", and the hub treats such a client as anonymous. Give the "
                                       "user a password, and migrate again.");
            } else if (!anywhere([&user = name](const Realm& one) {
                           return one.product != nullptr && one.product->users.contains(user);
                       })) {
                draft_.warn(section.place, "The user " + in_quotes(name) +
                                               " has no login, so its topics are left out. Give "
                                               "it one and migrate again, or delete it.");
            }
        }
    }

    void carry_users(Realm& realm) {
        if (ProductDraft* product = realm.product) {
            if (product->schemes.contains("password")) {
                product->users = realm.passwords;
            }
            if (product->schemes.contains("psk")) {
                add_key_users(realm, *product);
            }
            for (const auto& [name, section] : realm.acl.users) {
                if (product->schemes.contains("x509") && !product->users.contains(name)) {
                    draft_.add_user(product->users, name, {.place = section.place});
                }
            }
            for (auto& [name, user] : product->users) {
                user.permissions = realm.acl.of_user(draft_, name);
            }
            product->permissions = realm.acl.of_product(draft_);
            if (realm.allows_everything()) {
                product->permissions = {allow_everything()};
                draft_.warn_of_dollar_topics(product->place);
            }
            if (realm.dynsec) {
                realm.dynsec->add_to(*product);
            }
            // Without an ACL file, the users of an unknown plugin are allowed nothing anyway.
            const bool lacks_plugin = realm.has_plugin || (realm.dynsec_file && !realm.dynsec);
            if ((lacks_plugin && (realm.acl_file || realm.dynsec)) ||
                (realm.dynsec && realm.dynsec->lacks_denials)) {
                draft_.denial_not_carried(
                    *product, product->place,
                    "A plugin may deny what these users are allowed. Add its denials to them.");
            }
        }
    }

    Draft draft_;
    MosquittoConf conf_;
    std::deque<Realm> realms_;
    std::uint64_t inflight_bytes_max_ = 0;
    bool local_only_ = false;  // No line opens a listener, so mosquitto has one on loopback.
    bool has_global_plugin_ = false;
    bool has_listener_ = false;
};

}  // namespace

Migration from_mosquitto(const Machine& machine, const std::string& path) {
    return MosquittoMigration(machine, path).run();
}

}  // namespace causeway::migrate
