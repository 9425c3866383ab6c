// What names and calls mean. A name is, in this order: the element of a FOREACH in parentheses, an
// alias given further left in SELECT or DO (in WHERE and INCASE: any alias), the element of
// FOREACH, a field of the message.
#include <algorithm>
#include <utility>

#include <re2/re2.h>

#include "rules/engine/compiler.h"
#include "rules/engine/date_mistakes.h"
#include "rules/engine/definitions.h"
#include "rules/engine/functions.h"
#include "rules/engine/other_dialect.h"
#include "rules/engine/signatures.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

constexpr std::int64_t kPatternMemoryBytes = std::int64_t{1024} * 1024;

// Whether one character more, less or other, or two that are swapped, make the difference.
bool one_slip_apart(std::string_view a, std::string_view b) {
    const auto [x, y] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
    a = std::string_view(x, a.end());
    b = std::string_view(y, b.end());
    if (a.empty() || b.empty()) {
        return a.size() + b.size() <= 1;
    }
    const bool swapped = a.size() >= 2 && b.size() >= 2 && a[0] == b[1] && a[1] == b[0] &&
                         a.substr(2) == b.substr(2);
    return swapped || a.substr(1) == b.substr(1) || a.substr(1) == b || a == b.substr(1);
}

// "; did you mean …?" for the first of `known` that is close to `name`, or nothing.
std::string suggestion(std::string_view name, const auto& known, auto name_of) {
    const std::string lower = lower_case(name);
    for (const auto& one : known) {
        if (lower.size() >= 4 && one_slip_apart(lower, name_of(one))) {
            return "; did you mean " + std::string(name_of(one)) + "?";
        }
    }
    return {};
}

bool is_call_of(const sql::Expr& expr, std::string_view function) {
    return expr.kind == sql::ExprKind::kCall && expr.args.empty() &&
           lower_case(expr.text) == function;
}

void check_date_format(const sql::Query& query, const sql::Expr& call, std::string_view function,
                       DateFormats& found) {
    const bool percent = function == "format_date" || function == "date_to_unix_ts";
    const bool reads = function == "time_to_epoch" || function == "date_to_unix_ts";
    if (!percent && !reads && function != "parse_time") {
        return;
    }
    const std::size_t index = percent ? (reads ? call.args.size() - 2 : 2) : (reads ? 1 : 0);
    const sql::Expr& format = query.nodes[call.args[index]];
    if (format.kind == sql::ExprKind::kString) {
        std::string mistake =
            date_mistake(format.text, percent ? DateNotation::kPercent : DateNotation::kLetters,
                         reads ? DateUse::kReading : DateUse::kWriting);
        if (mistake.empty()) {
            return;
        }
        found.mistakes.push_back({format.offset, std::move(mistake)});
    }
    found.all_sound = false;
}

}  // namespace

// The latest of the first `visible` items whose alias is a prefix of the path.
std::optional<std::size_t> Compiler::aliased_item(const sql::Expr& expr,
                                                  std::size_t visible) const {
    const auto same = [](const std::string& part, const sql::Segment& segment) {
        return segment.kind == sql::Segment::Kind::kName && segment.name == part;
    };
    for (std::size_t i = visible; i-- > 0;) {
        const auto& name = query_.items[i].alias;
        if (!name.empty() && name[0] == expr.text && name.size() - 1 <= expr.segments.size() &&
            std::equal(name.begin() + 1, name.end(), expr.segments.begin(), same)) {
            return i;
        }
    }
    return std::nullopt;
}

Compiled Compiler::alias(const sql::Expr& expr, std::size_t item) {
    if (item_reads_memory_[item] && !input_of_.empty()) {
        return fail(expr.offset, "'" + expr.text + "' has memory, and cannot stand in " +
                                     std::string(input_of_));
    }
    memory_reads_ += item_reads_memory_[item] ? 1 : 0;
    const auto rest = std::span(expr.segments).subspan(query_.items[item].alias.size() - 1);
    if (!rest.empty() && is_call_of(query_.nodes[query_.items[item].expr], "raw_payload")) {
        return field(Field::kPayload, expr.offset, rest);
    }
    Node node;
    node.op = Op::kSlot;
    node.offset = expr.offset;
    node.first = static_cast<std::uint32_t>(item);
    set_path(node, rest);
    return add(node, {}, items_[item].depth + 1);
}

Compiled Compiler::field(Field field, std::uint32_t offset, std::span<const sql::Segment> path) {
    constant_ = false;
    if (field == Field::kPayload) {
        note_payload();
    }
    Node node;
    node.op = Op::kField;
    node.offset = offset;
    node.field = field;
    set_path(node, path);
    return add(node, {}, 1);
}

