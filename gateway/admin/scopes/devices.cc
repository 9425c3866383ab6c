// The checks of routes for devices.
#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "gateway/access/auth/repeated_key.h"
#include "gateway/admin/scopes/checks.h"

namespace causeway::scopes {
namespace {

constexpr std::size_t kImportLinesMax = 2'000;
constexpr std::size_t kImportFailuresMax = 100;  // listed; all are counted

// The keys of a device that a caller with a scope may set, and those that are only shown. Any other
// key stays as it is, since it may give rights: permissions, limits and client_id do.
constexpr auto kFreeKeys =
    std::to_array<std::string_view>({"product",       "name",
                                     "enabled",       "tags",
                                     "secrets",       "passwords",
                                     "password",      "certificates",
                                     "subject",       "enrolment_secret",
                                     "key",           "revision",
                                     "last_seen_ms",  "certificate_ends_s",
                                     "online",        "client_ids",
                                     "missing_nodes", "warning",
                                     "barred",        "issued_certificates"});

struct Refusal {
    int status = 0;
    std::string text;
};

// Empty: the path names no device.
std::string key_in_path(const Request& request) {
    const std::string product = request.name(0);
    return auth::is_name(product) ? concat(product, "/", request.name(1)) : std::string();
}

// The tags by which anybody is held to a scope.
std::set<std::string> scope_tags(const Request& request) {
    std::set<std::string> tags{request.scope.tag, request.hub.tag_of_sign_ins};
    if (const auto tokens = request.hub.tokens()) {
        for (const auto& [id, token] : tokens->all()) {
            tags.insert(token->scope.tag);
        }
    }
    tags.erase("");
    return tags;
}

Refusal tag_is_kept(std::string_view tag) {
    return {403, concat("tags: ", tag,
                        " says whose a device is, and a caller with a scope cannot "
                        "change it: ask whoever runs the hub")};
}

Refusal no_such_gateway() { return {404, "gateway: no such device"}; }

bool is_blank(const Json& value) {
    return value.is_structured() ? std::all_of(value.begin(), value.end(), is_blank)
                                 : value.is_null() || value == "" || value == 0;
}

// Effect: `body` has the tags of scopes as `before` has them.
std::optional<Refusal> keep_scope_tags(const std::set<std::string>& kept, const Json& before,
                                       Json& body) {
    Json& tags = *body.emplace("tags", Json::object()).first;
    if (!tags.is_object()) {
        return Refusal{400, "tags: must be an object"};
    }
    for (const std::string& tag : kept) {
        const Json value = before.value(tag, Json());
        if (tags.value(tag, value) != value) {
            return tag_is_kept(tag);
        }
        if (!value.is_null()) {
            tags[tag] = value;
        }
    }
    return std::nullopt;
}

std::optional<Refusal> keep_rights(const Json& before, Json& body) {
    const Json asked = body;
    for (const auto& item : asked.items()) {
        const Json held = before.value(item.key(), Json());
        if (std::ranges::count(kFreeKeys, item.key()) != 0 || item.key() == "gateway" ||
            item.value() == held) {
            continue;
        }
        if (!is_blank(item.value()) || !is_blank(held)) {
            return Refusal{403, concat(first_words(item.key(), auth::kNameBytesMax),
                                       ": a caller with a scope cannot set or change this: leave "
                                       "it out, or ask whoever runs the hub")};
        }
        body.erase(item.key());
    }
    return std::nullopt;
}

// Checks records that are to be written against those that are stored.
struct RecordCheck {
    const Request& request;
    const StoredDevices& stored;
    std::set<std::string> kept_tags = scope_tags(request);

