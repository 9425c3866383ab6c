#include "gateway/program/cli/saved_lists.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <nlohmann/json.hpp>

#include "core/base/csv.h"
#include "core/base/json_string.h"
#include "core/base/text.h"
#include "core/io/text_file.h"
#include "core/message/topic.h"
#include "rules/engine/json_text.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {
namespace {

constexpr std::size_t kSavedListBytesMax = std::size_t{2} << 30;
constexpr std::size_t kTitleRowsMax = 10;  // above the header

std::string stripped(std::string text) {
    absl::StripAsciiWhitespace(&text);
    return text;
}

std::size_t line_ends(std::string_view text) {
    return static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
}

// Behind the bracket that closes the one at `at`; npos if there is none.
std::size_t behind_brackets(std::string_view json, std::size_t at) {
    for (std::size_t open = 0; at < json.size();) {
        const char c = json[at];
        open += c == '{' || c == '[' ? 1 : 0;
        open -= c == '}' || c == ']' ? 1 : 0;
        at = c == '"' ? behind_string(json, at) : at + 1;
        if (open == 0) {
            return at;
        }
    }
    return std::string_view::npos;
}

// nullopt: it is neither a JSON object nor pairs.
std::optional<nlohmann::json> tags_in(const std::string& text) {
    if (text.starts_with('{')) {
        nlohmann::json given = nlohmann::json::parse(text, nullptr, false);
        return given.is_object() ? std::optional(std::move(given)) : std::nullopt;
    }
    nlohmann::json tags = nlohmann::json::object();
    const std::vector<std::string> pairs =
        absl::StrSplit(text, absl::ByAnyChar(",;|"), absl::SkipWhitespace());
    for (const std::string& pair : pairs) {
        const std::size_t sign =
            pair.find('=') != std::string::npos ? pair.find('=') : pair.find(':');
        if (sign == std::string::npos) {
            return std::nullopt;
        }
        tags[stripped(pair.substr(0, sign))] = stripped(pair.substr(sign + 1));
    }
    return std::optional(std::move(tags));
}

// "Device Name" is "name", and "Tags.Site" is "tags.Site".
std::string column_key(const std::string& title) {
    std::string key = absl::AsciiStrToLower(stripped(title));
    if (key.starts_with("tags.") || key.starts_with("tag.") || key.starts_with("tag:")) {
        return "tags." + stripped(title).substr(key.find_first_of(".:") + 1);
    }
    std::erase_if(key, [](char c) { return c == ' ' || c == '_' || c == '-'; });
    constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {
        {"productkey", "product"}, {"productid", "product"},   {"device", "name"},
        {"devicename", "name"},    {"devicesecret", "secret"}, {"clientid", "client_id"}};
    for (const auto& [other, ours] : kOtherNames) {
        key = key == other ? ours : key;
    }
    return key;
}

// Errors: what is wrong with the cell.
Result<> take_cell(const std::string& key, const std::string& cell, nlohmann::json& device) {
    if (key.starts_with("tags.")) {
        device["tags"][key.substr(5)] = cell;
    } else if (key == "tags") {
        const auto tags = tags_in(cell);
        if (!tags) {
            return fail("write tags as site=north, line=2 or as a JSON object");
        }
        device["tags"].update(*tags);
    } else if (key == "enabled") {
        const std::string word = absl::AsciiStrToLower(cell);
        const bool yes = word == "true" || word == "yes" || word == "1";
        if (!yes && word != "false" && word != "no" && word != "0") {
            return fail("enabled must be true or false");
        }
        device[key] = yes;
    } else if (key == "secret") {
        device["secrets"] = nlohmann::json::array({{{"value", cell}}});
    } else if (key == "product" || key == "name" || key == "client_id" || key == "subject") {
        device[key] = cell;
    } else {
        return fail(
            "the column '" + key +
            "' is none of product, name, secret, enabled, client_id, subject, tags and tags.NAME");
    }
    return {};
}

struct TableHeader {
    char separator = ',';
    std::vector<std::string> keys;
    std::string_view rest;  // the text behind it
};

std::optional<TableHeader> find_header(std::string_view text) {
    for (const char separator : {',', ';', '\t', '|'}) {
        TableHeader header{separator, {}, text};
        for (std::size_t row = 0; row <= kTitleRowsMax && !header.rest.empty(); ++row) {
            take_csv_record(header.rest, separator, header.keys);
            std::transform(header.keys.begin(), header.keys.end(), header.keys.begin(), column_key);
            if (std::count(header.keys.begin(), header.keys.end(), "product") == 1 &&
                std::count(header.keys.begin(), header.keys.end(), "name") == 1) {
                return header;
            }
        }
    }
    return std::nullopt;
}

// Empty for an empty row.
Result<std::string> device_of_row(const std::vector<std::string>& keys,
                                  const std::vector<std::string>& cells) {
    nlohmann::json device = nlohmann::json::object();
    for (std::size_t i = 0; i < cells.size(); ++i) {
        const std::string cell = stripped(cells[i]);
        if (cell.empty()) {
            continue;
        }
        if (i >= keys.size()) {
            return fail("it has more cells than the header; put a cell with separators in quotes");
        }
        if (!valid_utf8(cell)) {
            return fail("it is not UTF-8: save the table as CSV UTF-8");
        }
        if (const auto taken = take_cell(keys[i], cell, device); !taken) {
            return tl::unexpected(taken.error());
        }
    }
    return device.empty() ? "" : device.dump();
}

// `bytes` and all that follows, decoded.
Result<std::string> read_rest(std::istream& in, std::string bytes, const std::string& path) {
    std::string chunk(std::size_t{1} << 16, '\0');
    while (bytes.size() <= kSavedListBytesMax &&
           in.read(chunk.data(), static_cast<std::streamsize>(chunk.size())).gcount() > 0) {
        bytes.append(chunk, 0, static_cast<std::size_t>(in.gcount()));
    }
    if (in.bad()) {
        return fail(path + ": cannot be read");
    }
    if (bytes.size() > kSavedListBytesMax) {
        return fail(path + ": only JSON Lines in UTF-8 may be larger than 2 GiB");
    }
    auto text = decode_text(std::move(bytes));
    return text ? text : fail("cannot read " + path + ": " + text.error().message);
}

}  // namespace

