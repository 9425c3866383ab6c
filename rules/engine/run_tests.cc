#include "rules/engine/run_tests.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/digits.h"
#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/rule.h"

namespace causeway::rules {
namespace {

constexpr std::uint64_t kSeed = 1;

// Bytes for a person: as they are when they are text, else base64.
std::string shown(std::string_view bytes) {
    std::string out;
    append_json(Value::bytes(bytes), bytes.size() * 8 + 64, out);
    return out;
}

std::string shown(const JsonNode& node) {
    switch (node.kind) {
        case JsonNode::Kind::kNull:
            return "null";
        case JsonNode::Kind::kBoolean:
            return node.boolean ? "true" : "false";
        case JsonNode::Kind::kInteger:
            return std::to_string(node.integer);
        case JsonNode::Kind::kString:
            return json_string(node.text);
        case JsonNode::Kind::kDecimal: {
            if (!node.text.empty()) {
                return node.text;
            }
            std::string out;
            append_json(Value::decimal(node.decimal), 64, out);
            return out;
        }
        case JsonNode::Kind::kArray: {
            std::string out = "[";
            for (const JsonNode& item : node.items) {
                out += (out.size() > 1 ? "," : "") + shown(item);
            }
            return out + "]";
        }
        case JsonNode::Kind::kObject:
            break;
    }
    std::string out = "{";
    for (const JsonMember& member : node.members) {
        out += (out.size() > 1 ? "," : "") + json_string(member.key) + ":" + shown(member.value);
    }
    return out + "}";
}

// Lines "path: expected …, got …" for every place where two JSON values differ.
void compare_json(const std::string& path, const JsonNode& expected, const JsonNode& actual,
                  std::string& out) {
    if (same_json(expected, actual)) {
        return;
    }
    if (expected.is(JsonNode::Kind::kObject) && actual.is(JsonNode::Kind::kObject)) {
        for (const JsonMember& member : expected.members) {
            if (const JsonNode* other = actual.find(member.key)) {
                compare_json(path + "." + member.key, member.value, *other, out);
            } else {
                out += path + "." + member.key + ": expected " + shown(member.value) +
                       ", got nothing\n";
            }
        }
        for (const JsonMember& member : actual.members) {
            if (expected.find(member.key) == nullptr) {
                out += path + "." + member.key + ": expected nothing, got " + shown(member.value) +
                       "\n";
            }
        }
        return;
    }
    if (expected.is(JsonNode::Kind::kArray) && actual.is(JsonNode::Kind::kArray) &&
        expected.items.size() == actual.items.size()) {
        for (std::size_t i = 0; i < expected.items.size(); ++i) {
            compare_json(path + "[" + std::to_string(i + 1) + "]", expected.items[i],
                         actual.items[i], out);
        }
        return;
    }
    out += path + ": expected " + shown(expected) + ", got " + shown(actual) + "\n";
}

void compare_text(const std::string& path, const JsonNode& expected, std::string_view actual,
                  std::string& out) {
    if (!expected.is(JsonNode::Kind::kString) || expected.text != actual) {
        out += path + ": expected " + shown(expected) + ", got " + json_string(actual) + "\n";
    }
}

void compare_number(const std::string& path, const JsonNode& expected, std::uint64_t actual,
                    std::string& out) {
    if (!expected.is(JsonNode::Kind::kInteger) ||
        expected.integer != static_cast<std::int64_t>(actual)) {
        out += path + ": expected " + shown(expected) + ", got " + std::to_string(actual) + "\n";
    }
}

void compare_properties(const std::string& path, const JsonNode& expected,
                        const std::vector<Property>& actual, std::string& out) {
    JsonNode given;
    given.kind = JsonNode::Kind::kObject;
    for (const Property& property : actual) {
        JsonNode value;
        value.kind = JsonNode::Kind::kString;
        value.text = property.value;
        given.members.push_back({property.name, 0, std::move(value)});
    }
    compare_json(path, expected, given, out);
}

void compare_tags(const std::string& path, const JsonNode& expected,
                  const std::vector<std::string>& actual, std::string& out) {
    JsonNode given;
    given.kind = JsonNode::Kind::kArray;
    for (const std::string& tag : actual) {
        JsonNode& value = given.items.emplace_back();
        value.kind = JsonNode::Kind::kString;
        value.text = tag;
    }
    compare_json(path, expected, given, out);
}

// {"text": …} and {"base64": …} stand for bytes, as in a test's payload.
void compare_body(const std::string& path, const JsonNode& expected, const std::string& actual,
                  std::string& out) {
    const bool wrapped =
        expected.members.size() == 1 && expected.members[0].value.is(JsonNode::Kind::kString);
    if (wrapped && (expected.members[0].key == "text" || expected.members[0].key == "base64")) {
        std::string bytes = expected.members[0].value.text;
        if (expected.members[0].key == "base64") {
            bytes.clear();
            if (!decode_base64(expected.members[0].value.text, bytes)) {
                out += path + ": the expectation is not base64\n";
                return;
            }
        }
        if (bytes != actual) {
            out += path + ": expected " + shown(bytes) + ", got " + shown(actual) + "\n";
        }
        return;
    }
    const auto parsed = parse_json_text(actual);
    if (!parsed) {
        out += path + ": expected JSON, got " + shown(actual) + "\n";
        return;
    }
    compare_json(path, expected, *parsed, out);
}

// False: it is no key that only actions for destinations have.
bool compare_destination(const std::string& path, const JsonMember& expected, const Output& actual,
                         std::string& out) {
    const SinkKind* kind = kind_of(actual.kind);
    if (kind == nullptr) {
        return false;
    }
    if (expected.key == kind->action_map) {
        std::vector<Property> named = actual.properties;
        std::erase_if(named, [](const Property& one) { return one.name.starts_with(':'); });
        compare_properties(path, expected.value, named, out);
        return true;
    }
    if (std::ranges::count(kind->action_keys, expected.key, &ActionKey::name) == 0) {
        return false;
    }
    const auto made = std::ranges::find(actual.properties, ":" + expected.key, &Property::name);
    JsonNode text = expected.value;
    text.text = text.is(JsonNode::Kind::kString) ? text.text : shown(text);
    text.kind = JsonNode::Kind::kString;
    compare_text(path, text, made == actual.properties.end() ? "" : made->value, out);
    return true;
}

void compare_output(const std::string& path, const JsonNode& expected, const Output& actual,
                    std::string& out) {
    const JsonNode* error = expected.find("error");
    const bool expects_error = error != nullptr && error->boolean;
    if (expects_error != actual.error_action) {
        out += path + ": expected " + (expects_error ? "an error action" : "no error action") +
               ", got " + (actual.error_action ? "one" : "none") + "\n";
    }
    for (const JsonMember& member : expected.members) {
        const std::string at = path + "." + member.key;
        const std::string& key = member.key;
        if (compare_destination(at, member, actual, out)) {
            continue;
        }
        if (key == "action") {
            compare_text(at, member.value, name(actual.kind), out);
        } else if (key == "name" && actual.kind == ActionKind::kShadow) {
            compare_text(at, member.value, actual.key, out);
        } else if (key == "name" || key == "topic" || key == "sink" || key == "device") {
            compare_text(at, member.value, actual.target, out);
        } else if (key == "reason") {
            compare_text(at, member.value, actual.body, out);
        } else if (key == "tags") {
            compare_tags(at, member.value, actual.tags, out);
        } else if (key == "key") {
            compare_text(at, member.value, actual.key, out);
        } else if (key == "path") {
            compare_text(at, member.value, actual.path, out);
        } else if (key == "method") {
            compare_text(at, member.value, actual.method, out);
        } else if (key == "delay_s") {
            compare_number(at, member.value, actual.delay_s, out);
        } else if (key == "qos") {
            compare_number(at, member.value, actual.qos, out);
        } else if (key == "retain" && member.value.boolean != actual.retain) {
            out += at + ": expected " + shown(member.value) + ", got " +
                   (actual.retain ? "true\n" : "false\n");
        } else if (key == "user_properties" || key == "headers") {
            compare_properties(at, member.value, actual.properties, out);
        } else if (key == "body") {
            compare_body(at, member.value, actual.body, out);
        }
    }
}

std::string summary(const Output& output) {
    return std::string(name(output.kind)) + " " + output.target + " " + shown(output.body);
}

class Runner {
public:
    Runner(const RuleSet& set, const KnownDevices& devices, SetMs begin_ms)
        : set_(set), devices_(devices), begin_ms_(begin_ms), rehearsal_(set) {}

