#include "gateway/program/apply/folder.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/queue/name.h"
#include "core/streaming/model.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/quota.h"
#include "gateway/http/json_body.h"
#include "rules/engine/json_text.h"

namespace causeway::apply {
namespace {

// Returns what a name of this kind must be, or an empty text if this one is so.
std::string_view fault_of_name(Kind kind, const std::string& name) {
    if (name == "." || name == "..") {
        return "more than dots";
    }
    switch (kind) {
        case Kind::kProduct:
            return auth::is_name(name) ? "" : "1 to 64 of A-Z a-z 0-9 _ . : -";
        case Kind::kQuota:
            return auth::is_name(name) ||
                           (name.starts_with('@') && name.size() <= auth::kQuotaOwnerBytesMax)
                       ? ""
                       : "a product, or a caller such as @token:ID or @oidc:NAME";
        case Kind::kStream:
            return streaming::is_stream_name(name) ? "" : "1 to 249 of A-Z a-z 0-9 _ . -";
        case Kind::kSubscription:
            return is_queue_name(name) && !name.contains('.') ? "" : "1 to 128 of A-Z a-z 0-9 _ -";
        default:
            return is_queue_name(name) ? "" : "1 to 128 of A-Z a-z 0-9 _ . -";
    }
}

class FolderReader {
public:
    void read(const rules::SourceFile& file) {
        const std::string top = file.path.substr(0, file.path.find('/'));
        const auto* kind =
            std::ranges::find(kKindsWithFiles, top, [](Kind one) { return names_of(one).folder; });
        file_ = &file;
        plain_ = rules::plain_json(file.text);
        const auto root = rules::parse_json_text(plain_);
        if (!root) {
            report(root.error().offset, "not JSON: " + root.error().message);
        } else if (file.path.starts_with(kRulesFolder)) {
            folder.rule_files.push_back({file.path.substr(kRulesFolder.size()), file.text});
        } else if (file.path == kFolderFile) {
            read_name(*root);
        } else if (kind == kKindsWithFiles.end()) {
            report(0,
                   "this file would not be read; move it into products/, queues/, topics/, "
                   "streams/, quotas/, rules/ or values/");
        } else if (root->is(rules::JsonNode::Kind::kArray)) {
            for (const rules::JsonNode& item : root->items) {
                read_object(*kind, "", item);
            }
        } else {
            read_object(*kind, "", *root);
        }
    }

    Folder folder;
    Lines problems;

private:
    void report(std::size_t offset, std::string_view what) {
        problems.push_back(concat(place_of(*file_, offset), ": ", what));
    }

    [[nodiscard]] Json json_of(const rules::JsonNode& node) const {
        Json json =
            api::parse_json(std::string_view(plain_).substr(node.offset, node.end - node.offset));
        if (json.is_object()) {
            json.erase("$schema");
        }
        return json;
    }

    void read_name(const rules::JsonNode& root) {
        const Json json = json_of(root);
        folder.name = text_in(member(json, "name"));
        if (json.size() != 1 || !fault_of_name(Kind::kProduct, folder.name).empty()) {
            report(root.offset, R"(write {"name": "main"} here, or another name of 1 to 64 of )"
                                "A-Z a-z 0-9 _ . : -");
        }
    }

    void read_object(Kind kind, const std::string& prefix, const rules::JsonNode& node) {
        const KindNames& names = names_of(kind);
        Written written{json_of(node), place_of(*file_, node.offset)};
        const rules::JsonNode* name = node.find(names.name_key);
        if (name == nullptr || !written.settings.is_object()) {
            report(node.offset, concat("a ", names.word, " must be a JSON object with the key \"",
                                       names.name_key, "\""));
            return;
        }
        if (const std::string_view fault = fault_of_name(kind, name->text); !fault.empty()) {
            report(name->offset, concat(names.name_key, " must be a string that is ", fault));
            return;
        }
        for (const rules::JsonMember& one : node.members) {
            written.places[one.key] = place_of(*file_, one.key_offset);
        }
        written.settings.erase(names.name_key);
        if (const rules::JsonNode* list = node.find("subscriptions");
            kind == Kind::kTopic && list != nullptr) {
            written.settings.erase("subscriptions");
            read_subscriptions(name->text, *list);
        }
        const auto [at, added] =
            folder.objects.try_emplace(Key{kind, prefix + name->text}, std::move(written));
        if (!added) {
            report(node.offset, concat("the ", at->first.text(), " is also at ", at->second.place,
                                       "; remove one of them"));
        }
    }

    void read_subscriptions(const std::string& topic, const rules::JsonNode& list) {
        if (!list.is(rules::JsonNode::Kind::kArray)) {
            report(list.offset, "subscriptions must be an array");
        }
        for (const rules::JsonNode& item : list.items) {
            read_object(Kind::kSubscription, topic + "/", item);
        }
    }

    const rules::SourceFile* file_ = nullptr;
    std::string plain_;
};

}  // namespace

std::string Written::located(const Key& key, const std::string& problem) const {
    auto found = places.find(problem.substr(0, problem.find_first_of(" .:[")));
    for (auto at = places.begin(); found == places.end() && at != places.end(); ++at) {
        if (problem.contains(concat("'", at->first, "'")) ||
            problem.contains(concat("\"", at->first, "\""))) {
            found = at;
        }
    }
    return concat(found == places.end() ? place : found->second, ": ", key.text(), ": ", problem);
}

tl::expected<Folder, Lines> read_folder(const Files& files, const Lookup& values) {
    if (std::ranges::count(files, kFolderFile, &rules::SourceFile::path) == 0) {
        return tl::unexpected(Lines{concat(
            kFolderFile, " is missing; name the folder that has products/, rules/ and the ",
            R"(others. If this is it, create the file with {"name": "main"}, or begin with `causeway export`)")});
    }
    FolderReader reader;
    for (const rules::SourceFile& file : files) {
        if (file.path.starts_with("values/")) {
            continue;
        }
        const std::size_t known = reader.problems.size();
        const rules::SourceFile filled{file.path, with_values(file, values, reader.problems)};
        if (reader.problems.size() == known) {
            reader.read(filled);
        }
    }
    if (!reader.problems.empty()) {
        return tl::unexpected(std::move(reader.problems));
    }
    return std::move(reader.folder);
}

}  // namespace causeway::apply
