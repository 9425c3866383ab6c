// Helps people find a command: the groups of `causeway --help`, and the answer to an unknown
// command or flag, or to a missing subcommand. Main thread.
#pragma once

#include <span>
#include <string>

namespace CLI {
class App;
}  // namespace CLI

namespace causeway::root {

// Makes --help list the commands of `app` by task.
void group_commands(CLI::App& app);

// Explains why `app` failed to parse `words`, which are the arguments after the program's name.
// Returns an empty text if they name a complete command, so that the mistake is in its options.
[[nodiscard]] std::string explain_command(const CLI::App& app, std::span<char* const> words);

// Returns a line for each flag that `app` failed to parse and that is near to one of the command's.
[[nodiscard]] std::string suggest_flags(const CLI::App& app);

}  // namespace causeway::root
