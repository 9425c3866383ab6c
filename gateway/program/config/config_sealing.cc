// The section "sealing", which says where the keys come from.
#include "gateway/program/config/config_section.h"
#include "rules/runner/reach.h"

namespace causeway::root {

std::string read_sealing(const Json& json, SealingConfig& out) {
    Section section(json, "sealing");
    section.text("key_file", out.key_file,
                 "A file with the [sealing keys](../operate/sealing.md), which encrypt stored "
                 "secrets. It must be outside `node.data_dir`, and is reloaded when it changes. "
                 "Set at most one key of this section. With none, the variable "
                 "`CAUSEWAY_SEALING_KEY` is read, and without that, secrets are stored "
                 "unencrypted.");
    section.text("key_env", out.key_env,
                 "The name of an environment variable that holds the sealing keys. It must not "
                 "begin with `CAUSEWAY_SINK_`, since rules may read such variables.");
    section.text("key_command", out.key_command,
                 "A command for `/bin/sh` that prints the sealing keys within 30 s. It is run "
                 "at the start, at SIGHUP, and by `serve --check` and `backup restore`.");
    int sources = 0;
    for (const std::string* source : {&out.key_file, &out.key_env, &out.key_command}) {
        sources += source->empty() ? 0 : 1;
    }
    if (sources > 1) {
        section.fault("", "give only one of key_file, key_env and key_command");
    }
    if (out.key_env.starts_with(rules::kSinkVariables)) {
        section.fault("key_env", "rules may read a variable whose name begins with " +
                                     std::string(rules::kSinkVariables) + ": choose another name");
    }
    return section.done();
}

}  // namespace causeway::root
