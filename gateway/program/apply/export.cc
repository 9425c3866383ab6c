#include "gateway/program/apply/export.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include "core/base/concat.h"
#include "gateway/program/apply/rule_files.h"
#include "gateway/program/apply/settings.h"

namespace causeway::apply {
namespace {

// This noncharacter of Unicode stands for the % of a placeholder, while other texts are escaped.
constexpr const char* kMark = "\xEF\xB7\x90";

Json without_defaults(const Json& defaults, const Json& held) {
    Json settings = Json::object();
    for (const auto& [key, usual] : defaults.items()) {
        if (held.contains(key) && held[key] != usual) {
            settings[key] = held[key];
        }
    }
    return settings;
}

class Exporter {
public:
    explicit Exporter(const Hub& hub) : hub_(hub) {}

    Export run(const std::string& folder_name) {
        add_file(std::string(kFolderFile), Json{{"name", folder_name}}.dump(2) + "\n");
        for (const auto& [key, held] : hub_.objects) {
            if (const Json settings = settings_of(key, held); !settings.is_null()) {
                add_object(key, settings);
            }
        }
        Files rule_files = hub_.rules.files;
        std::ranges::sort(rule_files, {}, &rules::SourceFile::path);
        for (const rules::SourceFile& file : rule_files) {
            add_file(concat(kRulesFolder, file.path), without_secrets(file, done_.secrets));
        }
        return std::move(done_);
    }

private:
    // Returns null if the object gets no file of its own.
    Json settings_of(const Key& key, const Json& held) {
        switch (key.kind) {
            case Kind::kProduct:
                return product(key, held);
            case Kind::kQuota:
                return quota(key, held);
            case Kind::kQueue:
                return queue(key, held);
            case Kind::kStream:
                return stream(held);
            case Kind::kTopic:
                return topic(key, held);
            default:
                return {};
        }
    }

    std::string hide(const Key& key, std::string_view path, std::string secret) {
        return kMark + hide_secret(key, path, std::move(secret), done_.secrets).substr(1);
    }

    // A file that does not say "enabled" never undoes an operator's disabling.
    Json product(const Key& key, Json settings) {
        for (const char* shown : {"name", "revision", "warning"}) {
            settings.erase(shown);
        }
        if (member(settings, "enabled") == true) {
            settings.erase("enabled");
        }
        if (number_in(member(member(settings, "registration"), "secrets")) != 0) {
            settings["registration"]["secrets"] = Json::array({hide(key, "registration", kHidden)});
        } else if (settings.contains("registration")) {
            settings["registration"].erase("secrets");
        }
        return settings;
    }

    // The quota of a product that was deleted holds for nobody, and the API would not take it.
    [[nodiscard]] Json quota(const Key& key, Json settings) const {
        settings.erase("owner");
        settings.erase("revision");
        return key.name.starts_with('@') || hub_.objects.contains({Kind::kProduct, key.name})
                   ? settings
                   : Json();
    }

    void hide_endpoint(const Key& key, const std::string& prefix, Json& endpoint) {
        const std::string url = text_in(endpoint["url"]);
        if (const std::size_t secret = secret_part_of(url); secret < url.size()) {
            endpoint["url"] = url.substr(0, secret) + hide(key, prefix + "url", url.substr(secret));
        }
        if (endpoint.contains("secret")) {
            endpoint["secret"] = hide(key, prefix + "secret", kHidden);
        }
        const Json headers = member(endpoint, "headers");
        for (const auto& header : headers.items()) {
            endpoint["headers"][header.key()] =
                hide(key, concat(prefix, "headers.", header.key()), kHidden);
        }
    }

    // A queue that a message, a rule file or a subscription has made needs a file only for more.
    Json queue(const Key& key, const Json& held) {
        const bool of_endpoint = held.contains("topic");
        const Json& declared = member(held, "declared");
        Json settings = without_defaults(defaults_of(Kind::kQueue, of_endpoint), held);
        for (const Json& name : declared) {
            settings.erase(text_in(name));
        }
        if (of_endpoint) {
            settings.erase("push");
        }
        for (const std::string name : {"push", "check"}) {
            if (settings.contains(name)) {
                hide_endpoint(key, name + ".", settings[name]);
            }
        }
        const bool implied = of_endpoint || !declared.empty() || member(held, "revision") == 0;
        return implied && settings.empty() ? Json() : settings;
    }

    static Json stream(const Json& held) {
        Json settings = without_defaults(defaults_of(Kind::kStream), held);
        settings["partitions"] = member(held, "partitions");
        settings["partition_by"] = member(held, "partition_by");
        if (member(held, "retention_kind") == "written") {
            settings.erase("retention_kind");
            settings["retention_ms"] = member(held, "retention_ms");
        }
        return member(held, "declared") == true ? Json() : settings;
    }

    Json topic(const Key& key, const Json& held) {
        Json settings = without_defaults(defaults_of(Kind::kTopic), held);
        const std::string prefix = key.name + "/";
        for (auto at = hub_.objects.lower_bound({Kind::kSubscription, prefix});
             at != hub_.objects.end() && at->first.name.starts_with(prefix); ++at) {
            Json one = at->second;
            for (const char* list : {"tags", "binding_keys"}) {
                if (member(one, list).empty()) {
                    one.erase(list);
                }
            }
            if (one.contains("url")) {
                hide_endpoint(at->first, "", one);
            }
            one["name"] = at->first.name.substr(prefix.size());
            settings["subscriptions"].push_back(std::move(one));
        }
        return settings;
    }

    // The schema and the name stand first, and the other keys follow by the alphabet.
    void add_object(const Key& key, const Json& settings) {
        const KindNames& names = names_of(key.kind);
        const std::string text =
            concat("{\n  \"$schema\": \"../.schemas/", names.word, ".json\",\n  \"", names.name_key,
                   "\": ", Json(key.name).dump(),
                   settings.empty() ? "\n}" : "," + settings.dump(2).substr(1), "\n");
        std::string name = key.name;
        std::ranges::replace(name, '/', '_');
        add_file(concat(names.folder, "/", name, ".json"),
                 absl::StrReplaceAll(escape_placeholders(text), {{concat(kMark, "{", kSecretPrefix),
                                                                  concat("%{", kSecretPrefix)}}));
    }

    // The API takes any name. This path stays in the folder, is read again, and is unique also
    // where the file system ignores case.
    void add_file(std::string path, std::string text) {
        for (std::size_t i = 1; i < path.size(); ++i) {
            const auto c = static_cast<unsigned char>(path[i]);
            const bool hides = path[i - 1] == '/' && (c == '.' || c == '/');
            if (hides || absl::ascii_iscntrl(c) ||
                std::string_view(R"(:\*?"<>|)").contains(path[i])) {
                path[i] = '_';
            }
        }
        constexpr std::string_view kEnd = ".json";
        path += path.ends_with('/') ? "rules" : "";
        path += path.ends_with(kEnd) ? "" : kEnd;
        while (!paths_.insert(absl::AsciiStrToLower(path)).second) {
            path.insert(path.size() - kEnd.size(), "_");
        }
        done_.files.push_back({std::move(path), std::move(text)});
    }

    const Hub& hub_;
    Export done_;
    std::set<std::string> paths_;
};

}  // namespace

Export export_of(const Hub& hub, const std::string& folder_name) {
    return Exporter(hub).run(folder_name);
}

}  // namespace causeway::apply
