// What main() calls, on the first thread.
#pragma once

namespace causeway::root {

// Runs the subcommand that the arguments name, and returns the program's exit status.
int run_command_line(int argc, char** argv);

}  // namespace causeway::root
