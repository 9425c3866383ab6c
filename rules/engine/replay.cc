#include "rules/engine/replay.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "rules/engine/definitions.h"
#include "rules/engine/json_text.h"
#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/rule.h"
#include "rules/engine/value.h"

namespace causeway::rules {
namespace {

std::string body_json(const std::string& body) {
    if (parse_json_text(body)) {
        return body;
    }
    if (valid_utf8(body)) {
        return "{\"text\":" + json_string(body) + "}";
    }
    std::string out = "{\"base64\":\"";
    append_base64(body, out);
    return out + "\"}";
}

std::string properties_json(const std::vector<Property>& properties) {
    std::string out = "{";
    for (const Property& property : properties) {
        out += (out.size() > 1 ? "," : "") + json_string(property.name) + ":" +
               json_string(property.value);
    }
    return out + "}";
}

std::vector<std::string> lines_of_timers(Replay& replay, std::uint64_t until_ms) {
    std::vector<std::string> lines;
    while (replay.next_timer(until_ms) != nullptr) {
        std::ranges::move(replay.lines(), std::back_inserter(lines));
    }
    return lines;
}

}  // namespace

std::string to_json(const RuleSet& set, const Output& output) {
    std::string out = "{\"rule\":" + json_string(set.rules()[output.rule].id) +
                      ",\"action\":" + json_string(name(output.kind));
    const auto text = [&out](std::string_view key, std::string_view value) {
        if (!value.empty()) {
            out.append(",\"").append(key).append("\":").append(json_string(value));
        }
    };
    out += output.error_action ? ",\"error\":true" : "";
    switch (output.kind) {
        case ActionKind::kQueue:
        case ActionKind::kStream:
            text("name", output.target);
            if (output.delay_s > 0) {
                out += ",\"delay_s\":" + std::to_string(output.delay_s);
            }
            break;
        case ActionKind::kReject:
            text("reason", output.body);
            return out + "}";
        case ActionKind::kShadow:
            text("device", output.target);
            break;
        case ActionKind::kRepublish:
            text("topic", output.target);
            out += ",\"qos\":" + std::to_string(output.qos);
            out += output.retain ? ",\"retain\":true" : "";
            break;
        default:
            text("sink", output.target);
            text("method", output.method);
            text("path", output.path);
            break;
    }
    text(output.kind == ActionKind::kShadow ? "name" : "key", output.key);
    for (std::size_t i = 0; i < output.tags.size(); ++i) {
        out += (i == 0 ? ",\"tags\":[" : ",") + json_string(output.tags[i]);
    }
    out += output.tags.empty() ? "" : "]";
    const SinkKind* kind = kind_of(output.kind);
    std::vector<Property> named;
    for (const Property& property : output.properties) {
        if (kind != nullptr && property.name.starts_with(':')) {
            text(property.name.substr(1), property.value);
        } else {
            named.push_back(property);
        }
    }
    if (!named.empty()) {
        const bool republish = output.kind == ActionKind::kRepublish;
        out.append(",\"")
            .append(kind != nullptr ? kind->action_map
                    : republish     ? "user_properties"
                                    : "headers")
            .append("\":")
            .append(properties_json(named));
    }
    return out + ",\"body\":" + body_json(output.body) + "}";
}

std::string to_json(const RuleSet& set, const Failure& failure) {
    return "{\"rule\":" + json_string(set.rules()[failure.rule].id) +
           ",\"failed\":{\"action\":" + json_string(failure.action) +
           ",\"resource\":" + json_string(failure.resource) +
           ",\"reason\":" + json_string(name(failure.reason)) +
           ",\"error\":" + json_string(failure.error) + "}}";
}

struct Replay::Impl {
    Impl(std::shared_ptr<const RuleSet> given, bool bounded)
        : set(std::move(given)),
          rehearsal(*set, bounded ? Rehearsal::kBoundedWork : Rehearsal::kAnyWork) {}

