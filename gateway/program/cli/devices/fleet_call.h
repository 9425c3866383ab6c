// What `causeway shadow …`, `causeway job …` and `causeway device call` do by the HTTP API.
// fleet_commands.cc reads their command lines. Each returns the exit code.
#pragma once

#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::fleet_cli {

using display::Json;
using queue_cli::Call;

// Call::name is the device. Call::filter has the members of the query.
int show_shadow(const Call& call);
int list_shadows(const Call& call);
int update_shadow(const Call& call);
int delete_shadow(const Call& call);
int call_device(const Call& call);
int list_commands(const Call& call);
int cancel_command(const Call& call);
int tag_device(const Call& call);

int list_jobs(const Call& call);
int start_job(const Call& call);
int show_job(const Call& call);
int list_job_devices(const Call& call);
int steer_job(const Call& call);  // pause, resume, cancel, delete

}  // namespace causeway::root::fleet_cli
