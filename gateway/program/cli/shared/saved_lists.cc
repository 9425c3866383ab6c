#include "gateway/program/cli/shared/saved_lists.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <memory>
#include <optional>
#include <sstream>
#include <string_view>

#include "core/base/concat.h"
#include "core/base/text.h"
#include "core/io/text_file.h"
#include "gateway/program/cli/shared/device_table.h"
#include "gateway/program/cli/shared/repeated_devices.h"
#include "rules/engine/json_text.h"

namespace causeway::root {
namespace {

constexpr std::size_t kSavedListBytesMax = std::size_t{2} << 30;
// The largest payload, if JSON escapes each of its bytes.
constexpr std::size_t kCapturedBytesMax = std::size_t{32} << 20;

std::string mebibytes(std::size_t bytes) { return std::to_string(bytes >> 20U) + " MiB"; }

// Effect: appends a line with its end, but stops soon after `text` has more than `bytes_max`.
// False: there was nothing.
bool append_line(std::istream& in, std::size_t bytes_max, std::string& text) {
    const std::size_t before = text.size();
    std::array<char, 512> chunk{};
    while (text.size() <= bytes_max && in.good()) {
        in.getline(chunk.data(), chunk.size());
        const auto size = static_cast<std::size_t>(in.gcount());
        if (in.good()) {
            text.append(chunk.data(), size - 1).push_back('\n');
            break;
        }
        text.append(chunk.data(), size);
        in.clear(in.rdstate() & ~std::ios::failbit);  // which says that the chunk is full
    }
    return text.size() > before;
}

// A list that is being opened.
class ListFile {
public:
    ListFile(std::string path, std::size_t line_bytes_max)
        : path_(std::move(path)), line_bytes_max_(line_bytes_max) {}

    // Effect: reads the first line.
    Result<> open() {
        if (path_ != "-") {
            in_ = std::make_unique<std::ifstream>(path_, std::ios::binary);
            std::error_code unknown;  // of a pipe
            const std::uintmax_t bytes = std::filesystem::file_size(path_, unknown);
            bytes_ = unknown ? 0 : bytes;
        }
        if (!in()) {
            return unreadable();
        }
        append_line(in(), line_bytes_max_, first_);
        return {};
    }

    [[nodiscard]] bool is_json_lines() const {
        const std::string_view line = without_mark(first_);
        const std::size_t end = line.starts_with('{') ? rules::behind_brackets(line, 0) : 0;
        // One that is too long is refused as a line.
        return line.find('\0') == std::string_view::npos &&
               (end == std::string_view::npos
                    ? line.size() > line_bytes_max_
                    : end != 0 && end == line.find_last_not_of(" \t\r\n") + 1);
    }

    // All of it, decoded.
    Result<std::string> read_whole(std::size_t bytes_max) {
        const auto too_large = [&] {
            return fail(path_ + (bytes_max == kSavedListBytesMax
                                     ? ": only JSON Lines in UTF-8 may be larger than 2 GiB"
                                     : ": is larger than " + mebibytes(bytes_max)));
        };
        if (bytes_ > bytes_max) {
            return too_large();
        }
        std::string bytes = std::exchange(first_, {});
        bytes.reserve(bytes_);
        std::string chunk(std::size_t{1} << 16, '\0');
        for (std::size_t seen = 0, line_begin = 0; bytes.size() <= bytes_max;) {
            const std::size_t end = std::string_view{bytes}.substr(seen).find_last_of("\r\n");
            line_begin = end == std::string_view::npos ? line_begin : seen + end + 1;
            seen = bytes.size();
            // Twice, for UTF-16. An array of JSON may be one line.
            if (seen - line_begin > 2 * line_bytes_max_ && !begins_like_json(bytes)) {
                return too_long(std::ranges::count(bytes, '\n') + 1);
            }
            if (in().read(chunk.data(), std::ssize(chunk)).gcount() == 0) {
                break;
            }
            bytes.append(chunk, 0, static_cast<std::size_t>(in().gcount()));
        }
        if (in().bad() || bytes.size() > bytes_max) {
            return in().bad() ? unreadable() : too_large();
        }
        auto text = decode_text(std::move(bytes));
        if (!text) {
            return fail("cannot read " + path_ + ": " + text.error().message);
        }
        return text;
    }

    // Effect: the lines are those of `text` from now on.
    void replace(std::string text) {
        bytes_ = text.size();
        in_ = std::make_unique<std::istringstream>(std::move(text));
    }

    Lines lines() && {
        const std::uint64_t bytes = bytes_;
        return {[file = std::move(*this)](std::string& line) mutable { return file.next(line); },
                bytes};
    }

private:
    static bool begins_like_json(std::string_view bytes) {
        using namespace std::string_view_literals;
        const std::size_t first = bytes.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv);
        return first != std::string_view::npos && "[{/"sv.find(bytes[first]) != std::string::npos;
    }
    std::istream& in() { return in_ ? *in_ : std::cin; }
    [[nodiscard]] tl::unexpected<Error> unreadable() const {
        return fail(path_ + ": cannot be read");
    }
    [[nodiscard]] tl::unexpected<Error> too_long(std::int64_t line) const {
        return fail(path_ + ": line " + std::to_string(line) + ": it is longer than " +
                    mebibytes(line_bytes_max_) + "; is this the right file?");
    }

