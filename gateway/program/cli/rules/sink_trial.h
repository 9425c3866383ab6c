// `causeway sink test`: tries the sinks of rule files from this machine, step by step, without a
// hub. Source: docs/rules/sinks.md, "Trying a sink".
#pragma once

#include <string>

namespace causeway::root {

struct SinkTrialArguments {
    std::string file;  // or a folder of rule files
    std::string sink;  // empty: all
    bool write = false;
    bool json = false;
};

// The exit code: 0 all steps passed, 1 one failed or the rules are refused, 2 they cannot be read.
int try_sinks(const SinkTrialArguments& arguments);

}  // namespace causeway::root
