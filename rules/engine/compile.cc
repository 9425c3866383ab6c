// From the syntax tree to a Program: the nodes of expressions, and the layout of the output.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "rules/engine/compiler.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {

using sql::ExprId;
using sql::ExprKind;

namespace {

constexpr std::string_view kWhereOfWindow =
    "WHERE, which chooses the messages of a window; HAVING chooses among its results";

// Precondition: a kind whose node has nothing but its operands.
Op operator_of(ExprKind kind) {
    constexpr std::pair<ExprKind, Op> kOperators[] = {{ExprKind::kList, Op::kList},
                                                      {ExprKind::kNegate, Op::kNegate},
                                                      {ExprKind::kNot, Op::kNot},
                                                      {ExprKind::kAnd, Op::kAnd},
                                                      {ExprKind::kOr, Op::kOr},
                                                      {ExprKind::kBinary, Op::kBinary},
                                                      {ExprKind::kIn, Op::kIn},
                                                      {ExprKind::kBetween, Op::kBetween},
                                                      {ExprKind::kLike, Op::kLike},
                                                      {ExprKind::kIsNull, Op::kIsNull},
                                                      {ExprKind::kIsUndefined, Op::kIsUndefined}};
    const auto* found = std::find_if(std::begin(kOperators), std::end(kOperators),
                                     [kind](const auto& row) { return row.first == kind; });
    CW_CHECK(found != std::end(kOperators));
    return found->second;
}

}  // namespace

tl::expected<Program, CompileError> Compiler::run() {
    program_.node_of.assign(query_.nodes.size(), kNoNode);
    if (query_.loop) {
        program_.loop = expression(query_.loop->over).node;
        in_loop_ = true;
    }
    before_items();
    items();
    visible_ = query_.items.size();
    if (query_.loop && query_.loop->in_case) {
        program_.in_case = expression(*query_.loop->in_case).node;
    }
    if (query_.where) {
        // WHERE is asked once, before the loop.
        visible_ = query_.loop ? 0 : visible_;
        in_loop_ = false;
        constant_ = true;
        program_.where = has_window() ? input(*query_.where, kWhereOfWindow).node
                                      : expression(*query_.where).node;
        program_.where_constant = constant_;
    }
    after_where();
    if (error_) {
        return tl::unexpected<CompileError>(std::move(*error_));
    }
    return std::move(program_);
}

// A mistake that is repeated is told where it stands first.
Compiled Compiler::fail(std::uint32_t offset, std::string message) {
    constexpr std::size_t kFurtherMax = 32;
    const auto same = [&](const CompileError& told) { return told.message == message; };
    if (!error_) {
        error_ = CompileError{std::move(message), offset};
    } else if (error_->further.size() < kFurtherMax && !same(*error_) &&
               std::none_of(error_->further.begin(), error_->further.end(), same)) {
        error_->further.push_back({std::move(message), offset});
    }
    return {};
}

// The element of FOREACH.
Compiled Compiler::element(std::uint32_t offset, std::span<const sql::Segment> path) {
    Node node;
    node.op = Op::kItem;
    node.offset = offset;
    set_path(node, path);
    return add(node, {}, 1);
}

void Compiler::items() {
    program_.value = query_.value;
    program_.output.emplace_back();
    if (query_.loop && !query_.star && query_.items.empty()) {
        program_.value = true;
        program_.slots.push_back(element(query_.loop->offset, {}).node);
        return;
    }
    if (query_.star) {
        const bool events = reads_events();
        for (std::size_t i = 0; i < kFieldNames.size(); ++i) {
            if (of_events(static_cast<Field>(i)) && !events) {
                break;
            }
            const auto field = static_cast<Field>(i);
            if (program_.sql_version == 1 &&
                (field == Field::kProduct || field == Field::kDevice || field == Field::kCause)) {
                continue;
            }
            const std::uint32_t child = output_child(0, std::string(kFieldNames[i]));
            program_.output[child].field = field;
        }
    }
    for (std::size_t i = 0; i < query_.items.size(); ++i) {
        const sql::Item& item = query_.items[i];
        visible_ = i;
        const std::uint32_t memory_reads = memory_reads_;
        items_.push_back(expression(item.expr));
        item_reads_memory_.push_back(memory_reads_ != memory_reads);
        program_.slots.push_back(items_.back().node);
        names_.push_back(query_.value || error_ ? std::vector<std::string>{} : item_name(item));
        if (!query_.value && !error_) {
            lay_out(names_.back(), static_cast<std::uint32_t>(i),
                    item.alias.empty() ? item.offset : item.alias_offset);
        }
    }
}

std::vector<std::string> Compiler::item_name(const sql::Item& item) {
    if (!item.alias.empty()) {
        return item.alias;
    }
    const sql::Expr& expr = query_.nodes[item.expr];
    for (auto segment = expr.segments.rbegin(); segment != expr.segments.rend(); ++segment) {
        if (segment->kind == sql::Segment::Kind::kName) {
            return {segment->name};
        }
    }
    if (expr.kind == ExprKind::kPath) {
        return {expr.text};
    }
    if (expr.kind == ExprKind::kCall) {
        return {lower_case(expr.text)};
    }
    fail(item.offset, "this item needs a name: AS name");
    return {"?"};
}

std::uint32_t Compiler::output_child(std::uint32_t parent, const std::string& name) {
    for (const std::uint32_t child : program_.output[parent].children) {
        if (program_.output[child].name == name) {
            return child;
        }
    }
    const auto child = static_cast<std::uint32_t>(program_.output.size());
    program_.output.push_back(OutputNode{name, {}, {}, {}});
    program_.output[parent].children.push_back(child);
    return child;
}

