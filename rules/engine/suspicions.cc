#include "rules/engine/suspicions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/message/topic.h"
#include "rules/engine/constants.h"
#include "rules/engine/definitions.h"
#include "rules/engine/functions.h"
#include "rules/engine/signatures.h"
#include "rules/sql/lexer.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

class Suspicions {
public:
    Suspicions(std::string_view text, const sql::Query& query, const Program& program)
        : text_(text), query_(query), program_(program) {
        for (const sql::Source& source : query.sources) {
            const bool of_events = is_event_source(source.filter);
            events_ |= of_events ? events_matching(source.filter) : 0;
            messages_ = messages_ || !of_events;
        }
    }

    std::vector<OtherMeaning> find() {
        for (const Node& node : program_.nodes) {  // operands come before their node
            types_.push_back(type_of_node(node));
            look_at(node);
            look_at_path(node);
        }
        for (const sql::Expr& expr : query_.nodes) {
            look_for_quoted_text(expr);
        }
        for (OtherMeaning& failure : check_constants(program_)) {
            tell(failure.offset, std::move(failure.message));
        }
        if (program_.where) {
            want(*program_.where, StaticType::kBoolean, "WHERE");
        }
        if (program_.loop) {
            want(*program_.loop, StaticType::kArray, "FOREACH");
        }
        if (program_.keeping && program_.keeping->key.empty()) {
            std::ranges::for_each(program_.slots, [this](std::uint32_t item) { ungrouped(item); });
        }
        std::stable_sort(found_.begin(), found_.end(),
                         [](const auto& a, const auto& b) { return a.offset < b.offset; });
        return std::move(found_);
    }

private:
    void tell(std::uint32_t offset, std::string message) {
        if (found_.size() < kToldMax) {
            found_.push_back({offset, std::move(message)});
        }
    }
    [[nodiscard]] std::span<const std::uint32_t> operands(const Node& node) const {
        return std::span(program_.operands).subspan(node.first, node.count);
    }
    // What an alias stands for.
    [[nodiscard]] const Node& meant(std::uint32_t index) const {
        const Node& node = program_.nodes[index];
        return node.op == Op::kSlot && node.path_count == 0 ? meant(program_.slots[node.first])
                                                            : node;
    }
    [[nodiscard]] Value literal(std::uint32_t index) const {
        const Node& node = program_.nodes[index];
        return node.op == Op::kConstant ? program_.constants[node.first] : Value{};
    }
    [[nodiscard]] bool is_field(std::uint32_t index, Field field) const {
        const Node& node = meant(index);
        return node.op == Op::kField && node.field == field && node.path_count == 0;
    }
    [[nodiscard]] std::vector<EventKind> events() const {
        std::vector<EventKind> kinds;
        for (std::size_t i = 0; i < kEventNames.size(); ++i) {
            if ((events_ & mask_of(static_cast<EventKind>(i))) != 0) {
                kinds.push_back(static_cast<EventKind>(i));
            }
        }
        return kinds;
    }

    static StaticType type_of_value(const Value& value) {
        if (value.number()) {
            return StaticType::kNumber;
        }
        if (value.text_like()) {
            return StaticType::kText;
        }
        return value.is(Type::kBoolean) ? StaticType::kBoolean : StaticType::kAny;
    }
    [[nodiscard]] StaticType type_of_field(const Node& node) const {
        if (node.path_count == 0) {
            return type_of(node.field);
        }
        const bool all_tags = node.path_count == 1 &&
                              program_.segments[node.path_first].name == "tags" &&
                              node.field == Field::kDevice;
        return node.field == Field::kPayload || node.field == Field::kFailures || all_tags
                   ? StaticType::kAny
                   : StaticType::kText;
    }
    [[nodiscard]] StaticType type_of_node(const Node& node) const {
        switch (node.op) {
            case Op::kConstant:
                return type_of_value(program_.constants[node.first]);
            case Op::kField:
                return type_of_field(node);
            case Op::kSlot:
                return node.path_count == 0 ? types_[program_.slots[node.first]] : StaticType::kAny;
            case Op::kCall:
                return result_of(function_table()[node.extra].name);
            case Op::kNegate:
                return StaticType::kNumber;
            case Op::kBinary:
                return node.operation >= sql::Operation::kEqual ? StaticType::kBoolean
                                                                : StaticType::kNumber;
            case Op::kList:
            case Op::kEach:
                return StaticType::kArray;
            case Op::kObject:
                return StaticType::kObject;
            default:
                return node.op >= Op::kNot && node.op <= Op::kIsUndefined ? StaticType::kBoolean
                                                                          : StaticType::kAny;
        }
    }

