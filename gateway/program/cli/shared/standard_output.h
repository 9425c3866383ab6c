// Checks that what the subcommands print arrives: a full disk, or a reader that has gone, is a
// failure. Main thread, or any thread that is the only one to write the output.
#pragma once

#include <string>
#include <string_view>

namespace causeway::root {

// Effect: opens /dev/null for any of standard input, output and error that is closed at the start,
// so that no file or socket gets that descriptor. Call before anything is opened.
void hold_standard_streams();

// Effect: flushes standard output. Returns one line on why some output since the start was lost;
// empty: all has arrived.
[[nodiscard]] std::string output_fault();

// Flushes standard output at the end of a subcommand. Returns the exit code: 0, or 2 if output was
// lost. Then stderr says why, followed by the advice `to_do`.
[[nodiscard]] int end_output(std::string_view to_do = "");

}  // namespace causeway::root