    TestReport run() {
        TestReport report;
        const auto& rules = set_.impl().rules;
        for (std::uint32_t i = 0; i < rules.size(); ++i) {
            report.rules_without_tests += rules[i].tests.empty() && !rules[i].implied ? 1 : 0;
            for (const TestCase& test : rules[i].tests) {
                TestResult result{rules[i].id, test.name, test.where, false, {}};
                result.difference = difference(i, rules[i], test);
                result.passed = result.difference.empty();
                report.failed += result.passed ? 0 : 1;
                report.results.push_back(std::move(result));
            }
        }
        report.sink_samples = std::move(samples_);
        return report;
    }

private:
    // What comes of the time that passes, and then of the message.
    Evaluation perform(std::uint32_t index, const TestStep& step, Random& random) {
        EvalContext context{.random = random, .evaluates_here = nowhere, .only_rule = index};
        const SetMs before = rehearsal_.keys().now();
        const auto written = [this](SetMs time) { return time == kTestTimeMs ? begin_ms_ : time; };
        const SetMs now = step.has_time ? written(step.message->timestamp_ms)
                                        : (before == 0 ? begin_ms_ : before) + step.wait_ms;
        Evaluation all;
        const auto take = [&all](const Evaluation& one) {
            all.outputs.insert(all.outputs.end(), one.outputs.begin(), one.outputs.end());
            all.failures.insert(all.failures.end(), one.failures.begin(), one.failures.end());
        };
        while (const Evaluation* timer = rehearsal_.next_timer(now, context)) {
            take(*timer);
        }
        if (step.message) {
            ViewParts parts;
            CapturedMessage given = *step.message;
            devices_.complete(given);
            given.timestamp_ms = now;
            context.now_ms = step.has_time ? written(given.now_ms) : now;
            take(rehearsal_.run(view_of(given, parts), context));
        }
        for (const Output& output : all.outputs) {
            if (output.kind >= ActionKind::kHttp &&
                ++sampled_[{index, output.target}] <= kSamplesMax) {
                samples_.push_back(output);
            }
        }
        return all;
    }
    static bool nowhere(std::string_view) { return false; }

