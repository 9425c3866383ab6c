#include "gateway/program/cli/shared/table.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <clocale>
#include <cstdlib>
#include <cwchar>
#include <iostream>
#include <numeric>
#include <utility>

#include "core/base/one_line.h"
#include "gateway/program/cli/shared/harmless_output.h"

namespace causeway::root {
namespace {

using ColumnWidths = std::vector<std::size_t>;

constexpr std::size_t kColumnGap = 2;
constexpr std::size_t kUnbrokenWidth = 20;  // any number, and a time
constexpr std::size_t kProseWidthMin = 14;
constexpr std::size_t kCellLinesMax = 12;

struct TextExtent {
    std::size_t bytes = 0;
    std::size_t width = 0;
};

// The longest beginning that is no wider than `columns`. The program's output is UTF-8, whatever
// the locale of its user.
TextExtent extent_within(std::string_view text, std::size_t columns) {
    static locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    locale_t before = ::uselocale(utf8);
    TextExtent all;
    while (!text.empty()) {
        std::mbstate_t state{};
        wchar_t code = 0;
        const std::size_t read = std::mbrtowc(&code, text.data(), text.size(), &state);
        const bool sound = read != 0 && read <= text.size();
        const auto width = static_cast<std::size_t>(sound ? std::abs(::wcwidth(code)) : 1);
        if (all.width + width > columns) {
            break;
        }
        all.width += width;
        all.bytes += sound ? read : 1;
        text.remove_prefix(sound ? read : 1);
    }
    ::uselocale(before);
    return all;
}

std::size_t width_in_table(std::string_view text, bool terminal) {
    const auto begins = [](unsigned char byte) { return (byte & 0xC0U) != 0x80; };
    return terminal ? display_width(text)
                    : static_cast<std::size_t>(std::count_if(text.begin(), text.end(), begins));
}

std::vector<std::string> lines_of_cell(std::string_view text, std::size_t width) {
    std::vector<std::string> lines;
    while (lines.size() + 1 < kCellLinesMax) {
        const std::size_t fits = extent_within(text, width).bytes;
        if (fits == text.size()) {
            break;
        }
        const std::size_t blank = text.rfind(' ', fits);
        lines.emplace_back(text.substr(0, blank == 0 ? fits : std::min(blank, fits)));
        text.remove_prefix(std::min(text.find_first_not_of(' ', lines.back().size()), text.size()));
    }
    lines.push_back(fitted(text, width));
    return lines;
}

// Effect: narrows the widest of the chosen columns, none below `least`. Returns whether all fit.
bool narrow_columns(ColumnWidths& widths, const std::vector<bool>& chosen, std::size_t least,
                    std::size_t room) {
    while (std::accumulate(widths.begin(), widths.end(), kColumnGap * widths.size()) >
           room + kColumnGap) {
        std::size_t* widest = &least;
        for (std::size_t i = 0; i < widths.size(); ++i) {
            widest = chosen[i] && widths[i] > *widest ? &widths[i] : widest;
        }
        if (widest == &least) {
            return false;
        }
        --*widest;
    }
    return true;
}

// Sentences give way before names do, which people copy.
bool fit_columns(const std::vector<TableRow>& rows, ColumnWidths& widths, std::size_t room) {
    std::vector<bool> prose(widths.size());
    for (std::size_t row = 1; row < rows.size(); ++row) {
        for (std::size_t i = 0; i < rows[row].size(); ++i) {
            prose[i] = prose[i] || rows[row][i].find(' ') != std::string::npos;
        }
    }
    // One very long name must not squeeze all sentences.
    const std::vector<bool> all(widths.size(), true);
    return narrow_columns(widths, all, 2 * kUnbrokenWidth, room) ||
           narrow_columns(widths, prose, kUnbrokenWidth, room) ||
           narrow_columns(widths, all, kUnbrokenWidth, room) ||
           narrow_columns(widths, prose, kProseWidthMin, room);
}

bool is_title_row(const TableRow& row) {
    return row.size() > 2 && std::all_of(row.begin(), row.end(), [](const std::string& title) {
               return title.empty() || (title[0] >= 'A' && title[0] <= 'Z');
           });
}

std::vector<TableRow> rows_as_blocks(const std::vector<TableRow>& rows) {
    std::vector<TableRow> blocks;
    for (std::size_t row = 1; row < rows.size(); ++row) {
        blocks.resize(blocks.size() + (row == 1 ? 0 : 1));
        for (std::size_t i = 0; i < std::min(rows[0].size(), rows[row].size()); ++i) {
            blocks.push_back({rows[0][i], rows[row][i]});
        }
    }
    return blocks;
}

std::vector<TableRow> wrapped_rows(const std::vector<TableRow>& rows, const ColumnWidths& widths) {
    std::vector<TableRow> lines;
    for (const TableRow& row : rows) {
        const std::size_t first = lines.size();
        lines.emplace_back();
        for (std::size_t i = 0; i < row.size(); ++i) {
            std::size_t at = first;
            for (std::string& part : lines_of_cell(row[i], widths[i])) {
                lines.resize(std::max(lines.size(), at + 1));
                lines[at].resize(i);
                lines[at++].push_back(std::move(part));
            }
        }
    }
    return lines;
}

std::string line_for_pipe(const TableRow& row, std::string_view form) {
    std::string line;
    for (const std::string& cell : row) {
        const std::string text = escaped_line(cell);
        const std::size_t mark = form.find('%');
        line.append(form.substr(0, mark));
        int width = 0;
        const char* end =
            std::from_chars(form.data() + mark + 1, form.data() + form.size(), width).ptr;
        form.remove_prefix(static_cast<std::size_t>(end - form.data()));
        const std::size_t blanks =
            std::max(static_cast<std::size_t>(std::abs(width)), text.size()) - text.size();
        line.append(width > 0 ? blanks : 0, ' ').append(text).append(width < 0 ? blanks : 0, ' ');
    }
    return line.append(form).append("\n");
}

}  // namespace

std::size_t terminal_columns() {
    constexpr std::size_t kUsual = 80;
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) {
        return 0;
    }
    return size.ws_col == 0 ? kUsual : size.ws_col;
}

