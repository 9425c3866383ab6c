// Checks a JSON Schema of draft 7, and builds valijson's constraints of it. valijson gets the
// keywords about structure. Those about numbers, texts and equality are tests of our own.
#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include <absl/container/flat_hash_set.h>
#include <re2/re2.h>

#include "core/base/one_line.h"
#include "rules/engine/document.h"
#include "rules/engine/rule_reader.h"
#include "rules/engine/validation/json_schema.h"
#include "rules/engine/validation/keyword.h"

namespace causeway::rules {
namespace validation {
namespace {

namespace vc = valijson::constraints;
using Kind = JsonNode::Kind;
using valijson::Subschema;
using Pattern = std::shared_ptr<const re2::RE2>;

constexpr std::uint64_t kStep = 64;  // as a Keyword's weight
constexpr std::size_t kQuotedBytesMax = 80;

bool is_among(std::string_view key, std::initializer_list<std::string_view> keys) {
    return std::ranges::find(keys, key) != keys.end();
}

bool is_annotation(std::string_view key) {
    return key.starts_with("x-") ||
           is_among(key, {"title", "description", "default", "examples", "$comment", "readOnly",
                          "writeOnly", "deprecated", "contentMediaType", "contentEncoding"});
}

std::string in_quotes(std::string_view text) {
    return "'" + first_words(text, kQuotedBytesMax) + "'";
}

bool finds(Run& run, const re2::RE2& pattern, std::string_view text) {
    return run.machine.charge(1 + text.size() / 16) &&
           re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), pattern);
}

std::string canonical(Run& run, const Value& value) {
    std::string text;
    append_canonical(value, text);
    run.machine.charge(1 + text.size() / (value.text_like() ? 64 : 8));
    return text;
}

// One step of a JSON Pointer in the fragment of a URI (RFC 6901, §6).
std::string unescaped(std::string_view step) {
    std::string plain;
    for (std::size_t i = 0; i < step.size(); ++i) {
        const std::string hex(step[i] == '%' ? step.substr(i + 1, 2) : "");
        if (hex.size() == 2 &&
            hex.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos) {
            plain.push_back(static_cast<char>(std::stoi(hex, nullptr, 16)));
            i += 2;
        } else if (is_among(step.substr(i, 2), {"~0", "~1"})) {
            plain.push_back(step[++i] == '0' ? '~' : '/');
        } else {
            plain.push_back(step[i]);
        }
    }
    return plain;
}

// Null: the reference is no pointer into `root`, or leads to nothing.
const JsonNode* resolve(const JsonNode& root, std::string_view reference) {
    const JsonNode* at = reference == "#" || reference.starts_with("#/") ? &root : nullptr;
    for (std::size_t from = 2; at != nullptr && from <= reference.size();) {
        const std::size_t end = std::min(reference.find('/', from), reference.size());
        const std::string step = unescaped(reference.substr(from, end - from));
        const bool is_index = !step.empty() && step.size() < 10 &&
                              step.find_first_not_of("0123456789") == std::string::npos;
        at = is_index && std::stoul(step) < at->items.size() ? &at->items[std::stoul(step)]
                                                             : at->find(step);
        from = end + 1;
    }
    return at;
}

class SchemaReader {
public:
    SchemaReader(const FileReader& file, const JsonNode& root, Arena& constants,
                 valijson::Schema& schema)
        : file_(file), root_(root), constants_(constants), schema_(schema) {}

    // Returns the warnings.
    std::vector<Diagnostic> run() {
        parts_[root_.offset].schema = &schema_;
        for (unread_.push_back(&root_); !unread_.empty(); unread_.pop_front()) {
            read(*unread_.front());
        }
        check_circles();
        return std::move(warnings_);
    }

private:
    struct Part {
        const Subschema* schema = nullptr;
        std::vector<std::uint32_t> applies;  // the parts that it applies to its own value
        std::size_t applied_by = 0;
    };

    // The subschema of a node, which is read later, so that references need no recursion.
    const Subschema* part(const JsonNode& node) {
        Part& known = parts_[node.offset];
        if (known.schema == nullptr) {
            known.schema = schema_.createSubschema();
            unread_.push_back(&node);
        }
        return known.schema;
    }
    // The same for one that is applied to the value of the schema at hand.
    const Subschema* part_in_place(const JsonNode& node) {
        parts_[at_->offset].applies.push_back(node.offset);
        ++parts_[node.offset].applied_by;
        return part(node);
    }
    // The same for a keyword of the schema at hand that allows everything if it is left out.
    const Subschema* part_named(std::string_view key, bool in_place = false) {
        const JsonNode* node = at_->find(key);
        if (node == nullptr) {
            return schema_.emptySubschema();
        }
        return in_place ? part_in_place(*node) : part(*node);
    }

