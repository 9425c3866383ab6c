// Applies what devices say of their firmware without naming a command
// (docs/decisions/0101-tencents-ota.md). It stores nothing of its own. Apply thread only.
#pragma once

#include "core/state/shadow/calls.h"
#include "core/state/shadow/shadows.h"

namespace causeway::state {

class FirmwareReports {
public:
    FirmwareReports(ShadowTable& table, ShadowNotifier& notifier, Shadows& shadows,
                    const StoredCommands& stored, DeviceCommands& commands)
        : table_(table),
          notifier_(notifier),
          shadows_(shadows),
          stored_(stored),
          commands_(commands) {}

    // The answer is a rejection only if the shadow cannot take the version. The device's commands
    // have heard the report even then.
    shadow::Answer apply(const shadow::Request& request, const shadow::FirmwareReport& report);

private:
    shadow::Answer store_version(const shadow::Request& request, std::string_view version);

    ShadowTable& table_;
    ShadowNotifier& notifier_;
    Shadows& shadows_;
    const StoredCommands& stored_;
    DeviceCommands& commands_;
};

}  // namespace causeway::state
