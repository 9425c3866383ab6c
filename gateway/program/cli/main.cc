// Apart from the commands, so that tests can link those.
#include "gateway/program/cli/command_line.h"

int main(int argc, char** argv) { return causeway::root::run_command_line(argc, argv); }
