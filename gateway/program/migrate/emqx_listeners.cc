// EMQX's listeners. It has one called "default" of each type but quic, unless a file disables or
// deletes it.
#include <algorithm>
#include <cmath>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "gateway/program/migrate/emqx_settings.h"

namespace causeway::migrate {
namespace {

struct EmqxListenerType {
    const char* name;
    const char* in_hub;
    std::uint16_t port;
    bool has_tls;
};

constexpr EmqxListenerType kEmqxListenerTypes[] = {{"tcp", "tcp", 1883, false},
                                                   {"ws", "ws", 8083, false},
                                                   {"ssl", "tls", 8883, true},
                                                   {"wss", "wss", 8084, true}};

// EMQX has it for each listener, and the hub once for all.
struct ListenerLimit {
    const char* name;
    const char* key;
    double most;
    bool adds_up;  // false: it is a limit of each client
};

constexpr ListenerLimit kListenerLimits[] = {
    {"max_connections", "connections_max", 100'000'000, true},
    {"max_conn_rate", "accept_rate_max", 1'000'000, true},
    {"messages_rate", "publish_rate_max", 1'000'000, false},
    {"bytes_rate", "publish_bytes_rate_max", 1 << 30, false}};

// Clients notice none of these, or none with this value.
bool is_tuning_of_listener(const std::string& path, const std::string& value) {
    return path.starts_with("tcp_options.") || path.starts_with("websocket.deflate_opts.") ||
           path.starts_with("ssl_options.ocsp.refresh_") ||
           is_among(path,
                    "acceptors proxy_protocol_timeout websocket.mqtt_path websocket.mqtt_piggyback "
                    "websocket.idle_timeout websocket.supported_subprotocols "
                    "websocket.allow_origin_absence websocket.check_origins "
                    "websocket.validate_utf8 websocket.compress ssl_options.depth "
                    "ssl_options.reuse_sessions ssl_options.secure_renegotiate "
                    "ssl_options.client_renegotiation ssl_options.honor_cipher_order "
                    "ssl_options.handshake_timeout ssl_options.hibernate_after "
                    "ssl_options.log_level ssl_options.gc_after_handshake") ||
           is_among(path + "=" + value,
                    "zone=default enable_authn=true enable_authn=quick_deny_anonymous "
                    "websocket.max_frame_size=infinity websocket.check_origin_enable=false "
                    "websocket.fail_if_no_subprotocol=true "
                    "websocket.proxy_address_header=x-forwarded-for "
                    "websocket.proxy_port_header=x-forwarded-port "
                    "ssl_options.ocsp.enable_ocsp_stapling=false");
}

class EmqxListeners {
public:
    EmqxListeners(Draft& draft, EmqxValues& values, const ProductDraft& product,
                  const std::vector<std::string>& folders)
        : draft_(draft), values_(values), product_(product), folders_(folders) {}

    void run() && {
        for (const EmqxListenerType& type : kEmqxListenerTypes) {
            const std::string all = absl::StrCat("listeners.", type.name);
            std::set<std::string> names = values_.keys_of(all);
            names.insert("default");
            for (const std::string& name : names) {
                const std::string path = absl::StrCat(all, ".", name);
                if (const auto whole = take_if_enabled(path)) {
                    carry_listener(type, path, *whole);
                }
            }
            values_.take(all);
            values_.take_below(all);
        }
        for (const std::string& type : values_.keys_of("listeners")) {
            for (const std::string& name : values_.keys_of("listeners." + type)) {
                const std::string path = absl::StrCat("listeners.", type, ".", name);
                if (const auto whole = take_if_enabled(path)) {
                    note_lack(draft_, *whole,
                              path + " is left out. Let its clients use TCP, TLS or WebSocket.");
                }
            }
        }
        if (wanted_.empty()) {
            draft_.not_carried(product_.place,
                               "No listener is left. Add one to both configurations.");
        }
        for (const ListenerLimit& limit : kListenerLimits) {
            carry_limit(limit);
        }
    }

private:
    struct Wanted {
        std::string path;
        EmqxValue value;
    };

    // A file deletes a listener by the word marked_for_deletion.
    std::optional<EmqxValue> take_if_enabled(const std::string& path) {
        const EmqxValue whole = values_.take(path);
        const std::string old_word = values_.take(path + ".enabled", "true").text;
        const bool is_enabled = values_.take(path + ".enable", old_word).text != "false";
        return is_enabled && whole.text.empty() ? std::optional(whole) : std::nullopt;
    }

    // Returns the name of a copy, or nothing if the file is not found. EMQX may have the PEM text
    // in the place of a path.
    std::string copy_of(const EmqxValue& value, const std::string& usual_name) {
        const std::string& written = value.text;
        if (written.find("-----BEGIN") != std::string::npos) {
            return draft_.add_file(usual_name, written);
        }
        std::vector<std::string> paths{written};
        for (std::size_t at = 0; at < written.size();
             at = std::min(written.find('/', at), written.size()) + 1) {
            for (const std::string& folder : folders_) {
                paths.push_back(folder + written.substr(at));
            }
        }
        for (const std::string& path : paths) {
            if (const auto bytes = draft_.machine.read(path)) {
                std::string copy = draft_.add_file(path.substr(path.rfind('/') + 1), *bytes);
                draft_.warn(value.place,
                            absl::StrCat("The hub uses ", copy, ", a copy of ", in_quotes(path),
                                         ". Let whatever renews the file write there, too. Replace "
                                         "it if it came with EMQX, whose sample keys are public."));
                return copy;
            }
        }
        return "";
    }

