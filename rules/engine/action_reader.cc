// Reads one entry of "actions" or "error_actions".
#include <utility>

#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "rules/engine/rule_reader.h"

namespace causeway::rules {
namespace {

constexpr std::int64_t kDelayMaxS = 1'296'000;
constexpr std::size_t kPropertiesMax = 32;

class ActionReader {
public:
    ActionReader(const FileReader& file, const Program* program, Action& action)
        : file_(file), program_(program), action_(action) {}

    // False: something was reported.
    bool run(std::string_view kind, const JsonNode& body) {
        if (!file_.want(body, JsonNode::Kind::kObject, "'" + std::string(kind) + "'")) {
            return false;
        }
        action_.where = file_.at(body.offset);
        if (kind == "reject") {
            reject(body);
            return good_;
        }
        if (kind == "queue") {
            queue(body);
        } else if (kind == "stream") {
            stream(body);
        } else if (kind == "republish") {
            republish(body);
        } else if (kind == "shadow") {
            shadow(body);
        } else if (kind == "http") {
            http(body);
        } else if (const SinkKind* to = find_sink_kind(kind)) {
            destination(*to, body);
        } else {
            file_.check_keys(body, {"sink", "key", "body", "missing"});
            action_.kind = kind == "file" ? ActionKind::kFile : ActionKind::kConsole;
            action_.target = file_.identifier(body, "sink");
            action_.key = text(body, "key", Place::kKey);
        }
        this->body(body);
        const std::string missing = file_.string(body, "missing", "empty");
        if (missing != "empty" && missing != "error") {
            fault(body.find("missing")->offset, "'missing' must be \"empty\" or \"error\"");
        }
        if (body.find("missing") != nullptr) {
            action_.missing = missing == "error" ? Missing::kError : Missing::kEmpty;
        }
        return good_;
    }

private:
    void fault(std::uint32_t offset, std::string message) {
        good_ = false;
        file_.report(offset, std::move(message));
    }

    Template text(const JsonNode& node, Place place) {
        auto compiled = compile_template(node.text, place, program_);
        if (!compiled) {
            fault(offset_in_file(file_.text(), node, compiled.error().offset),
                  compiled.error().message);
            return {};
        }
        return std::move(*compiled);
    }
    Template text(const JsonNode& object, std::string_view key, Place place) {
        const JsonNode* node = object.find(key);
        const bool given = node != nullptr &&
                           file_.want(*node, JsonNode::Kind::kString, "'" + std::string(key) + "'");
        return given ? text(*node, place) : Template{place, {}, {}};
    }

    void body(const JsonNode& object) {
        const JsonNode* node = object.find("body");
        const bool object_output = program_ == nullptr || !program_->value;
        if (node == nullptr) {
            const SinkKind* kind = kind_of(action_.kind);
            const std::string_view fallback = kind != nullptr ? kind->body : "${.}";
            action_.body = *compile_template(fallback, Place::kBody, program_);
            action_.body_is_json = fallback == "${.}" && object_output;
        } else if (node->is(JsonNode::Kind::kString)) {
            action_.body = text(*node, Place::kBody);
            action_.body_is_json = node->text == "${.}" && object_output;
        } else if (node->is(JsonNode::Kind::kObject) || node->is(JsonNode::Kind::kArray)) {
            auto compiled = compile_json_template(*node, file_.text(), program_);
            action_.body_is_json = true;
            if (compiled) {
                action_.body = std::move(*compiled);
            } else {
                fault(compiled.error().offset, compiled.error().message);
            }
        } else {
            fault(node->offset, "'body' must be a string, an object or an array");
        }
    }

    void queue(const JsonNode& object) {
        file_.check_keys(object, {"name", "key", "delay_s", "tags", "body", "missing"});
        action_.kind = ActionKind::kQueue;
        action_.target = file_.identifier(object, "name");
        action_.key = text(object, "key", Place::kKey);
        action_.delay_s =
            static_cast<std::uint32_t>(file_.integer(object, "delay_s", {0, kDelayMaxS, 0}));
        tags(object);
    }

    void stream(const JsonNode& object) {
        file_.check_keys(object, {"name", "key", "body", "missing"});
        action_.kind = ActionKind::kStream;
        action_.target = read_stream_name(file_, object, "name");
        action_.key = text(object, "key", Place::kKey);
    }

