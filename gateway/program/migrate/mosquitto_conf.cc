#include "gateway/program/migrate/mosquitto_conf.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "core/base/digits.h"

namespace causeway::migrate {
namespace {

constexpr std::string_view kListenerOptions =
    "port bind_address bind_interface socket_domain protocol http_dir max_connections max_qos "
    "maximum_qos max_topic_alias max_topic_alias_broker mount_point use_username_as_clientid "
    "cafile capath certfile keyfile crlfile ciphers ciphers_tls1.3 dhparamfile tls_version "
    "tls_engine tls_engine_kpass_sha1 tls_keyform require_certificate use_identity_as_username "
    "use_subject_as_username psk_hint listener_allow_anonymous enable_proxy_protocol plugin_use";
// They belong to a listener only under per_listener_settings.
constexpr std::string_view kSecurityOptions =
    "password_file acl_file psk_file allow_anonymous plugin auth_plugin dynamic_security";
constexpr std::string_view kBridgeOptions =
    "connection address addresses topic cleansession clientid username password idle_timeout "
    "keepalive_interval notifications notifications_local_only notification_topic "
    "restart_timeout round_robin start_type threshold try_private remote_clientid "
    "remote_username remote_password local_clientid local_username local_password "
    "local_cleansession";

// mosquitto ignores case, but puts a capital before the same small letter.
bool is_included_before(const std::string& a, const std::string& b) {
    return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) {
        const auto upper = [](char c) {
            return absl::ascii_toupper(static_cast<unsigned char>(c));
        };
        return std::pair(upper(x), x) < std::pair(upper(y), y);
    });
}

std::vector<std::string> included_files(Draft& draft, const MosquittoConf& conf,
                                        const Setting& setting) {
    const std::string folder = conf.locate(draft, setting);
    auto names = draft.machine.list(folder);
    if (!names) {
        draft.error(setting.place, names.error().message);
        return {};
    }
    std::erase_if(*names, [](const std::string& name) {
        return !name.ends_with(".conf") || name == ".conf";
    });
    std::sort(names->begin(), names->end(), is_included_before);
    for (std::string& name : *names) {
        name.insert(0, folder.ends_with('/') ? folder : folder + "/");
    }
    return std::move(*names);
}

// Version 2.1 has the two files as plugins, too. False: the setting only loads one of those.
bool rename_file_plugin(Setting& setting) {
    if (is_among(setting.name, "plugin_opt_password_file plugin_opt_acl_file")) {
        setting.name.erase(0, std::string_view("plugin_opt_").size());
    }
    return setting.name != "plugin" || !(setting.value.ends_with("mosquitto_password_file.so") ||
                                         setting.value.ends_with("mosquitto_acl_file.so"));
}

// True: the setting names the file of the dynamic security plugin, and has taken the place of the
// line that loads it. An option belongs to the last plugin before it.
bool join_dynamic_security(Scope& scope, const Setting& setting) {
    if (!is_among(setting.name, "plugin_opt_config_file auth_opt_config_file")) {
        return false;
    }
    const auto plugin =
        std::find_if(scope.settings.rbegin(), scope.settings.rend(), [](const Setting& one) {
            return is_among(one.name, "plugin auth_plugin global_plugin dynamic_security");
        });
    if (plugin == scope.settings.rend() || plugin->name == "dynamic_security" ||
        plugin->value.find("dynamic_security") == std::string::npos) {
        return false;
    }
    *plugin = {setting.place, "dynamic_security", setting.value};
    return true;
}

// A bridge's options belong to the last "connection" of their file.
void add_bridge_setting(Draft& draft, MosquittoConf& conf, Setting setting) {
    if (setting.name == "connection") {
        conf.bridges.emplace_back();
    } else if (conf.bridges.empty() ||
               conf.bridges.back().settings.front().place.file != setting.place.file) {
        draft.not_carried(setting.place, setting.name +
                                             " stands before any \"connection\" of its file. Move "
                                             "it below the one that it is meant for.");
        return;
    }
    conf.bridges.back().settings.push_back(std::move(setting));
}

// `listener`: the index of the one to which the setting's file has come.
void add_to_its_scope(Draft& draft, MosquittoConf& conf, std::size_t listener, Setting setting) {
    if (join_dynamic_security(conf.per_listener ? conf.listeners[listener] : conf.global,
                              setting)) {
        return;
    }
    if (is_among(setting.name, kBridgeOptions) || setting.name.starts_with("bridge_")) {
        add_bridge_setting(draft, conf, std::move(setting));
    } else if (is_among(setting.name, kListenerOptions) ||
               (conf.per_listener && is_among(setting.name, kSecurityOptions))) {
        const bool of_default = is_among(setting.name, "port bind_address");
        conf.listeners[of_default ? 0 : listener].settings.push_back(std::move(setting));
    } else {
        conf.global.settings.push_back(std::move(setting));
    }
}

