// Text that is put together or taken apart: tokens, joins, characters, escapes.
#include <algorithm>
#include <charconv>

#include "core/base/text.h"
#include "core/message/topic.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

// tokens(text, separators [, 'nocrlf']): the parts between any of the characters, without empty
// ones.
Value tokens(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    std::string separators(want_text(machine, args[1]));
    if (args.size() == 3) {
        if (!args[2].text_like() || args[2].text() != "nocrlf") {
            return machine.fail(FailReason::kType, "tokens() knows 'nocrlf'");
        }
        separators += "\r\n";
    }
    if (machine.failed() || !machine.charge(1 + text.size() / 16)) {
        return {};
    }
    Value* parts = machine.arena().make<Value>(text.size() / 2 + 1);
    if (parts == nullptr) {
        return out_of_memory(machine);
    }
    std::size_t count = 0;
    std::size_t at = text.find_first_not_of(separators);
    while (at != std::string_view::npos) {
        const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
        parts[count++] = Value::string(text.substr(at, end - at));
        at = text.find_first_not_of(separators, end);
    }
    return machine.charge(count) ? Value::array({parts, count}) : Value{};
}

// join_to_string([separator,] array); the separator is ', ' if none is given.
Value join(Machine& machine, Args args) {
    const std::string_view separator =
        args.size() == 2 ? want_text(machine, args[0]) : std::string_view(", ");
    const auto items = want_array(machine, args.back());
    if (machine.failed() || !machine.charge(items->size())) {
        return {};
    }
    std::string& out = machine.scratch();
    bool first = true;
    for (const Value& item : *items) {
        out += first ? std::string_view{} : separator;
        first = false;
        if (!append_text(item, kTextMax, out)) {
            return too_long(machine);
        }
    }
    return valid_utf8(out) ? machine.new_string(out)
                           : machine.fail(FailReason::kType, "the bytes are not UTF-8");
}

// 'a', 1, NULL: texts quoted for SQL.
Value join_sql(Machine& machine, Args args) {
    const auto items = want_array(machine, args[0]);
    if (machine.failed() || !machine.charge(items->size())) {
        return {};
    }
    std::string out;
    for (const Value& item : *items) {
        out += out.empty() ? "" : ", ";
        std::string text;
        if (!append_text(item, kTextMax, text) || out.size() + 2 * text.size() > kTextMax) {
            return too_long(machine);
        }
        if (!item.text_like() && !item.is(Type::kArray) && !item.is(Type::kObject)) {
            out += item.is(Type::kNull) ? "NULL" : text;
            continue;
        }
        out.push_back('\'');
        for (const char c : text) {
            out.append(c == '\'' ? 2 : 1, c);
        }
        out.push_back('\'');
    }
    return valid_utf8(out) ? machine.new_string(out)
                           : machine.fail(FailReason::kType, "the bytes are not UTF-8");
}

Value chr(Machine& machine, Args args) { return character_of(machine, args[0]); }

// The code point of the first character.
Value ascii(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    if (machine.failed() || text.empty()) {
        return machine.failed() ? Value{} : machine.fail(FailReason::kType, "the text is empty");
    }
    const auto lead = static_cast<unsigned char>(text[0]);
    std::uint32_t code = lead < 0x80   ? lead
                         : lead < 0xE0 ? lead & 31U
                         : lead < 0xF0 ? lead & 15U
                                       : lead & 7U;
    const std::size_t size = lead < 0x80 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
    for (std::size_t i = 1; i < size; ++i) {  // Valid UTF-8: they are there.
        code = code << 6 | (static_cast<unsigned char>(text[i]) & 0x3FU);
    }
    return Value::integer(code);
}

// What "\" and the character behind it stand for; 0: nothing.
char escaped(char c) {
    constexpr std::string_view kNames = "ntrbfav0s\"'\\/?";
    constexpr std::string_view kMeant("\n\t\r\b\f\a\v\0 \"'\\/?", 14);
    const std::size_t at = kNames.find(c);
    return at == std::string_view::npos ? '\1' : kMeant[at];
}