    void ungrouped(std::uint32_t item) {
        const Node& node = program_.nodes[item];
        if (is_field(item, Field::kTopic) || is_field(item, Field::kClientid) ||
            is_field(item, Field::kDevice) ||
            (node.op == Op::kCall && function_table()[node.extra].name == "topic")) {
            tell(node.offset,
                 "the window puts all messages together, so this is that of the last one; add it "
                 "to GROUP BY");
        }
    }

    // A timer is true at its own moment only, when no other function with memory is.
    void moments(const Node& node) {
        std::size_t flags = 0;
        bool timer = false;
        for (const std::uint32_t operand : operands(node)) {
            if (const Node& part = meant(operand); part.op == Op::kKept) {
                const KeptCall& kept = program_.keeping->calls[part.extra];
                const keyed::StatefulFunction function =
                    program_.keeping->cells[kept.cell].function;
                flags += kept.reading == Reading::kFlag ? 1 : 0;
                timer = timer || function == keyed::StatefulFunction::kHeldFor ||
                        function == keyed::StatefulFunction::kAbsentFor;
            }
        }
        if (timer && flags > 1) {
            tell(node.offset,
                 "held_for() and absent_for() are true only at the moment when their time is over, "
                 "so this AND hardly ever is; join the conditions inside, as in held_for(a AND b, "
                 "'2m')");
        }
    }

    void look_at(const Node& node) {
        if (node.op == Op::kBinary && node.operation == sql::Operation::kTopicMatch) {
            filter(operands(node)[1]);
        }
        if (node.op == Op::kField) {
            field(node);
        } else if (node.op == Op::kCall) {
            call(node);
        } else if (node.op == Op::kAnd) {
            moments(node);
        } else if (node.op == Op::kKept) {
            const KeptCall& kept = program_.keeping->calls[node.extra];
            if (kept.reading == Reading::kPercentile && kept.fraction > 0 && kept.fraction < 0.01) {
                tell(node.offset, "a percentile goes from 0 to 100, so the 95th is written 95");
            }
        } else if (node.op == Op::kBinary && node.operation < sql::Operation::kEqual) {
            arithmetic(node);
        } else if (node.op == Op::kBinary || node.op == Op::kIn || node.op == Op::kBetween) {
            const bool orders =
                node.op == Op::kBetween ||
                (node.op == Op::kBinary && node.operation >= sql::Operation::kLess &&
                 node.operation != sql::Operation::kTopicMatch);
            for (const std::uint32_t other : operands(node).subspan(1)) {
                comparison(node.offset, operands(node)[0], other, orders);
            }
        } else if (node.op == Op::kCaseOf) {
            for (std::uint32_t when = 1; when + 1 < node.extra; when += 2) {
                comparison(program_.nodes[operands(node)[when]].offset, operands(node)[0],
                           operands(node)[when], false);
            }
        } else if (node.op == Op::kAnd || node.op == Op::kOr || node.op == Op::kNot) {
            for (const std::uint32_t operand : operands(node)) {
                want(operand, StaticType::kBoolean, "AND, OR or NOT");
            }
        }
    }

    void want(std::uint32_t index, StaticType wanted, std::string_view who) {
        if (types_[index] != StaticType::kAny && types_[index] != wanted) {
            tell(program_.nodes[index].offset,
                 "this is " + std::string(described(types_[index])) + ", but " + std::string(who) +
                     " needs " + std::string(described(wanted)) + ", so the rule fails");
        }
    }

    void field(const Node& node) {
        const auto kinds = events();
        if (!messages_ && node.field == Field::kDevice && node.path_count != 0 &&
            program_.segments[node.path_first].name == "tags" &&
            std::ranges::count(kinds, EventKind::kRuleFailed) == 0) {
            return tell(node.offset, "events have no device.tags; use lookup() with the device");
        }
        if ((messages_ && !of_events(node.field)) ||
            std::any_of(kinds.begin(), kinds.end(),
                        [&](EventKind kind) { return event_has(kind, node.field); })) {
            return;
        }
        tell(node.offset, (kinds.size() == 1 ? std::string(name(kinds[0])) + " has no field '"
                                             : "none of these events has the field '") +
                              std::string(kFieldNames[static_cast<std::size_t>(node.field)]) +
                              "'; docs/rules/rules.md lists the fields of each event");
    }