std::size_t display_width(std::string_view text) {
    return extent_within(text, std::string_view::npos).width;
}

std::string fitted(std::string_view text, std::size_t columns) {
    std::string line = one_line(text);
    if (extent_within(line, columns).bytes == line.size()) {
        return line;
    }
    return columns == 0 ? "" : line.substr(0, extent_within(line, columns - 1).bytes) + "…";
}

std::string table_text(std::vector<TableRow> rows, std::size_t columns, std::string_view indent) {
    const bool terminal = columns != 0;
    ColumnWidths widths;
    for (TableRow& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (std::size_t i = 0; i < row.size(); ++i) {
            row[i] = terminal ? one_line(row[i]) : escaped_line(row[i]);
            widths[i] = std::max(widths[i], width_in_table(row[i], terminal));
        }
    }
    const std::size_t room = columns - std::min(columns, indent.size());
    if (terminal && !fit_columns(rows, widths, room)) {
        if (rows.size() > 1 && is_title_row(rows[0])) {
            return table_text(rows_as_blocks(rows), columns, indent);
        }
        narrow_columns(widths, std::vector<bool>(widths.size(), true), 2, room);
    }
    std::string out;
    for (const TableRow& row : terminal ? wrapped_rows(rows, widths) : std::move(rows)) {
        out.append(indent);
        for (std::size_t i = 0; i + 1 < row.size(); ++i) {
            out.append(row[i]).append(widths[i] - width_in_table(row[i], terminal) + kColumnGap,
                                      ' ');
        }
        out.append(row.empty() ? "" : row.back()).append("\n");
    }
    return out;
}

void print_sentence(std::string_view label, std::string_view sentence) {
    const std::size_t columns = terminal_columns();
    const std::size_t room = columns - std::min(columns, label.size());
    std::cout << label;
    while (room != 0 && display_width(sentence) > room) {
        // A word that is wider than the terminal stays whole, so that it can be copied.
        const std::size_t blank = sentence.rfind(' ', extent_within(sentence, room).bytes);
        const std::size_t end = blank == std::string_view::npos ? sentence.find(' ') : blank;
        if (end == std::string_view::npos) {
            break;
        }
        std::cout << sentence.substr(0, end) << "\n" << std::string(label.size(), ' ');
        sentence.remove_prefix(end + 1);
    }
    std::cout << sentence << "\n";
}

void print_list(const std::vector<TableRow>& rows, const PipeForm& form) {
    if (const std::size_t columns = terminal_columns(); columns != 0) {
        std::cout << (form.titles || rows.size() > 1 ? table_text(rows, columns) : "");
        return;
    }
    for (std::size_t i = form.titles ? 0 : 1; i < rows.size(); ++i) {
        std::cout << line_for_pipe(rows[i], form.line);
    }
}

}  // namespace causeway::root
