#include "rules/convert/samples.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/concat.h"
#include "core/message/topic.h"
#include "rules/convert/native.h"
#include "rules/engine/replay.h"
#include "rules/engine/signatures.h"
#include "rules/engine/value.h"
#include "rules/sql/parser.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

constexpr std::uint64_t kSampleTries = 300;

// A place in a made-up message: a value, an object, or an array of equal elements.
struct Shape {
    std::vector<std::string> values;  // JSON that the SQL compares it with
    std::map<std::string, Shape> members;
    std::vector<Shape> element;  // at most one
    std::int64_t elements = 0;

    Shape& at(const sql::Segment& step) {
        if (step.kind == sql::Segment::Kind::kName) {
            return members[step.name];
        }
        elements = std::clamp<std::int64_t>(std::max(step.first, step.last),
                                            std::max<std::int64_t>(elements, 1), 8);
        element.resize(1);
        return element[0];
    }

    // The first try takes what the SQL names first.
    [[nodiscard]] std::string json(Random& random, bool first) const {
        Members object;
        for (const auto& [key, member] : members) {
            object.raw(key, member.json(random, first));
        }
        if (!object.empty()) {
            return object.json();
        }
        std::string parts;
        for (std::int64_t i = 0; i < elements; ++i) {
            parts.append(i == 0 ? "" : ", ").append(element[0].json(random, first));
        }
        if (elements != 0) {
            return "[" + parts + "]";
        }
        std::vector<std::string> all = values;
        all.insert(all.end(), {"7", "\"text\""});
        return all[first ? 0 : random.below(all.size())];
    }
};

class Sampler {
public:
    explicit Sampler(const sql::Query& query) : query_(query) {
        Scope scope;
        scope["payload"] = &payload_;
        scope["clientid"] = &clientid_;
        scope["username"] = &username_;
        scope["reason"] = &reason_;
        if (query.loop) {
            Shape* array = visit(query.loop->over, scope);
            scope[query.loop->name] =
                array == nullptr ? nullptr : &array->at({sql::Segment::Kind::kIndex, {}, 1});
        }
        for (const sql::Item& item : query.items) {
            Shape* shape = visit(item.expr, scope);
            if (item.alias.size() == 1) {
                scope[item.alias[0]] = shape;
            }
        }
        for (const auto& condition :
             {query.where, query.loop ? query.loop->in_case : std::nullopt}) {
            if (condition) {
                visit(*condition, scope);
            }
        }
    }

    // The members of a test, without its expectation.
    [[nodiscard]] std::string message(std::uint64_t n) const {
        Random random(n);
        const std::string& filter = query_.sources[0].filter;
        const bool event = is_event_source(filter);
        std::string text = event ? "\"event\": " + json_string(filter)
                                 : "\"topic\": " + json_string(topic_for(filter, random, n == 0));
        for (const auto& [key, shape] :
             {std::pair("clientid", &clientid_), std::pair("username", &username_),
              std::pair("reason", &reason_)}) {
            if (!shape->values.empty()) {
                text.append(", \"").append(key).append("\": ").append(shape->json(random, n == 0));
            }
        }
        if (event && filter.find("/message/") == std::string::npos) {
            return text;
        }
        const bool unread =
            payload_.members.empty() && payload_.elements == 0 && payload_.values.empty();
        const std::string payload =
            unread && n % 2 == 0 ? R"({"n": 7})" : payload_.json(random, n == 0);
        return text + ", \"payload\": " +
               (payload.starts_with('"') ? "{\"text\": " + payload + "}" : payload);
    }

private:
    using Scope = std::map<std::string, Shape*>;

    [[nodiscard]] std::string topic_for(std::string_view filter, Random& random, bool first) const {
        std::string topic;
        for (const char c : filter) {
            if (c != '+' && c != '#') {
                topic.push_back(c);
            } else {
                topic += first || words_.empty() ? "1" : words_[random.below(words_.size())];
            }
        }
        return topic;
    }

    void offer(const sql::Expr& literal, Shape& shape) const {
        if (literal.kind == sql::ExprKind::kString) {
            shape.values.push_back(json_string(literal.text));
        } else if (literal.kind == sql::ExprKind::kBoolean) {
            shape.values.insert(shape.values.end(), {"true", "false"});
        } else if (literal.kind == sql::ExprKind::kDecimal && std::abs(literal.decimal) < 1e15) {
            for (const double step : {1.0, 0.0, -1.0}) {
                shape.values.push_back(sql::print_decimal(literal.decimal + step));
            }
        } else if (literal.kind == sql::ExprKind::kInteger && literal.integer > INT64_MIN &&
                   literal.integer < INT64_MAX) {
            for (const int step : {1, 0, -1}) {
                shape.values.push_back(std::to_string(literal.integer + step));
            }
        }
    }