    void shadow(const JsonNode& object) {
        file_.check_keys(object, {"device", "name", "part", "body", "missing"});
        action_.kind = ActionKind::kShadow;
        action_.topic = text(object, "device", Place::kKey);
        action_.target = action_.topic.source;
        action_.key = text(object, "name", Place::kKey);
        const std::string part = file_.string(object, "part", "");
        action_.reported = part == "reported";
        if (file_.string(object, "device", "").empty() ||
            (!action_.reported && part != "desired")) {
            fault(object.offset,
                  "a shadow needs a 'device', such as \"${$.product}/${$.device}\", and a "
                  "'part', which is \"desired\" or \"reported\"");
        }
    }

    void reject(const JsonNode& object) {
        file_.check_keys(object, {"reason"});
        file_.novel(object.offset, "the action reject", kLevelOfValidation);
        action_.kind = ActionKind::kReject;
        action_.body = text(object, "reason", Place::kKey);
    }

    void tags(const JsonNode& object) {
        const JsonNode* node = object.find("tags");
        if (node == nullptr || !file_.want(*node, JsonNode::Kind::kArray, "'tags'")) {
            return;
        }
        if (node->items.size() > kPropertiesMax) {
            return fault(node->offset, "more than " + std::to_string(kPropertiesMax) + " tags");
        }
        for (const JsonNode& tag : node->items) {
            if (file_.want(tag, JsonNode::Kind::kString, "a tag")) {
                action_.tags.push_back(text(tag, Place::kKey));
            }
        }
    }

    void republish(const JsonNode& object) {
        file_.check_keys(object, {"topic", "qos", "retain", "user_properties", "body", "missing"});
        action_.kind = ActionKind::kRepublish;
        action_.retain = file_.boolean(object, "retain", false);
        action_.qos.of_window =
            program_ != nullptr && program_->keeping && program_->keeping->window.size != 0;
        properties(object, "user_properties");
        qos(object);
        const JsonNode* topic = object.find("topic");
        if (topic == nullptr || !topic->is(JsonNode::Kind::kString)) {
            return fault(topic == nullptr ? object.offset : topic->offset,
                         "a republish needs a 'topic' (a string)");
        }
        action_.target = topic->text;
        action_.topic = text(*topic, Place::kTopic);
        check_topic(*topic);
    }

    // Every literal part must be able to stand in a topic name, and not in a reserved one.
    void check_topic(const JsonNode& node) {
        for (const TemplatePiece& piece : action_.topic.pieces) {
            if (piece.literal.find_first_of(std::string_view("+#\0", 3)) != std::string::npos) {
                return fault(node.offset, "a topic to publish to cannot hold +, # or NUL");
            }
        }
        const auto fixed = action_.topic.fixed();
        if (good_ && (fixed ? !valid_topic_name(*fixed) : node.text.size() > kTopicBytesMax)) {
            return fault(node.offset, "this is not a topic name");
        }
        if (is_own_topic(node.text)) {
            return fault(node.offset,
                         "a rule cannot publish to " + node.text.substr(0, node.text.find('/')));
        }
    }

    void qos(const JsonNode& object) {
        const JsonNode* node = object.find("qos");
        if (node == nullptr) {
            action_.qos.of_message = true;
        } else if (node->is(JsonNode::Kind::kString)) {
            action_.qos.text = text(*node, Place::kKey);
        } else {
            action_.qos.fixed = static_cast<std::uint8_t>(file_.integer(object, "qos", {0, 2, 0}));
        }
    }

    void http(const JsonNode& object) {
        file_.check_keys(object, {"sink", "path", "method", "headers", "key", "body", "missing"});
        action_.kind = ActionKind::kHttp;
        action_.target = file_.identifier(object, "sink");
        action_.key = text(object, "key", Place::kKey);
        action_.path = text(object, "path", Place::kPath);
        action_.method = file_.string(object, "method", "");
        if (!action_.method.empty() && !known_method(action_.method)) {
            fault(object.find("method")->offset,
                  "'method' must be POST, PUT, PATCH, GET or DELETE");
        }
        if (!action_.path.source.empty() && action_.path.source[0] != '/') {
            fault(object.find("path")->offset, "'path' must begin with '/'");
        }
        check_plain(object.find("path"));
        properties(object, "headers");
    }

