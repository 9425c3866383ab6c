#include "gateway/program/cli/shared/device_table.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <nlohmann/json.hpp>

#include "core/base/csv.h"
#include "core/base/digits.h"
#include "core/base/json_string.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/message/topic.h"
#include "gateway/access/auth/device.h"
#include "gateway/program/config/written_json.h"
#include "rules/engine/json_text.h"

namespace causeway::root {
namespace {

constexpr std::size_t kTitleRowsMax = 10;    // above the header
constexpr std::size_t kColumnsMax = 16'384;  // as in a spreadsheet
constexpr std::size_t kTitleBytesMax = 256;  // a longer one means nothing to us
constexpr std::size_t kTitlesNamedMax = 20;
constexpr std::string_view kTagPrefix = "tags.";
constexpr std::string_view kKnownColumns =
    "product, name, secret, password, password_hash, enrolment_secret, enabled, client_id, "
    "subject, gateway, device_cert, "
    "tags and tags.NAME";
constexpr std::array<std::string_view, 12> kColumnKeys = {
    "product", "name",      "secret",  "password", "password_hash", "enrolment_secret",
    "enabled", "client_id", "subject", "tags",     "gateway",       "device_cert"};
// Without these a device might get in, or do more than the table says, so they are not passed over.
constexpr std::array<std::string_view, 13> kKeysOnlyOfJson = {
    "secrets", "passwords", "certificate", "certificates", "fingerprint", "permissions", "limits",
    "expires", "expiresat", "expiry",      "expirydate",   "validuntil",  "notafter"};
// The same holds for these, as a column or in one that is called status or state.
constexpr std::array<std::string_view, 14> kWordsOfExclusion = {
    "disabled",  "inactive", "deactivated", "blocked", "banned",         "locked", "revoked",
    "suspended", "expired",  "retired",     "deleted", "decommissioned", "禁用",   "已禁用"};
// Of Excel in English and German, Google Sheets and LibreOffice.
constexpr std::array<std::string_view, 15> kFormulaErrors = {
    "#NAME?", "#VALUE!", "#REF!",  "#DIV/0!", "#N/A",    "#NUM!",   "#NULL!", "#SPILL!",
    "#WERT!", "#BEZUG!", "#ZAHL!", "#NV",     "#ERROR!", "Err:501", "Err:509"};

bool bears_on_logins(const std::string& key, const std::string& cell) {
    const bool state = key == "status" || key == "state";
    return std::ranges::count(kKeysOnlyOfJson, key) != 0 ||
           std::ranges::count(kWordsOfExclusion, state ? absl::AsciiStrToLower(cell) : key) != 0;
}

std::string stripped(std::string text) {
    absl::StripAsciiWhitespace(&text);
    return text;
}

// nullopt: it is neither a JSON object nor pairs.
std::optional<nlohmann::json> tags_in(const std::string& text) {
    if (text.starts_with('{')) {
        auto given = parse_written_json("", text);
        return given ? std::optional(std::move(given->value)) : std::nullopt;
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

// Capitals that are only the style of a header go, as in Tags.Site and TAGS.SITE. Those that
// somebody chose stay, as in tags.serialNo and tags.IMEI.
std::string tag_of_title(const std::string& title) {
    const std::size_t sign = title.find_first_of(".:");
    std::string tag = stripped(title.substr(sign + 1));
    std::ranges::replace(tag, ' ', '_');
    const auto inner_capital = [](unsigned char before, unsigned char c) {
        return absl::ascii_isalpha(before) && absl::ascii_isupper(c);
    };
    const bool chosen = std::ranges::adjacent_find(tag, inner_capital) != tag.end() &&
                        (title.starts_with("tag") || tag != absl::AsciiStrToUpper(tag));
    return chosen ? tag : absl::AsciiStrToLower(tag);
}

// "Device Name" is "name", and "Tags.Site" is "tags.site".
std::string column_key(const std::string& title) {
    std::string key = title.size() > kTitleBytesMax ? "" : absl::AsciiStrToLower(title);
    for (const std::string_view prefix : {"tags.", "tags:", "tag.", "tag:"}) {
        if (key.starts_with(prefix) && valid_utf8(key)) {
            return std::string(kTagPrefix) + tag_of_title(title);
        }
    }
    std::erase_if(key, [](char c) { return c == ' ' || c == '_' || c == '-'; });
    constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {
        {"productkey", "product"},
        {"productid", "product"},
        {"device", "name"},
        {"devicename", "name"},
        {"devicesecret", "secret"},
        // Tencent's console and API have these.
        {"devicepsk", "secret"},
        {"psk", "secret"},
        {"devicecert", "device_cert"},
        {"enablestate", "enabled"},
        {"产品id", "product"},
        {"设备名称", "name"},
        {"设备名", "name"},
        {"设备密钥", "secret"},
        {"设备证书", "device_cert"},
        {"状态", "status"},
        {"是否禁用", "disabled"},
        {"clientid", "client_id"},
        {"passwordhash", "password_hash"},
        {"enrolmentsecret", "enrolment_secret"},
        {"enrollmentsecret", "enrolment_secret"},
        {"active", "enabled"},
        {"isactive", "enabled"},
        {"isenabled", "enabled"}};
    for (const auto& [other, ours] : kOtherNames) {
        key = key == other ? ours : key;
    }
    return key;
}

bool is_read(const std::string& key) {
    return key.starts_with(kTagPrefix) || std::ranges::count(kColumnKeys, key) != 0;
}

std::string quoted_title(const std::string& title) { return "'" + first_words(title, 64) + "'"; }

// Digits, an optional fraction and an exponent such as "E+14", as a spreadsheet shows a long
// number.
bool is_rounded_number(std::string_view cell) {
    constexpr std::string_view kDigits = "0123456789";
    const std::size_t mark = std::min(cell.find("E+"), cell.find("e+"));
    if (mark == std::string_view::npos ||
        !absl::ascii_isdigit(static_cast<unsigned char>(cell[0]))) {
        return false;
    }
    const std::string_view exponent = cell.substr(mark + 2);
    return cell.find_first_not_of("0123456789.,") == mark && exponent.size() >= 2 &&
           exponent.find_first_not_of(kDigits) == std::string_view::npos;
}

// What a spreadsheet or a copy from a web page has plainly done to the cell; empty: nothing.
std::string_view damage_of(const std::string& key, std::string_view cell) {
    if (is_rounded_number(cell)) {
        return "is a number that a spreadsheet has rounded: take it from the original list, into a "
               "column that is formatted as text";
    }
    if (std::ranges::count(kFormulaErrors, cell) != 0 ||
        (cell.size() > 3 && cell.find_first_not_of('#') == std::string_view::npos)) {
        return "is an error of a spreadsheet: take it from the original list, into a column that "
               "is formatted as text";
    }
    if (cell.starts_with("=\"") && cell.ends_with('"')) {
        return "is a formula: write only the text between its quotes";
    }
    if (cell.find("\uFFFD") != std::string_view::npos) {
        return "has lost a character in a change of encoding: save the original list as CSV UTF-8";
    }
    const bool padded = std::ranges::any_of(auth::kInvisibleSpaces, [cell](std::string_view space) {
        return cell.starts_with(space) || cell.ends_with(space);
    });
    return padded && !key.starts_with("tags")
               ? "begins or ends with an invisible character, such as a no-break space: remove it"
               : "";
}

// Of the first certificate in the text, whose line ends may be written as \n.
std::optional<std::string> fingerprint_of_pem(const std::string& cell) {
    constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
    const std::string text = absl::StrReplaceAll(cell, {{"\\n", "\n"}, {"\\r", ""}});
    const std::size_t end = text.find("-----END CERTIFICATE-----");
    std::string der;
    if (!text.starts_with(kBegin) || end == std::string::npos ||
        !decode_base64(text.substr(kBegin.size(), end - kBegin.size()), der) || der.empty()) {
        return std::nullopt;
    }
    return to_hex(crypto::sha256(der));
}

// Errors: what is wrong with the cell.
Result<> take_cell(const std::string& key, const std::string& cell, nlohmann::json& device) {
    if (key.starts_with(kTagPrefix)) {
        device["tags"][key.substr(kTagPrefix.size())] = cell;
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
    } else if (key == "device_cert") {
        const auto fingerprint = fingerprint_of_pem(cell);
        if (!fingerprint) {
            return fail("the device's certificate must be in PEM, from BEGIN CERTIFICATE on");
        }
        device["certificates"] = nlohmann::json::array({*fingerprint});
    } else if (key == "password_hash") {
        device["passwords"] = nlohmann::json::array({cell});
    } else {
        device[key] = cell;
    }
    return {};
}

// Effect: as take_csv_record(), with stripped cells; only a password in quotes keeps the spaces at
// its ends. `keys`: of the columns. Errors: it is too long; a quote is not closed.
Result<> take_row(std::string_view& text, char separator, const std::vector<std::string>& keys,
                  std::vector<std::string>& cells) {
    const std::string_view window = text.substr(0, kDeviceBytesMax + 1);
    std::string_view rest = window;
    const bool closed = take_csv_record(rest, separator, cells);
    const std::size_t size = window.size() - rest.size();
    text.remove_prefix(size);
    if (!closed) {
        return fail("a quote is not closed");
    }
    if (size > kDeviceBytesMax || cells.size() > kColumnsMax) {
        return fail("it is longer than 1 MiB or 16,384 cells; is this the right file?");
    }
    const auto in_quotes = [row = window.substr(0, size)](const std::string& cell) {
        return row.find('"' + absl::StrReplaceAll(cell, {{"\"", "\"\""}}) + '"') != row.npos;
    };
    for (std::size_t i = 0; i < cells.size(); ++i) {
        if (i >= keys.size() || keys[i] != "password" || !in_quotes(cells[i])) {
            absl::StripAsciiWhitespace(&cells[i]);
        }
    }
    return {};
}

// How many lines were taken off `before` to leave `rest`. A CR alone ends one, too.
std::size_t lines_taken(std::string_view before, std::string_view rest) {
    const auto ends = std::ranges::count(before.substr(0, before.size() - rest.size()), '\n');
    return std::max<std::size_t>(static_cast<std::size_t>(ends), 1);
}

}  // namespace

std::optional<DeviceTable> DeviceTable::find(std::string_view text, std::string_view product) {
    for (const char separator : {',', ';', '\t', '|'}) {
        DeviceTable table;
        table.separator_ = separator;
        table.product_ = product;
        table.rest_ = text;
        for (std::size_t row = 0; row <= kTitleRowsMax && !table.rest_.empty(); ++row) {
            const std::string_view before = table.rest_;
            if (!take_row(table.rest_, separator, {}, table.titles_)) {
                break;
            }
            table.rest_line_ += lines_taken(before, table.rest_);
            table.keys_.resize(table.titles_.size());
            std::ranges::transform(table.titles_, table.keys_.begin(), column_key);
            const bool names_product = std::ranges::count(table.keys_, "product") != 0;
            if ((names_product || !product.empty()) &&
                std::ranges::count(table.keys_, "name") != 0) {
                return table;
            }
        }
    }
    return std::nullopt;
}

// Empty for a row that has nothing in the columns that are read.
Result<std::string> DeviceTable::device_of(const std::vector<std::string>& cells) const {
    nlohmann::json device = nlohmann::json::object();
    std::map<std::string_view, std::string_view> taken_cells;  // by key
    for (std::size_t i = 0; i < cells.size(); ++i) {
        if (cells[i].empty()) {
            continue;
        }
        if (i >= keys_.size()) {
            return fail("it has more cells than the header; put a cell with separators in quotes");
        }
        if (bears_on_logins(keys_[i], cells[i])) {
            return fail("the column " + quoted_title(titles_[i]) +
                        " bears on who gets in, and is none of " + std::string(kKnownColumns) +
                        ": import JSON, or remove or rename it");
        }
        if (!is_read(keys_[i])) {
            continue;
        }
        if (!valid_utf8(cells[i])) {
            return fail("it is not UTF-8: save the table as CSV UTF-8");
        }
        // The cell may be a password, so the message does not repeat it.
        if (const std::string_view damage = damage_of(keys_[i], cells[i]); !damage.empty()) {
            return fail("the cell in the column " + quoted_title(titles_[i]) + " " +
                        std::string(damage) + "; if it is meant so, import JSON");
        }
        if (keys_[i] != "tags" &&
            taken_cells.emplace(keys_[i], cells[i]).first->second != cells[i]) {
            return fail("two columns give its " + keys_[i] +
                        ", and they differ: rename one of them");
        }
        if (const auto taken = take_cell(keys_[i], cells[i], device); !taken) {
            return tl::unexpected(taken.error());
        }
    }
    if (!device.empty() && !product_.empty()) {
        device.emplace("product", product_);
    }
    return device.empty() ? "" : device.dump();
}

Result<bool> DeviceTable::next(std::string& line) {
    line.clear();
    if (rest_.empty()) {
        return false;
    }
    if (++line_ < rest_line_) {
        return true;
    }
    const std::string_view before = rest_;
    std::vector<std::string> cells;
    auto device =
        take_row(rest_, separator_, keys_, cells).and_then([&] { return device_of(cells); });
    if (!device) {
        return fail("line " + std::to_string(line_) + ": " + device.error().message);
    }
    rest_line_ += lines_taken(before, rest_);
    line = std::move(*device);
    return true;
}

std::vector<std::string> DeviceTable::notes() const {
    std::vector<std::string> notes;
    std::vector<std::string> passed;
    for (std::size_t i = 0; i < keys_.size() && notes.size() < kTitlesNamedMax; ++i) {
        if (keys_[i].starts_with(kTagPrefix) &&
            !titles_[i].ends_with(keys_[i].substr(kTagPrefix.size()))) {
            notes.push_back("the column " + quoted_title(titles_[i]) + " is device." + keys_[i] +
                            " in rules");
        } else if (!is_read(keys_[i]) && !titles_[i].empty() && passed.size() <= kTitlesNamedMax) {
            passed.push_back(passed.size() == kTitlesNamedMax ? "…" : quoted_title(titles_[i]));
        }
    }
    if (!passed.empty()) {
        notes.push_back("passed over: " + absl::StrJoin(passed, ", ") +
                        "; the columns that are read are " + std::string(kKnownColumns));
    }
    return notes;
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