void Compiler::lay_out(const std::vector<std::string>& name, std::uint32_t slot,
                       std::uint32_t offset) {
    std::uint32_t at = 0;
    bool merges = program_.sql_version >= 2;
    for (const std::string& part : name) {
        if (const auto above = program_.output[at].slot) {
            const sql::Expr& value = query_.nodes[query_.items[*above].expr];
            if (value.kind <= ExprKind::kList) {
                fail(offset, "the output has a value where this name needs an object");
                return;
            }
            merges = true;
        }
        at = output_child(at, part);
        program_.output[at].merges = merges;
    }
    OutputNode& leaf = program_.output[at];
    if (leaf.slot || !leaf.children.empty()) {
        fail(offset, "the output has '" + name.back() + "' twice: give another name with AS");
        return;
    }
    leaf.field.reset();  // Replaces what `*` put there.
    leaf.slot = slot;
}

void Compiler::set_path(Node& node, std::span<const sql::Segment> segments) {
    node.path_first = static_cast<std::uint32_t>(program_.segments.size());
    node.path_count = static_cast<std::uint32_t>(segments.size());
    program_.segments.insert(program_.segments.end(), segments.begin(), segments.end());
}

Compiled Compiler::add(Node node, const std::vector<std::uint32_t>& operands, std::uint32_t depth) {
    if (depth > kEvalDepthMax) {
        return fail(node.offset, "the expression, with the aliases it uses, is nested too deeply");
    }
    if (!operands.empty()) {
        node.first = static_cast<std::uint32_t>(program_.operands.size());
        node.count = static_cast<std::uint32_t>(operands.size());
        program_.operands.insert(program_.operands.end(), operands.begin(), operands.end());
    }
    program_.nodes.push_back(node);
    return {static_cast<std::uint32_t>(program_.nodes.size() - 1), depth};
}

Compiled Compiler::constant(Value value, std::uint32_t offset) {
    Node node;
    node.first = static_cast<std::uint32_t>(program_.constants.size());
    node.offset = offset;
    program_.constants.push_back(value);
    return add(node, {}, 1);
}

Compiled Compiler::text_constant(const std::string& text, std::uint32_t offset) {
    return constant(Value::string(keep(text)), offset);
}

Compiled Compiler::expression(const sql::Expr& expr) {
    Node node;
    node.offset = expr.offset;
    node.negated = expr.negated;
    node.operation = expr.operation;
    switch (expr.kind) {
        case ExprKind::kNull:
            return constant(Value::null(), expr.offset);
        case ExprKind::kBoolean:
            return constant(Value::boolean(expr.boolean), expr.offset);
        case ExprKind::kInteger:
            return constant(Value::integer(expr.integer), expr.offset);
        case ExprKind::kDecimal:
            return constant(Value::decimal(expr.decimal), expr.offset);
        case ExprKind::kString:
            return text_constant(expr.text, expr.offset);
        case ExprKind::kPath:
            return path(expr);
        case ExprKind::kCall:
            return call(expr);
        case ExprKind::kObject:
            return object(expr, node);
        case ExprKind::kEach:
            return each(expr, node);
        case ExprKind::kAccess:
            if (program_.sql_version >= 2 && is_payload(expr.args[0])) {
                return field(Field::kPayload, expr.offset, expr.segments);
            }
            set_path(node, expr.segments);
            node.op = Op::kAccess;
            break;
        case ExprKind::kCase:
            node.op = expr.has_operand ? Op::kCaseOf : Op::kCase;
            node.extra = static_cast<std::uint32_t>(expr.args.size()) - (expr.has_else ? 1 : 0);
            break;
        default:
            node.op = operator_of(expr.kind);
            break;
    }
    return compound(expr, node);
}

Compiled Compiler::compound(const sql::Expr& expr, Node node) {
    std::vector<std::uint32_t> operands;
    std::uint32_t depth = 0;
    const bool as_text = compares_payload_with_text(expr);
    for (const ExprId arg : expr.args) {
        const Compiled operand =
            as_text && is_payload(arg) ? payload_text(arg, PayloadAs::kBytes) : expression(arg);
        operands.push_back(operand.node);
        depth = std::max(depth, operand.depth);
    }
    return add(node, operands, depth + 1);
}

Compiled Compiler::each(const sql::Expr& expr, Node node) {
    if (elements_.size() == kEachDepthMax) {
        return fail(expr.offset, "more than 8 FOREACH are inside each other");
    }
    node.op = Op::kEach;
    node.extra = static_cast<std::uint32_t>(elements_.size());
    std::vector<std::uint32_t> operands;
    std::uint32_t depth = 0;
    for (std::size_t i = 0; i < expr.args.size(); ++i) {
        if (i == 1) {
            elements_.push_back(expr.text);
        }
        const Compiled operand = expression(expr.args[i]);
        operands.push_back(operand.node);
        depth = std::max(depth, operand.depth);
    }
    elements_.pop_back();
    return add(node, operands, depth + 1);
}

Compiled Compiler::object(const sql::Expr& expr, Node node) {
    node.op = Op::kObject;
    std::vector<std::uint32_t> operands;
    std::uint32_t depth = 0;
    for (std::size_t i = 0; i < expr.args.size(); ++i) {
        operands.push_back(static_cast<std::uint32_t>(program_.constants.size()));
        program_.constants.push_back(Value::string(keep(expr.keys[i])));
        const Compiled operand = expression(expr.args[i]);
        operands.push_back(operand.node);
        depth = std::max(depth, operand.depth);
    }
    return add(node, operands, depth + 1);
}

tl::expected<Program, CompileError> compile_query(const sql::Query& query, std::uint8_t sql_version,
                                                  std::shared_ptr<const Definitions> definitions) {
    return Compiler(query, sql_version, std::move(definitions)).run();
}

}  // namespace causeway::rules
