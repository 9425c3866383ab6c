#include "rules/convert/exports.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "core/base/digits.h"
#include "rules/convert/cloudformation.h"
#include "rules/convert/foreign_sinks.h"
#include "rules/engine/value.h"
#include "rules/sql/lexer.h"

namespace causeway::rules {
namespace {

bool is_statement(std::string_view text) {
    const std::string first = sql::Lexer(text, true).next().text;
    return sql::is_keyword(first, "SELECT") || sql::is_keyword(first, "FOREACH");
}

// A semicolon ends one. Comments go with the statement behind them, and the last with the last.
std::vector<ForeignRule> statements_in(std::string_view text) {
    std::vector<ForeignRule> rules(1);
    char inside = 0;  // what ends the string or comment
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (inside == 0 && c == ';' && is_statement(text.substr(i))) {
            rules.emplace_back();
            continue;
        }
        rules.back().sql.push_back(c);
        if (inside != 0) {
            inside = c == inside ? '\0' : inside;
        } else if (c == '\'' || c == '"' || text.substr(i).starts_with("--")) {
            inside = c == '-' ? '\n' : c;
        }
    }
    return rules;
}

// The keys of a rule in all products: first those that are read, then those that only the other
// product's own administration needs.
constexpr std::string_view kRuleKeys =
    "id name RuleName description RuleDesc sql rawsql select topic where enable enabled "
    "RuleDisabled status count for_each actions RuleActionList error_action on_action_failed "
    "sql_version awsIotSqlVersion "
    "metadata from for metrics node_metrics action_details created_at last_modified_at ruleArn arn "
    "tags tags_all provider region depends_on lifecycle ShortTopic TopicType ProductKey DataType "
    "Created UtcCreated Modified UtcModified CreateUserId";
constexpr std::string_view kAroundRuleKeys =
    "RuleName TopicRulePayload Tags Action Version Region Timestamp";
constexpr std::string_view kActionKeys =
    "function name type args params configuration status ErrorActionFlag id RuleId metrics";

// Sections whose `sql` is no rule, such as the INSERT of a database action.
constexpr std::string_view kNoRulesOfEmqx =
    "actions bridges connectors sources resources parameters authentication authorization modules";
constexpr std::string_view kNoRulesOfAws =
    "Parameters Mappings Metadata Outputs output variable variables locals";

// Tencent and Aliyun give some settings as JSON in a string.
Block unwrapped(const Block& block) {
    const bool holds_json = block.text.starts_with('{') || block.text.starts_with('[');
    return holds_json ? read_blocks(block.text, Syntax::kHocon).value_or(block) : block;
}

bool has_value(const Block& block) {
    return !block.text.empty() ||
           std::any_of(block.children.begin(), block.children.end(), has_value);
}

// Its key is the kind. Terraform's JSON has a list of the actions of each kind.
void add_actions_of_kind(const Block& block, std::vector<ForeignAction>& out) {
    if (block.kind == Block::Kind::kList) {
        for (const Block& one : block.children) {
            out.push_back({block.key, one});
        }
    } else if (block.kind == Block::Kind::kObject || !block.empty()) {
        out.push_back({block.key, block});
    }
}

// {"sqs": {…}}, "http:name", {"function": "republish", "args": {…}} or {"Type", "Configuration"}.
void add_action(const Block& action, std::vector<ForeignAction>& out, Notes& notes) {
    const std::string& kind = action.child({"function", "name", "type"}).text;
    if (action.computed()) {
        notes.cannot("an action is computed: write it out");
    } else if (!action.text.empty()) {
        const std::size_t colon = action.text.find(':');
        out.push_back({action.text.substr(0, colon), {}, action.text.substr(colon + 1)});
    } else if (!kind.empty()) {
        report_other_keys(action, kActionKeys, "the " + kind + " action", notes);
        out.push_back({kind, unwrapped(action.child({"args", "params", "configuration"})), "",
                       action["status"].text == "STOP"});
    } else {
        for (const Block& child : action.children) {
            child.key.empty() ? add_action(child, out, notes) : add_actions_of_kind(child, out);
        }
    }
}

std::string sql_of(const Block& rule) {
    if (!rule["select"].text.empty() && !rule["topic"].text.empty()) {
        const std::string& where = rule["where"].text;
        return "SELECT " + rule["select"].text + " FROM '" + rule["topic"].text + "'" +
               (where.empty() ? "" : " WHERE " + where);
    }
    const std::string& given = rule.child({"sql", "rawsql"}).text;
    std::string decoded;
    return decode_base64(given, decoded) && is_statement(decoded) ? decoded : given;
}

class RuleFinder {
public:
    RuleFinder(Dialect dialect, Export& found) : emqx_(dialect == Dialect::kEmqx), found_(found) {}

