// Makes the folder of a new hub, for `causeway init` and `causeway serve --init`: its CA,
// certificates, configuration and first credentials. Main thread.
#pragma once

#include <string>

#include "core/base/result.h"
#include "gateway/program/cli/setup/init_plan.h"

namespace causeway::root {

// Whether `dir` has the configuration of a hub alone, or those of a cluster.
[[nodiscard]] bool is_initialized(const std::string& dir);

// Whether a person reads what is written to this descriptor, and no log keeps it. A container's
// engine logs what its first process writes, even to a terminal.
[[nodiscard]] bool may_show_secrets(int descriptor);

// Effect: the folder's keys and credentials that this user owns are closed to their group again.
// Kubernetes opens every file of a volume to the pod's `fsGroup` when it mounts that.
void close_secrets_to_group(const std::string& dir);

// Effect: writes and syncs all files. They are made aside, and the configuration takes its place
// last. Without `options.hosts`, the certificate of a hub alone gets this machine's name and
// addresses. Returns the plan with its secrets. Errors, one line: an option is wrong, a file or a
// hub's data is in the way, or the folder cannot be written. Nothing that was there is changed.
[[nodiscard]] Result<InitPlan> initialize_folder(InitOptions options);

}  // namespace causeway::root
