#include "rules/engine/sink_fields.h"

#include <algorithm>
#include <array>
#include <utility>

#include "rules/engine/rule.h"
#include "rules/engine/run_tests.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

using SinkFields = std::vector<SinkField>;

FieldType type_among(const SinkFields& fields, std::string_view name) {
    const auto found = std::ranges::find(fields, name, &SinkField::name);
    return found == fields.end() ? FieldType::kUnknown : found->type;
}

// Effect: the field is there, with a type that also holds values of `type`.
void widen_field(SinkFields& fields, const std::string& name, FieldType type) {
    const auto found = std::ranges::find(fields, name, &SinkField::name);
    if (found == fields.end()) {
        fields.push_back({name, type});
        return;
    }
    const FieldType low = std::min(found->type, type);
    const FieldType high = std::max(found->type, type);
    const bool numbers = low >= FieldType::kInteger && high <= FieldType::kTime;
    found->type = low == high || low == FieldType::kUnknown || numbers ? high : FieldType::kJson;
}

FieldType field_type(StaticType type) {
    constexpr std::array kTypes{FieldType::kUnknown, FieldType::kBoolean, FieldType::kNumber,
                                FieldType::kText,    FieldType::kJson,    FieldType::kJson};
    return kTypes.at(static_cast<std::size_t>(type));
}

// Of a field of the message, or of a path into it.
FieldType field_type(Field field, bool whole) {
    if (!whole) {
        return field == Field::kUserProperties ? FieldType::kText : FieldType::kUnknown;
    }
    if (field == Field::kTimestamp || field == Field::kReceivedAt) {
        return FieldType::kTime;
    }
    return field == Field::kPayload                ? FieldType::kJson
           : type_of(field) == StaticType::kNumber ? FieldType::kInteger
                                                   : field_type(type_of(field));
}

// A device that sends 21 in a test sends 21.5 the next day. But a double would round a long id.
FieldType field_type(const JsonNode& value) {
    constexpr std::int64_t kExactMax = std::int64_t{1} << 53U;
    constexpr std::array kTypes{FieldType::kUnknown, FieldType::kBoolean, FieldType::kNumber,
                                FieldType::kNumber,  FieldType::kText,    FieldType::kJson,
                                FieldType::kJson};
    const bool large = value.is(JsonNode::Kind::kInteger) &&
                       (value.integer > kExactMax || value.integer < -kExactMax);
    return large ? FieldType::kInteger : kTypes.at(static_cast<std::size_t>(value.kind));
}

FieldType type_of_call(const std::string& function, std::size_t arguments) {
    const auto among_these = [&](std::string_view names) {
        return names.find(" " + function + " ") != std::string_view::npos;
    };
    if ((function == "timestamp" && arguments == 0) ||
        among_these(" now_rfc3339 unix_ts_to_rfc3339 ")) {
        return FieldType::kTime;
    }
    return among_these(" int count ")         ? FieldType::kInteger
           : among_these(" sum avg min max ") ? FieldType::kNumber
                                              : field_type(result_of(function));
}

// `earlier` are the items that it may name.
FieldType field_type(const sql::Expr& expr, const SinkFields& earlier) {
    using enum sql::ExprKind;
    if (expr.kind == kCall) {
        return type_of_call(lower_case(expr.text), expr.args.size());
    }
    if (expr.kind == kPath) {
        const auto* const field = std::ranges::find(kFieldNames, expr.text);
        if (std::ranges::count(earlier, expr.text, &SinkField::name) != 0) {
            return expr.segments.empty() ? type_among(earlier, expr.text) : FieldType::kUnknown;
        }
        if (field != kFieldNames.end()) {
            return field_type(static_cast<Field>(field - kFieldNames.begin()),
                              expr.segments.empty());
        }
        return expr.text == "window_start" || expr.text == "window_end" ? FieldType::kTime
                                                                        : FieldType::kUnknown;
    }
    if (expr.kind == kInteger || expr.kind == kDecimal || expr.kind == kNegate ||
        (expr.kind == kBinary && expr.operation < sql::Operation::kEqual)) {
        return FieldType::kNumber;
    }
    if (expr.kind == kBoolean || (expr.kind >= kNot && expr.kind <= kIsUndefined)) {
        return FieldType::kBoolean;
    }
    return expr.kind == kString                                               ? FieldType::kText
           : expr.kind == kList || expr.kind == kObject || expr.kind == kEach ? FieldType::kJson
                                                                              : FieldType::kUnknown;
}