    std::string difference(std::uint32_t index, const Rule& rule, const TestCase& test) {
        rehearsal_.forget();
        Random random(kSeed);
        for (std::size_t i = 0; i < test.steps.size(); ++i) {
            const TestStep& step = test.steps[i];
            const auto expect = unfold_json(step.expect, JsonNode(), {});
            if (!expect) {
                return "it expects more than 200,000 JSON values, which are too many to compare\n";
            }
            if (!rule.enabled && !expect->items.empty()) {
                return "the rule is disabled\n";
            }
            const std::string where =
                test.steps.size() == 1 ? "" : "step " + std::to_string(i + 1) + ", ";
            std::string out = compare(where, expect->items, perform(index, step, random));
            if (rehearsal_.exhausted() && rule.program.keeping) {
                return "the tests of this rule set make too many timers and outputs; shorten their "
                       "waits\n";
            }
            if (!out.empty()) {
                return out;
            }
        }
        return {};
    }

    static std::string compare(const std::string& where, const std::vector<JsonNode>& expected,
                               const Evaluation& evaluation) {
        std::string out;
        const auto& actual = evaluation.outputs;
        for (std::size_t i = 0; i < std::max(expected.size(), actual.size()); ++i) {
            const std::string path = where + "output " + std::to_string(i + 1);
            if (i >= actual.size()) {
                out += path + ": expected " + shown(expected[i]) + ", got nothing\n";
            } else if (i >= expected.size()) {
                out += path + ": expected nothing, got " + summary(actual[i]) + "\n";
            } else {
                compare_output(path, expected[i], actual[i], out);
            }
        }
        for (const Failure& failure : evaluation.failures) {
            out +=
                out.empty() ? "" : "note: " + failure.action + " failed: " + failure.error + "\n";
        }
        return out;
    }

