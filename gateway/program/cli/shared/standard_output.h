// Whether what the subcommands print arrives: a full disk, or a reader that has gone, is no
// success. Main thread, or whoever has the output to himself.
#pragma once

#include <string>
#include <string_view>

namespace causeway::root {

// Effect: /dev/null stands for standard input, output and error where the program was started
// without, or the next file or socket would be taken for it. Before anything is opened.
void hold_standard_streams();

// Effect: hands over what was printed. One line that says why not all of it has arrived, since the
// start; empty: it has.
[[nodiscard]] std::string output_fault();

// The same for the end of a subcommand: the exit code, 0, or 2 after stderr says why and then
// `to_do`, what to do now about that which was printed.
[[nodiscard]] int end_output(std::string_view to_do = "");

}  // namespace causeway::root