    void run() {
        visit(found_.whole);
        if (!passed_.empty()) {
            found_.notes.check("these are no rules, and are not converted: " +
                               absl::StrJoin(passed_, ", "));
        }
    }

private:
    void visit(const Block& block) {
        const std::string& type = block["Type"].text;
        const bool of_terraform = above_.size() == 2 && up(1).is("resource");
        if ((type.starts_with("AWS::") && type != "AWS::IoT::TopicRule" &&
             !type.starts_with("AWS::Serverless")) ||
            (of_terraform && !block.key.empty() && !block.key.ends_with("iot_topic_rule"))) {
            passed_.insert(of_terraform ? block.key : type);
            return;
        }
        const Block& sql = block.child({"sql", "rawsql"});
        if (!up(1).is("rules") &&
            re2::RE2::PartialMatch(sql.text, R"((?i)^\s*(insert|update|upsert|replace|merge)\s)")) {
            passed_.insert("the SQL of a database action");
            return;
        }
        if (!sql.text.empty() || is_intrinsic(sql) ||
            (!block["select"].text.empty() && !block.child({"topic", "ShortTopic"}).empty())) {
            found_.rules.push_back(read_rule(block));
            return;
        }
        const std::size_t before = found_.rules.size();
        above_.push_back(&block);
        for (const Block& child : block.children) {
            if (!block.key.empty() || !child.is_among(emqx_ ? kNoRulesOfEmqx : kNoRulesOfAws)) {
                visit(child);
            }
        }
        above_.pop_back();
        if (found_.rules.size() == before) {
            report_if_meant_as_rule(block);
        }
    }

    // Precondition: no rule was found in it.
    void report_if_meant_as_rule(const Block& block) {
        const std::string& type = block["Type"].text;
        const std::string& name = block.child({"RuleName", "id"}).text;
        if (!block.child({"sql", "rawsql"}).key.empty() || type == "AWS::IoT::TopicRule" ||
            up(1).is(emqx_ ? "rules" : "aws_iot_topic_rule") ||
            (!name.empty() && !block.child({"actions", "topicPattern"}).key.empty())) {
            found_.rules.emplace_back().name = name.empty() ? block.key : name;  // without SQL
        } else if (up(1).is("module") || block.is("Fn::Transform") ||
                   type.starts_with("AWS::Serverless")) {
            passed_.insert(type.empty() ? up(1).key + " " + block.key : type);
        }
    }

    // What holds the block at hand, from 1 on; an empty block above the top.
    [[nodiscard]] const Block& up(std::size_t levels) const {
        return levels <= above_.size() ? *above_[above_.size() - levels] : nothing_;
    }

    [[nodiscard]] Block resolved(Block block, Notes& notes) const {
        const auto document = std::find_if(above_.begin(), above_.end(), [](const Block* one) {
            return !one->named("Resources").empty();
        });
        if (!emqx_) {
            resolve_intrinsics(block, document == above_.end() ? nothing_ : **document, notes);
        }
        return block;
    }

    [[nodiscard]] ForeignRule read_rule(const Block& written) const {
        ForeignRule rule;
        const Block block = resolved(written, rule.notes);
        rule.sql = sql_of(block);
        rule.name = block.is("RuleInfo") ? block["name"].text
                                         : block.child({"id", "RuleName", "name"}).text;
        if (rule.name.empty() && block.is_among("TopicRulePayload rule RuleInfo")) {
            rule.name = resolved(up(1)["RuleName"], rule.notes).text;
        }
        if (rule.name.empty() || rule.name.find(kUnresolved) != std::string::npos) {
            const bool wrapped = block.is_among("TopicRulePayload rule RuleInfo");
            rule.name = (wrapped ? up(2) : block.is("Properties") ? up(1) : block).key;
        }
        rule.description = block.child({"description", "RuleDesc"}).text;
        if (rule.description.empty() && block["name"].text != rule.name) {
            rule.description = block["name"].text;
        }
        if (block.is("TopicRulePayload")) {
            report_other_keys(up(1), kAroundRuleKeys, "the rule", rule.notes);
        }
        read_existence(block, rule);
        read_actions(block, rule);
        const std::string& version = block.child({"sql_version", "awsIotSqlVersion"}).text;
        if (!version.empty() && version != "2016-03-23") {
            const bool asked = rule.sql.find("sql_version") != std::string::npos;
            rule.notes.add(asked ? Note::Kind::kDiffers : Note::Kind::kCheck,
                           "the SQL is read as version 2016-03-23, and not as " + version);
        }
        return rule;
    }

