// What `causeway init --from` writes and prints for a fleet that was made for another platform
// (docs/start/from-tencent.md, docs/start/from-aws.md). Pure.
#pragma once

#include <string_view>

namespace causeway::root {

// init_plan.cc replaces the words in angle brackets.
struct InitPlatform {
    std::string_view name;         // as --from has it
    const char* schemes;           // by which its devices log in with TLS
    const char* listener;          // further keys of a listener with TLS
    const char* product;           // the keys of the devices' product, after its name
    const char* app_topics;        // to which apps may publish
    const char* app_filters = "";  // that apps may read besides # and queues, each behind a comma
    const char* access;            // says what devices and apps may do
    const char* import_steps;      // brings the devices in, once the hub runs
};

// Returns null if there is no platform of this name.
[[nodiscard]] const InitPlatform* init_platform(std::string_view name);

}  // namespace causeway::root