    void add(Keyword::Test test, std::string demand, std::uint64_t weight = 0) {
        schema_.addConstraintToSubschema(Keyword(std::move(test), std::move(demand), weight),
                                         parts_[at_->offset].schema);
    }
    void add(const vc::Constraint& constraint, std::string demand, std::uint64_t weight = 0) {
        const Subschema* alone = schema_.createSubschema();
        schema_.addConstraintToSubschema(constraint, alone);
        add([alone](Run& run, const Value& value) { return run.matches(*alone, value); },
            std::move(demand), weight);
    }

    [[nodiscard]] std::string_view source(const JsonNode& node) const {
        return file_.text().substr(node.offset, node.end - node.offset);
    }
    // As a payload is read, so that its numbers compare alike.
    Value value_of(const JsonNode& node) {
        bool ok = false;
        const auto value = document_.decode(source(node), constants_, ok);
        if (!ok || !value) {
            file_.report(node.offset, "the tables and schemas take more than 64 MiB of memory");
        }
        return value.value_or(Value{});
    }
    // Null: it was reported.
    Pattern pattern(const std::string& text, std::uint32_t offset) {
        re2::RE2::Options options(re2::RE2::Quiet);
        options.set_max_mem(std::int64_t{1} << 20U);
        auto compiled = std::make_shared<const re2::RE2>(text, options);
        if (compiled->ok()) {
            return compiled;
        }
        file_.report(offset, "bad pattern: " + compiled->error() +
                                 "; patterns have the syntax of RE2, without lookaround");
        return nullptr;
    }
    // valijson ends a name at its first NUL.
    const char* name_of(const std::string& name, std::uint32_t offset) {
        if (name.find('\0') != std::string::npos) {
            file_.report(offset, "the name of a member cannot hold NUL");
        }
        return name.c_str();
    }

    void read(const JsonNode& node) {
        at_ = &node;
        if (!node.is(Kind::kBoolean)) {
            file_.want(node, Kind::kObject, "a schema that is not true or false");
        } else if (!node.boolean) {
            add([](Run&, const Value&) { return false; }, "is not allowed");
        }
        for (const JsonMember& member : node.members) {
            if (is_annotation(member.key) || frame(member)) {
                continue;
            }
            if (member.key != "$ref" && node.find("$ref") != nullptr) {
                file_.report(member.key_offset, "draft 7 ignores " + in_quotes(member.key) +
                                                    " beside '$ref': put both into an 'allOf'");
            } else if (!(type(member) || equality(member) || number(member) || size(member) ||
                         text(member) || array(member) || object(member) || logic(member))) {
                file_.report(member.key_offset,
                             in_quotes(member.key) +
                                 " is no keyword of JSON Schema draft 7; mend it, or begin a key "
                                 "of your own with 'x-'");
            }
        }
        members();
    }

    // Each of these functions returns whether the keyword is one of its own.
    bool frame(const JsonMember& member) {
        const auto& [key, key_offset, node] = member;
        if (key == "$schema") {
            if (node.text.find("json-schema.org/draft-07/schema") == std::string::npos) {
                file_.report(node.offset,
                             "only draft 7 is supported: leave '$schema' out, or write "
                             "\"http://json-schema.org/draft-07/schema#\"");
            }
        } else if (key == "$id") {
            if (at_ != &root_ && !node.text.starts_with('#')) {
                file_.report(node.offset, "only the whole schema can have a URI as its '$id'");
            }
        } else if (key == "format") {
            if (warnings_.empty()) {
                warnings_.push_back(
                    file_.at(key_offset, "'format' is not checked; use 'pattern' to check a text"));
            }
        } else if (key == "definitions" || key == "$defs") {
            file_.want(node, Kind::kObject, in_quotes(key));
            for (const JsonMember& one : node.members) {
                part(one.value);
            }
        } else {
            return false;
        }
        return true;
    }

    bool type(const JsonMember& member) {
        if (member.key != "type") {
            return false;
        }
        vc::TypeConstraint types;
        std::string demand;
        for (const JsonNode& one : member.value.items.empty()
                                       ? std::span<const JsonNode>(&member.value, 1)
                                       : std::span<const JsonNode>(member.value.items)) {
            if (!is_among(one.text,
                          {"null", "boolean", "integer", "number", "string", "array", "object"})) {
                file_.report(one.offset,
                             "a type is null, boolean, integer, number, string, array or object");
                continue;
            }
            types.addNamedType(vc::TypeConstraint::jsonTypeFromString(one.text));
            demand.append(demand.empty() ? "must be of type " : " or ").append(one.text);
        }
        add(types, std::move(demand));
        return true;
    }