    // Effect: `body` keeps what the caller may not change.
    std::optional<Refusal> confine(const std::string& key, Json& body) const {
        const access::Scope& scope = request.scope;
        const auto found = stored.find(key);
        const auto parts = auth::parse_device_key(key);
        const bool is_own = found != stored.end()
                                ? found->second.device && request.holds(key, stored)
                                : parts && scope.has_product(parts->product) &&
                                      (scope.tag.empty() || scope.owns_name(parts->name));
        if (!is_own) {
            return Refusal{404, scope.tag.empty()
                                    ? "no such product"
                                    : concat("no such device; a new one must be of one of your "
                                             "products, and its name must begin with ",
                                             scope.name_prefix())};
        }
        const Json before =
            found == stored.end()
                ? Json{{"tags", {{scope.tag, scope.value}}}}
                : Json::parse(auth::to_json(*found->second.device, auth::Secrets::kHidden));
        const std::string gateway = api::text_under(body, "gateway");
        if (!gateway.empty() && gateway != api::text_under(before, "gateway") &&
            !request.holds(gateway, stored)) {
            return no_such_gateway();
        }
        const auto refusal = keep_rights(before, body);
        return refusal ? refusal
                       : keep_scope_tags(kept_tags, before.value("tags", Json::object()), body);
    }