    // Whether the rule is made at all, how often, and whether it runs.
    void read_existence(const Block& block, ForeignRule& rule) const {
        const Block& enabled = block.child({"enable", "enabled"});
        const Block& count = block["count"];
        const bool conditional = std::any_of(above_.begin(), above_.end(), [](const Block* one) {
            return one->key.starts_with("Fn::") || !one->named("Condition").text.empty();
        });
        if (enabled.computed()) {
            rule.notes.differs(found_.tool +
                               " computes whether the rule is enabled, and here it is");
        } else {
            rule.enabled = read_switch(enabled, true, rule.notes);
        }
        if (read_switch(block["RuleDisabled"], false, rule.notes) ||
            block["status"].text == "STOP") {
            rule.enabled = false;
        }
        if (count.text == "0") {
            rule.notes.changed("its count is 0, so it is not enabled");
            rule.enabled = false;
        } else if (conditional || !block["for_each"].key.empty() ||
                   (!count.empty() && count.text != "1")) {
            rule.notes.differs(found_.tool + " decides whether and how often the rule exists, by " +
                               "count, for_each or a condition; here it exists once");
        }
    }

    void read_actions(const Block& block, ForeignRule& rule) const {
        const Block& around = block.is("RuleInfo") ? up(1) : block;
        const Block listed =
            unwrapped(block["actions"].empty() ? around.search({"RuleActionList", "RuleActionInfo"})
                                               : block["actions"]);
        if (!listed.text.empty()) {
            rule.notes.cannot("the actions are no list: write them out");
        }
        for (const Block& action : listed.children) {
            const bool on_error = read_switch(action["ErrorActionFlag"], false, rule.notes);
            add_action(action, on_error ? rule.error_actions : rule.actions, rule.notes);
        }
        const bool of_terraform = !block["sql_version"].empty() || up(1).is("aws_iot_topic_rule");
        Block rest;
        for (const Block& child : block.children) {
            if (child.is("error_action")) {
                add_action(child, rule.error_actions, rule.notes);
            } else if (child.is("dynamic")) {
                rule.notes.cannot("a dynamic block makes actions: write them out");
            } else if (of_terraform && child.text.empty() && !child.is_among(kRuleKeys)) {
                add_actions_of_kind(child, rule.actions);
            } else {
                rest.children.push_back(child);
            }
        }
        report_other_keys(rest, kRuleKeys, "the rule", rule.notes);
        if (block.is("iot") || up(1)["Type"].text == "IoTRule") {  // an event of a function
            rule.actions.push_back({"lambda", {}});
        }
        if (block["on_action_failed"].text == "stop" && rule.actions.size() > 1) {
            rule.notes.differs("on_action_failed: an action that fails does not stop the others");
        }
    }

