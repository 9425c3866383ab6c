#include "gateway/admin/backup/manifest.h"

#include <algorithm>
#include <type_traits>

#include <nlohmann/json.hpp>

namespace causeway::backup {
namespace {

using Json = nlohmann::json;

template <typename T>
concept Plain = std::is_scalar_v<T> || std::is_same_v<T, std::string>;
template <typename T>
concept List = std::is_same_v<T, std::vector<typename T::value_type>>;

template <typename T>
Json tree_of(const T& value) {
    Json json;
    if constexpr (Plain<T>) {
        json = value;
    } else if constexpr (List<T>) {
        json = Json::array();
        for (const auto& one : value) {
            json.push_back(tree_of(one));
        }
    } else {
        T::each(value,
                [&json](int, const char* key, const auto& member) { json[key] = tree_of(member); });
    }
    return json;
}

template <typename T>
bool read_tree(const Json& json, T& out) {
    if (json.type() != tree_of(T{}).type()) {
        return false;
    }
    bool sound = true;
    if constexpr (Plain<T>) {
        out = json.get<T>();
    } else if constexpr (List<T>) {
        for (const Json& one : json) {
            sound = sound && read_tree(one, out.emplace_back());
        }
    } else {
        T::each(out, [&](int, const char* key, auto& member) {
            sound = (!json.contains(key) || read_tree(json[key], member)) && sound;
        });
    }
    return sound;
}

std::string text_of(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json tree_from(std::string_view text) { return Json::parse(text, nullptr, false); }

bool is_id(std::string_view id) {
    return id.size() == 16 && id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

std::string json_of(const node::BackupCut& cut) { return text_of(tree_of(cut)); }
std::string json_of(const Head& head) { return text_of(tree_of(head)); }
std::string json_of(const Manifest& manifest) { return text_of(tree_of(manifest)); }
bool parse(std::string_view text, node::BackupCut& out) { return read_tree(tree_from(text), out); }
bool parse(std::string_view text, Manifest& out) { return read_tree(tree_from(text), out); }

Result<Head> parse_head(std::string_view text) {
    Head head;
    const bool read = read_tree(tree_from(text), head);
    if (head.format > kFormat) {
        return fail("it has format " + std::to_string(head.format) +
                    ", and this program reads up to " + std::to_string(kFormat) +
                    ": use causeway " + head.program + " or later");
    }
    const node::BackupCut& cut = head.cut;
    const bool has_logs =
        std::ranges::any_of(cut.sets, &node::SetInBackupCut::incremental_base_index);
    const bool plain = std::all_of(cut.files.begin(), cut.files.end(), [](const auto& file) {
        return file.name.starts_with("nodes/") && is_plain_path(file.name);
    });
    if (!read || !is_id(cut.id) || !plain || (has_logs ? !is_id(head.base) : !head.base.empty())) {
        return fail("its head is malformed");
    }
    return node::check_cut_consistency(cut.sets).map([&head] { return head; });
}

std::vector<std::string> parts_of(const Head& head) {
    std::vector<std::string> parts;
    if (head.certificates) {
        parts.emplace_back(kCertificatesPart);
    }
    for (const node::NodeFileInCut& file : head.cut.files) {
        parts.push_back(file.name);
    }
    for (const node::SetInBackupCut& set : head.cut.sets) {
        parts.push_back(node::part_name_of(set));
    }
    return parts;
}

node::CutContentCounts totals_of(const node::BackupCut& cut) {
    node::CutContentCounts all;
    for (const node::SetInBackupCut& set : cut.sets) {
        all.format_level = std::max(all.format_level, set.content.format_level);
        all.sessions += set.content.sessions;
        all.subscriptions += set.content.subscriptions;
        all.inbox_messages += set.content.inbox_messages;
        all.retained_messages += set.content.retained_messages;
        all.queue_messages += set.content.queue_messages;
        all.outbox_messages += set.content.outbox_messages;
        all.devices += set.content.devices;
    }
    return all;
}

Result<> check_level(const Head& head, std::uint32_t known) {
    const std::uint64_t level = totals_of(head.cut).format_level;
    if (level > known) {
        return fail("backup " + head.cut.id + " is of level " + std::to_string(level) +
                    ", and this program performs levels up to " + std::to_string(known) +
                    ": use the program that its cluster ran, or a later one");
    }
    return {};
}

bool follows(const Head& head, const Head& base) {
    return std::ranges::all_of(head.cut.sets, [&base](const node::SetInBackupCut& set) {
        const node::SetInBackupCut* before = node::find_set(base.cut, set.set);
        return set.incremental_base_index == 0 ||
               (before != nullptr && set.incremental_base_index == before->index);
    });
}

bool is_plain_path(std::string_view path) {
    const std::string closed = std::string(1, '/').append(path).append("/");
    return closed.find("//") == std::string::npos && closed.find("/../") == std::string::npos &&
           closed.find("/./") == std::string::npos && closed.find('\0') == std::string::npos;
}

}  // namespace causeway::backup