Compiled Compiler::unknown_name(const sql::Expr& expr) {
    const std::string& name = expr.text;
    const auto visible = std::span(query_.items).first(visible_);
    if (std::any_of(visible.begin(), visible.end(), [&](const sql::Item& item) {
            return !item.alias.empty() && item.alias[0] == name;
        })) {
        return fail(expr.offset, "'" + name + "' is only the beginning of an alias");
    }
    if (query_.loop && name == query_.loop->name) {
        return fail(expr.offset, "'" + name + "' is known in DO and INCASE only");
    }
    if (expr.quoted && expr.segments.empty()) {
        return fail(expr.offset, "unknown field \"" + name +
                                     "\" (double quotes enclose a name; text stands in single "
                                     "quotes, as " +
                                     sql::print_string(name) + ")");
    }
    return fail(expr.offset,
                "unknown field '" + name + "' (a field of the payload is written payload." + name +
                    ")" + suggestion(name, kFieldNames, [](std::string_view one) { return one; }));
}

Compiled Compiler::path(const sql::Expr& expr) {
    constant_ = false;
    if (const auto inner = std::find(elements_.rbegin(), elements_.rend(), expr.text);
        inner != elements_.rend()) {
        Node node;
        node.op = Op::kElement;
        node.offset = expr.offset;
        node.extra = static_cast<std::uint32_t>(elements_.rend() - inner - 1);
        set_path(node, expr.segments);
        return add(node, {}, 1);
    }
    if (const auto item = aliased_item(expr, visible_)) {
        return alias(expr, *item);
    }
    if (in_loop_ && expr.text == query_.loop->name) {
        return element(expr.offset, expr.segments);
    }
    const auto found = find_field(expr.text);
    if (!found) {
        const auto bound = window_bound(expr);
        return bound ? *bound : unknown_name(expr);
    }
    if (of_events(*found) && !reads_events()) {
        return fail(expr.offset, "'" + expr.text +
                                     "' is a field of events, and no source is one (a field of "
                                     "the payload is written payload." +
                                     expr.text + ")");
    }
    if (!expr.segments.empty() && !has_parts(*found)) {
        return fail(expr.offset, "'" + expr.text + "' has no parts");
    }
    if (!expr.segments.empty() && (*found == Field::kDevice || *found == Field::kProduct) &&
        !is_path_of(*found, expr.segments)) {
        return fail(expr.offset, std::string(kRegistryPaths));
    }
    return field(*found, expr.offset, expr.segments);
}

bool Compiler::is_payload(sql::ExprId id, std::size_t visible) const {
    const sql::Expr& expr = query_.nodes[id];
    if (expr.kind != sql::ExprKind::kPath) {
        return is_call_of(expr, "payload");
    }
    if (std::find(elements_.begin(), elements_.end(), expr.text) != elements_.end()) {
        return false;
    }
    if (const auto item = aliased_item(expr, visible)) {
        return query_.items[*item].alias.size() - 1 == expr.segments.size() &&
               is_payload(query_.items[*item].expr, *item);
    }
    return expr.text == "payload" && expr.segments.empty() &&
           !(in_loop_ && query_.loop->name == expr.text);
}

bool Compiler::compares_payload_with_text(const sql::Expr& expr) const {
    const bool compares =
        expr.kind == sql::ExprKind::kIn || expr.kind == sql::ExprKind::kLike ||
        (expr.kind == sql::ExprKind::kBinary && expr.operation >= sql::Operation::kEqual);
    return program_.sql_version >= 2 && compares &&
           std::all_of(expr.args.begin(), expr.args.end(), [&](sql::ExprId arg) {
               return query_.nodes[arg].kind == sql::ExprKind::kString || is_payload(arg);
           });
}

Compiled Compiler::payload_text(sql::ExprId id, PayloadAs as) {
    constant_ = false;
    note_payload();
    Node node;
    node.op = Op::kPayloadText;
    node.offset = query_.nodes[id].offset;
    node.extra = static_cast<std::uint32_t>(as);
    return noted(id, add(node, {}, 1));
}

Compiled Compiler::argument(const sql::Expr& call, std::string_view function, std::size_t index) {
    const sql::ExprId id = call.args[index];
    const bool old = program_.sql_version == 1;
    TextUse use = is_payload(id) ? text_use(function, index) : TextUse::kNone;
    if (function == "encode" && index == 0 && is_payload(id) &&
        query_.nodes[call.args[1]].text == "base64") {
        use = TextUse::kEncoded;
    }
    if (use == TextUse::kNone || (use == TextUse::kWrittenAgain && old)) {
        return expression(id);
    }
    if (use == TextUse::kTextOrArray) {
        return payload_text(
            id, old ? PayloadAs::kBytesUnlessStringOrArray
                    : (function == "strlen" ? PayloadAs::kBytes : PayloadAs::kBytesUnlessArray));
    }
    // A binary payload may happen to be a JSON string, and no earlier rule could decode one.
    const bool binary = use == TextUse::kEncoded || function == "unpack" ||
                        (function == "decode" && query_.nodes[call.args[1]].text != "base64" &&
                         query_.nodes[call.args[1]].kind == sql::ExprKind::kString);
    return payload_text(id, old && !binary ? PayloadAs::kBytesUnlessString : PayloadAs::kBytes);
}