    // Returns why the listener is left out, or nothing.
    std::string carry_tls(const std::string& path, Json& listener) {
        const auto take = [&](const char* name, std::string_view by_default = "") {
            return values_.take(absl::StrCat(path, ".ssl_options.", name), by_default);
        };
        if (take("enable_crl_check").text == "true" || take("password").is_written ||
            take("verify_peer_ext_key_usage").is_written) {
            return "Its key has a password, or it checks more of a certificate than its CA.";
        }
        const bool verifies = take("verify").text == "verify_peer";
        const bool requires_one = take("fail_if_no_peer_cert").text == "true";
        if (verifies) {
            listener["verify"] = requires_one ? "required" : "optional";
        }
        constexpr const char* kFiles[3][3] = {{"keyfile", "key.pem", "private_key"},
                                              {"certfile", "cert.pem", "certificate"},
                                              {"cacertfile", "cacert.pem", "client_ca"}};
        for (const auto* names : kFiles) {
            const EmqxValue file = take(names[0], absl::StrCat("${EMQX_ETC_DIR}/certs/", names[1]));
            if (!verifies && std::string_view(names[2]) == "client_ca") {
                continue;
            }
            const std::string copy = copy_of(file, names[1]);
            if (copy.empty()) {
                return absl::StrCat("Its ", names[0], " ", in_quotes(file.text),
                                    " cannot be read, here or beside the inputs.");
            }
            listener[names[2]] = copy;
        }
        const std::string versions = take("versions", "tlsv1.2").text;
        if (versions == "tlsv1.3") {
            listener["tls_min"] = "1.3";
        } else if (is_among("tlsv1.1", versions) || is_among("tlsv1", versions)) {
            draft_.not_carried(product_.place, path +
                                                   ": The hub has only TLS 1.2 and 1.3. Put a "
                                                   "proxy in front of it for older clients.");
        }
        return "";
    }

    void carry_listener(const EmqxListenerType& type, const std::string& path,
                        const EmqxValue& whole) {
        const std::string bind = values_.take(path + ".bind", std::to_string(type.port)).text;
        const std::size_t colon = bind.rfind(':');
        std::uint32_t port = 0;
        Json listener{
            {"type", type.in_hub}, {"auth", Json::array({"password"})}, {"product", product_.name}};
        std::string obstacle = type.has_tls ? carry_tls(path, listener) : "";
        if (values_.take(path + ".mountpoint").is_written) {
            obstacle = "It has a mountpoint, without which its clients share the topics of all.";
        }
        if (values_.take(path + ".access_rules").text.find("deny") != std::string::npos) {
            obstacle = "Its access_rules deny some addresses, which needs a firewall here.";
        }
        if (!obstacle.empty()) {
            note_lack(draft_, whole,
                      absl::StrCat(path, " on ", bind,
                                   whole.is_written ? "" : ", which EMQX has by default,",
                                   " is left out. ", obstacle,
                                   " If clients use it, add it as docs/start/moving-in.md shows."));
            return;
        }
        if (!absl::SimpleAtoi(bind.substr(colon + 1), &port) || port > UINT16_MAX) {
            draft_.error(whole.place, path + ".bind has no port. Write it as 0.0.0.0:1883.");
        }
        if (values_.take(path + ".proxy_protocol").text == "true") {
            listener["proxy_protocol"] = true;
        }
        draft_.add_listener(whole.place, std::move(listener),
                            colon == std::string::npos ? "0.0.0.0" : bind.substr(0, colon),
                            static_cast<std::uint16_t>(port));
        for (const ListenerLimit& limit : kListenerLimits) {
            const std::string name = absl::StrCat(path, ".", limit.name);
            wanted_[limit.name].push_back({name, values_.take(name, "infinity")});
        }
        std::string others;
        for (const auto& [name, value] : values_.take_below(path)) {
            others += is_tuning_of_listener(name, value.text) ? "" : " " + name;
        }
        if (!others.empty()) {
            draft_.not_carried(whole.place,
                               path + " also sets" + others +
                                   ". Look for their like in docs/reference/configuration.md.");
        }
    }

    // No client is to meet a limit that it did not have, so one listener without it lifts it.
    void carry_limit(const ListenerLimit& limit) {
        double all = 0;
        std::vector<std::pair<const Wanted*, double>> limited;
        for (const Wanted& one : wanted_[limit.name]) {
            const double amount = amount_of_limit(draft_, one.path, one.value).value_or(HUGE_VAL);
            all = limit.adds_up ? all + amount : std::max(all, amount);
            if (std::isfinite(amount)) {
                limited.emplace_back(&one, amount);
            }
        }
        const double given = std::clamp(std::ceil(all), 1.0, limit.most);
        for (const auto& [one, amount] : limited) {
            const std::string cause = absl::StrCat(one->path, " is ", one->value.text,
                                                   ". The hub has one limit for all listeners");
            if (!std::isfinite(all)) {
                draft_.not_carried(
                    one->value.place,
                    absl::StrCat(cause, ", and another listener has none. Set limits.", limit.key,
                                 " if it may hold for all."));
                continue;
            }
            draft_.config["limits"][limit.key] = static_cast<std::uint64_t>(given);
            if (given != amount) {
                draft_.warn(one->value.place, absl::StrCat(cause, ", so limits.", limit.key, " is ",
                                                           static_cast<std::uint64_t>(given),
                                                           ". Lower it if that is too much."));
            }
        }
    }

    Draft& draft_;
    EmqxValues& values_;
    const ProductDraft& product_;
    const std::vector<std::string>& folders_;
    std::map<std::string, std::vector<Wanted>> wanted_;  // by limit, of each listener that is made
};

}  // namespace

void carry_emqx_listeners(Draft& draft, EmqxValues& values, const ProductDraft& product,
                          const std::vector<std::string>& folders) {
    EmqxListeners(draft, values, product, folders).run();
}

}  // namespace causeway::migrate