    [[nodiscard]] std::uint64_t revision_of(const std::string& key) const {
        const auto found = stored.find(key);
        return found == stored.end() ? 0 : found->second.revision;
    }
};

// The revision that a write must name to hit only the record that was checked. One that the caller
// names stays if it is older, since it can only conflict. nullopt: it is newer, or is no number.
std::optional<std::uint64_t> revision_to_name(std::optional<std::uint64_t> named,
                                              std::uint64_t checked) {
    return named && *named <= checked ? named : std::nullopt;
}

constexpr std::string_view kOtherRevision = "the device has another revision: read it again";

std::optional<std::uint64_t> revision_in(const Json& body, std::uint64_t checked) {
    return api::number(body, "revision", 0, ~std::uint64_t{0}, checked);
}

void pass_with_revision(Request& request, const Json& body, std::uint64_t checked) {
    io::HttpRequest& http = request.call.request;
    const auto named = revision_in(body, checked);
    const auto revision =
        revision_to_name(named ? api::number_of(http, "revision", *named) : named, checked);
    if (!revision) {
        request.refuse(409, kOtherRevision);
        return;
    }
    http.query = concat("revision=", *revision, http.query.empty() ? "" : "&", http.query);
    request.pass();
}

struct ImportLine {  // NOLINT(bugprone-exception-escape): a null of nlohmann throws nothing
    std::string key;
    Json json;  // null: the line is blank
    std::string fault;
};

ImportLine read_line(const std::string& text) {
    if (text.find_first_not_of(" \t\r") == std::string::npos) {
        return {};
    }
    ImportLine line{{}, api::parse_json(text), {}};
    if (!line.json.is_object()) {
        line.fault = "a device must be a JSON object";
        return line;
    }
    line.key =
        concat(api::text_under(line.json, "product"), "/", api::text_under(line.json, "name"));
    if (const std::string twice = auth::repeated_key(text); !twice.empty()) {
        line.fault = concat("the key ", twice, " is given twice");
    }
    return line;
}

void confine_line(const RecordCheck& check, bool replaces, ImportLine& line) {
    if (const auto refusal = check.confine(line.key, line.json)) {
        line.fault = refusal->text;
    } else if (replaces) {  // Without this mode, an import changes no record that is there.
        const std::uint64_t checked = check.revision_of(line.key);
        const auto revision = revision_to_name(revision_in(line.json, checked), checked);
        line.json["revision"] = revision.value_or(0);
        line.fault = revision ? "" : kOtherRevision;
    }
}

// Effect: adds the lines that were refused here to the answer of an import.
void add_failures(Json::array_t failures, io::HttpResponse& answer) {
    Json body = api::parse_json(answer.body);
    const std::size_t failed = body.value("failed", std::size_t{0}) + failures.size();
    failures.insert(failures.end(), body["failures"].begin(), body["failures"].end());
    std::ranges::sort(failures, {}, [](const Json& one) { return one.value("line", 0); });
    failures.resize(std::min(failures.size(), kImportFailuresMax));
    body["failed"] = failed;
    body["failures"] = std::move(failures);
    answer.body = api::ok(body).body;
    for (auto& [note, text] : answer.notes) {
        text = note == "failed" ? std::to_string(failed) : text;
    }
}

// A line that is refused goes on as a blank one, so that the others keep their numbers.
void import_own_lines(const RequestPtr& request, std::vector<ImportLine> lines,
                      const StoredDevices& stored) {
    io::HttpRequest& http = request->call.request;
    const RecordCheck check{*request, stored};
    const bool replaces = http.query_value("mode") == "replace";
    Json::array_t failures;
    http.body.clear();
    for (std::size_t i = 0; i < lines.size(); ++i) {
        ImportLine& line = lines[i];
        http.body += i == 0 ? "" : "\n";
        if (line.fault.empty() && line.json.is_object()) {
            confine_line(check, replaces, line);
        }
        if (!line.fault.empty()) {
            failures.push_back({{"line", i + 1}, {"key", line.key}, {"error", line.fault}});
        } else if (line.json.is_object()) {
            http.body += api::compact_json(line.json);
        }
    }
    request->ask_handler([request, refused = std::move(failures)](io::HttpResponse answer) mutable {
        if (answer.status == 200) {
            add_failures(std::move(refused), answer);
        }
        request->respond(std::move(answer));
    });
}

void with_own_gateway(const RequestPtr& request, Check then) {
    const auto body = request->body();
    if (!body) {
        return;
    }
    const std::string gateway = api::text_under(*body, "gateway");
    request->read_owners({gateway}, [request, gateway, then](const StoredDevices& stored) {
        if (request->holds(gateway, stored)) {
            then(request);
        } else {
            request->refuse(404, no_such_gateway().text);
        }
    });
}

}  // namespace

void own_device(const RequestPtr& request) {
    const std::string key = key_in_path(*request);
    request->read_owners({key}, [request, key](const StoredDevices& stored) {
        const auto& query_keys = request->call.route->query_keys;
        if (!request->holds(key, stored)) {
            request->deny("device");
        } else if (stored.contains(key) && std::ranges::count(query_keys, "revision") != 0) {
            pass_with_revision(*request, Json::object(), stored.at(key).revision);
        } else {
            request->pass();
        }
    });
}

void own_device_and_gateway(const RequestPtr& request) { with_own_gateway(request, own_device); }

void own_gateway(const RequestPtr& request) {
    with_own_gateway(request, [](const RequestPtr& checked) { checked->pass(); });
}

void own_record(const RequestPtr& request) {
    auto body = request->body();
    if (!body) {
        return;
    }
    const std::string key = key_in_path(*request);
    std::vector<std::string> keys{key, api::text_under(*body, "gateway")};
    request->read_devices(std::move(keys), [request, key, record = std::move(*body)](
                                               const StoredDevices& stored) mutable {
        const RecordCheck check{*request, stored};
        if (const auto refusal = check.confine(key, record)) {
            request->refuse(refusal->status, refusal->text);
            return;
        }
        request->call.request.body = api::compact_json(record);
        pass_with_revision(*request, record, check.revision_of(key));
    });
}

void own_records(const RequestPtr& request) {
    const std::string& body = request->call.request.body;
    if (std::cmp_greater(std::ranges::count(body, '\n'), kImportLinesMax)) {
        request->refuse(413, "at most 2000 lines a request");
        return;
    }
    std::vector<ImportLine> lines;
    std::vector<std::string> keys;
    for (const auto text : absl::StrSplit(body, '\n')) {
        const ImportLine& line = lines.emplace_back(read_line(std::string(text)));
        keys.insert(keys.end(), {line.key, api::text_under(line.json, "gateway")});
    }
    request->read_devices(std::move(keys),
                          [request, all = std::move(lines)](const StoredDevices& stored) mutable {
                              import_own_lines(request, std::move(all), stored);
                          });
}

void free_tags(const RequestPtr& request) {
    const auto body = request->body();
    if (!body) {
        return;
    }
    const Json tags = body->value("tags", Json());
    for (const std::string& tag : scope_tags(*request)) {
        if (tags.contains(tag)) {
            request->refuse(403, tag_is_kept(tag).text);
            return;
        }
    }
    request->pass();
}

}  // namespace causeway::scopes