    // What a path is asked of, and its indices.
    void look_at_path(const Node& node) {
        if (node.path_count == 0) {
            return;
        }
        const auto path = std::span(program_.segments).subspan(node.path_first, node.path_count);
        StaticType whole = StaticType::kAny;
        if (node.op == Op::kAccess || node.op == Op::kSlot) {
            whole = types_[node.op == Op::kSlot ? program_.slots[node.first] : operands(node)[0]];
        }
        const bool named = path[0].kind == sql::Segment::Kind::kName;
        if (whole != StaticType::kAny &&
            whole != (named ? StaticType::kObject : StaticType::kArray)) {
            tell(node.offset,
                 "this asks " + std::string(described(whole)) + " for " +
                     (named ? "a member" : "an element") + ", so it is always undefined" +
                     (whole == StaticType::kText ? ". Read JSON with json_decode(x)"
                                                 : bracket_advice(text_, node.offset)));
        } else if (std::ranges::any_of(path, [](const sql::Segment& step) {
                       return step.kind != sql::Segment::Kind::kName && step.first == 0;
                   })) {
            tell(node.offset, "elements count from 1, so this path with [0] is always undefined");
        }
    }

    // Constants with which a function does not fail, but finds nothing.
    void look_for_nothing(std::string_view function, std::uint32_t offset, std::uint32_t first) {
        const Value fixed = literal(first);
        if ((function == "topic" || function == "nth") && equal(fixed, Value::integer(0))) {
            tell(offset, std::string(function) + "() counts from 1, so this is always undefined");
        } else if (function == "flag" && fixed.text_like() && fixed.text() != "retain" &&
                   fixed.text() != "dup") {
            tell(offset, "flag() knows 'retain' and 'dup', so this is always undefined");
        } else if (const Node& list = meant(first);
                   function == "contains_topic_match" && list.op == Op::kList) {
            std::ranges::for_each(operands(list), [this](std::uint32_t one) { filter(one); });
        }
    }

    void filter(std::uint32_t index) {
        if (const Value text = literal(index);
            text.text_like() && !valid_topic_filter(text.text())) {
            tell(program_.nodes[index].offset,
                 "this is not a topic filter, so nothing matches; + and # stand for whole topic "
                 "levels, and # only at the end");
        }
    }

    void call(const Node& node) {
        const std::string function(function_table()[node.extra].name);
        const auto args = operands(node);
        const bool codec = function == "decode" || function == "encode";
        const std::string_view format =
            codec && literal(args[1]).text_like() ? literal(args[1]).text() : "base64";
        if (!is_format(program_.definitions.get(), format)) {
            tell(program_.nodes[args[1]].offset, unknown_format_text(format));
        }
        if (!args.empty()) {
            look_for_nothing(function, node.offset, args[0]);
        }
        for (std::size_t i = 0; i < args.size() && program_.sql_version == 1; ++i) {
            const bool rewrites = text_use(function, i) == TextUse::kWrittenAgain;
            if (rewrites && !function.starts_with("str") && is_field(args[i], Field::kPayload)) {
                tell(node.offset, function +
                                      "() gets a JSON payload as it is written again, not as it "
                                      "came. For its bytes, write raw_payload() or give the rule "
                                      "\"sql_version\": 2");
            }
        }
    }

    void arithmetic(const Node& node) {
        const auto args = operands(node);
        if (types_[args[0]] != StaticType::kText && types_[args[1]] != StaticType::kText) {
            want(args[0], StaticType::kNumber, "arithmetic");
            want(args[1], StaticType::kNumber, "arithmetic");
        } else if (node.operation == sql::Operation::kAdd) {
            tell(node.offset,
                 "+ fails the rule on text. Join texts with concat(a, b), or read a "
                 "number from one with float(x)");
        } else {
            tell(node.offset, "arithmetic fails the rule on text. Read the number with float(x)" +
                                  bracket_advice(text_, node.offset));
        }
    }