    Result<bool> next(std::string& line) {
        line = without_mark(first_);
        const bool read =
            !std::exchange(first_, {}).empty() || append_line(in(), line_bytes_max_, line);
        line.resize(line.size() - (line.ends_with('\n') ? 1 : 0));
        ++line_;
        if (in().bad() || line.size() > line_bytes_max_) {
            return in().bad() ? unreadable() : too_long(line_);
        }
        return read;
    }

    std::string path_;
    std::size_t line_bytes_max_;
    std::unique_ptr<std::istream> in_;  // null: the standard input
    std::uint64_t bytes_ = 0;           // 0: not known
    std::string first_;                 // read, and not yet given to anybody
    std::int64_t line_ = 0;
};

// nullopt: it is neither objects nor an array of them.
std::optional<std::string> as_json_lines(std::string_view text) {
    const std::string plain = rules::plain_json(text);
    constexpr std::string_view kBetween = " \t\r\n,[]";
    std::string out;
    out.reserve(text.size() + 1);
    std::ptrdiff_t lines_out = 0;  // line ends so far
    std::ptrdiff_t lines_in = 0;
    std::size_t counted = 0;
    for (std::size_t at = plain.find_first_not_of(kBetween); at != std::string::npos;) {
        const std::size_t end =
            plain[at] == '{' ? rules::behind_brackets(plain, at) : std::string::npos;
        if (end == std::string::npos) {
            return std::nullopt;
        }
        lines_in += std::ranges::count(text.substr(counted, at - counted), '\n');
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

bool has_line_of_json(std::string_view text) {
    for (std::size_t at = text.find('{'); at != std::string_view::npos;
         at = text.find('{', at + 1)) {
        const std::size_t before = text.substr(0, at).find_last_not_of(" \t[");
        if (before == std::string_view::npos || text[before] == '\n') {
            return true;
        }
    }
    return false;
}

// The rows are read twice, so that none is used before all are good, and none is kept.
Result<Lines> lines_of_table(const std::string& path, std::unique_ptr<std::string> text,
                             DeviceTable table) {
    std::uint64_t bytes = 0;
    std::string row;
    RepeatedDevices seen;
    std::uint64_t line_number = 0;
    for (DeviceTable trial = table;; bytes += row.size() + 1) {
        const Result<bool> more = trial.next(row);
        if (!more) {
            return fail(path + ": " + more.error().message);
        }
        if (!*more) {
            break;
        }
        if (const std::string repeated = seen.note(row, ++line_number); !repeated.empty()) {
            return fail(concat(path, ": line ", line_number, ": ", repeated));
        }
    }
    for (const std::string& note : table.notes()) {
        std::cerr << "warning: " << path << ": " << note << "\n";
    }
    return Lines([kept = std::move(text),
                  rows = std::move(table)](std::string& line) mutable { return rows.next(line); },
                 bytes);
}

Result<Lines> open_list(const std::string& path, bool of_devices, const std::string& product) {
    ListFile file(path, of_devices ? kDeviceBytesMax : kCapturedBytesMax);
    if (const auto opened = file.open(); !opened) {
        return tl::unexpected(opened.error());
    }
    if (file.is_json_lines()) {
        return std::move(file).lines();
    }
    auto whole = file.read_whole(kSavedListBytesMax);
    if (!whole) {
        return tl::unexpected(whole.error());
    }
    auto text = std::make_unique<std::string>(std::move(*whole));
    if (auto table = of_devices ? DeviceTable::find(*text, product) : std::nullopt) {
        return lines_of_table(path, std::move(text), std::move(*table));
    }
    auto lines = as_json_lines(*text);
    if (!lines && of_devices && !has_line_of_json(*text)) {
        if (DeviceTable::find(*text, "any")) {
            return fail(path +
                        ": the table has no column for the product: name the product with "
                        "--product, or add the column product");
        }
        return fail(path +
                    ": line 1: this is neither JSON nor a table with a header; a table needs the "
                    "columns product and name, or name and the option --product");
    }
    file.replace(std::move(lines ? *lines : *text));
    return std::move(file).lines();
}

}  // namespace

Result<std::string> read_input(const std::string& path, std::size_t bytes_max) {
    return path == "-" ? ListFile("the standard input", bytes_max).read_whole(bytes_max)
                       : io::read_text(path, bytes_max);
}

bool Lines::next(std::string& line) {
    const Result<bool> more = fault_.empty() ? source_(line) : false;
    if (!more) {
        fault_ = more.error().message;
    }
    return more.value_or(false);
}

Result<Lines> open_capture(const std::string& path) { return open_list(path, false, {}); }

Result<Lines> open_devices(const std::string& path, const std::string& product) {
    return open_list(path, true, product);
}

}  // namespace causeway::root