    bool equality(const JsonMember& member) {
        const bool is_enum = member.key == "enum";
        if (!is_enum && member.key != "const") {
            return false;
        }
        if (is_enum && !file_.want(member.value, Kind::kArray, "'enum'")) {
            return true;
        }
        absl::flat_hash_set<std::string> allowed;
        for (const JsonNode& one : is_enum ? std::span<const JsonNode>(member.value.items)
                                           : std::span<const JsonNode>(&member.value, 1)) {
            std::string text;
            append_canonical(value_of(one), text);
            allowed.insert(std::move(text));
        }
        add([allowed](Run& run,
                      const Value& value) { return allowed.contains(canonical(run, value)); },
            (is_enum ? "must be one of " : "must be ") +
                first_words(source(member.value), kQuotedBytesMax));
        return true;
    }

    bool number(const JsonMember& member) {
        using Holds = bool (*)(std::partial_ordering);
        static const std::map<std::string_view, std::pair<std::string_view, Holds>> bounds = {
            {"minimum", {"at least ", [](std::partial_ordering o) { return std::is_gteq(o); }}},
            {"maximum", {"at most ", [](std::partial_ordering o) { return std::is_lteq(o); }}},
            {"exclusiveMinimum", {"above ", [](std::partial_ordering o) { return std::is_gt(o); }}},
            {"exclusiveMaximum", {"below ", [](std::partial_ordering o) { return std::is_lt(o); }}},
            {"multipleOf", {"a multiple of ", nullptr}}};
        const auto row = bounds.find(member.key);
        if (row == bounds.end()) {
            return false;
        }
        const Value given = value_of(member.value);
        if (!given.number()) {
            file_.report(member.value.offset, in_quotes(member.key) + " must be a number");
            return true;
        }
        std::string demand = "must be " + std::string(row->second.first) +
                             first_words(source(member.value), kQuotedBytesMax);
        if (const Holds holds = row->second.second) {
            add(
                [given, holds](Run&, const Value& value) {
                    return !value.number() || holds(order(value, given));
                },
                std::move(demand));
            return true;
        }
        const Digits divisor(given);
        if (divisor.negative || divisor.digits.empty() ||
            divisor.digits.size() > Digits::kDivisorDigitsMax) {
            file_.report(member.value.offset,
                         "'multipleOf' must be above 0, with at most 18 significant digits");
        }
        add(
            [divisor](Run&, const Value& value) {
                return !value.number() || Digits(value).is_multiple_of(divisor);
            },
            std::move(demand));
        return true;
    }

    bool size(const JsonMember& member) {
        const std::string_view key = member.key;
        if (!is_among(key, {"minItems", "maxItems", "minProperties", "maxProperties", "minLength",
                            "maxLength"})) {
            return false;
        }
        const Value given = value_of(member.value);
        if (!is_whole(given) || given.as_decimal() < 0) {
            file_.report(member.value.offset, in_quotes(key) + " must be an integer from 0 on");
            return true;
        }
        const auto bound = static_cast<std::uint64_t>(std::min(given.as_decimal(), 0x1p62));
        const bool least = key.starts_with("min");
        const std::string demand =
            (least ? "must have at least " : "must have at most ") + std::to_string(bound);
        const auto add_with = [&](auto constraint, auto set, const char* noun) {
            (constraint.*set)(bound);
            add(constraint, demand + noun + (bound == 1 ? "" : "s"));
        };
        if (key == "minItems") {
            add_with(vc::MinItemsConstraint(), &vc::MinItemsConstraint::setMinItems, " item");
        } else if (key == "maxItems") {
            add_with(vc::MaxItemsConstraint(), &vc::MaxItemsConstraint::setMaxItems, " item");
        } else if (key == "minProperties") {
            add_with(vc::MinPropertiesConstraint(), &vc::MinPropertiesConstraint::setMinProperties,
                     " member");
        } else if (key == "maxProperties") {
            add_with(vc::MaxPropertiesConstraint(), &vc::MaxPropertiesConstraint::setMaxProperties,
                     " member");
        } else {
            add(
                [bound, least](Run& run, const Value& value) {
                    if (!value.text_like() || !run.machine.charge_bytes(value.text().size())) {
                        return true;
                    }
                    const auto length = static_cast<std::uint64_t>(
                        std::ranges::count_if(value.text(), begins_character));
                    return least ? length >= bound : length <= bound;
                },
                demand + (bound == 1 ? " character" : " characters"));
        }
        return true;
    }