// Includes nest only once.
// NOLINTNEXTLINE(misc-no-recursion)
void read_conf_file(Draft& draft, MosquittoConf& conf, const std::string& path,
                    const Place& named_at) {
    std::size_t listener = 0;  // Each file begins with the default listener.
    for (const Line& line : draft.lines_of(path, named_at)) {
        auto [name, value] = split_word(line.text);
        Setting setting{line.place, std::move(name), std::move(value)};
        if (!rename_file_plugin(setting)) {
            continue;
        }
        if (setting.name == "include_dir" && named_at.line != 0) {
            draft.not_needed(line.place, "mosquitto ignores include_dir in an included file.");
        } else if (setting.name == "include_dir") {
            for (const std::string& file : included_files(draft, conf, setting)) {
                read_conf_file(draft, conf, file, line.place);
            }
        } else if (setting.name == "per_listener_settings") {
            conf.per_listener = setting.flag(draft);
            if (conf.per_listener && conf.global.has(kSecurityOptions)) {
                draft.error(line.place,
                            "per_listener_settings comes after settings that it decides on, which "
                            "mosquitto refuses too. Move it to the top.");
            }
        } else if (setting.name == "listener") {
            listener = conf.listeners.size();
            conf.listeners.emplace_back().settings.push_back(std::move(setting));
        } else {
            add_to_its_scope(draft, conf, listener, std::move(setting));
        }
    }
}

}  // namespace

std::pair<std::string, std::string> split_word(const std::string& text) {
    const std::size_t end = text.find_first_of(" \t");
    const std::size_t rest = text.find_first_not_of(" \t", end);
    return {text.substr(0, end), rest == std::string::npos ? "" : text.substr(rest)};
}

std::string Setting::first_word() const { return split_word(value).first; }

bool Setting::flag(Draft& draft) const {
    if (!is_among(first_word(), "true false 1 0")) {
        draft.error(place, name + " is neither true nor false. Write one of the two.");
    }
    return is_among(first_word(), "true 1");
}

std::uint64_t Setting::number(Draft& draft) const {
    std::int64_t read = 0;
    if (!absl::SimpleAtoi(first_word(), &read)) {
        draft.error(place, name + " is not followed by a whole number. Write one, without a unit.");
    }
    return static_cast<std::uint64_t>(std::max<std::int64_t>(read, 0));
}

std::optional<Setting> Scope::take(Draft& draft, std::string_view names) {
    std::optional<Setting> last;
    std::vector<Setting> others;
    for (Setting& setting : settings) {
        if (!is_among(setting.name, names)) {
            others.push_back(std::move(setting));
            continue;
        }
        if (last && last->value != setting.value) {
            draft.warn(last->place, "A later " + setting.name +
                                        " takes the place of this line. Delete the one that is "
                                        "not meant.");
        }
        last = std::move(setting);
    }
    settings = std::move(others);
    return last;
}

bool Scope::take_flag(Draft& draft, std::string_view names, bool otherwise) {
    const auto setting = take(draft, names);
    return setting ? setting->flag(draft) : otherwise;
}

bool Scope::has(std::string_view names) const {
    return std::any_of(settings.begin(), settings.end(),
                       [names](const Setting& setting) { return is_among(setting.name, names); });
}

std::string MosquittoConf::locate(Draft& draft, const Setting& setting) const {
    const std::string& written = setting.value;
    const std::string folder = path.substr(0, path.rfind('/') + 1);
    if (written.empty()) {
        draft.error(setting.place, setting.name + " names nothing. Write a path behind it.");
        return written;
    }
    if (!written.starts_with('/') && draft.machine.exists(folder + written)) {
        return folder + written;
    }
    if (draft.machine.exists(written)) {
        return written;
    }
    for (std::size_t slash = written.find_first_of("/\\"); slash < written.size() - 1;
         slash = written.find_first_of("/\\", slash + 1)) {
        std::string near = folder + written.substr(slash + 1);
        std::replace(near.begin(), near.end(), '\\', '/');
        if (draft.machine.exists(near)) {
            draft.warn(setting.place, in_quotes(written) + " is not on this machine, so " +
                                          in_quotes(near) +
                                          " was read. Write another path if that is not the one.");
            return near;
        }
    }
    return written;
}

std::string MosquittoConf::copy_of(Draft& draft, const Setting& setting) const {
    std::string file = locate(draft, setting);
    const auto bytes = draft.machine.read(file);
    if (!bytes) {
        draft.not_carried(setting.place,
                          bytes.error().message + " The configuration names the path as it is.");
        return file;
    }
    std::string copy = draft.add_file(file.substr(file.rfind('/') + 1), *bytes);
    if (is_among(setting.name, "certfile crlfile bridge_certfile")) {
        draft.warn(setting.place, "The hub uses a copy, " + copy +
                                      ". Let whatever renews the file write there, too.");
    }
    return copy;
}

std::string MosquittoConf::joined_authorities(Draft& draft, const std::optional<Setting>& file,
                                              const Setting& folder,
                                              const std::string& name) const {
    const std::string found = locate(draft, folder);
    auto entries = draft.machine.list(found);
    if (!entries) {
        draft.error(folder.place, entries.error().message);
        return "";
    }
    std::set<std::string> texts;
    for (const std::string& entry : *entries) {
        // OpenSSL trusts only what `openssl rehash` has linked, as 1a2b3c4d.0.
        if (entry.size() == 10 && entry[8] == '.' && from_hex(entry.substr(0, 8))) {
            texts.insert(draft.machine.read(absl::StrCat(found, "/", entry)).value_or(""));
        }
    }
    std::string joined;
    if (file) {
        for (const Line& line : draft.lines_of(locate(draft, *file), file->place)) {
            joined += line.text + "\n";
        }
    }
    for (const std::string& text : texts) {
        joined += text + "\n";
    }
    return draft.add_file(name, joined);
}

MosquittoConf read_mosquitto_conf(Draft& draft, const std::string& path) {
    MosquittoConf conf;
    conf.path = path;
    read_conf_file(draft, conf, path, {path});
    return conf;
}

}  // namespace causeway::migrate
