#include "gateway/program/migrate/draft.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/base/text.h"
#include "core/message/topic.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/auth/topic_template.h"

namespace causeway::migrate {
namespace {

constexpr std::uint16_t kUsualApiPort = 8080;
constexpr int kBesideOffset = 10'000;

std::string json_text(const Json& json, int indent) {
    return json.dump(indent, ' ', false, Json::error_handler_t::replace) + "\n";
}

bool differ_only_in_topics(const auth::Permission& a, const auth::Permission& b) {
    return std::tie(a.allow, a.publish, a.subscribe, a.qos, a.retain) ==
           std::tie(b.allow, b.publish, b.subscribe, b.qos, b.retain);
}

Json device_json(const std::string& product, const std::string& name, const User& user) {
    Json device{{"product", product}, {"name", name}};
    if (!user.enabled) {
        device["enabled"] = false;
    }
    if (!user.client_id.empty()) {
        device["client_id"] = user.client_id;
    }
    if (!user.hashes.empty()) {
        device["passwords"] = user.hashes;
    }
    if (!user.pre_shared_key.empty()) {
        device["secrets"] = Json::array({to_base64(user.pre_shared_key)});
    }
    // Also an empty list, or an import over an earlier migration would keep withdrawn rights.
    device["permissions"] = to_json(user.permissions);
    return device;
}

// Files keep the order in which they were first noted.
void sort_notes(std::vector<Note>& notes) {
    std::map<std::string, std::size_t> ranks;
    for (const Note& note : notes) {
        ranks.emplace(note.place.file, ranks.size());
    }
    std::sort(notes.begin(), notes.end(), [&](const Note& a, const Note& b) {
        return std::tie(ranks.at(a.place.file), a.place.line, a.text) <
               std::tie(ranks.at(b.place.file), b.place.line, b.text);
    });
    notes.erase(std::unique(notes.begin(), notes.end()), notes.end());
}

std::string place_text(const Place& place) {
    return place.line == 0 ? place.file : absl::StrCat(place.file, ":", place.line);
}

}  // namespace

std::string to_text(const Note& note) {
    constexpr std::array<const char*, 4> kLabels = {"not needed", "warning", "not carried over",
                                                    "error"};
    return one_line(absl::StrCat(place_text(note.place), ": ",
                                 kLabels[static_cast<std::size_t>(note.kind)], ": ", note.text));
}

std::size_t Migration::count(Note::Kind kind) const {
    return static_cast<std::size_t>(std::ranges::count(notes, kind, &Note::kind));
}

std::string in_quotes(std::string_view text) {
    constexpr std::size_t kShownBytesMax = 160;
    return "\"" + first_words(text, kShownBytesMax) + "\"";
}

bool is_among(std::string_view word, std::string_view words) {
    return word.find(' ') == std::string_view::npos &&
           absl::StrContains(concat(" ", words, " "), concat(" ", word, " "));
}

void append(Permissions& list, const Permissions& more) {
    for (const auth::Permission& permission : more) {
        for (const std::string& topic : permission.topics) {
            if (list.empty() || !differ_only_in_topics(list.back(), permission) ||
                list.back().topics.size() == auth::kPermissionTopicsMax) {
                list.emplace_back(permission).topics.clear();
            }
            list.back().topics.push_back(topic);
        }
    }
}

auth::Permission publish_and_subscribe(bool allow, std::vector<std::string> topics) {
    auth::Permission permission;
    permission.allow = allow;
    permission.publish = permission.subscribe = true;
    permission.topics = std::move(topics);
    return permission;
}

auth::Permission allow_everything() { return publish_and_subscribe(true, {"#", "$SYS/#"}); }

Json to_json(const Permissions& permissions) {
    Json list = Json::array();
    for (const auth::Permission& permission : permissions) {
        const char* one_action = permission.publish ? "publish" : "subscribe";
        Json one{{"effect", permission.allow ? "allow" : "deny"},
                 {"action", permission.publish && permission.subscribe ? "both" : one_action},
                 {"topics", permission.topics}};
        for (unsigned qos = 0; qos <= 2 && permission.qos != auth::Permission().qos; ++qos) {
            if (((permission.qos >> qos) & 1U) != 0) {
                one["qos"].push_back(qos);
            }
        }
        if (permission.retain) {
            one["retain"] = *permission.retain;
        }
        list.push_back(std::move(one));
    }
    return list;
}

void Draft::not_needed(const Place& place, std::string text) {
    made_.notes.push_back({Note::Kind::kNotNeeded, place, std::move(text)});
}

void Draft::warn(const Place& place, std::string text) {
    made_.notes.push_back({Note::Kind::kWarning, place, std::move(text)});
}

void Draft::not_carried(const Place& place, std::string text) {
    made_.notes.push_back({Note::Kind::kNotCarried, place, std::move(text)});
}

void Draft::denial_not_carried(ProductDraft& product, const Place& place, std::string text) {
    product.enabled = false;
    not_carried(place, std::move(text) + " The product " + product.name +
                           " is disabled, so that nobody gets what was denied.");
}

void Draft::error(const Place& place, std::string text) {
    made_.notes.push_back({Note::Kind::kError, place, std::move(text)});
}

std::vector<Line> Draft::lines_of(const std::string& path, const Place& named_at) {
    auto bytes = machine.read(path);
    if (!bytes) {
        error(named_at, bytes.error().message);
        return {};
    }
    const auto text = decode_text(std::move(*bytes));
    if (!text) {
        error({path, 1}, text.error().message);
        return {};
    }
    std::vector<Line> lines;
    std::size_t number = 0;
    const std::string unified = absl::StrReplaceAll(*text, {{"\r\n", "\n"}, {"\r", "\n"}});
    for (const auto piece : absl::StrSplit(unified, '\n')) {
        // Files that were joined have a byte order mark in their middle.
        std::string line(without_mark({piece.data(), piece.size()}));
        absl::StripAsciiWhitespace(&line);
        ++number;
        if (!line.empty() && !line.starts_with('#')) {
            lines.push_back({{path, number}, std::move(line)});
        }
    }
    return lines;
}

std::optional<std::string> Draft::permission_topic(const Place& place, std::string topic,
                                                   bool allow) {
    const std::string fault(auth::check_topic_template(topic));
    if (fault.empty()) {
        return topic;
    }
    const std::string cause = "No permission can hold this topic, which " + fault + ". ";
    if (allow) {
        not_carried(place, cause + "Allow a wider filter instead.");
        return std::nullopt;
    }
    while (!topic.empty() && !auth::check_topic_template(topic + "/#").empty()) {
        const std::size_t slash = topic.rfind('/');
        topic.resize(slash == std::string::npos ? 0 : slash);
    }
    topic += topic.empty() ? "#" : "/#";
    not_carried(place, cause + "All of " + in_quotes(topic) +
                           " is denied in its place. Narrow that if it is too much.");
    return topic;
}

void Draft::warn_of_client_id(const Place& place, std::string_view variable) {
    warn(place, std::string(variable) +
                    " stands for the client id, which no login proves: any user can choose the id "
                    "of another and get its topics. An id with \"/\", \"+\" or \"#\" is allowed "
                    "nothing by it. Where each device has a user of its own, write ${username} in "
                    "the place of ${clientid}.");
}

void Draft::warn_of_dollar_topics(const Place& place) {
    warn(place,
         "Where every topic was allowed, \"#\" and \"$SYS/#\" are. If clients use other topics "
         "that begin with \"$\", add filters such as \"$thing/#\" to the permissions.");
}

void Draft::add_user(std::map<std::string, User>& users, const std::string& name, User user) {
    if (!auth::is_device_name(name)) {
        not_carried(
            user.place,
            absl::StrCat("The name ", in_quotes(name), " is not 1 to ", auth::kDeviceNameBytesMax,
                         " bytes of UTF-8 without control characters. Save the file as "
                         "UTF-8, or give the user another name."));
        return;
    }
    const auto earlier = users.find(name);
    if (earlier != users.end()) {
        not_carried(earlier->second.place,
                    "The user " + in_quotes(name) + " comes again at " + place_text(user.place) +
                        ", which counts. Delete the one that is out of date.");
    }
    users.insert_or_assign(name, std::move(user));
}

ProductDraft& Draft::add_product() {
    ProductDraft& product = products_.emplace_back();
    product.name = products_.size() == 1 ? "users" : absl::StrCat("users", products_.size());
    return product;
}

void Draft::add_listener(const Place& place, Json listener, std::string host, std::uint16_t port) {
    const bool is_address = host.find(':') != std::string::npos ||
                            host.find_first_not_of("0123456789.") == std::string::npos;
    if (!is_address && host != "localhost") {
        not_carried(place, "The hub binds to addresses, and " + in_quotes(host) +
                               " is a name. The listener is on 127.0.0.1 until you write the "
                               "address into its \"bind\".");
    }
    if (!is_address) {
        host = "127.0.0.1";
    } else if (host.empty()) {
        host = machine.has_ipv6() ? "::" : "0.0.0.0";
    }
    if (listener["type"] == "tcp" || listener["type"] == "ws") {
        listener["plaintext"] = true;
    }
    const Json own = listener.value("anonymous_permissions", Json::array());
    if (const auto checked = auth::parse_permissions(json_text(own, -1)); !checked) {
        error(place, "The permissions of anonymous clients do not fit (" + checked.error().message +
                         "). Join their topics with wildcards.");
    }
    if (port == kUsualApiPort) {
        warn(place,
             "The hub's HTTP API usually has port 8080, so it gets another. Give the commands "
             "--api with what \"api\" says in causeway.json.");
    }
    const bool ipv6 = host.find(':') != std::string::npos && !host.starts_with('[');
    listeners_.push_back({std::move(listener), ipv6 ? "[" + host + "]" : host, port});
}

std::string Draft::add_file(const std::string& name, const std::string& bytes, const char* folder) {
    for (std::size_t number = 1;; ++number) {
        std::string path =
            absl::StrCat(folder, "/", number == 1 ? "" : absl::StrCat(number, "-"), name);
        const auto known = std::ranges::find(made_.files, path, &MadeFile::path);
        if (known == made_.files.end()) {
            made_.files.push_back({path, bytes});
            return path;
        }
        if (known->bytes == bytes) {
            return path;
        }
    }
}

void Draft::add_bridge(Json sink, std::vector<Json> rules) {
    rule_file_.push_back(std::move(sink));
    std::move(rules.begin(), rules.end(), std::back_inserter(rule_file_));
    ++made_.bridge_count;
}

std::string Draft::config_text(bool beside) const {
    Json whole{{"listeners", Json::array()}};
    std::set<int> taken;
    for (const Listener& listener : listeners_) {
        const bool fits_above = listener.port + kBesideOffset <= UINT16_MAX;
        const int other_port = listener.port + (fits_above ? kBesideOffset : -kBesideOffset);
        Json one{{"type", listener.json.at("type")},
                 {"bind", absl::StrCat(listener.host, ":", beside ? other_port : listener.port)}};
        one.update(listener.json);
        whole["listeners"].push_back(std::move(one));
        taken.insert({listener.port, other_port});
    }
    int api_port = kUsualApiPort;
    while (taken.contains(api_port)) {
        ++api_port;
    }
    whole["api"] = {{"bind", absl::StrCat("127.0.0.1:", api_port)}, {"auth", "required"}};
    whole["strict_paths"] = true;
    if (!beside && !rule_file_.empty()) {
        whole["rules_dir"] = "rules";
    }
    whole.update(config);
    return json_text(whole, 2);
}

void Draft::note_clashes(const ProductDraft& product) {
    for (const ProductDraft& other : products_) {
        bool is_told = other.name >= product.name;  // once for each pair
        for (const auto& [name, user] : product.users) {
            if (name.starts_with(other.name + "/")) {
                not_carried(user.place,
                            absl::StrCat("The name ", in_quotes(name),
                                         " begins like a key of the product ", other.name,
                                         ", so its user cannot log in by it. Rename that product "
                                         "in all files, or the user."));
            }
            if (!is_told && other.users.contains(name)) {
                is_told = true;
                warn(user.place, absl::StrCat("Names such as ", in_quotes(name), " are in both ",
                                              other.name, " and ", product.name,
                                              ", whose listeners have different files. Each is two "
                                              "users, with passwords, "
                                              "bans and sessions of their own. Give the listeners "
                                              "the same files to have one."));
            }
        }
    }
}

void Draft::write_product(const ProductDraft& product, std::string& devices) {
    Json json{{"name", product.name}, {"auth", product.schemes}};
    if (!product.enabled) {
        json["enabled"] = false;
        made_.disabled_products.push_back(product.name);
    }
    if (product.schemes.contains("x509")) {
        json["any_certificate"] = true;
    }
    json["filter_deliveries"] = product.filter_deliveries;
    json["permissions"] = to_json(product.permissions);
    json["limits"] = {{"sessions_max", 0}};
    std::string text = json_text(json, 2);
    if (text.size() > auth::kProductJsonBytesMax) {
        text = json_text(json, -1);
    }
    if (const auto checked = auth::parse_product(text); !checked) {
        error(product.place, "The rules for all users do not fit into a product (" +
                                 checked.error().message + "). Join their topics with wildcards.");
    }
    made_.files.push_back({"products/" + product.name + ".json", std::move(text)});
    made_.products.push_back(product.name);
    for (const auto& [name, user] : product.users) {
        Json device = device_json(product.name, name, user);
        if (const auto checked = auth::parse_device(json_text(device, -1)); !checked) {
            not_carried(user.place, "The user " + in_quotes(name) +
                                        " does not fit into a device (" + checked.error().message +
                                        "), and cannot log in. Join its topics with wildcards.");
            if (!product.schemes.contains("x509")) {
                continue;
            }
            // Without a record its certificate would get in, past the user's denials.
            device = {{"product", product.name}, {"name", name}, {"enabled", false}};
        } else if (!user.clear_password.empty()) {
            device["password"] = user.clear_password;
        }
        devices += json_text(device, -1);
        ++made_.user_count;
    }
}

Migration Draft::finish() && {
    std::string devices;
    for (const ProductDraft& product : products_) {
        note_clashes(product);
        write_product(product, devices);
    }
    sort_notes(made_.notes);
    std::string report;
    for (const Note& note : made_.notes) {
        report += to_text(note) + "\n";
    }
    made_.listener_count = listeners_.size();
    if (!rule_file_.empty()) {
        made_.files.push_back({kBridgesFile, json_text(Json(rule_file_), 2)});
    }
    made_.files.push_back({"devices.jsonl", std::move(devices)});
    made_.files.push_back({"report.txt", std::move(report)});
    made_.files.push_back({"beside.json", config_text(true)});
    made_.files.push_back({"causeway.json", config_text(false)});
    if (made_.count(Note::Kind::kError) != 0) {
        made_.files.clear();
    }
    return std::move(made_);
}

}  // namespace causeway::migrate
