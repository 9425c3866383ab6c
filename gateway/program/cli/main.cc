// Apart from the commands, so that tests can link those.
#include "gateway/program/cli/command_line.h"

// NOLINTNEXTLINE(bugprone-exception-escape): only a mistake in declaring the options gets this far
int main(int argc, char** argv) { return causeway::root::run_command_line(argc, argv); }
