#include "rules/engine/rule_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/message/device_history.h"
#include "core/message/topic.h"
#include "rules/engine/memory/durations.h"
#include "rules/engine/other_dialect.h"
#include "rules/engine/signatures.h"
#include "rules/engine/suspicions.h"
#include "rules/sql/parser.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kTestsMax = 1000;

// Where a byte of the SQL stands in the file.
struct SqlPlace {
    const FileReader& file;
    const JsonNode& node;
    void report(std::uint32_t offset, std::string message) const {
        file.report(in_file(offset), std::move(message) + bracket_advice(node.text, offset));
    }
    [[nodiscard]] std::uint32_t in_file(std::uint32_t offset) const {
        return offset_in_file(file.text(), node, offset);
    }
};

std::string all_events() {
    std::string all;
    for (const std::string_view event : kEventNames) {
        all.append(all.empty() ? "" : ", ").append(event);
    }
    return all;
}

bool names_foreign_events(std::string_view filter) {
    return filter.starts_with("$event/") || filter.starts_with("$aws/events/") ||
           filter == "client.connected" || filter == "client.disconnected" ||
           filter == "message.publish";
}

// False: something was reported.
bool read_sources(const SqlPlace& place, const sql::Query& query, Rule& rule) {
    bool good = true;
    for (const sql::Source& source : query.sources) {
        rule.source_where.push_back(place.file.at(place.in_file(source.offset)));
        if (!valid_topic_filter(source.filter) || is_shared_filter(source.filter)) {
            place.report(source.offset, "SQL: this is not a topic filter");
            good = false;
        } else if (is_event_source(source.filter) && events_matching(source.filter) == 0) {
            place.report(source.offset, "SQL: there is no such event; there are " + all_events());
            good = false;
        } else if (source.filter == name(EventKind::kClientRefused)) {
            place.file.novel(place.in_file(source.offset), "the event client/refused",
                             kLevelOfDeviceHistory);
        } else if (names_foreign_events(source.filter)) {
            rule.suspicions.push_back(place.file.at(
                place.in_file(source.offset),
                "SQL: this is a topic, and the hub publishes no events there; it has " +
                    all_events()));
        }
    }
    return good;
}

void add_warnings(const SqlPlace& place, const std::vector<OtherMeaning>& found,
                  std::vector<Diagnostic>& out) {
    for (const OtherMeaning& one : found) {
        out.push_back(place.file.at(place.in_file(one.offset), "SQL: " + one.message));
    }
}

bool read_sql(const FileReader& file, const JsonNode& object,
              const std::shared_ptr<const Definitions>& definitions, Rule& rule) {
    const JsonNode* node = object.find("sql");
    if (node == nullptr) {
        file.report(object.offset, "the key 'sql' is missing");
        return false;
    }
    if (!file.want(*node, JsonNode::Kind::kString, "'sql'")) {
        return false;
    }
    const SqlPlace place{file, *node};
    auto query = sql::parse(node->text);
    if (!query) {
        place.report(query.error().offset, "SQL: " + query.error().message);
        return false;
    }
    const bool good = read_sources(place, *query, rule);
    const auto version = file.integer(object, "sql_version", {1, kSqlVersionMax, 1});
    auto program = compile_query(*query, static_cast<std::uint8_t>(version), definitions);
    if (!program) {
        place.report(program.error().offset, "SQL: " + program.error().message);
        for (const CompileError& further : program.error().further) {
            place.report(further.offset, "SQL: " + further.message);
        }
        return false;
    }
    for (const Node& one : program->nodes) {
        if (one.op == Op::kField && one.field == Field::kCause) {
            file.novel(place.in_file(one.offset), "the field cause", kLevelOfDeviceHistory);
        }
    }
    if (query->where) {
        rule.condition_where = file.at(place.in_file(query->nodes[*query->where].offset));
    }
    for (const DateFormats::Mistake& one : program->date_formats.mistakes) {
        rule.mistakes.push_back(file.at(place.in_file(one.offset), "SQL: " + one.message));
    }
    add_warnings(place, other_meanings(*query), rule.other_meanings);
    add_warnings(place, suspicions(node->text, *query, *program), rule.suspicions);
    rule.written_sql = file.text().substr(node->offset, node->end - node->offset);
    rule.sql_where = file.at(node->offset);
    rule.program = std::move(*program);
    rule.query = std::move(*query);
    return good;
}

// False: something was reported.
bool read_actions(const FileReader& file, const JsonNode& object, std::string_view key,
                  const Program* program, std::vector<Action>& out) {
    const JsonNode* node = object.find(key);
    if (node == nullptr) {
        return true;
    }
    if (!file.want(*node, JsonNode::Kind::kArray, "'" + std::string(key) + "'")) {
        return false;
    }
    if (node->items.size() > kActionsMax) {
        file.report(node->offset, "more than " + std::to_string(kActionsMax) + " actions");
        return false;
    }
    bool good = true;
    for (const JsonNode& item : node->items) {
        auto action = read_action(file, item, program);
        good = good && action.has_value();
        if (action) {
            out.push_back(std::move(*action));
        }
    }
    return good;
}