    const RuleSet& set_;
    const KnownDevices& devices_;
    SetMs begin_ms_;
    Rehearsal rehearsal_;
    std::vector<Output> samples_;
    static constexpr std::size_t kSamplesMax = 16;
    std::map<std::pair<std::uint32_t, std::string>, std::size_t> sampled_;  // by rule and sink
};

std::string xml(std::string_view text) {
    std::string out;
    for (const char c : text) {
        switch (c) {
            case '&':
                out += "&amp;";
                break;
            case '<':
                out += "&lt;";
                break;
            case '>':
                out += "&gt;";
                break;
            case '"':
                out += "&quot;";
                break;
            default:
                // XML 1.0 has no other control characters, not even escaped.
                out.push_back(static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t' ? '?'
                                                                                             : c);
        }
    }
    return out;
}

}  // namespace

TestReport run_tests(const RuleSet& set, const KnownDevices& devices, std::uint64_t begin_ms) {
    return Runner(set, devices, begin_ms == 0 ? kTestTimeMs : begin_ms).run();
}

std::string to_text(const TestReport& report) {
    std::string out;
    for (const TestResult& result : report.results) {
        if (!result.passed) {
            out += result.where.file + ":" + std::to_string(result.where.line) + ": rule '" +
                   result.rule + "', test '" + result.test + "' failed\n";
            std::size_t from = 0;
            while (from < result.difference.size()) {
                const std::size_t end = result.difference.find('\n', from);
                out += "    " + result.difference.substr(from, end - from) + "\n";
                from = end + 1;
            }
        }
    }
    out += std::to_string(report.results.size() - report.failed) + " passed, " +
           std::to_string(report.failed) + " failed";
    if (report.rules_without_tests > 0) {
        out += ", " + std::to_string(report.rules_without_tests) + " rules without tests";
    }
    return out + "\n";
}

std::string to_junit(const TestReport& report) {
    std::string out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites tests=\"" +
                      std::to_string(report.results.size()) + "\" failures=\"" +
                      std::to_string(report.failed) + "\">\n";
    for (std::size_t i = 0; i < report.results.size();) {
        const std::string& rule = report.results[i].rule;
        std::string cases;
        std::size_t count = 0;
        std::size_t failed = 0;
        for (; i < report.results.size() && report.results[i].rule == rule; ++i, ++count) {
            const TestResult& result = report.results[i];
            cases += "    <testcase classname=\"" + xml(rule) + "\" name=\"" + xml(result.test) +
                     "\" file=\"" + xml(result.where.file) + "\" line=\"" +
                     std::to_string(result.where.line) + "\"";
            if (result.passed) {
                cases += "/>\n";
                continue;
            }
            ++failed;
            cases += ">\n      <failure message=\"the outputs differ\">" + xml(result.difference) +
                     "</failure>\n    </testcase>\n";
        }
        out += "  <testsuite name=\"" + xml(rule) + "\" tests=\"" + std::to_string(count) +
               "\" failures=\"" + std::to_string(failed) + "\">\n" + cases + "  </testsuite>\n";
    }
    return out + "</testsuites>\n";
}

std::string to_json(const TestReport& report) {
    std::string out = "{\"passed\":" + std::to_string(report.results.size() - report.failed) +
                      ",\"failed\":" + std::to_string(report.failed) +
                      ",\"rules_without_tests\":" + std::to_string(report.rules_without_tests) +
                      ",\"results\":[";
    std::string_view between;
    for (const TestResult& result : report.results) {
        out.append(between).append("{\"rule\":").append(json_string(result.rule));
        out.append(",\"test\":").append(json_string(result.test));
        out.append(",\"file\":").append(json_string(result.where.file));
        out.append(",\"line\":").append(std::to_string(result.where.line));
        out.append(",\"passed\":").append(result.passed ? "true" : "false");
        out.append(",\"difference\":").append(json_string(result.difference)).append("}");
        between = ",";
    }
    return out + "]}\n";
}

}  // namespace causeway::rules
