#include "rules/engine/stream_settings.h"

#include <algorithm>
#include <utility>

#include "core/streaming/settings.h"
#include "rules/engine/rule_reader.h"

namespace causeway::rules {
namespace {

void read_texts(const FileReader& file, const JsonNode& list, const std::string& name,
                std::vector<std::string>& out) {
    if (!file.want(list, JsonNode::Kind::kArray, name)) {
        return;
    }
    out.clear();
    for (const JsonNode& filter : list.items) {
        if (file.want(filter, JsonNode::Kind::kString, "a filter of " + name)) {
            out.push_back(filter.text);
        }
    }
}

void read_choice(const FileReader& file, const JsonNode& node, const std::string& name,
                 const Setting::Choice& choice) {
    if (!file.want(node, JsonNode::Kind::kString, name)) {
        return;
    }
    const auto words = choice.words.subspan(1);
    if (const auto found = std::ranges::find(words, node.text); found != words.end()) {
        *choice.index = static_cast<std::uint8_t>(found - words.begin() + 1);
        return;
    }
    std::string text = name + " must be ";
    for (const std::string_view word : words) {
        text.append(word == words.front() ? "" : word == words.back() ? " or " : ", ").append(word);
    }
    file.report(node.offset, text);
}

void read_setting(const FileReader& file, const JsonNode& object, const Setting& setting) {
    const JsonNode& node = *object.find(setting.key);
    const std::string name = "'" + std::string(setting.key) + "'";
    const auto number = [&](std::uint64_t was) {
        return file.integer(
            object, setting.key,
            {static_cast<std::int64_t>(setting.range.min),
             static_cast<std::int64_t>(setting.range.max), static_cast<std::int64_t>(was)});
    };
    if (const auto was = setting.number()) {
        setting.set_number(number(*was));
    } else if (auto* flag = setting.as<bool>()) {
        *flag = file.boolean(object, setting.key, *flag);
    } else if (auto* text = setting.as<std::string>()) {
        *text = file.string(object, setting.key, *text);
    } else if (auto* texts = setting.as<std::vector<std::string>>()) {
        read_texts(file, node, name, *texts);
    } else if (auto* limit = setting.as<std::optional<std::uint64_t>>(); limit == nullptr) {
        read_choice(file, node, name, std::get<Setting::Choice>(setting.member));
    } else if (node.is(JsonNode::Kind::kNull)) {
        limit->reset();
    } else if (node.is(JsonNode::Kind::kInteger) && node.integer < 0) {
        file.report(node.offset, name + " cannot be negative; write null for no limit");
    } else {
        *limit = number(1);
    }
    if (setting.level != 0) {
        file.novel(node.offset, name, setting.level);
    }
}

// An age that is named is written, unless it is the default week and its kind is named too. So what
// a GET gave can be sent back, with or without another age. True: the object decides on both.
bool settle_retention(const JsonNode& object, streaming::Settings& out) {
    using streaming::RetentionKind;
    const bool has_age = object.find("retention_ms") != nullptr;
    const bool has_kind = object.find("retention_kind") != nullptr;
    if (has_age && (!has_kind || out.retention_ms != streaming::kDefaultRetentionMs)) {
        out.retention_kind = RetentionKind::kWritten;
    } else if (has_kind && out.retention_kind == RetentionKind::kDefault) {
        out.retention_ms = streaming::kDefaultRetentionMs;
        return true;
    }
    return has_age;
}

// `keys` are those that the object may have beside the settings. Returns the bits of the settings
// that it leaves out.
std::uint32_t read_settings(const FileReader& file, const JsonNode& object,
                            std::vector<std::string_view> keys, streaming::Settings& out) {
    const std::vector<Setting> table = table_of(out);
    std::ranges::transform(table, std::back_inserter(keys), &Setting::key);
    file.check_keys(object, keys);
    for (const Setting& setting : table) {
        if (object.find(setting.key) != nullptr) {
            read_setting(file, object, setting);
        }
    }
    const bool has_retention = settle_retention(object, out);
    if (std::string problem = streaming::problem_of(out); !problem.empty()) {
        file.report(object.offset, std::move(problem));
    }
    std::uint32_t left_out = 0;
    for (std::size_t bit = 0; bit < streaming::kDeclaredKeys.size(); ++bit) {
        const std::string_view key = streaming::kDeclaredKeys.at(bit);
        const bool settled = has_retention && (key == "retention_ms" || key == "retention_kind");
        left_out |= settled || object.find(key) != nullptr ? 0 : 1U << bit;
    }
    return left_out;
}

}  // namespace

std::string read_stream_name(const FileReader& file, const JsonNode& object, std::string_view key) {
    const JsonNode* node = object.find(key);
    if (node == nullptr || !node->is(JsonNode::Kind::kString)) {
        return file.identifier(object, key);  // which reports it
    }
    if (!streaming::is_stream_name(node->text)) {
        file.report(node->offset,
                    "the name of a stream must be 1 to 249 letters, digits, '_', '.' or '-', and "
                    "neither \".\" nor \"..\"");
        return {};
    }
    return node->text;
}

StreamConfig read_stream(const FileReader& file, const JsonNode& object) {
    StreamConfig stream;
    stream.name = read_stream_name(file, object, "stream");
    file.string(object, "description", "");
    stream.left_out = read_settings(file, object, {"stream", "description"}, stream.settings);
    return stream;
}

std::string read_stream_settings(std::string_view json_object, streaming::Settings& over) {
    const SourceFile source{"", std::string(json_object)};
    Diagnostics diagnostics;
    const FileReader file(source, diagnostics);
    const auto outline = outline_json_text(file.text());
    if (!outline) {
        return "the settings are not JSON: " + outline.error().message;
    }
    streaming::Settings settings = over;
    const auto object = file.unfold(*outline, {});
    if (object && file.want(*object, JsonNode::Kind::kObject, "the settings")) {
        read_settings(file, *object, {}, settings);
    }
    if (!diagnostics.empty()) {
        return diagnostics.take().front().message;
    }
    over = std::move(settings);
    return {};
}

}  // namespace causeway::rules
