#include "gateway/queues/api/queue_settings.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <absl/strings/ascii.h>

#include "gateway/http/error.h"
#include "gateway/http/setting_json.h"
#include "gateway/queues/client/settings.h"

namespace causeway::api {
namespace {

constexpr std::string_view kHiddenSecret = "(hidden)";
constexpr std::array kQueueRights = {queues::kMaySend, queues::kMayReceive, queues::kMayManage};
constexpr std::size_t kSettingBytesMax = 4'096;
constexpr std::size_t kSettingEntriesMax = 256;

// A query often holds a key, and so does the path of a webhook.
std::string shown_url(const std::string& url, UrlPath path) {
    const std::size_t mark =
        path == UrlPath::kShown ? url.find('?') : url.find_first_of("/?#", url.find('/') + 2);
    return mark == std::string::npos || url.substr(mark) == "/"
               ? url
               : url.substr(0, mark + 1).append(kHiddenSecret);
}

bool has_control(std::string_view text) { return std::ranges::any_of(text, absl::ascii_iscntrl); }

bool is_endpoint_url(std::string_view url) {
    if (!url.starts_with("http://") && !url.starts_with("https://")) {
        return false;
    }
    url.remove_prefix(url.find('/') + 2);
    const std::string_view host = url.substr(0, url.find_first_of("/?#"));
    return !host.empty() && host.find('@') == std::string_view::npos && !has_control(url) &&
           url.find(' ') == std::string_view::npos;
}

bool is_free_header(const std::string& name) {
    const std::string lower = absl::AsciiStrToLower(name);
    return lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos &&
           !lower.starts_with("causeway-") && lower != "host" && lower != "content-length" &&
           lower != "transfer-encoding";
}

queues::Texts read_texts(JsonFields& fields, std::string_view key) {
    queues::Texts texts;
    for (const JsonView& member : fields.members(key, kSettingEntriesMax)) {
        texts.emplace(member.key, fields.inner(key).text(member.key, kSettingBytesMax));
    }
    return texts;
}

bool is_principal(std::string_view id) {
    return id.starts_with("token:") || id.starts_with("cert:") || id == "local" || id == "loopback";
}

std::uint8_t read_rights(JsonFields rights, std::string_view principal) {
    if (principal != "*" && !is_principal(principal)) {
        rights.refuse(principal, "must be named as token:ID, or as * for every app");
    }
    std::uint8_t bits = 0;
    for (const JsonView& word : rights.list(principal, 0, kQueueRights.size())) {
        const auto* right = std::ranges::find(kQueueRights, word.text, right_name);
        if (right == kQueueRights.end()) {
            rights.refuse(principal, "must list send, receive or manage");
        } else {
            bits |= *right;
        }
    }
    return bits;
}

std::optional<queues::Endpoint> read_called(JsonFields& body, std::string_view key,
                                            const std::optional<queues::Endpoint>& held) {
    if (body.find(key) == nullptr) {
        return std::nullopt;
    }
    JsonFields fields = body.inner(key);
    if (key == "check") {
        return read_endpoint(fields.only({"url", "secret", "headers", "timeout_s"}), held);
    }
    return read_endpoint(
        fields.only({"url", "secret", "headers", "timeout_s", "format", "max_in_flight"}), held);
}

bool is_binding_key(std::string_view key) {
    for (std::size_t at = key.find_first_of("*#"); at != std::string_view::npos;
         at = key.find_first_of("*#", at + 1)) {
        if ((at != 0 && key[at - 1] != '.') || (at + 1 != key.size() && key[at + 1] != '.')) {
            return false;
        }
    }
    return true;
}

std::vector<std::string> read_selectors(JsonFields& body, std::string_view key) {
    std::vector<std::string> selectors;
    for (const std::string_view text : body.texts(key, mq::kTagsMax, mq::kIdBytesMax)) {
        if (const std::string problem = outer_blank_problem(text); !problem.empty()) {
            body.refuse(key, problem);
        }
        selectors.emplace_back(text);
    }
    return selectors;
}

}  // namespace

std::string_view right_name(std::uint8_t right) {
    if (right == queues::kMayManage) {
        return "manage";
    }
    return right == queues::kMaySend ? "send" : "receive";
}

// A secret stays only with its URL. Otherwise it could be read by pointing the URL elsewhere.
queues::Endpoint read_endpoint(JsonFields& fields, const std::optional<queues::Endpoint>& held) {
    constexpr std::string_view kSayIt = "must be given in full: none is stored for this url";
    queues::Endpoint endpoint;
    endpoint.url = fields.text("url", kSettingBytesMax);
    queues::Endpoint known;
    if (held &&
        (endpoint.url == held->url || endpoint.url == shown_url(held->url, UrlPath::kShown) ||
         endpoint.url == shown_url(held->url, UrlPath::kHidden))) {
        known = *held;
        endpoint.url = known.url;
    } else if (!is_endpoint_url(endpoint.url) || endpoint.url.ends_with(kHiddenSecret)) {
        fields.refuse("url",
                      "must be a whole http:// or https:// address without a user; credentials go "
                      "into headers");
    }
    const auto reveal = [](std::string& value, const std::string& stored) {
        return value != kHiddenSecret || !value.assign(stored).empty();
    };
    endpoint.secret = fields.text("secret", kSettingBytesMax);
    if (!reveal(endpoint.secret, known.secret)) {
        fields.refuse("secret", kSayIt);
    }
    endpoint.headers = read_texts(fields, "headers");
    for (auto& [name, value] : endpoint.headers) {
        if (!is_free_header(name) || value.empty() || has_control(value)) {
            fields.inner("headers").refuse(
                name, "must be a header that the hub does not set, with a value of one line");
        } else if (!reveal(value, known.headers[name])) {
            fields.inner("headers").refuse(name, kSayIt);
        }
    }
    if (fields.find("format") != nullptr) {
        endpoint.format = fields.text("format");
    }
    if (endpoint.format != "raw" && endpoint.format != "json") {
        fields.refuse("format", "must be raw or json");
    }
    endpoint.timeout_s = fields.number("timeout_s", 1, 300).value_or(endpoint.timeout_s);
    endpoint.max_in_flight = fields.number("max_in_flight", 1, 64).value_or(endpoint.max_in_flight);
    return endpoint;
}

Json endpoint_json(const queues::Endpoint& endpoint, UrlPath path) {
    Json json{{"url", shown_url(endpoint.url, path)},
              {"format", endpoint.format},
              {"timeout_s", endpoint.timeout_s},
              {"max_in_flight", endpoint.max_in_flight}};
    if (!endpoint.secret.empty()) {
        json["secret"] = kHiddenSecret;
    }
    for (const auto& [name, value] : endpoint.headers) {
        json["headers"][name] = kHiddenSecret;
    }
    return json;
}

mq::Subscription read_subscription(JsonFields& body, const std::string& name) {
    mq::Subscription wanted{name, std::string(body.queue_name("queue")), {}, {}};
    if (wanted.queue.empty() == (body.find("url") == nullptr)) {
        body.refuse("queue", "or url must be given, but not both");
    } else if (wanted.queue.empty()) {
        body.only({"url", "tags", "binding_keys", "format", "secret", "headers", "timeout_s",
                   "max_in_flight"});
    } else {
        body.only({"queue", "tags", "binding_keys"});
    }
    wanted.tags = read_selectors(body, "tags");
    wanted.binding_keys = read_selectors(body, "binding_keys");
    if (!std::ranges::all_of(wanted.binding_keys, is_binding_key)) {
        body.refuse("binding_keys", "may have * and # only as whole words, as in eu.*.paris");
    }
    return wanted;
}

std::string_view dead_letter_problem(std::string_view queue, const mq::Settings& settings) {
    if (settings.dead_letter == queue) {
        return "dead_letter must be another queue than this one";
    }
    return settings.dead_letter.empty() && settings.receive_count_max != 0
               ? "max_receive_count needs a dead_letter queue"
               : "";
}

void read_ownership(JsonFields& body, queues::Document& document) {
    if (body.names("owner")) {
        document.owner = body.text("owner", mq::kIdBytesMax);
        if (!document.owner.empty() && !is_principal(document.owner)) {
            body.refuse("owner", "must be named as token:ID, or be empty");
        }
    }
    if (body.names("rights")) {
        document.rights.clear();
    }
    for (const JsonView& member : body.members("rights", kSettingEntriesMax)) {
        if (const std::uint8_t bits = read_rights(body.inner("rights"), member.key)) {
            document.rights.emplace(member.key, bits);
        }
    }
    if (body.names("description")) {
        document.description = body.text("description", kSettingBytesMax);
    }
    if (body.names("labels")) {
        document.labels = read_texts(body, "labels");
    }
}

Json ownership_json(const queues::Document& document) {
    Json json{{"owner", document.owner},
              {"rights", Json::object()},
              {"description", document.description},
              {"labels", document.labels}};
    for (const auto& [principal, bits] : document.rights) {
        for (const std::uint8_t right : kQueueRights) {
            if ((bits & right) != 0) {
                json["rights"][principal].push_back(right_name(right));
            }
        }
    }
    return json;
}

void read_settings(JsonFields& body, const queues::Document& held, queues::Definition& wanted) {
    static_assert(mq::kRetriesMax == 32, "read_setting() takes lists of this length");
    queues::Definition defaults;
    const std::vector<Setting> usual = table_of(defaults);
    std::vector<std::string_view> keys;
    for (const Setting& setting : table_of(wanted)) {
        if (body.names(setting.key)) {
            read_setting(body, setting, usual[keys.size()]);
        }
        keys.push_back(setting.key);
    }
    body.queue_name("dead_letter");
    if (body.names("push")) {
        wanted.document.push = read_called(body, "push", held.push);
    }
    if (body.names("check")) {
        wanted.document.check = read_called(body, "check", held.check);
    }
    read_ownership(body, wanted.document);
    keys.emplace_back("revision");
    for (const std::string_view described :
         {"name", "created_at_ms", "changed_at_ms", "declared", "topic", "counts",
          "oldest_sent_at_ms", "missing_sets", "charged_to"}) {
        if (body.names(described)) {
            keys.push_back(described);
        }
    }
    body.only_of(keys);
}

Json settings_json(queues::Definition definition, UrlPath path) {
    const queues::Document& document = definition.document;
    Json json = ownership_json(document);
    json.update(json_of_table(table_of(definition)));
    json["push"] = document.push ? endpoint_json(*document.push, path) : Json();
    json["check"] = document.check ? endpoint_json(*document.check, path) : Json();
    if (document.check) {
        json["check"].erase("format");
        json["check"].erase("max_in_flight");
    }
    return json;
}

Json declared_json(const rules::RuleSet* rules, std::string_view queue) {
    Json json = Json::object();
    const rules::QueueConfig* declared = rules == nullptr ? nullptr : rules->find_queue(queue);
    if (declared == nullptr) {
        return json;
    }
    queues::Definition with;
    const auto take = [&](const char* key, const auto& written, auto& member) {
        if (written) {
            member = *written;
            json[key] = nullptr;
        }
    };
    mq::Settings& settings = with.settings;
    take("visibility_timeout_s", declared->visibility_timeout_s, settings.visibility_timeout_s);
    take("retention_s", declared->retention_s, settings.retention_s);
    take("max_messages", declared->max_messages, settings.messages_max);
    take("max_bytes", declared->max_bytes, settings.bytes_max);
    take("dead_letter", declared->dead_letter, settings.dead_letter);
    take("max_receive_count", declared->max_receive_count, settings.receive_count_max);
    const Json shown = settings_json(with);
    for (const auto& item : json.items()) {
        item.value() = shown.at(item.key());
    }
    return json;
}

// A setting may differ from its declaration without any change, as a retention does that waits for
// its confirmation.
std::string contradicted_key(const Json& declared, const queues::Definition& held,
                             const queues::Definition& wanted) {
    const Json is = settings_json(held);
    const Json asked = settings_json(wanted);
    for (const auto& item : declared.items()) {
        if (asked.at(item.key()) != item.value() && asked.at(item.key()) != is.at(item.key())) {
            return item.key();
        }
    }
    return {};
}

}  // namespace causeway::api