    void destination(const SinkKind& kind, const JsonNode& object) {
        std::vector<std::string_view> keys{"sink", "key", "body", "missing"};
        for (const ActionKey& key : kind.action_keys) {
            keys.push_back(key.name);
            destination_key(key, object.find(key.name));
        }
        action_.kind = type_of(kind);
        if (!kind.action_map.empty()) {
            keys.push_back(kind.action_map);
            properties(object, kind.action_map);
        }
        file_.check_keys(object, keys);
        action_.target = file_.identifier(object, "sink");
        action_.key = text(object, "key", Place::kKey);
    }

    // A number or a flag stands for its text.
    void destination_key(const ActionKey& key, const JsonNode* node) {
        const Place place = key.is_topic ? Place::kTopic : Place::kKey;
        std::string name = ":" + std::string(key.name);
        std::string_view fixed = key.fallback;
        if (node != nullptr &&
            (node->is(JsonNode::Kind::kInteger) || node->is(JsonNode::Kind::kBoolean))) {
            fixed = file_.text().substr(node->offset, node->end - node->offset);
        } else if (node != nullptr) {
            if (file_.want(*node, JsonNode::Kind::kString, "'" + std::string(key.name) + "'")) {
                action_.properties.emplace_back(std::move(name), text(*node, place));
            }
            return;
        }
        if (!fixed.empty()) {
            action_.properties.emplace_back(std::move(name),
                                            *compile_template(fixed, place, program_));
        }
    }

    // Literal text of a path or a header: no control characters, no blanks in a path.
    void check_plain(const JsonNode* node) {
        if (node == nullptr) {
            return;
        }
        for (const char c : node->text) {
            if (static_cast<unsigned char>(c) < 0x20 || c == 0x7F) {
                return fault(node->offset, "control characters cannot stand here");
            }
        }
    }

    void properties(const JsonNode& object, std::string_view key) {
        const JsonNode* node = object.find(key);
        if (node == nullptr ||
            !file_.want(*node, JsonNode::Kind::kObject, "'" + std::string(key) + "'")) {
            return;
        }
        const bool headers = action_.kind == ActionKind::kHttp;
        if (node->members.size() > kPropertiesMax) {
            fault(node->offset, "more than " + std::to_string(kPropertiesMax) + " entries");
        }
        for (const JsonMember& member : node->members) {
            if (headers && !settable_header(member.key)) {
                fault(member.key_offset, "'" + member.key + "' is not a header that can be set");
            }
            if (kind_of(action_.kind) != nullptr &&
                (member.key.empty() || member.key[0] == ':' || !valid_utf8(member.key))) {
                fault(member.key_offset, "a name here cannot be empty, begin with ':' or hold NUL");
            }
            if (!file_.want(member.value, JsonNode::Kind::kString, "'" + member.key + "'")) {
                continue;
            }
            check_plain(headers ? &member.value : nullptr);
            action_.properties.emplace_back(
                member.key, text(member.value, headers ? Place::kHeader : Place::kKey));
        }
    }

    const FileReader& file_;
    const Program* program_;
    Action& action_;
    bool good_ = true;
};

}  // namespace

bool known_action(std::string_view kind) {
    return kind == "queue" || kind == "republish" || kind == "http" || kind == "file" ||
           kind == "console" || kind == "stream" || kind == "shadow" || kind == "reject" ||
           find_sink_kind(kind) != nullptr;
}

std::string destination_names() {
    std::string names;
    for (const SinkKind& kind : sink_kinds()) {
        names.append(" ").append(kind.name);
    }
    return names;
}

std::optional<Action> read_action(const FileReader& file, const JsonNode& node,
                                  const Program* program) {
    if (!file.want(node, JsonNode::Kind::kObject, "an action")) {
        return std::nullopt;
    }
    if (node.members.size() != 1) {
        file.report(node.offset,
                    "an action has one key, which is its kind: queue stream republish shadow "
                    "reject http file console" +
                        destination_names());
        return std::nullopt;
    }
    const JsonMember& member = node.members[0];
    if (!known_action(member.key)) {
        file.report(member.key_offset,
                    "unknown action '" + member.key +
                        "'; known: queue stream republish shadow reject http file console" +
                        destination_names());
        return std::nullopt;
    }
    Action action;
    return ActionReader(file, program, action).run(member.key, member.value)
               ? std::optional(std::move(action))
               : std::nullopt;
}

}  // namespace causeway::rules
