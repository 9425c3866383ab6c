#include "gateway/program/apply/rule_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "gateway/http/json_body.h"

namespace causeway::apply {
namespace {

using rules::JsonNode;
using Defined = std::vector<std::pair<Key, JsonNode>>;

constexpr std::string_view kKeptFolder = "unmanaged/";

Defined defined_in(std::string_view text) {
    auto root = rules::parse_json_text(rules::plain_json(text));
    Defined all;
    const auto add = [&all](JsonNode& object) {
        for (auto kind = static_cast<std::size_t>(Kind::kSink); kind < kKinds.size(); ++kind) {
            if (const JsonNode* name = object.find(kKinds.at(kind).name_key)) {
                Key key{static_cast<Kind>(kind), name->text};
                all.emplace_back(std::move(key), std::move(object));
                return;
            }
        }
    };
    if (root) {
        std::ranges::for_each(root->items, add);
        add(*root);
    }
    return all;
}

bool is_harmless_header(const std::string& name) {
    constexpr std::array<std::string_view, 4> kNames = {"accept", "content-encoding",
                                                        "content-type", "user-agent"};
    return std::ranges::count(kNames, absl::AsciiStrToLower(name)) != 0;
}

bool names_a_credential(const std::string& name) {
    constexpr std::array<std::string_view, 7> kWords = {"auth", "cookie", "key",  "pass",
                                                        "sig",  "secret", "token"};
    const std::string lower = absl::AsciiStrToLower(name);
    return std::ranges::any_of(kWords, [&](std::string_view word) { return lower.contains(word); });
}

// Finds the strings of one file that hold a secret, and says what is to stand in their place.
class RuleSecrets {
public:
    explicit RuleSecrets(Values& secrets) : secrets_(secrets) {}

    // Only an HTTP sink takes a secret as a plain string.
    void of_sink(const Key& key, const JsonNode& sink) {
        const JsonNode* type = sink.find("type");
        if (type != nullptr && type->text != "http") {
            return;
        }
        if (const JsonNode* url = sink.find("url")) {
            hide(key, "url", *url, secret_part_of(url->text));
        }
        if (const JsonNode* signature = sink.find("signature")) {
            if (const JsonNode* secret = signature->find("key")) {
                hide(key, "signature.key", *secret, 0);
            }
        }
        of_headers(key, "", sink, std::not_fn(is_harmless_header));
    }

    void of_rule(const Key& key, const JsonNode& rule) {
        for (const char* list : {"actions", "error_actions"}) {
            const JsonNode* actions = rule.find(list);
            for (std::size_t i = 0; actions != nullptr && i < actions->items.size(); ++i) {
                if (const JsonNode* http = actions->items[i].find("http")) {
                    of_request(key, concat(list, ".", i, "."), *http);
                }
            }
        }
        // A test may expect what an action sends.
        if (const JsonNode* tests = rule.find("tests")) {
            repeat_in(*tests);
        }
        hidden_.clear();
    }

    struct Edit {
        std::size_t end = 0;
        std::string json;
    };
    std::map<std::size_t, Edit> edits;  // by where they begin

private:
    void of_request(const Key& key, const std::string& place, const JsonNode& action) {
        of_headers(key, place, action, names_a_credential);
        const JsonNode* path = action.find("path");
        const std::size_t query = path == nullptr ? std::string::npos : path->text.find('?');
        if (query != std::string::npos && names_a_credential(path->text.substr(query))) {
            hide(key, place + "path", *path, query + 1);
        }
    }

    void of_headers(const Key& key, const std::string& place, const JsonNode& object,
                    const std::function<bool(const std::string&)>& is_secret) {
        const JsonNode* headers = object.find("headers");
        for (std::size_t i = 0; headers != nullptr && i < headers->members.size(); ++i) {
            const rules::JsonMember& header = headers->members[i];
            const std::string& text = header.value.text;
            const bool is_template = text.starts_with("${") && text.find('}') == text.size() - 1;
            if (is_secret(header.key) && !is_template) {
                hide(key, concat(place, "headers.", header.key), header.value, 0);
            }
        }
    }

    void repeat_in(const JsonNode& node) {
        if (const auto found = hidden_.find(node.text); found != hidden_.end()) {
            edits[node.offset] = {node.end, found->second};
        }
        for (const JsonNode& item : node.items) {
            repeat_in(item);
        }
        for (const rules::JsonMember& one : node.members) {
            repeat_in(one.value);
        }
    }

    void hide(const Key& key, const std::string& path, const JsonNode& node, std::size_t from) {
        if (!node.is(JsonNode::Kind::kString) || from >= node.text.size()) {
            return;
        }
        std::string json = escape_placeholders(api::compact_json(node.text.substr(0, from)));
        json.insert(json.size() - 1, hide_secret(key, path, node.text.substr(from), secrets_));
        edits[node.offset] = {node.end, json};
        if (key.kind == Kind::kRule) {
            hidden_[node.text] = json;
        }
    }

    Values& secrets_;
    std::map<std::string, std::string> hidden_;  // What replaces each secret of the current rule.
};

}  // namespace

Definitions definitions_in(const Files& files) {
    Definitions all;
    for (const rules::SourceFile& file : files) {
        for (auto& [key, object] : defined_in(file.text)) {
            all.emplace(key, std::move(object));
        }
    }
    return all;
}

Files with_kept(Files folder, const Files& hub, const std::set<Key>& kept) {
    for (const rules::SourceFile& file : hub) {
        std::string objects;
        bool whole = true;
        for (const auto& [key, object] : defined_in(file.text)) {
            whole = whole && kept.contains(key);
            if (kept.contains(key)) {
                append_all(objects, objects.empty() ? "[\n" : ",\n",
                           file.text.substr(object.offset, object.end - object.offset));
            }
        }
        std::string path = file.path;
        while (std::ranges::count(folder, path, &rules::SourceFile::path) != 0) {
            path.insert(0, kKeptFolder);
        }
        if (!objects.empty()) {
            folder.push_back({path, whole ? file.text : objects + "\n]\n"});
        }
    }
    return folder;
}

std::string without_secrets(const rules::SourceFile& file, Values& secrets) {
    RuleSecrets found(secrets);
    for (const auto& [key, object] : defined_in(file.text)) {
        if (key.kind == Kind::kSink) {
            found.of_sink(key, object);
        } else if (key.kind == Kind::kRule) {
            found.of_rule(key, object);
        }
    }
    std::string out;
    std::size_t copied = 0;
    for (const auto& [begin, edit] : found.edits) {
        append_all(out, escape_placeholders(file.text.substr(copied, begin - copied)), edit.json);
        copied = edit.end;
    }
    return out + escape_placeholders(file.text.substr(copied));
}

}  // namespace causeway::apply
