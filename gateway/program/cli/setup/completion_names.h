// The names of a running hub that can stand at the end of a command line.
#pragma once

#include <string_view>

namespace CLI {
class App;
}  // namespace CLI

namespace causeway::root {

// Effect: asks the hub that the line names, as whom it names, and prints a name a line; for bash,
// what is left to type. Prints nothing on any failure, and ends the process after 2 s.
void print_hub_names(CLI::App& app, std::string_view typed, bool bash);

}  // namespace causeway::root