    bool text(const JsonMember& member) {
        if (member.key == "pattern" && file_.want(member.value, Kind::kString, "'pattern'")) {
            add(
                [compiled = pattern(member.value.text, member.value.offset)](Run& run,
                                                                             const Value& value) {
                    return !value.text_like() || finds(run, *compiled, value.text());
                },
                "must match " + in_quotes(member.value.text));
        }
        return member.key == "pattern";
    }

    bool array(const JsonMember& member) {
        const auto& [key, key_offset, node] = member;
        if (key == "items" && node.is(Kind::kArray)) {
            vc::LinearItemsConstraint items;
            for (const JsonNode& one : node.items) {
                items.addItemSubschema(part(one));
            }
            items.setAdditionalItemsSubschema(part_named("additionalItems"));
            add(items, {}, kStep);
        } else if (key == "items") {
            vc::SingularItemsConstraint items;
            items.setItemsSubschema(part(node));
            add(items, {}, kStep);
        } else if (key == "additionalItems") {
            part(node);
        } else if (key == "contains") {
            vc::ContainsConstraint contains;
            contains.setSubschema(part(node));
            add(contains, "must have an item that matches 'contains'", kStep);
        } else if (key != "uniqueItems") {
            return false;
        } else if (file_.want(node, Kind::kBoolean, "'uniqueItems'") && node.boolean) {
            add(
                [](Run& run, const Value& value) {
                    absl::flat_hash_set<std::string> seen;
                    return !value.is(Type::kArray) ||
                           std::ranges::all_of(value.items(), [&](const Value& item) {
                               return seen.insert(canonical(run, item)).second &&
                                      !run.machine.failed();
                           });
                },
                "must not have an item twice");
        }
        return true;
    }

    bool object(const JsonMember& member) {
        const auto& [key, key_offset, node] = member;
        if (key == "required") {
            file_.want(node, Kind::kArray, "'required'");
            for (const JsonNode& name : node.items) {
                file_.want(name, Kind::kString, "the name of a member");
                vc::RequiredConstraint required;
                required.addRequiredProperty(name_of(name.text, name.offset));
                add(required, "must have the member " + in_quotes(name.text), 1);
            }
        } else if (key == "dependencies") {
            file_.want(node, Kind::kObject, "'dependencies'");
            for (const JsonMember& one : node.members) {
                dependency(one);
            }
        } else if (key == "propertyNames") {
            add(
                [names = part(node)](Run& run, const Value& value) {
                    return !value.is(Type::kObject) ||
                           std::ranges::all_of(value.members(), [&](const Member& one) {
                               return run.matches(*names, Value::string(one.key));
                           });
                },
                "must have only keys that match 'propertyNames'", kStep);
        } else if (key == "properties" || key == "patternProperties") {
            file_.want(node, Kind::kObject, in_quotes(key));
        } else {
            return key == "additionalProperties";
        }
        return true;
    }

    void dependency(const JsonMember& member) {
        const std::string name = name_of(member.key, member.key_offset);
        if (!member.value.is(Kind::kArray)) {
            vc::DependenciesConstraint depends;
            add(depends.addSchemaDependency(name, part_in_place(member.value)), {}, 1);
        }
        for (const JsonNode& needed : member.value.items) {
            file_.want(needed, Kind::kString, "the name of a member");
            vc::DependenciesConstraint depends;
            depends.addPropertyDependency(name, std::string(name_of(needed.text, needed.offset)));
            add(depends,
                "must have the member " + in_quotes(needed.text) + " beside " + in_quotes(name), 1);
        }
    }