SinkFields fields_of_output(const Rule& rule) {
    SinkFields fields;
    for (const std::uint32_t child : rule.program.output.front().children) {
        const OutputNode& node = rule.program.output[child];
        const FieldType type =
            !node.children.empty() ? FieldType::kJson
            : node.slot  ? field_type(rule.query.nodes[rule.query.items[*node.slot].expr], fields)
            : node.field ? field_type(*node.field, true)
                         : FieldType::kUnknown;
        fields.push_back({node.name, type});
    }
    return fields;
}

FieldType field_type(const TemplatePiece& piece, const SinkFields& output) {
    using enum TemplatePiece::From;
    if (piece.from == kOutput) {
        return piece.segments.size() == 1 ? type_among(output, piece.segments[0].name)
                                          : FieldType::kUnknown;
    }
    return piece.from == kMessage  ? field_type(piece.field, piece.segments.empty())
           : piece.from == kRuleId ? FieldType::kText
                                   : FieldType::kJson;
}

// The body is read with a mark in the place of each whole value, which tells that value's type.
SinkFields fields_of_body(const Template& body, const SinkFields& output) {
    if (body.pieces.size() == 1 && body.pieces[0].from == TemplatePiece::From::kOutputAll) {
        return output;
    }
    std::string marked;
    for (const TemplatePiece& piece : body.pieces) {
        if (piece.from == TemplatePiece::From::kLiteral) {
            marked += piece.literal;
        } else if (piece.as == TemplatePiece::As::kJsonValue) {
            marked +=
                "\"\\u0001" + std::to_string(static_cast<int>(field_type(piece, output))) + "\"";
        }
    }
    SinkFields fields;
    for (const JsonNode json = parse_json_text(marked).value_or(JsonNode());
         const JsonMember& member : json.members) {
        const std::string& text = member.value.text;
        const bool mark = text.size() == 2 && text[0] == '\1' && text[1] >= '0' && text[1] <= '6';
        fields.push_back(
            {member.key, mark ? static_cast<FieldType>(text[1] - '0') : field_type(member.value)});
    }
    return fields;
}

SinkFields fields_by_sql(const RuleSetImpl& set, std::string_view sink) {
    const SinkFields envelope{{"rule", FieldType::kText},           {"topic", FieldType::kText},
                              {"clientid", FieldType::kText},       {"trace_id", FieldType::kText},
                              {"payload_base64", FieldType::kText}, {"failures", FieldType::kJson}};
    SinkFields fields;
    const auto add = [&](const std::vector<Action>& actions, const SinkFields& output) {
        for (const Action& action : actions) {
            if (action.kind < ActionKind::kHttp || action.target != sink) {
                continue;
            }
            for (const SinkField& field : fields_of_body(action.body, output)) {
                widen_field(fields, field.name, field.type);
            }
        }
    };
    for (const Rule& rule : set.rules) {
        if (std::ranges::count(rule.actions, sink, &Action::target) != 0) {
            add(rule.actions, fields_of_output(rule));
        }
        add(rule.error_actions, envelope);
    }
    return fields;
}

}  // namespace

void note_fields(RuleSetImpl& set) {
    for (SinkConfig& sink : set.sinks) {
        if (sink.type == ActionKind::kPostgres || sink.type == ActionKind::kMysql) {
            std::vector<std::string>& names = sink.settings.lists[std::string(kFieldsSetting)];
            for (SinkField& field : fields_by_sql(set, sink.id)) {
                names.push_back(std::move(field.name));
            }
        }
    }
}

std::vector<SinkField> fields_sent_to(const RuleSet& set, std::string_view sink) {
    const SinkFields by_sql = fields_by_sql(set.impl(), sink);
    SinkFields fields = by_sql;
    for (const Output& sample : run_tests(set).sink_samples) {
        if (sample.target != sink) {
            continue;
        }
        for (const JsonNode json = parse_json_text(sample.body).value_or(JsonNode());
             const JsonMember& member : json.members) {
            // A value does not show that it is a time, or always whole.
            const FieldType known = type_among(by_sql, member.key);
            if (known != FieldType::kTime && known != FieldType::kInteger) {
                widen_field(fields, member.key, field_type(member.value));
            }
        }
    }
    return fields;
}

}  // namespace causeway::rules
