// The section "sealing", which says where the keys come from.
#include "gateway/program/config/config_section.h"
#include "rules/runner/reach.h"

namespace causeway::root {

std::string read_sealing(const Json& json, SealingConfig& out) {
    Section section(json, "sealing");
    section.text("key_file", out.key_file);
    section.text("key_env", out.key_env);
    section.text("key_command", out.key_command);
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