    // These three keywords work together. valijson would run the patterns on std::regex.
    void members() {
        const JsonNode none;
        const JsonNode* named = at_->find("properties");
        const JsonNode* patterned = at_->find("patternProperties");
        const Subschema* others = part_named("additionalProperties");
        std::set<std::string, std::less<>> names;
        vc::PropertiesConstraint properties;
        for (const JsonMember& one : (named != nullptr ? *named : none).members) {
            properties.addPropertySubschema(name_of(one.key, one.key_offset), part(one.value));
            names.insert(one.key);
        }
        properties.setAdditionalPropertiesSubschema(
            patterned == nullptr ? others : schema_.emptySubschema());
        if (named != nullptr || others != schema_.emptySubschema()) {
            add(properties, {}, kStep + names.size());
        }
        if (patterned == nullptr) {
            return;
        }
        std::vector<std::pair<Pattern, const Subschema*>> patterns;
        patterns.reserve(patterned->members.size());
        for (const JsonMember& one : patterned->members) {
            patterns.emplace_back(pattern(one.key, one.key_offset), part(one.value));
        }
        const auto matches = [names, patterns, others](Run& run, const Member& member) {
            bool is_known = names.contains(member.key);
            for (const auto& [keys, schema] : patterns) {
                const bool applies = finds(run, *keys, member.key);
                if (run.machine.failed() || (applies && !run.matches(*schema, member.value))) {
                    return false;
                }
                is_known = is_known || applies;
            }
            return is_known || run.matches(*others, member.value);
        };
        add(
            [matches](Run& run, const Value& value) {
                return !value.is(Type::kObject) ||
                       std::ranges::all_of(value.members(),
                                           [&](const Member& one) { return matches(run, one); });
            },
            {}, kStep);
    }

    template <typename Constraint>
    void combine(const JsonMember& member, std::string demand) {
        if (member.value.items.empty()) {
            file_.report(member.value.offset,
                         in_quotes(member.key) + " must be an array of at least one schema");
        }
        Constraint constraint;
        for (const JsonNode& one : member.value.items) {
            constraint.addSubschema(part_in_place(one));
        }
        add(
            [count = member.value.items.size()](Run& run, const Value&) {
                return run.machine.charge(count / 2);  // Empty subschemas pay nothing themselves.
            },
            {});
        add(constraint, std::move(demand));
    }

    bool logic(const JsonMember& member) {
        const auto& [key, key_offset, node] = member;
        if (key == "allOf") {
            combine<vc::AllOfConstraint>(member, {});
        } else if (key == "anyOf") {
            combine<vc::AnyOfConstraint>(member, "must match a schema of 'anyOf'");
        } else if (key == "oneOf") {
            combine<vc::OneOfConstraint>(member, "must match exactly one schema of 'oneOf'");
        } else if (key == "not") {
            vc::NotConstraint negation;
            negation.setSubschema(part_in_place(node));
            add(negation, "must not match the schema of 'not'");
        } else if (key == "if") {
            vc::ConditionalConstraint condition;
            condition.setIfSubschema(part_in_place(node));
            condition.setThenSubschema(part_named("then", true));
            condition.setElseSubschema(part_named("else", true));
            add(condition, {});
        } else if (key == "then" || key == "else") {
            part(node);
        } else if (key != "$ref") {
            return false;
        } else if (const JsonNode* target = resolve(root_, node.text)) {
            add([schema = part_in_place(*target)](
                    Run& run, const Value& value) { return run.matches(*schema, value); },
                {});
        } else {
            file_.report(node.offset,
                         "'$ref' must point to a part of this schema, as \"#/definitions/NAME\" "
                         "does; nothing is fetched from elsewhere");
        }
        return true;
    }

    // Takes away the parts that no other applies. What is left lies on a circle or behind one.
    void check_circles() {
        std::vector<const Part*> free;
        for (const auto& [offset, one] : parts_) {
            if (one.applied_by == 0) {
                free.push_back(&one);
            }
        }
        for (std::size_t i = 0; i < free.size(); ++i) {
            for (const std::uint32_t offset : free[i]->applies) {
                if (Part& applied = parts_[offset]; --applied.applied_by == 0) {
                    free.push_back(&applied);
                }
            }
        }
        for (const auto& [offset, one] : parts_) {
            if (one.applied_by != 0) {
                return file_.report(offset,
                                    "a '$ref' leads in a circle without entering a member or an "
                                    "item, so the check would never end");
            }
        }
    }

    const FileReader& file_;
    const JsonNode& root_;
    Arena& constants_;
    valijson::Schema& schema_;
    Document document_{kFileBytesMax, kJsonDepthMax};
    std::map<std::uint32_t, Part> parts_;  // by their place in the file
    std::deque<const JsonNode*> unread_;
    const JsonNode* at_ = nullptr;  // the schema at hand
    std::vector<Diagnostic> warnings_;
};

}  // namespace
}  // namespace validation

JsonSchema::JsonSchema(const FileReader& file, const JsonNode& source, Arena& constants,
                       std::vector<Diagnostic>& warnings)
    : schema_(std::make_unique<valijson::Schema>()) {
    for (Diagnostic& one : validation::SchemaReader(file, source, constants, *schema_).run()) {
        warnings.push_back(std::move(one));
    }
}

}  // namespace causeway::rules