bool shows_payload(const Action& action) {
    const auto shows = [](const Template& text) {
        return std::any_of(text.pieces.begin(), text.pieces.end(), [](const TemplatePiece& piece) {
            return piece.from == TemplatePiece::From::kMessage && piece.field == Field::kPayload;
        });
    };
    return shows(action.topic) || shows(action.key) || shows(action.body) || shows(action.path) ||
           (action.qos.text && shows(*action.qos.text)) ||
           std::any_of(action.tags.begin(), action.tags.end(), shows) ||
           std::any_of(action.properties.begin(), action.properties.end(),
                       [&](const auto& property) { return shows(property.second); });
}

bool reads_payload(const Rule& rule) {
    const auto is_payload = [](const Node& node) {
        return node.op == Op::kField && node.field == Field::kPayload;
    };
    const auto calls_payload = [](const sql::Expr& expr) {
        return expr.kind == sql::ExprKind::kCall && lower_case(expr.text) == "payload";
    };
    return rule.query.star || std::ranges::any_of(rule.program.nodes, is_payload) ||
           std::ranges::any_of(rule.query.nodes, calls_payload) ||
           std::ranges::any_of(rule.actions, shows_payload);
}

// Precondition: the SQL is compiled, and the actions are read.
void read_state(const FileReader& file, const JsonNode& object, Rule& rule) {
    constexpr std::int64_t kKeptDefaultS = std::int64_t{7} * 86'400;
    const JsonNode* given = object.find("state");
    if (!rule.program.keeping) {
        if (given != nullptr) {
            file.report(given->offset, "'state' is for a rule with memory, and this SQL has none");
        }
        return;
    }
    const JsonNode none;
    const bool sound = given != nullptr && file.want(*given, JsonNode::Kind::kObject, "'state'");
    const JsonNode& state = sound ? *given : none;
    file.check_keys(state, {"max_keys", "max_bytes", "expire_s"});
    Keeping& kept = *rule.program.keeping;
    kept.budget.keys_max = file.integer(state, "max_keys", {1, 1'000'000'000, 1'000'000});
    kept.budget.bytes_max =
        file.integer(state, "max_bytes", {1'024, std::int64_t{1} << 40, 1 << 30});
    const bool lasts = kept.window.size == 0 || kept.distinct;
    const SetMs expire_s = file.integer(
        state, "expire_s", {1, std::int64_t{3'660} * 86'400, lasts ? kKeptDefaultS : 0});
    kept.budget.key_expiry_ms = kept.longest() + expire_s * 1000;
    kept.needs_payload = kept.needs_payload || !rule.error_actions.empty() ||
                         std::any_of(rule.actions.begin(), rule.actions.end(), shows_payload);
}

// Precondition: the SQL is compiled, and the actions are read.
void check_rejects(const FileReader& file, const JsonNode& object, Rule& rule) {
    const auto has_reject = [](const std::vector<Action>& actions) {
        return std::ranges::count(actions, ActionKind::kReject, &Action::kind) != 0;
    };
    if (has_reject(rule.error_actions)) {
        file.report(object.find("error_actions")->offset,
                    "'reject' is no error action: put it into 'actions', since a rule that has it "
                    "there also rejects what it fails on");
    }
    rule.rejects = has_reject(rule.actions);
    const auto of_events = [](const sql::Source& from) { return is_event_source(from.filter); };
    if (rule.rejects &&
        (rule.program.keeping || std::ranges::any_of(rule.query.sources, of_events))) {
        file.report(object.find("actions")->offset,
                    "'reject' must decide before the publish is accepted, so its rule can have "
                    "neither memory nor events in FROM");
    }
}

// Counts no further than one beyond kTestsMax.
std::size_t count_items(const FileReader& file, const JsonNode& array) {
    std::size_t count = 0;
    each_json_item(file.text(), array, [&count](const JsonNode&) { return ++count <= kTestsMax; });
    return count;
}

void read_tests(const FileReader& file, const JsonNode& object, Rule& rule) {
    const JsonNode* node = object.find("tests");
    if (node == nullptr || !file.want(*node, JsonNode::Kind::kArray, "'tests'")) {
        return;
    }
    if (count_items(file, *node) > kTestsMax) {
        return file.report(node->offset, "more than " + std::to_string(kTestsMax) + " tests");
    }
    each_json_item(file.text(), *node, [&](const JsonNode& item) {
        if (auto test = read_test(file, item)) {
            for (TestStep& step : test->steps) {
                // Version 1 takes an event as it is written.
                if (step.message && rule.program.sql_version >= 2) {
                    fit_to_its_kind(*step.message);
                }
            }
            if (test->name.empty()) {
                test->name = std::to_string(rule.tests.size() + 1);
            }
            rule.tests.push_back(std::move(*test));
        }
        return true;
    });
}

}  // namespace

std::optional<Rule> read_rule(const FileReader& file, const JsonNode& object,
                              const std::shared_ptr<const Definitions>& definitions) {
    file.check_keys(object, {"id", "description", "enabled", "sql", "sql_version", "actions",
                             "error_actions", "state", "tests"});
    Rule rule;
    rule.id = file.identifier(object, "id");
    rule.id_hash = hash64(rule.id);
    rule.description = file.string(object, "description", "");
    rule.enabled = file.boolean(object, "enabled", true);
    rule.where = file.at(object.offset);
    const bool sql = read_sql(file, object, definitions, rule);
    // Templates are checked against the output, which takes a query that compiles.
    const bool actions =
        read_actions(file, object, "actions", sql ? &rule.program : nullptr, rule.actions);
    const bool error_actions =
        read_actions(file, object, "error_actions", nullptr, rule.error_actions);
    if (sql) {
        read_state(file, object, rule);
        check_rejects(file, object, rule);
        rule.reads_payload = reads_payload(rule);
    }
    read_tests(file, object, rule);
    return sql && actions && error_actions && !rule.id.empty() ? std::optional(std::move(rule))
                                                               : std::nullopt;
}

namespace {

void check_expectation(const FileReader& file, const JsonNode& node) {
    if (!file.want(node, JsonNode::Kind::kObject, "an expectation")) {
        return;
    }
    file.check_keys(node, {"action", "error",       "name",   "key",     "delay_s",
                           "tags",   "topic",       "qos",    "retain",  "user_properties",
                           "sink",   "path",        "method", "headers", "body",
                           "device", "measurement", "time",   "folder",  "reason"});
    const std::string action = file.string(node, "action", "");
    if (!known_action(action)) {
        file.report(
            node.offset,
            "'action' must be one of: queue stream republish shadow reject http file console" +
                destination_names());
    }
    file.boolean(node, "error", false);
}

// `alone`: it is the whole test.
std::optional<TestStep> read_step(const FileReader& file, const JsonNode& node, bool alone) {
    TestStep step;
    if (const JsonNode* wait = alone ? nullptr : node.find("wait")) {
        file.check_keys(node, {"wait", "expect"});
        const auto ms = parse_duration(file.string(node, "wait", "0s"));
        if (!ms) {
            file.report(wait->offset, "'wait' must be " + std::string(kDurationsAre));
        }
        step.wait_ms = ms.value_or(0);
    } else {
        std::vector<std::string_view> keys(kMessageKeys.begin(), kMessageKeys.end());
        keys.insert(keys.end(), {alone ? "name" : "wait", "expect"});
        file.check_keys(node, keys);
        step.has_time = alone || node.find("timestamp") != nullptr;
        if (!read_message(file, node, step.message.emplace())) {
            return std::nullopt;
        }
    }
    const JsonNode* expect = node.find("expect");
    if (expect == nullptr ? alone : !expect->is(JsonNode::Kind::kArray)) {
        file.report(expect == nullptr ? node.offset : expect->offset,
                    "a test needs 'expect': the list of actions, [] for none");
        return std::nullopt;
    }
    if (expect != nullptr) {
        step.expect = file.text().substr(expect->offset, expect->end - expect->offset);
        for (const JsonNode& item : expect->items) {
            check_expectation(file, item);
        }
    }
    return step;
}

}  // namespace

std::optional<TestCase> read_test(const FileReader& file, const JsonNode& node) {
    if (!file.want(node, JsonNode::Kind::kObject, "a test")) {
        return std::nullopt;
    }
    TestCase test;
    test.where = file.at(node.offset);
    test.name = file.string(node, "name", "");
    const JsonNode* steps = node.find("steps");
    if (steps != nullptr) {
        file.check_keys(node, {"name", "steps"});
        if (const std::size_t count = count_items(file, *steps); count == 0 || count > kTestsMax) {
            file.report(steps->offset, "'steps' must be an array of 1 to 1,000 messages and waits");
            return std::nullopt;
        }
    }
    bool good = true;
    const auto add_step = [&](const JsonNode& outline) {
        const auto whole = file.want(outline, JsonNode::Kind::kObject, "a step")
                               ? file.unfold(outline, {"body", "payload"})
                               : std::nullopt;
        auto step = whole ? read_step(file, *whole, steps == nullptr) : std::nullopt;
        if (step) {
            test.steps.push_back(std::move(*step));
        }
        return good = step.has_value();
    };
    if (steps == nullptr) {
        add_step(node);
    } else {
        each_json_item(file.text(), *steps, add_step);
    }
    return good ? std::optional(std::move(test)) : std::nullopt;
}

}  // namespace causeway::rules
