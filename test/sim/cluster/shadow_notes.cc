#include "test/sim/cluster/shadow_notes.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/base/concat.h"
#include "core/shadow/topics.h"

namespace causeway::sim {
namespace {

constexpr std::array kShadowParts{"desired", "reported"};
constexpr std::array kShadowKeys{"a", "b", "c"};

ShadowHistory::Values values_in(std::string_view state) {
    ShadowHistory::Values values;
    for (const char* part : kShadowParts) {
        for (const char* key : kShadowKeys) {
            if (!json_member(json_member(state, part), key).empty()) {
                values[concat(part, "/", key)] = json_number(json_member(state, part), key);
            }
        }
    }
    return values;
}

}  // namespace

std::string_view json_member(std::string_view object, std::string_view key) {
    const std::string wanted = concat("\"", key, "\":");
    int depth = 0;
    bool in_string = false;
    for (std::size_t at = 0, begin = 1; at < object.size(); ++at) {
        const char c = object[at];
        in_string = in_string != (c == '"');
        if (in_string) {
            continue;
        }
        if (depth == 1 && (c == ',' || c == '}')) {
            std::string_view member = object.substr(begin, at - begin);
            begin = at + 1;
            if (member.starts_with(wanted)) {
                member.remove_prefix(wanted.size());
                return member.starts_with('"') ? member.substr(1, member.size() - 2) : member;
            }
        }
        depth += (c == '{' || c == '[' ? 1 : 0) - (c == '}' || c == ']' ? 1 : 0);
    }
    return {};
}

std::uint64_t json_number(std::string_view object, std::string_view key) {
    const std::string_view text = json_member(object, key);
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

ShadowNotes::Drawn ShadowNotes::draw(const std::string& device, bool by_app) {
    using Kind = ShadowHistory::Request::Kind;
    const std::uint64_t dice = world.random.below(8);
    const Kind kind = dice < 2 ? Kind::kGet : dice == 2 ? Kind::kDelete : Kind::kUpdate;
    return draw(device, world.random.chance(1, 4) ? "second" : "", kind, by_app);
}

ShadowNotes::Drawn ShadowNotes::draw(const std::string& device, const std::string& name,
                                     ShadowHistory::Request::Kind kind, bool by_app) {
    using Kind = ShadowHistory::Request::Kind;
    constexpr std::array kVerbs{"get", "update", "delete"};
    Random& random = world.random;
    const std::size_t id = history.requests.size();
    ShadowHistory::Request& request = history.requests.emplace_back();
    request.kind = kind;
    request.shadow = concat(device, "/", name);
    request.call = world.now();
    std::string payload = concat(R"({"clientToken":")", id, "\"");
    if (kind != Kind::kGet && random.chance(1, 2)) {
        const std::uint64_t heard = versions_[request.shadow];
        request.expected = heard - (heard != 0 && random.chance(1, 6) ? 1 : 0);
        append_all(payload, R"(,"version":)", *request.expected);
    }
    if (kind == Kind::kUpdate) {
        const char* part = kShadowParts.at(by_app && random.chance(3, 4) ? 0 : 1);
        const std::uint64_t key = random.below(kShadowKeys.size());
        request.writes = concat(part, "/", kShadowKeys.at(key));
        append_all(payload, R"(,"state":{")", part, R"(":{")", kShadowKeys.at(key), "\":", id);
        if (random.chance(1, 4)) {
            const char* other = kShadowKeys.at((key + 1) % kShadowKeys.size());
            request.removes = concat(part, "/", other);
            append_all(payload, ",\"", other, "\":null");
        }
        payload += "}}";
    }
    if (random.chance(1, 10)) {
        append_all(payload, ",", kTooMuch);
    }
    payload += "}";
    std::string topic =
        shadow::shadow_topic(device, name, kVerbs.at(static_cast<std::size_t>(kind)));
    world.note(concat("asked: ", topic, " ", payload));
    return {id, name, std::move(topic), std::move(payload)};
}

void ShadowNotes::hear_answer(std::string_view json) {
    using Kind = ShadowHistory::Request::Kind;
    world.note(concat("answered: ", json));
    if (json_member(json, "clientToken").empty()) {
        world.fail(concat("shadow state: an answer has no client token: ", json));
        return;
    }
    const std::size_t id = json_number(json, "clientToken");
    ShadowHistory::Request& request = history.requests.at(id);
    const auto code = static_cast<int>(json_number(json, "code"));
    ShadowHistory::Answer answer{code == 0 ? 200 : code, json_number(json, "version")};
    if (code != 0 || request.kind == Kind::kGet) {
        answer.values = values_in(json_member(json, "state"));
    }
    performed(id);
    if (std::ranges::count(request.answers, answer) != 0) {
        return;
    }
    versions_[request.shadow] = answer.version;
    ++(code == 409                               ? totals.conflicts
       : code != 0 || request.kind == Kind::kGet ? totals.reads
       : request.kind == Kind::kUpdate           ? totals.updates
                                                 : totals.deletions);
    request.answers.push_back(std::move(answer));
}

void ShadowNotes::performed(std::size_t id) {
    ShadowHistory::Request& request = history.requests.at(id);
    request.done = std::min(request.done, world.now());
}

void ShadowNotes::refused(std::size_t id) {
    world.note(concat("refused: request ", id));
    history.requests.at(id).is_refused = true;
    ++totals.refused;
}

ShadowHistory::Command& ShadowNotes::hear_command(std::string_view json, TimeUs asked_at) {
    world.note(concat("command: ", json));
    const auto text = [json](std::string_view key) { return std::string(json_member(json, key)); };
    ShadowHistory::Command& command = history.commands[{text("device"), text("id")}];
    command.is_acknowledged = true;
    command.sightings.push_back({text("state"), text("result"), asked_at, world.now()});
    return command;
}

}  // namespace causeway::sim