Result<std::string> read_input(const std::string& path) {
    return path == "-" ? read_rest(std::cin, {}, "the standard input")
                       : io::read_text(path, rules::kFileBytesMax);
}

bool Lines::next(std::string& line) {
    if (first_) {
        line = std::move(*first_);
        first_.reset();
        return true;
    }
    return static_cast<bool>(std::getline(in_ ? *in_ : std::cin, line));
}

bool Lines::failed() const { return (in_ ? *in_ : std::cin).bad(); }

Result<Lines> open_lines(const std::string& path,
                         const std::function<Result<std::string>(std::string_view)>& to_lines) {
    auto file = path == "-" ? nullptr : std::make_unique<std::ifstream>(path, std::ios::binary);
    if (file && !*file) {
        return fail(path + ": cannot be read");
    }
    std::istream& in = file ? *file : std::cin;
    std::string first;
    std::getline(in, first);
    if (const std::string_view line = without_mark(first);
        line.starts_with('{') && line.find('\0') == std::string_view::npos &&
        behind_brackets(line, 0) == line.find_last_not_of(" \t\r") + 1) {
        std::error_code unknown;  // of a pipe
        const std::uintmax_t bytes = std::filesystem::file_size(path, unknown);
        return Lines(std::string(line), std::move(file), unknown ? 0 : bytes);
    }
    const auto text = read_rest(in, first + (in.eof() ? "" : "\n"), path);
    auto lines = text ? to_lines(*text) : text;
    if (!lines) {
        return fail((text ? path + ": " : "") + lines.error().message);
    }
    const std::size_t bytes = lines->size();
    return Lines(std::nullopt, std::make_unique<std::istringstream>(std::move(*lines)), bytes);
}

std::string as_json_lines(std::string_view text) {
    const std::string plain = rules::plain_json(text);
    constexpr std::string_view kBetween = " \t\r\n,[]";
    std::string out;
    std::size_t lines_out = 0;  // line ends so far
    std::size_t lines_in = 0;
    std::size_t counted = 0;
    for (std::size_t at = plain.find_first_not_of(kBetween); at != std::string::npos;) {
        const std::size_t end = plain[at] == '{' ? behind_brackets(plain, at) : std::string::npos;
        if (end == std::string::npos) {
            return std::string(text);
        }
        lines_in += line_ends(text.substr(counted, at - counted));
        counted = at;
        for (; lines_out < lines_in; ++lines_out) {
            out.push_back('\n');
        }
        std::replace_copy_if(
            &plain[at], &plain[end], std::back_inserter(out),
            [](char c) { return c == '\n' || c == '\r'; }, ' ');
        out.push_back('\n');
        ++lines_out;
        at = plain.find_first_not_of(kBetween, end);
    }
    return out;
}

Result<std::string> device_lines(std::string_view text) {
    auto header = find_header(text);
    if (!header) {
        return as_json_lines(text);
    }
    std::string out(line_ends(text.substr(0, text.size() - header->rest.size())), '\n');
    std::size_t line = out.size() + 1;
    for (std::vector<std::string> cells; !header->rest.empty();) {
        const std::string_view before = header->rest;
        const bool closed = take_csv_record(header->rest, header->separator, cells);
        const auto device =
            closed ? device_of_row(header->keys, cells) : fail("a quote is not closed");
        if (!device) {
            return fail("line " + std::to_string(line) + ": " + device.error().message);
        }
        const std::size_t lines = std::max<std::size_t>(
            line_ends(before.substr(0, before.size() - header->rest.size())), 1);
        out.append(*device).append(lines, '\n');
        line += lines;
    }
    return out;
}

std::string with_tags_as_object(std::string line) {
    const std::size_t key = line.find("\"tags\"");
    const std::size_t value =
        key == std::string::npos ? key : line.find_first_not_of(" \t:", key + 6);
    if (value == std::string::npos || line[value] != '"') {
        return line;
    }
    const std::size_t size = behind_string(line, value) - value;
    const auto text = rules::parse_json_text(line.substr(value, size));
    if (const auto tags = text ? tags_in(text->text) : std::nullopt) {
        line.replace(value, size, tags->dump());
    }
    return line;
}

}  // namespace causeway::root