    void comparison(std::uint32_t offset, std::uint32_t a, std::uint32_t b, bool orders) {
        if (!literal(a).undefined()) {
            std::swap(a, b);
        }
        const Value fixed = literal(b);
        // A text that the message gives may be a number.
        const auto numeric = [this](std::uint32_t at) {
            return types_[at] == StaticType::kNumber ||
                   (types_[at] == StaticType::kText &&
                    (!literal(at).text_like() || number_of(literal(at).text()).number()));
        };
        const std::string_view word = fixed.text_like() ? fixed.text() : "";
        if (types_[a] != StaticType::kAny && types_[b] != StaticType::kAny &&
            types_[a] != types_[b] && !(numeric(a) && numeric(b))) {
            tell(offset, "this compares " + std::string(described(types_[a])) + " with " +
                             std::string(described(types_[b])) +
                             ", so <> is always true and all else false");
        } else if (is_field(a, Field::kPayload) &&
                   (word == "true" || word == "false" || word == "null")) {
            tell(offset, "the payload " + std::string(word) +
                             " is JSON, and never equals text. Leave out the quotes, or compare "
                             "raw_payload()");
        } else if (!orders && fixed.text_like()) {
            known_value(program_.nodes[b].offset, a, fixed.text());
        }
    }

    // `event` and `reason` have few values.
    void known_value(std::uint32_t offset, std::uint32_t field, std::string_view text) {
        const bool is_event = is_field(field, Field::kEvent);
        if ((!is_event && !is_field(field, Field::kReason)) ||
            text.find_first_of("+#") != std::string_view::npos) {
            return;
        }
        std::string all;
        for (const EventKind& kind : events()) {
            const std::string_view event = name(kind);
            const auto values = is_event ? std::span(&event, 1) : reasons_of(kind);
            if (std::count(values.begin(), values.end(), text) != 0 ||
                (values.empty() && event_has(kind, Field::kReason))) {
                return;
            }
            for (const std::string_view value : values) {
                all.append(all.empty() ? "" : ", ").append(sql::print_string(value));
            }
        }
        if (!all.empty()) {
            tell(offset, std::string(is_event ? "event" : "reason") + " is never " +
                             sql::print_string(text) + "; here it can be " + all);
        }
    }

    // The query has compiled, so the name is that of a field or an alias, by chance.
    void look_for_quoted_text(const sql::Expr& expr) {
        if (expr.kind != sql::ExprKind::kIn && expr.kind != sql::ExprKind::kLike &&
            (expr.kind != sql::ExprKind::kBinary || expr.operation < sql::Operation::kEqual)) {
            return;
        }
        for (const sql::ExprId id : std::span(expr.args).subspan(1)) {
            const sql::Expr& operand = query_.nodes[id];
            if (operand.quoted && operand.segments.empty() && sql::is_bare_name(operand.text) &&
                !sql::is_reserved(operand.text)) {
                tell(operand.offset, "\"" + operand.text + "\" is the field " + operand.text +
                                         ", not text. Write " + sql::print_string(operand.text) +
                                         " for the text, or the name without quotes");
            }
        }
    }

    static constexpr std::size_t kToldMax = 100;

    std::string_view text_;
    const sql::Query& query_;
    const Program& program_;
    EventMask events_ = 0;
    bool messages_ = false;          // a source is a topic filter
    std::vector<StaticType> types_;  // by node
    std::vector<OtherMeaning> found_;
};

}  // namespace

std::vector<OtherMeaning> suspicions(std::string_view text, const sql::Query& query,
                                     const Program& program) {
    return Suspicions(text, query, program).find();
}

std::string bracket_advice(std::string_view text, std::uint32_t offset) {
    constexpr std::string_view kOfPaths =
        ".-ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    if (offset == 0 || offset >= text.size() ||
        (text[offset] != '-' && text[offset - 1] != '-' && text[offset - 1] != '.')) {
        return {};
    }
    std::string_view path = text.substr(text.find_last_not_of(kOfPaths, offset) + 1);
    path = path.substr(0, path.find_first_not_of(kOfPaths));
    std::size_t dot = path.find('.');
    if (dot != std::string_view::npos && path.find('-') == std::string_view::npos &&
        text[offset] >= '0' && text[offset] <= '9') {
        return ". A name with a dot or a digit in front needs brackets, as in payload['PM2.5'], "
               "and so does an element, as in payload.list[1]";
    }
    if (dot == std::string_view::npos || path.find('-') < dot ||
        path.find('-') >= path.size() - 1) {
        return {};
    }
    std::string form(path.substr(0, dot));
    while (dot != std::string_view::npos) {
        path.remove_prefix(dot + 1);
        dot = path.find('.');
        const std::string_view part = path.substr(0, dot);
        form +=
            sql::is_bare_name(part) ? "." + std::string(part) : "[" + sql::print_string(part) + "]";
    }
    return ". If the minus belongs to a name, write " + form;
}

}  // namespace causeway::rules