    std::shared_ptr<const RuleSet> set;
    Rehearsal rehearsal;
    Random of_timers{0};
    const Evaluation* last = nullptr;
    ViewParts parts;
};

Replay::Replay(std::shared_ptr<const RuleSet> set, bool bounded)
    : impl_(std::make_unique<Impl>(std::move(set), bounded)) {}
Replay::~Replay() = default;

const Evaluation& Replay::run(const CapturedMessage& message, std::uint64_t n) {
    Random random(n);
    const EvalContext context{.now_ms = message.now_ms, .random = random};
    impl_->last = &impl_->rehearsal.run(view_of(message, impl_->parts), context);
    return *impl_->last;
}

const Evaluation* Replay::next_timer(std::uint64_t until_ms) {
    impl_->last = impl_->rehearsal.next_timer(until_ms, {.random = impl_->of_timers});
    return impl_->last;
}

std::vector<std::string> Replay::lines() const {
    std::vector<std::string> lines;
    if (impl_->last == nullptr) {
        return lines;
    }
    for (const Output& output : impl_->last->outputs) {
        lines.push_back(to_json(*impl_->set, output));
    }
    for (const Failure& failure : impl_->last->failures) {
        lines.push_back(to_json(*impl_->set, failure));
    }
    return lines;
}

bool Replay::exhausted() const { return impl_->rehearsal.exhausted(); }
const keyed::InMemoryRuleState& Replay::keys() const { return impl_->rehearsal.keys(); }
const std::vector<RuleCounters>& Replay::counters() const { return impl_->rehearsal.counters(); }
const RuleSet& Replay::set() const { return *impl_->set; }

LineDifference difference(const std::vector<std::string>& a, const std::vector<std::string>& b) {
    LineDifference out;
    const auto only_in = [](const auto& these, const auto& others,
                            std::vector<std::string>& lines) {
        std::map<std::string_view, std::int64_t> left;  // All windows of an hour end at once.
        for (const std::string& line : others) {
            ++left[line];
        }
        std::copy_if(these.begin(), these.end(), std::back_inserter(lines),
                     [&](const std::string& line) { return --left[line] < 0; });
    };
    only_in(a, b, out.removed);
    only_in(b, a, out.added);
    return out;
}

LineDifference Comparison::run(const CapturedMessage& message, std::uint64_t n) {
    const auto lines_of = [&](Replay& replay) {
        std::vector<std::string> lines = lines_of_timers(replay, message.timestamp_ms);
        replay.run(message, n);
        std::ranges::move(replay.lines(), std::back_inserter(lines));
        return lines;
    };
    return difference(lines_of(before_), lines_of(after_));
}

LineDifference Comparison::pass_time(std::uint64_t until_ms) {
    return difference(lines_of_timers(before_, until_ms), lines_of_timers(after_, until_ms));
}

std::set<std::string> Comparison::fired_rules() const {
    std::set<std::string> ids;
    for (const Replay* replay : {&before_, &after_}) {
        const std::vector<RuleCounters>& counters = replay->counters();
        for (std::size_t i = 0; i < counters.size(); ++i) {
            if (counters[i].passed + counters[i].failed != 0) {
                ids.insert(replay->set().rules()[i].id);
            }
        }
    }
    return ids;
}

tl::expected<std::string, std::string> decoded_payload(const RuleSet& set, std::string_view product,
                                                       std::string_view payload) {
    Program program;
    program.definitions = set.impl().definitions;
    if (!program.definitions || program.definitions->decoder_of(product) == nullptr) {
        return tl::unexpected<std::string>("the active rules give that product no decoder");
    }
    const EvalLimits limits;
    Machine machine({limits.steps_per_rule, limits.steps, limits.scratch_bytes,
                     limits.payload_bytes_as_json, limits.payload_depth});
    Random random(1);
    const EvalContext context{.random = random};
    MessageView message;
    message.registry.product = product;
    message.payload = payload;
    machine.refill_steps(payload.size());
    machine.begin_message(message, context);
    machine.begin_rule(program);
    const Value value = machine.field(Field::kPayload, {});
    std::string json;
    if (machine.failed() || !append_json(value, limits.scratch_bytes, json)) {
        return tl::unexpected<std::string>(machine.failed() ? machine.error() : "it is too large");
    }
    return json;
}

}  // namespace causeway::rules
