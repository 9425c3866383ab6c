// The limits of mosquitto.conf, and the options for which the hub has no key.
#include <algorithm>
#include <array>

#include <absl/strings/str_cat.h>

#include "gateway/program/migrate/mosquitto_conf.h"

namespace causeway::migrate {
namespace {

constexpr std::uint64_t kHubPacketBytesMax = 4U << 20U;

// To mosquitto 0 means no limit, for which the hub gets `most`.
struct Limit {
    std::string_view option;
    const char* key;
    std::uint64_t least;
    std::uint64_t most;
    const char* difference = nullptr;
};

constexpr const char* kInboxDifference =
    "A full inbox of the hub drops its oldest messages, not the new ones, and those in flight "
    "count. Inboxes are on the disk, so you can delete this limit from causeway.json.";

constexpr std::array<Limit, 8> kLimits{{
    {"message_size_limit", "packet_bytes_max", 256, kHubPacketBytesMax,
     "The hub limits the whole packet, not the payload, and closes a client that exceeds it. Raise "
     "limits.packet_bytes_max by what topics and properties take."},
    {"max_packet_size", "packet_bytes_max", 256, kHubPacketBytesMax},
    {"max_inflight_messages", "inflight_max", 1, 65'535},
    {"max_queued_messages", "inbox_messages_max", 1, 1'000'000'000, kInboxDifference},
    {"max_queued_bytes", "inbox_bytes_max", 1024, std::uint64_t{1} << 40U, kInboxDifference},
    {"max_keepalive", "keep_alive_max_s", 1, 65'535,
     "The hub shortens the keep alive of 5.0 clients, but lets 3.1.1 clients in with theirs. "
     "Change "
     "it on those devices if that matters."},
    {"global_max_connections", "connections_max", 1, 100'000'000},
    {"global_max_clients", "sessions_max", 1, 1'000'000'000},
}};

void carry_limit(Draft& draft, const Limit& limit, const Setting& setting) {
    const std::uint64_t wanted = setting.number(draft);
    if (wanted == 0 && limit.option == "max_keepalive") {
        return;
    }
    const std::uint64_t given =
        wanted == 0 ? limit.most : std::clamp(wanted, limit.least, limit.most);
    Json& limits = draft.config["limits"];
    limits[limit.key] = std::min(given, limits.value(limit.key, given));
    if (wanted != 0 && given != wanted) {
        draft.not_carried(
            setting.place,
            absl::StrCat("limits.", limit.key, " takes ", limit.least, " to ", limit.most,
                         ", so it is ", given, ". Check that your clients can live with that."));
    } else if (wanted != 0 && limit.difference != nullptr) {
        draft.warn(setting.place, limit.difference);
    }
}

std::uint64_t expiration_s(Draft& draft, Setting setting) {
    constexpr std::string_view kUnits = "shdwmy";
    constexpr std::array<std::uint64_t, 6> kSeconds = {1,       3600,      86'400,
                                                       604'800, 2'592'000, 31'536'000};
    setting.value = setting.first_word();
    const std::size_t unit =
        setting.value.empty() ? std::string_view::npos : kUnits.find(setting.value.back());
    if (unit == std::string_view::npos) {
        draft.error(setting.place,
                    "The time has no unit. Write it as in 14d, with h, d, w, m or y.");
        return 0;
    }
    setting.value.pop_back();
    const std::uint64_t count = std::min<std::uint64_t>(setting.number(draft), UINT32_MAX);
    return std::min<std::uint64_t>(count * kSeconds[unit], UINT32_MAX);
}

// The hub has these two once for all listeners.
void carry_limits_of_listeners(Draft& draft, MosquittoConf& conf) {
    Json& limits = draft.config["limits"];
    for (Scope& listener : conf.listeners) {
        if (const auto aliases = listener.take(draft, "max_topic_alias")) {
            const auto wanted = std::min<std::uint64_t>(aliases->number(draft), UINT16_MAX);
            limits["topic_aliases_max"] =
                std::max(wanted, limits.value("topic_aliases_max", wanted));
        }
        const auto connections = listener.take(draft, "max_connections");
        if (connections && connections->number(draft) != 0) {
            draft.not_carried(connections->place,
                              "The hub limits the connections of a node or of a product, not of a "
                              "listener. Set limits.connections_max in one of the two.");
        }
    }
}

struct Untaken {
    std::string_view options;
    std::string_view same_values;  // with which mosquitto does what the hub does
    bool matters;                  // to clients
    const char* text;
};

constexpr const char* kBridgeText =
    "A bridge of the hub has no such setting. Do without it; docs/rules/sinks.md says what it has.";
constexpr const char* kPluginText =
    "The hub loads no plugins, so it lacks the users and rules of this one. Import them as "
    "devices, "
    "or let the scheme \"http\" ask your service.";

constexpr Untaken kUntaken[] = {
    {"persistence retained_persistence persistence_file persistence_location autosave_interval "
     "autosave_on_changes",
     "", false,
     "The hub always keeps sessions and retained messages, in node.data_dir. Bring the retained "
     "ones with `causeway migrate retained`."},
    {"log_dest log_facility log_timestamp log_timestamp_format log_type connection_messages "
     "websockets_log_level",
     "", false, "The hub logs to its standard output, as much as log_level says."},
    {"pid_file user", "", false, "Leave this to what starts the hub, such as systemd."},
    {"set_tcp_nodelay memory_limit packet_buffer_size websockets_headers_size retry_interval "
     "retain_expiry_interval store_clean_interval dhparamfile max_topic_alias_broker",
     "", false, "The hub chooses this by itself."},
    {"auto_id_prefix listener_auto_id_prefix", "", true,
     "The hub chooses the ids that it assigns. Give a client an id if others depend on its form."},
    {"allow_zero_length_clientid", "true 1", true,
     "The hub always assigns an id to a client without one. Give those clients ids."},
    {"retain_available", "true 1", true,
     "The hub always has retained messages. Deny them by a permission with \"retain\": true."},
    {"max_qos maximum_qos", "2", true,
     "The hub always offers QoS 2. Limit it with \"qos\" in the permissions."},
    {"queue_qos0_messages", "false 0", true,
     "The hub keeps no QoS 0 messages for clients that are away. Publish them at QoS 1."},
    {"upgrade_outgoing_qos", "false 0", true,
     "The hub never raises a message's QoS. Publish at the QoS that subscribers need."},
    {"allow_duplicate_messages", "false 0", true,
     "A client whose subscriptions overlap gets one copy. Let it pass that to each of its "
     "handlers."},
    {"check_retain_source", "false 0", true,
     "A retained message stays when its publisher loses the right to the topic. Clear it then, "
     "with `causeway topic retained --clear`."},
    {"use_username_as_clientid", "false 0", true,
     "The hub keeps the client id that a client sends, but no user can take another's session. "
     "Give devices that send the same id different ones, and write ${username} for ${clientid}."},
    {"clientid_prefixes", "", true,
     "The hub does not admit clients by their ids, so any id gets in. Give the clients passwords."},
    {"accept_protocol_versions", "", true,
     "The hub takes MQTT 3.1, 3.1.1 and 5.0 on every listener. Keep clients out by their logins."},
    {"tls_keyform", "pem", true, "The hub reads its key from a PEM file. Give it one."},
    {"tls_engine tls_engine_kpass_sha1", "", true,
     "The hub reads its key from a PEM file. Give it one."},
    {"disable_client_cert_date_checks", "false 0", true,
     "The hub refuses certificates that have expired. Renew them."},
    {"http_dir websockets_origin", "", true,
     "A listener of the hub serves no files and checks no origin. Put a web server in front of "
     "it."},
    {"enable_control_api proxy_protocol_v2_require_tls", "false 0", true,
     "The hub has no such setting. Do without it; docs/reference/api.md says how a hub is "
     "steered."},
    {"local_clientid local_username local_password", "", false,
     "A bridge is a part of the hub, and does not log in there."},
    {"restart_timeout round_robin idle_timeout threshold notifications_local_only "
     "bridge_attempt_unsubscribe bridge_reload_type bridge_receive_maximum bridge_max_topic_alias "
     "bridge_tcp_keepalive bridge_tcp_user_timeout",
     "", false, "A bridge of the hub chooses this by itself."},
    {"start_type", "automatic", true,
     "A bridge of the hub always connects again. Stop it with `causeway sink pause`."},
    {"notification_topic", "", true,
     "The hub does not publish a bridge's state. Watch `causeway sink show` or the metrics."},
    {"bridge_insecure", "false 0", true,
     "The bridge checks the name in the other broker's certificate. Write that name as its "
     "\"server_name\"."},
    {"bridge_outgoing_retain", "true 1", true,
     "The bridge keeps RETAIN, unless a broker of MQTT 5.0 says that it has none. Use that "
     "version."},
    {"bridge_tls_version", "tlsv1.2", true,
     "The bridge takes TLS 1.2 and 1.3, whichever the other broker prefers. Choose it there."},
    {"local_cleansession bridge_require_ocsp bridge_max_packet_size", "false 0", true, kBridgeText},
};

void note_untaken(Draft& draft, const Setting& setting) {
    const std::string& name = setting.name;
    const auto* known = std::ranges::find_if(
        kUntaken, [&](const Untaken& one) { return is_among(name, one.options); });
    if (known == std::end(kUntaken)) {
        if (name.starts_with("bridge_")) {
            draft.not_carried(setting.place, name + ": " + kBridgeText);
        } else if (name.find("plugin") != std::string::npos || name.starts_with("auth_opt_")) {
            draft.not_carried(setting.place, name + ": " + kPluginText);
        } else {
            // The line is not shown, since it may be one of a password file.
            draft.not_carried(
                setting.place,
                "This is no option of mosquitto 2.0 or 2.1 that is known here. Fix "
                "its spelling, or look for its like in docs/reference/configuration.md.");
        }
    } else if (!known->matters) {
        draft.not_needed(setting.place, name + ": " + known->text);
    } else if (setting.value.empty() || !is_among(setting.first_word(), known->same_values)) {
        draft.not_carried(setting.place, name + ": " + known->text);
    }
}

}  // namespace

void carry_limits(Draft& draft, MosquittoConf& conf) {
    // Where mosquitto has no limit or a higher one, the hub's default could refuse a client.
    draft.config["limits"] = {{"packet_bytes_max", kHubPacketBytesMax},
                              {"topic_levels_max", 201},
                              {"subscriptions_per_session_max", 1'000'000},
                              {"session_expiry_max_s", UINT32_MAX}};
    for (const Limit& limit : kLimits) {
        if (const auto setting = conf.global.take(draft, limit.option)) {
            carry_limit(draft, limit, *setting);
        }
    }
    if (const auto setting = conf.global.take(draft, "persistent_client_expiration")) {
        draft.config["limits"]["session_expiry_max_s"] = expiration_s(draft, *setting);
    }
    if (const auto setting = conf.global.take(draft, "sys_interval")) {
        const auto interval_s = std::min<std::uint64_t>(setting->number(draft), 86'400);
        draft.config["sys"] = {{"interval_s", interval_s}};
        if (interval_s != 0) {
            draft.warn(setting->place,
                       "The hub's counters are below $SYS/nodes/, not $SYS/broker/. Change what "
                       "reads them, or let it read /metrics.");
        }
    }
    carry_limits_of_listeners(draft, conf);
}

void note_the_rest(Draft& draft, const Scope& scope) {
    for (const Setting& setting : scope.settings) {
        note_untaken(draft, setting);
    }
}

}  // namespace causeway::migrate
