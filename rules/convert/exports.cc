#include "rules/convert/exports.h"

#include <utility>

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

// Tencent and Aliyun give some settings as JSON in a string.
Block unwrapped(const Block& block) {
    const bool holds_json = block.text.starts_with('{') || block.text.starts_with('[');
    return holds_json ? read_blocks(block.text).value_or(block) : block;
}

Block with_key(Block block, std::string key) {
    block.key = std::move(key);
    return block;
}

// {"sqs": {…}}, "http:name", {"function": "republish", "args": {…}} or {"Type", "Configuration"}.
void add_action(const Block& action, std::vector<Block>& out) {
    const Block& kind = action.child({"function", "name", "type"});
    if (action.kind == Block::Kind::kText && !action.empty()) {
        const std::size_t colon = action.text.find(':');
        out.push_back(
            {Block::Kind::kText, action.text.substr(0, colon), action.text.substr(colon + 1), {}});
    } else if (!kind.text.empty()) {
        out.push_back(
            with_key(unwrapped(action.child({"args", "params", "configuration"})), kind.text));
        if (!action["status"].empty()) {
            out.back().children.push_back(action["status"]);
        }
    } else {
        out.insert(out.end(), action.children.begin(), action.children.end());
    }
}

void add_actions(const Block& rule, const Block& around, ForeignRule& out) {
    const Block listed =
        unwrapped(rule["actions"].empty() ? around.search({"RuleActionList", "RuleActionInfo"})
                                          : rule["actions"]);
    for (const Block& action : listed.children) {
        add_action(action,
                   action["ErrorActionFlag"].text == "true" ? out.error_actions : out.actions);
    }
    for (const Block& child : rule.children) {
        if (child.is("error_action")) {
            add_action(child, out.error_actions);
        } else if (child.kind == Block::Kind::kObject && !rule["sql_version"].empty() &&
                   !child.is("tags") && !child.is("lifecycle")) {
            out.actions.push_back(child);  // Terraform has a block for each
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

void find_rules(const Block& block, const Block& around, std::vector<ForeignRule>& out) {
    ForeignRule rule;
    rule.sql = sql_of(block);
    if (rule.sql.empty()) {
        for (const Block& child : block.children) {
            find_rules(child, block, out);
        }
        return;
    }
    const bool wrapped = block.is("TopicRulePayload") || block.is("rule") || block.is("RuleInfo");
    const std::string& own = block.child({"id", "RuleName", "name"}).text;
    rule.name = block.is("RuleInfo") ? block["name"].text : own;
    if (rule.name.empty() || rule.name.find(kUnresolved) != std::string::npos) {
        rule.name = wrapped ? around["RuleName"].text : block.key;
    }
    rule.description = block.child({"description", "RuleDesc"}).text;
    rule.enabled = block.child({"enable", "enabled"}).text != "false" &&
                   block["RuleDisabled"].text != "true" && block["status"].text != "STOP";
    if (block["enabled"].text.find(kUnresolved) != std::string::npos) {
        rule.doubt = "Terraform computes whether the rule is enabled, and here it is";
    }
    add_actions(block, block.is("RuleInfo") ? around : block, rule);
    out.push_back(std::move(rule));
}

}  // namespace

Result<Export> read_export(std::string_view input) {
    Export found;
    if (is_statement(input)) {
        found.rules = statements_in(input);
        return found;
    }
    constexpr std::string_view kWanted =
        "; give a statement that begins with SELECT or FOREACH, or an export in JSON, HOCON or "
        "Terraform's language";
    auto whole = read_blocks(input);
    if (!whole) {
        return fail(whole.error().message + std::string(kWanted));
    }
    found.whole = std::move(*whole);
    find_rules(found.whole, found.whole, found.rules);
    if (found.rules.empty()) {
        return fail("nothing in it has the key 'sql'" + std::string(kWanted));
    }
    return found;
}

}  // namespace causeway::rules