    // Effect: what the expression reads is part of the message. Result: the place that it stands
    // for, or null.
    Shape* visit(sql::ExprId id, Scope& scope) {
        const sql::Expr& expr = query_.nodes[id];
        if (expr.kind == sql::ExprKind::kEach) {
            Scope inner = scope;
            Shape* array = visit(expr.args[0], scope);
            inner[expr.text] =
                array == nullptr ? nullptr : &array->at({sql::Segment::Kind::kIndex, {}, 1});
            for (const sql::ExprId arg : std::span(expr.args).subspan(1)) {
                visit(arg, inner);
            }
            return nullptr;
        }
        if (expr.kind == sql::ExprKind::kString && !expr.text.empty() &&
            valid_topic_name(expr.text) && expr.text.find('/') == std::string::npos) {
            words_.push_back(expr.text);
        }
        Shape* shape = expr.kind == sql::ExprKind::kPath ? scope[expr.text] : operands(expr, scope);
        for (auto step = expr.segments.begin(); shape != nullptr && step != expr.segments.end();
             ++step) {
            shape = &shape->at(*step);
        }
        return shape;
    }

    Shape* operands(const sql::Expr& expr, Scope& scope) {
        Shape* first = nullptr;
        for (const sql::ExprId arg : expr.args) {
            Shape* shape = visit(arg, scope);
            first = first == nullptr ? shape : first;
        }
        const bool is_call = expr.kind == sql::ExprKind::kCall;
        if (first != nullptr && !is_call) {
            for (const sql::ExprId arg : expr.args) {
                offer(query_.nodes[arg], *first);
            }
        }
        if (is_call && (expr.text == "payload" || expr.text == "raw_payload")) {
            return &payload_;
        }
        const bool same = expr.text == "number" || expr.text == "json_decode" ||
                          expr.text == "coalesce" || expr.text == "str" || expr.text == "lower";
        return (is_call && same) || expr.kind == sql::ExprKind::kAccess ? first : nullptr;
    }

    const sql::Query& query_;
    Shape payload_;
    Shape clientid_;
    Shape username_;
    Shape reason_;
    std::vector<std::string> words_;  // that may be levels of the topic
};

// An output as a test expects it. What chance decides is not compared.
std::string expectation(const RuleSet& set, const Output& output, bool by_chance) {
    if (by_chance) {
        return "{\"action\": " + json_string(name(output.kind)) + "}";
    }
    const std::string json = to_json(set, output);
    return "{" + json.substr(json.find("\"action\":"));
}

}  // namespace

std::string failure_of(const std::string& expression) {
    const std::string sql = json_string("SELECT VALUE " + expression + " FROM 't'");
    const SourceFile file{"", R"({"id": "r", "sql_version": 2, "sql": )" + sql + "}"};
    const auto set = RuleSet::compile({&file, 1});
    const auto message = read_captured("", 1, R"({"topic": "t", "payload": {}})");
    if (!set || !message) {
        return {};
    }
    Replay replay(*set);
    const Evaluation& made = replay.run(*message, 1);
    return made.failures.empty() ? "" : made.failures[0].error;
}

std::vector<std::string> sample_tests(const std::shared_ptr<const RuleSet>& set) {
    const std::string& text = set->rules()[0].sql;
    const sql::Query query = *sql::parse(text);
    const bool by_chance = std::ranges::any_of(query.nodes, [](const auto& expr) {
        return expr.kind == sql::ExprKind::kCall &&
               (expr.text.starts_with("rand") || expr.text.find("uuid") != std::string::npos);
    });
    const Sampler sampler(query);
    std::string fires;
    std::string rests;
    for (std::uint64_t n = 0; n < kSampleTries && (fires.empty() || (rests.empty() && query.where));
         ++n) {
        const std::string members = sampler.message(n);
        const auto message = read_captured("", 1, "{" + members + "}");
        Replay replay(set);
        const Evaluation* made = message ? &replay.run(*message, 1) : nullptr;
        if (made == nullptr || !made->failures.empty()) {
            continue;
        }
        std::string expect;
        for (const Output& output : made->outputs) {
            expect.append(expect.empty() ? "" : ", ").append(expectation(*set, output, by_chance));
        }
        if (std::string& test = expect.empty() ? rests : fires; test.empty()) {
            append_all(test, "{", members, ",\n       \"expect\": [", expect, "]}");
        }
    }
    std::vector<std::string> tests = {fires, rests};
    std::erase(tests, "");
    return tests;
}

}  // namespace causeway::rules