Compiled Compiler::unknown_function(const sql::Expr& expr) {
    const std::string_view instead = instead_of(lower_case(expr.text));
    fail(expr.offset,
         "unknown function '" + expr.text + "'" +
             (instead.empty() ? suggestion(expr.text, function_table(),
                                           [](const FunctionSpec& one) { return one.name; })
                              : "; " + std::string(instead)));
    for (const sql::ExprId arg : expr.args) {
        expression(arg);
    }
    return {};
}

void Compiler::check_definition(const sql::Expr& call, std::string_view function) {
    const Definitions* known = program_.definitions.get();
    if (function == "lookup") {
        const sql::Expr& table = query_.nodes[call.args[0]];
        if (table.kind != sql::ExprKind::kString) {
            fail(table.offset, "the name of the table must be a literal string");
        } else if (known == nullptr || known->table(table.text) == nullptr) {
            fail(table.offset, "unknown table '" + table.text + "'; a rule file declares it with " +
                                   "{\"table\": \"" + table.text + "\", \"rows\": {…}}");
        }
    } else if (function == "matches_schema" || function == "schema_error") {
        const sql::Expr& schema = query_.nodes[call.args[1]];
        if (schema.kind != sql::ExprKind::kString) {
            fail(schema.offset, "the name of the schema must be a literal string");
        } else if (known == nullptr || known->json_schema(schema.text) == nullptr) {
            fail(schema.offset, "unknown JSON Schema '" + schema.text +
                                    "'; a rule file declares it with {\"schema\": \"" +
                                    schema.text + "\", \"type\": \"json\", \"source\": {…}}");
        }
    } else if (function == "decode" || function == "encode") {
        const sql::Expr& format = query_.nodes[call.args[1]];
        if (function == "decode" &&
            (format.kind != sql::ExprKind::kString || format.text == "sparkplug")) {
            program_.decodes_sparkplug = true;
        }
        if (format.kind != sql::ExprKind::kString || format.text == "base64") {
            return;
        }
        // Version 1 takes any name, with a warning.
        if (!is_format(known, format.text) && program_.sql_version >= 2) {
            fail(format.offset, unknown_format_text(format.text));
        }
    }
}

Compiled Compiler::call(const sql::Expr& expr) {
    if (const auto kept = call_with_memory(expr)) {
        return *kept;
    }
    const auto found = find_function(expr.text);
    if (!found) {
        return unknown_function(expr);
    }
    const FunctionSpec& spec = function_table()[*found];
    if (expr.args.size() < spec.args_min || expr.args.size() > spec.args_max) {
        std::string wanted = std::to_string(spec.args_min);
        if (spec.args_max != spec.args_min) {
            wanted += " to " + std::to_string(spec.args_max);
        }
        return fail(expr.offset, expr.text + "() takes " + wanted +
                                     (wanted == "1" ? " argument, not " : " arguments, not ") +
                                     std::to_string(expr.args.size()));
    }
    check_definition(expr, spec.name);
    check_date_format(query_, expr, spec.name, program_.date_formats);
    if (spec.name.find("payload") != std::string_view::npos) {
        note_payload();
    }
    uses_chance_ = uses_chance_ || spec.name.starts_with("rand") ||
                   spec.name.find("uuid") != std::string_view::npos;
    constant_ = constant_ && !varies(spec.name, expr.args.size());
    Node node;
    node.op = Op::kCall;
    node.offset = expr.offset;
    node.extra = *found;
    std::vector<std::uint32_t> operands;
    std::uint32_t depth = 0;
    for (std::size_t i = 0; i < expr.args.size(); ++i) {
        const bool is_pattern = i == spec.pattern_arg;
        const Compiled operand = is_pattern
                                     ? constant(Value::integer(pattern(expr.args[i])), expr.offset)
                                     : argument(expr, spec.name, i);
        operands.push_back(operand.node);
        depth = std::max(depth, operand.depth);
    }
    return add(node, operands, depth + 1);
}

std::uint32_t Compiler::pattern(sql::ExprId id) {
    const sql::Expr& expr = query_.nodes[id];
    if (expr.kind != sql::ExprKind::kString) {
        fail(expr.offset, "the pattern must be a literal string");
        return 0;
    }
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(kPatternMemoryBytes);
    auto compiled = std::make_shared<const re2::RE2>(expr.text, options);
    if (!compiled->ok()) {
        fail(expr.offset, "bad pattern: " + compiled->error());
        return 0;
    }
    program_.patterns.push_back(std::move(compiled));
    return static_cast<std::uint32_t>(program_.patterns.size() - 1);
}

}  // namespace causeway::rules
