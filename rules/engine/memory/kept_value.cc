#include "rules/engine/memory/kept_value.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "core/base/encoding.h"
#include "core/base/hash.h"
#include "rules/engine/functions.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// Stored.
constexpr char kKeptString = 's';
constexpr char kKeptBytes = 'b';
constexpr char kKeptJson = 'j';
constexpr char kKeptDigest = 'h';

constexpr std::size_t kComparedBytesMax = 256;

// JSON with members in the order of their names, and whole decimals as integers. False: too long.
bool append_normal(const Value& value, std::string& out) {
    if (value.is(Type::kArray)) {
        out += '[';
        for (const Value& item : value.items()) {
            if (!append_normal(item, out.append(out.back() == '[' ? "" : ","))) {
                return false;
            }
        }
        return out.append("]").size() <= kTextMax;
    }
    if (value.is(Type::kObject)) {
        std::vector<Member> members(value.members().begin(), value.members().end());
        std::stable_sort(members.begin(), members.end(),
                         [](const Member& a, const Member& b) { return a.key < b.key; });
        out += '{';
        for (const Member& member : members) {
            append_json_string(member.key, out.append(out.back() == '{' ? "" : ","));
            if (!append_normal(member.value, out.append(":"))) {
                return false;
            }
        }
        return out.append("}").size() <= kTextMax;
    }
    if (!value.is(Type::kDecimal) || value.as_wide() != nullptr) {
        return append_json(value, kTextMax, out);
    }
    // This text is compared with stored ones, so it keeps its spelling.
    const double number = value.as_decimal();
    const bool whole = std::abs(number) < 0x1p63 && std::trunc(number) == number;
    out += whole ? std::to_string(static_cast<std::int64_t>(number)) : sql::print_decimal(number);
    return out.size() <= kTextMax;
}

}  // namespace

std::string kept_value(Machine& machine, const Value& value) {
    std::string out(1, value.is(Type::kString) ? kKeptString
                       : value.text_like()     ? kKeptBytes
                                               : kKeptJson);
    if (!append_text(value, kKeptValueBytesMax + 1, out) || !machine.charge_bytes(out.size())) {
        // Not a matter of the budget, or one device could get the rule suspended for all.
        machine.fail(FailReason::kType,
                     "a value that is remembered has at most 4 KiB; remember a part of it");
    }
    return out;
}

std::string comparable_value(Machine& machine, const Value& value) {
    std::string out(1, value.text_like() ? kKeptBytes : kKeptJson);
    if (value.text_like()) {
        out += value.text();
    } else if (!append_normal(value, out)) {
        too_long(machine);
    }
    if (!machine.charge_bytes(out.size()) || out.size() <= kComparedBytesMax) {
        return out;
    }
    std::string digest(1, kKeptDigest);
    ByteWriter(digest).u64(hash64(out, 1));
    ByteWriter(digest).u64(hash64(out, 2));
    return digest;
}

Value value_of_kept(Machine& machine, std::string_view kept) {
    if (kept.empty()) {
        return {};
    }
    const std::string_view text = kept.substr(1);
    if (kept[0] != kKeptJson) {
        return kept[0] == kKeptString ? Value::string(text) : Value::bytes(text);
    }
    bool ok = false;
    const auto value = machine.document().decode(text, machine.arena(), ok);
    if (!value || !machine.charge_bytes(text.size())) {
        return out_of_memory(machine);
    }
    return ok ? *value : Value{};
}

std::string json_of_kept(std::string_view kept) {
    if (kept.empty() || kept[0] == kKeptDigest) {
        return "null";
    }
    std::string out;
    if (kept[0] == kKeptJson) {
        out = kept.substr(1);
    } else {
        append_json(Value::bytes(kept.substr(1)), kTextMax, out);
    }
    return out;
}

Value value_of_number(keyed::Number number) {
    return number.is_decimal ? Value::decimal(number.decimal()) : Value::integer(number.integer());
}

}  // namespace causeway::rules