    bool emqx_;
    Export& found_;
    std::vector<const Block*> above_;
    std::set<std::string> passed_;  // the kinds of resources that are no rules
    Block nothing_;
};

// What in EMQX's configuration sends or changes messages beside the rules.
void report_sections_of_emqx(const Block& whole, Notes& notes) {
    std::string others;
    for (const Block& section : whole.children) {
        if (section.is_among("message_transformation schema_validation") && has_value(section)) {
            notes.cannot(section.key + " changes or drops messages before the rules see them");
        } else if (!section.key.empty() && has_value(section) && !section.is_among(kRuleKeys) &&
                   !section.is_among("rule_engine rules data meta code version date bridges "
                                     "connectors sources resources schema_registry")) {
            others.append(others.empty() ? "" : ", ").append(section.key);
        }
    }
    if (!others.empty()) {
        notes.check("these sections hold no rules, and are not converted: " + others);
    }
    report_other_keys(whole["rule_engine"],
                      "rules ignore_sys_message jq_function_default_timeout "
                      "jq_implementation_module !ssrf",
                      "rule_engine", notes);
    if (whole["meta"]["hasnext"].flag() == true) {
        notes.cannot("this is only one page of the rules: ask for them with a larger ?limit=");
    }
}

// A bridge of EMQX can take the messages of a local topic, or publish to one, without a rule.
void add_rules_of_bridge(const std::string& kind, const Block& bridge, Export& found) {
    const std::string topic = bridge["local_topic"].text + bridge["egress"]["local"]["topic"].text;
    const auto add = [&](const std::string& name, const std::string& source, ForeignAction action) {
        ForeignRule& rule = found.rules.emplace_back();
        rule.name = name;
        rule.sql = "SELECT * FROM \"" + source + "\"";
        rule.actions.push_back(std::move(action));
        rule.notes.changed("the bridge " + bridge.key + " has a local topic, which is a rule here");
    };
    if (!topic.empty()) {
        add(bridge.key, topic, {kind, {}, bridge.key});
    }
    if (const Block& local = bridge["ingress"]["local"]; !local["topic"].empty()) {
        add(bridge.key + "-in", "$bridges/" + kind + ":" + bridge.key, {"republish", local});
    }
}

void add_rules_of_bridges(Export& found) {
    for (const Block* section : {&found.whole["actions"], &found.whole["bridges"]}) {
        for (const Block& kind : section->children) {
            for (const Block& bridge : kind.children) {
                if (!sink_type_of(kind.key).empty()) {
                    add_rules_of_bridge(kind.key, bridge, found);
                }
            }
        }
    }
}

void report_actions_without_rule(Export& found) {
    for (const Block& kind : found.whole["sources"].children) {
        for (const Block& source : kind.children) {
            const std::string topic = "$bridges/" + kind.key + ":" + source.key;
            if (std::ranges::none_of(found.rules, [&](const ForeignRule& rule) {
                    return rule.sql.find(topic) != std::string::npos;
                })) {
                found.notes.check("no rule reads " + topic + ", so it is not converted");
            }
        }
    }
    std::set<std::string> called;
    for (const ForeignRule& rule : found.rules) {
        for (const ForeignAction& action : rule.actions) {
            called.insert(action.name);
        }
    }
    for (const Block* section : {&found.whole["actions"], &found.whole["bridges"]}) {
        for (const Block& kind : section->children) {
            for (const Block& action : kind.children) {
                if (sink_type_of(kind.key).empty() && !action.search({"local_topic"}).empty()) {
                    found.notes.cannot("the action " + action.key + " moves the messages of a " +
                                       "local topic without a rule: write one for them");
                } else if (!kind.key.empty() && !called.contains(action.key) &&
                           action["ingress"].empty()) {
                    found.notes.check("no rule calls the action " + action.key +
                                      ", so it is not converted");
                }
            }
        }
    }
}

}  // namespace

void report_other_keys(const Block& object, std::string_view known, const std::string& owner,
                       Notes& notes) {
    if (!object.text.empty()) {
        notes.cannot("the settings of " + owner + " are no object: write them out");
    }
    for (const Block& child : object.children) {
        Block marked;
        marked.key = "!" + child.key;
        const bool off = child.flag() == false || child["enable"].flag() == false;
        if (has_value(child) && !child.is_among(known) && !(off && marked.is_among(known))) {
            notes.cannot("the key '" + child.key + "' of " + owner + " is not converted");
        }
    }
}

bool read_switch(const Block& value, bool usual, Notes& notes) {
    if (!value.empty() && !value.flag()) {
        notes.differs("'" + value.key + "' is neither true nor false, and is taken to be " +
                      (usual ? "true" : "false"));
    }
    return value.flag().value_or(usual);
}

Result<Export> read_export(Dialect dialect, std::string_view input) {
    Export found;
    if (is_statement(input)) {
        found.rules = statements_in(input);
        return found;
    }
    constexpr std::string_view kWanted =
        "; give a statement that begins with SELECT or FOREACH, or an export in JSON, YAML, HOCON "
        "or Terraform's language";
    const bool emqx = dialect == Dialect::kEmqx;
    auto whole = read_blocks(input, syntax_of(input, emqx ? Syntax::kHocon : Syntax::kTerraform));
    if (!whole) {
        return fail(whole.error().message + std::string(kWanted));
    }
    found.whole = std::move(*whole);
    found.tool = input.find("AWS::") == std::string_view::npos ? "Terraform" : "CloudFormation";
    if (emqx) {
        found.tool = "HOCON";
        report_sections_of_emqx(found.whole, found.notes);
    }
    RuleFinder(dialect, found).run();
    if (emqx) {
        add_rules_of_bridges(found);
    }
    if (found.rules.empty()) {
        return fail("nothing in it has the key 'sql'" + std::string(kWanted));
    }
    if (emqx) {
        report_actions_without_rule(found);
    }
    return found;
}

}  // namespace causeway::rules
