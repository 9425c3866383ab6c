// The one printer of columns. At a terminal they fit its width, and no cell can steer it. A pipe
// gets each row whole and on one line.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::root {

using TableRow = std::vector<std::string>;

// The width of standard output; 0: it is no terminal.
[[nodiscard]] std::size_t terminal_columns();
// The cells of a terminal that the text takes: two for 温, and none for a combining accent.
[[nodiscard]] std::size_t display_width(std::string_view text);
// The text as one harmless line, ending in "…" if it is wider than `columns`.
[[nodiscard]] std::string fitted(std::string_view text, std::size_t columns);

// Lines of at most `columns`; 0: for a pipe. A wide cell goes on in the next lines. If that is not
// enough and the first row is in capitals, each row becomes a block with those titles at its left.
[[nodiscard]] std::string table_text(std::vector<TableRow> rows, std::size_t columns,
                                     std::string_view indent = "");

// Prints `label` and the sentence. At a terminal, it is broken between words and continues below
// its beginning. A pipe gets one line.
void print_sentence(std::string_view label, std::string_view sentence);

// How a list with fixed widths goes to a pipe, where scripts may count on them.
struct PipeForm {
    // Each % is a cell. %-8 pads it to 8 bytes at the right, and %8 at the left.
    std::string_view line;
    bool titles = true;
};
// The first row holds the titles.
void print_list(const std::vector<TableRow>& rows, const PipeForm& form);

}  // namespace causeway::root