// unescape('a\nb'): \n \t \r \b \f \a \v \s \" \' \\ \/ \? and \xHH.
Value unescape(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    if (machine.failed()) {
        return {};
    }
    std::string& out = machine.scratch();
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '\\') {
            out.push_back(text[i]);
            continue;
        }
        const char kind = i + 1 < text.size() ? text[i + 1] : '\1';
        unsigned code = 0;
        if (kind == 'x') {
            const char* begin = text.data() + std::min(i + 2, text.size());
            const char* end = text.data() + std::min(i + 4, text.size());
            const auto result = std::from_chars(begin, end, code, 16);
            if (result.ptr != end || end - begin != 2) {
                return machine.fail(FailReason::kType, "\\x needs two hexadecimal digits");
            }
            append_utf8(code, out);
            i += 3;
            continue;
        }
        const char meant = escaped(kind);
        if (meant == '\1') {
            return machine.fail(FailReason::kType, "this escape has no meaning");
        }
        out.push_back(meant);
        ++i;
    }
    return machine.new_string(out);
}

// find(text, part [, 'leading' | 'trailing']): the text from the first (last) match on; or ''.
Value find(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    const std::string_view part = want_text(machine, args[1]);
    const std::string_view from = args.size() == 3 ? want_text(machine, args[2]) : "leading";
    if (machine.failed() || !machine.charge_bytes(text.size())) {
        return {};
    }
    if (from != "leading" && from != "trailing") {
        return machine.fail(FailReason::kType, "find() knows 'leading' and 'trailing'");
    }
    const std::size_t at = from == "leading" ? text.find(part) : text.rfind(part);
    return Value::string(at == std::string_view::npos ? std::string_view("") : text.substr(at));
}

Value remove_prefix(Machine& machine, Args args) {
    std::string_view text = want_text(machine, args[0]);
    const std::string_view prefix = want_text(machine, args[1]);
    if (text.starts_with(prefix)) {
        text.remove_prefix(prefix.size());
    }
    return machine.failed() ? Value{} : Value::string(text);
}

Value repeat(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    const auto count = want_integer(machine, args[1]);
    if (machine.failed()) {
        return {};
    }
    if (*count < 0) {
        return machine.fail(FailReason::kType, "a text is repeated 0 times or more");
    }
    if (text.empty()) {
        return Value::string("");
    }
    if (static_cast<std::uint64_t>(*count) > kTextMax / text.size()) {
        return too_long(machine);
    }
    std::string& out = machine.scratch();
    for (std::int64_t i = 0; i < *count; ++i) {
        out += text;
    }
    return machine.new_string(out);
}

constexpr FunctionSpec kFormatFunctions[] = {
    {"tokens", tokens, 2, 3},
    {"join_to_string", join, 1, 2},
    {"join_to_sql_values_string", join_sql, 1, 1},
    {"chr", chr, 1, 1},
    {"ascii", ascii, 1, 1},
    {"unescape", unescape, 1, 1},
    {"find", find, 2, 3},
    {"rm_prefix", remove_prefix, 2, 2},
    {"repeat", repeat, 2, 2},
};

}  // namespace

Value character_of(Machine& machine, const Value& code_point) {
    const auto code = want_integer(machine, code_point);
    if (!code) {
        return {};
    }
    if (*code < 0 || *code > 0x10FFFF || (*code >= 0xD800 && *code < 0xE000)) {
        return machine.fail(FailReason::kType, "this is no character");
    }
    std::string& out = machine.scratch();
    append_utf8(static_cast<std::uint32_t>(*code), out);
    return machine.new_string(out);
}

std::span<const FunctionSpec> format_functions() { return kFormatFunctions; }

}  // namespace causeway::rules
