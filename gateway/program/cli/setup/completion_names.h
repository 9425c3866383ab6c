// Shell completion of the names that a running hub has, for the end of a command line.
#pragma once

#include <string_view>

namespace CLI {
class App;
}  // namespace CLI

namespace causeway::root {

// Effect: asks the hub that the typed line names, as the user it names, and prints one name a line;
// for bash, what is left to type. Prints nothing on any failure, and exits after 2 s.
void print_hub_names(CLI::App& app, std::string_view typed, bool bash);

}  // namespace causeway::root
