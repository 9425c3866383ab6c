#include "gateway/program/apply/values.h"

#include <algorithm>
#include <utility>

#include <absl/functional/function_ref.h>
#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/base/json_string.h"
#include "gateway/http/json_body.h"
#include "rules/engine/json_text.h"

namespace causeway::apply {
namespace {

bool is_of_name(char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' || c == '-';
}

struct Placeholder {
    std::size_t begin = 0;
    std::size_t end = 0;
    std::string name;
};

// Calls `take` for each placeholder in a string of the text. Those in comments do not count.
void each_placeholder(std::string_view text,
                      absl::FunctionRef<void(const Placeholder&, bool alone)> take) {
    const std::string plain = rules::plain_json(text);
    for (std::size_t quote = plain.find('"'); quote != std::string::npos;) {
        const std::size_t behind = std::min(behind_string(plain, quote), plain.size());
        const std::string_view string = std::string_view(plain).substr(quote, behind - quote);
        for (std::size_t at = string.find("%{"); at != std::string_view::npos;
             at = string.find("%{", at + 1)) {
            const std::string_view rest = string.substr(at + 2);
            const std::string name(rest.begin(), std::ranges::find_if_not(rest, is_of_name));
            if (!name.empty() && rest.substr(name.size()).starts_with('}')) {
                take({quote + at, quote + at + name.size() + 3, name},
                     at == 1 && rest.substr(name.size()) == "}\"");
            }
        }
        quote = plain.find('"', behind);
    }
}

bool is_plain_path(std::string_view path) {
    constexpr std::size_t kWordBytesMax = 15;
    std::size_t word = 0;
    for (std::size_t i = 0; i < path.size(); ++i) {
        const auto c = static_cast<unsigned char>(path[i]);
        const bool of_version = absl::ascii_isdigit(c) && path.substr(0, i).ends_with("/v");
        const bool divides = std::string_view("/-_.").contains(path[i]);
        word = divides ? 0 : word + 1;
        if (word > kWordBytesMax || !(divides || of_version || absl::ascii_islower(c))) {
            return false;
        }
    }
    return true;
}

}  // namespace

std::string variable_of(std::string_view name) {
    std::string variable = absl::AsciiStrToUpper(concat("CAUSEWAY_VALUE_", name));
    std::ranges::replace_if(variable, [](char c) { return c == '.' || c == '-'; }, '_');
    return variable;
}

std::string with_values(const rules::SourceFile& file, const Lookup& lookup, Lines& problems) {
    std::string out;
    std::size_t copied = 0;
    const auto replace = [&](std::size_t begin, std::size_t end, std::string_view text) {
        out.append(file.text, copied, begin - copied).append(text);
        copied = end;
    };
    each_placeholder(file.text, [&](const Placeholder& one, bool alone) {
        if (file.text[one.begin - 1] == '%') {
            replace(one.begin - 1, one.begin, "");
            return;
        }
        const std::optional<Json> value = lookup(one.name);
        const std::string text = value ? api::compact_json(*value) : "";
        if (!value) {
            problems.push_back(concat(
                place_of(file, one.begin), ": %{", one.name, "} has no value",
                one.name.starts_with(kSecretPrefix) ? ", and the hub has no such secret" : "",
                "; give it in a file for --values, or as the variable ", variable_of(one.name)));
        } else if (alone) {
            replace(one.begin - 1, one.end + 1, text);
        } else if (value->is_string()) {
            replace(one.begin, one.end, std::string_view(text).substr(1, text.size() - 2));
        } else if (value->is_number() || value->is_boolean()) {
            replace(one.begin, one.end, text);
        } else {
            problems.push_back(concat(place_of(file, one.begin), ": the value of %{", one.name,
                                      "} is a JSON ", value->type_name(),
                                      ", so nothing else may stand between its quotes"));
        }
    });
    return out.append(file.text, copied);
}

std::string escape_placeholders(std::string_view json) {
    std::string out;
    std::size_t copied = 0;
    each_placeholder(json, [&](const Placeholder& one, bool /*alone*/) {
        out.append(json.substr(copied, one.begin - copied)).append("%");
        copied = one.begin;
    });
    return out.append(json.substr(copied));
}

std::size_t secret_part_of(std::string_view url) {
    const std::size_t scheme = url.find("://");
    const std::size_t host = scheme == std::string_view::npos ? 0 : scheme + 3;
    const std::size_t path = std::min(url.find_first_of("/?#", host), url.size());
    const std::size_t query = std::min(url.find_first_of("?#", path), url.size());
    if (url.substr(host, path - host).contains('@')) {
        return host;
    }
    return is_plain_path(url.substr(path, query - path)) ? std::min(query + 1, url.size())
                                                         : path + 1;
}

std::string hide_secret(const Key& key, std::string_view path, std::string secret,
                        Values& secrets) {
    std::string name = concat(kSecretPrefix, names_of(key.kind).word, ".", key.name, ".", path);
    std::ranges::replace_if(name, std::not_fn(is_of_name), '.');
    while (secrets.contains(name)) {
        name += '_';
    }
    secrets[name] = std::move(secret);
    return concat("%{", name, "}");
}

std::string place_of(const rules::SourceFile& file, std::size_t offset) {
    const std::string_view before = std::string_view(file.text).substr(0, offset);
    const auto begins_character = [](unsigned char byte) { return (byte & 0xC0U) != 0x80U; };
    return concat(
        file.path, ":", std::ranges::count(before, '\n') + 1, ":",
        std::ranges::count_if(before.substr(before.rfind('\n') + 1), begins_character) + 1);
}

}  // namespace causeway::apply
